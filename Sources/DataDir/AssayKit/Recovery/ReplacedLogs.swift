internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair

/// The WALs that the earlier repairs of a plan replace by shorter ones.
///
/// Only their old entries may show that a later member has the same history, so its repair must
/// name the old files too.
struct ReplacedLogs {
  /// For each member: its path, where its old files will be, and the entry before its new WAL.
  private var logs: [(path: String, oldPath: String, start: UInt64)] = []

  /// Notes a repair, if it writes a new WAL and the place of the old one is certain.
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

  /// Returns the old files of a repair's sources whose new WALs have no entry of its member.
  func needed(by plan: RepairPlan?) -> [String] {
    guard let plan, let last = plan.report.parts?.wal?.lastValidIndex else { return [] }
    return logs.filter { $0.start >= last && plan.neededPaths.contains($0.path) }.map(\.oldPath)
  }
}
