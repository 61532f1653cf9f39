internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import Findings

/// Finds out how much a compaction and a defragmentation would free in a full database.
enum ReclaimableSpace {
  /// Reads the rows once more, and returns the share of the file; nil unless the alarm NOSPACE is on.
  static func percent(of report: TargetReport, on files: any FileSystem, progress: any ProgressSink)
    throws -> Int?
  {
    guard report.findings.contains(where: { $0.problem == .noSpaceAlarm }),
      report.verdict != .errors,
      let path = report.parts?.layout.database?.path
    else { return nil }
    var rows = try RowStream(try BoltBrowser(file: try files.open(path), path: path))
    let file = try SpaceSurvey(of: &rows, by: .init(), keyCountMax: 0, progress: progress).file
    guard rows.damage.isEmpty, file.usedByteCount > 0 else { return nil }
    return max(file.usedByteCount - file.compactedByteCount, 0) * 100 / file.usedByteCount
  }
}
