internal import ByteCoding
package import DataDirCheck
package import DataDirComparison
internal import DataDirReading
package import DataDirRepair
package import Environment
package import Findings
internal import Histories
package import Replay
internal import SchemaFormat

/// What to do about all paths that were named.
///
/// It takes the reports and their comparison, and hands on one plan:
///
///     ClusterSurvey ─▶ Situation ─▶ its row of the table ─▶ PlanWriter ─▶ Supervision
///
/// Whether and how files are repaired, and what that loses, is only the answer of the planner and its
/// proof. So a printed `assay repair` does what it is said to.
package struct Recovery {
  /// What is known besides the reports.
  package struct Setting {
    /// Plans a repair with further sources; nil to only lead to the command that does.
    package var plan: ((TargetReport, [TargetReport], RepairGoal) throws -> RepairPlan)?
    /// Verifies a path of another host from here, so that a repair can be planned with its files.
    var fetch: ((TargetReport) throws -> TargetReport)?
    /// The goal for the first path, whose flags and member may be known.
    var goal = RepairGoal()
    /// Fits steps to what starts the members.
    var supervision = Supervision()
    /// Sends steps to their hosts.
    var hosts = OtherHosts()
    /// The options that reach the other hosts; empty if no path is on one.
    var hostOptions: [String] = []
    /// Whether the operator says that the members which are not named are lost for good.
    package var areOthersLost = false
    /// The path to which the operator wants all named members to go back; nil to find the best way.
    var backup: String?
    /// Whether only one part of each path was checked.
    var isPartial = false
    /// The paths without a report.
    var gaps = PathGaps()
    /// Maps the database of each data directory in a subfolder to that directory; its WAL is not read.
    var copies: [String: String] = [:]
    /// How every two paths are related; nil with fewer than two.
    var histories: SourcePairs?
    /// Returns the steps that make plain files of a path; nil if it has plain files.
    var unpacking: (String) -> [RecoveryStep]? = { _ in nil }
    /// Returns the earlier `member.*` directories in a data directory.
    var setAsidePaths: (String) throws -> [String] = { _ in [] }
    /// Receives the number of bytes read.
    var progress: any ProgressSink = SilentProgress()

    /// Knows no planner.
    package init() {}

    /// Knows a planner, and perhaps the replay from the check of the only path.
    package init(_ planner: RepairPlanner<some WorkRunner>, replay: FinishedReplay? = nil) {
      var replay = replay
      plan = { try planner.plan($0, continuing: &replay, others: $1, goal: $2) }
    }

    /// Whether a path was unpacked, and cannot be changed.
    func isPacked(_ path: String) -> Bool { unpacking(path) != nil }
  }

  /// The reports, each with its first line.
  package private(set) var reports: [TargetReport]
  /// The comparison, with what each repaired member then has.
  package private(set) var comparison: MembersReport?
  /// The plan.
  package let plan: RecoveryPlan

  /// Makes the plan for the verified paths.
  ///
  /// - Throws: `FileError` if a file cannot be read a second time.
  package init(of reports: [TargetReport], comparison: MembersReport? = nil, _ setting: Setting)
    throws
  {
    let checked = try reports.map { try ReportOutlook(report: $0).agreeingWithRepair(setting) }
    let outage = Outage(OwnSteps.found(in: checked, comparison, setting), comparison, setting)
    var plan: RecoveryPlan
    if let backup = setting.backup {
      plan = outage.fitted(try Restore.plan(of: outage, from: backup))
      self.comparison = comparison
    } else {
      let writer = try PlanWriter(ClusterSurvey(outage))
      plan = try outage.fitted(writer.plan())
      self.comparison = writer.comparison
    }
    self.reports = try outage.reports.map { try ReportOutlook(report: $0).after(plan, outage) }
    plan.isConflict =
      plan.way == .choose || plan.options.count > 1 && reports.contains(where: \.hasOtherHistory)
    self.plan = setting.backup == nil ? OwnSteps(outage: outage).added(to: plan) : plan
  }
}

/// The named paths on which there is no report.
struct PathGaps: Sendable {
  /// Directories that are empty or missing, as on a new disk.
  var empty: [String] = []
  /// Those of them that do not exist.
  var missing: [String] = []
  /// Those of them in which `member set-aside` keeps etcd from starting.
  var setAside: [String] = []
  /// Directories in which `member replace` has not come to its end.
  var replacing: [String] = []
  /// Paths that may exist, but could not be read.
  var unread: [String] = []
  /// Deleted data directories, and the file in `/proc` by which a server still has each database.
  var deleted: [(directory: String, openFile: String)] = []
}
