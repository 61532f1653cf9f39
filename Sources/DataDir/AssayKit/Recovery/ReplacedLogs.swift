internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair

/// Tracks the WALs that earlier repair steps of a plan replace with shorter ones.
///
/// A later step may need the dropped entries to prove that two members share a history. It then
/// gets the old directory as an extra source.
struct ReplacedLogs {
  /// Per member: its path, the path of its old files, and the snapshot index of its new WAL.
  private var logs: [(path: String, oldPath: String, start: UInt64)] = []

  /// Records a repair that writes a new WAL, if the path of the old files is known in advance.
  mutating func note(_ plan: RepairPlan?, _ setting: Recovery.Setting) throws {
    guard let plan, case .repair(let steps, _) = plan.verdict, !setting.isPacked(plan.path),
      let layout = plan.report.parts?.layout, let root = layout.rootPath,
      layout.outerLogPath == nil, plan.report.parts?.wal != nil,
      try setting.setAsidePaths(root).isEmpty
    else { return }
    for case .newLog(let start, _, _) in steps {
      logs.append((plan.path, "\(root)/member.\(RepairPlan.keptName)", start))
    }
  }

  /// Returns the old directories of the sources whose new WAL does not overlap the member's WAL.
  func needed(by plan: RepairPlan?) -> [String] {
    guard let plan, let last = plan.report.parts?.wal?.lastValidIndex else { return [] }
    return logs.filter { $0.start >= last && plan.neededPaths.contains($0.path) }.map(\.oldPath)
  }
}
