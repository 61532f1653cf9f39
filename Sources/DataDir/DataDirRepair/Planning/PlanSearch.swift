internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import RepairAudit
internal import Replay
internal import SchemaFormat

/// The search for the repair that loses least, and among those changes least.
struct PlanSearch {
  /// The slow questions that a search asks.
  struct Checks {
    /// Verifies the directory as it would be after some changes.
    let verify: (FileChanges) throws -> TargetReport
    /// Checks only the database, which is quicker.
    let isDatabaseSound: (FileChanges) throws -> Bool
    /// Finds out what the log leads to.
    let rebuild: () throws -> DatabaseRebuild
  }

  /// The report on the damaged directory.
  let report: TargetReport
  /// Its parts.
  let parts: DirectoryParts
  /// Other members and backups.
  let sources: [Source]
  /// Those of them whose logs prove what this one held.
  let witnesses: [Witness]
  /// File system with the directories.
  let fileSystem: any FileSystem
  let checks: Checks
  let progress: any ProgressSink
  /// What any plan does to a log that stays.
  let logChanges: WALChanges
  /// What a plan is to reach.
  var goal = RepairGoal()
  /// What a plan may change.
  var scope: RepairScope { goal.scope }

  /// The plan that loses least so far.
  private var least: RepairPlan?
  /// The first reason why a proposal was not safe.
  private var refusal: RepairRefusal?

  /// Prepares a search.
  init(
    _ report: TargetReport,
    _ parts: DirectoryParts,
    _ sources: [Source],
    on fileSystem: any FileSystem,
    _ checks: Checks,
    progress: any ProgressSink
  ) throws(FileError) {
    (self.report, self.parts, self.sources) = (report, parts, sources)
    (self.fileSystem, self.checks, self.progress) = (fileSystem, checks, progress)
    witnesses = sources.compactMap { Witness($0, for: parts) }
    logChanges = try WALChanges(parts, on: fileSystem)
  }

  /// Returns the best plan, or the refusal.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  mutating func best() throws -> RepairPlan {
    if scope == .everything, !goal.goesOnAlone, let member = removedMember {
      return RepairPlan(report, on: fileSystem, .refused(.removed(member: member)))
    }
    if parts.isUnstarted, !report.isServable {
      return RepairPlan(report, on: fileSystem, .refused(.unstarted))
    }
    if goal.moment != .end {
      try consider { try $0.earlierPlan() }
      return least ?? RepairPlan(report, on: fileSystem, .refused(refusal ?? lastRefusal))
    }
    var doubts: [DataLoss] = []
    if !changesMembers, needsNoRepair {
      var plan = RepairPlan(report, on: fileSystem, .sound)
      let result = try plan.result(RepairPromise(report), progress: progress)
      // The leader sends a member the entries that it lacks.
      doubts = try audit.losses(of: result).filter { result.isAlone || !$0.isOfEntries }
      if doubts.isEmpty { return plan }
    }
    try searchFiles()
    if scope == .everything, needsNewDatabase { try searchNewDatabases() }
    if let least, doubts.isEmpty || least.losses.isEmpty || doubts.contains(where: \.isOfEntries) {
      return least
    }
    let reason = doubts.first.map(RepairRefusal.undecided) ?? refusal ?? lastRefusal
    return RepairPlan(report, on: fileSystem, .refused(reason))
  }

  private var audit: LossAudit {
    LossAudit(
      of: report,
      others: sources.map(\.report),
      isReplayed: scope == .everything,
      on: fileSystem,
      progress: progress
    )
  }

  private var needsNoRepair: Bool {
    scope == .log ? report.isServable && logChanges.isEmpty : report.needsNoRepair
  }

  /// Id of the member if its cluster has removed it; no change of its files makes it start.
  private var removedMember: UInt64? {
    let forecasts = report.start(despite: [])
    guard isOwnDatabaseUsable, !forecasts.isEmpty, forecasts.allSatisfy({ $0.outcome == .removed })
    else { return nil }
    return parts.wal?.metadata?.nodeID
  }

  private var isSettled: Bool { least?.losses.isEmpty == true }

  /// Whether the database is why there is no plan without a loss.
  private var needsNewDatabase: Bool {
    guard let least else { return true }
    return !isSettled && (!isOwnDatabaseUsable || least.losses.contains { !$0.isOfEntries })
  }

  private var lastRefusal: RepairRefusal {
    scope == .log ? .databaseFirst(report.firstError?.problem) : .noDatabase(nil)
  }

  /// Tries the databases that exist as files: first with the old log, then with a new one.
  private mutating func searchFiles() throws {
    try consider { try $0.editPlan() }
    try consider { try $0.keepingLog(FileChanges(), []) }
    var databases = isOwnDatabaseUsable ? [DatabaseChoice(report)].compactMap { $0 } : []
    if !isSettled, scope == .everything { databases += try otherDatabases() }
    for database in databases where !database.steps.isEmpty {
      try consider { try $0.keepingLog(database.changes, database.steps) }
    }
    for database in databases { try consider { try $0.plan(with: database) } }
  }

  /// Tries a replay of the log, and then what can be read of each damaged database.
  private mutating func searchNewDatabases() throws {
    var failure: ReplayError?
    try consider { search in
      guard search.report.kind == .dataDir else { return nil }
      do {
        return try search.plan(with: DatabaseChoice(try search.checks.rebuild()))
      } catch let error as ReplayError {
        failure = error
        return nil
      }
    }
    guard !isOwnDatabaseUsable || least != nil else { return }
    let own = parts.layout.database?.path
    let damaged = sources.filter { !$0.hasSoundDatabase }.map(\.databasePath)
    for path in ([own] + damaged).compactMap({ $0 }) where try fileSystem.exists(path) {
      try consider { search in try search.joined(from: path).map { try search.plan(with: $0) } }
    }
    if refusal == nil { refusal = .noDatabase(failure) }
  }

  /// Has a proposal audited, unless a plan without a loss is known.
  private mutating func consider(_ propose: (PlanSearch) throws -> RepairPlan?) throws {
    guard !isSettled else { return }
    do {
      guard var plan = try propose(self), case .repair(_, let promise) = plan.verdict else {
        return
      }
      let result = try plan.result(promise, progress: progress)
      plan.losses = try audit.losses(of: result)
      if !result.isAlone, let loss = plan.losses.first(where: \.splitsCluster) {
        throw RepairRefusal.wouldDiffer(loss)
      }
      if least.map({ DataLoss.isLess(plan.losses, than: $0.losses) }) ?? true { least = plan }
    } catch let reason as RepairRefusal {
      refusal = refusal ?? reason
    }
  }
}

extension DataLoss {
  /// Whether a member with this loss would forget entries, or answer other than the others.
  fileprivate var splitsCluster: Bool {
    guard kind == .lost || kind == .mayBeLost else { return false }
    return subject != .passwords && subject != .v2Keys
  }
}
