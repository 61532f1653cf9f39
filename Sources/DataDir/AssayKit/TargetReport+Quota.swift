internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import Findings

extension TargetReport {
  /// Whether NOSPACE is on, and would soon return after a compaction and a defragmentation.
  var isFullOfLiveKeys: Bool { reclaimablePercent.map { $0 < 10 } ?? false }

  /// Reads the rows once more if the alarm NOSPACE is on, to learn what a compaction would free.
  mutating func addReclaimableSpace(on files: any FileSystem, progress: any ProgressSink) throws {
    guard findings.contains(where: { $0.problem == .noSpaceAlarm }), verdict != .errors,
      let path = parts?.layout.database?.path
    else { return }
    var rows = try RowStream(try BoltBrowser(file: try files.open(path), path: path))
    let file = try SpaceSurvey(of: &rows, by: .init(), keyCountMax: 0, progress: progress).file
    guard rows.damage.isEmpty, file.usedByteCount > 0 else { return }
    reclaimablePercent =
      max(file.usedByteCount - file.compactedByteCount, 0) * 100 / file.usedByteCount
  }
}
