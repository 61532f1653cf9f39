internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import Findings

/// The recovery of members whose last writes are in a file that etcd deletes at its start.
extension Recovery {
  /// Returns the files of a report that have such writes, and are not on the command line.
  private func unnamedFiles(of report: TargetReport) -> [String] {
    guard let folder = report.parts?.layout.snap?.path else { return [] }
    return report.findings.filter { $0.problem == .laterDatabase && $0.severity == .error }
      .compactMap { $0.place.file?.split(separator: "/").last }.map { "\(folder)/\($0)" }
      .filter { file in !reports.contains { $0.path == file } }
  }

  /// Leads each such member to a repair with its files; any other plan would end with a start.
  ///
  /// - Returns: The plan for all paths, which starts no member; nil if there is no such file.
  mutating func planForLaterDatabases() -> RecoveryPlan? {
    var names: [String] = []
    var paths = reports.map(\.path)
    for (place, report) in reports.enumerated() {
      let files = unnamedFiles(of: report)
      guard !files.isEmpty, let site = MemberSite(report), let root = site.root else { continue }
      let others = reports.filter { $0.path != report.path && $0.origin == nil }.map(\.path)
      let command = RepairGoal().command(
        for: [root] + files + (report.origin == nil ? others : []),
        in: site.parts.layout
      )
      let step = RecoveryStep(command, .planRepair, hints: files.map { .nameLeftover($0) })
      reports[place].offer([step.on(root)])
      if report.origin == nil { paths += files }
      names += files.map(shown)
    }
    guard !names.isEmpty else { return nil }
    let command = ShellCommand(["assay", "verify"] + paths + setting.hostOptions)
    var plan = RecoveryPlan(
      summary: "Start no member: etcd would delete \(listed(names)), with writes that the WAL and "
        + "the database lack. First copy each such file to another place. Then name it as a source "
        + "of the repair: `\(command.text)` prints the steps for all members."
    )
    plan.fates = comparison?.members.map { _ in .undecided } ?? []
    return plan
  }
}
