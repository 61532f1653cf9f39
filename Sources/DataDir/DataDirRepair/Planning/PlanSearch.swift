internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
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
  /// What other members and backups can give to its history.
  let lineage: Lineage
  /// These sources.
  let sources: [Source]
  /// Those of them that have the same log.
  var peers: [Source] { sources.filter { $0.relative.use == .everything } }
  /// Those of them whose logs prove what this one held.
  let witnesses: [PeerLog]
  /// File system with the directories.
  let fileSystem: any FileSystem
  let checks: Checks
  let progress: any ProgressSink
  /// What any plan does to a log that stays.
  let logChanges: WALChanges
  /// What a plan is to reach.
  let goal: RepairGoal
  /// What a plan may change.
  var scope: RepairScope { goal.scope }

  /// Whether the database or the WAL is kept; nil if the search uses both.
  var choice: HistoryChoice?

  /// The ways to repair the only voter so that its learners do not diverge, best first.
  enum LearnerRule: CaseIterable { case takeEntries, remove }
  /// The rule of the current proposal; nil for none.
  private(set) var learnerRule: LearnerRule?

  /// The plan that loses least so far.
  private var least: RepairPlan?
  /// The audit of this plan.
  private var leastVerdict: LossAudit.Verdict?
  /// How much this plan loses.
  private var leastSizes = (certain: 0.0, possible: 0.0)
  /// The first reason why a proposal was not safe.
  private var refusal: RepairRefusal?
  private(set) var auditor: LossAudit
  /// The database before its last commit, if that is sound and the later one is not.
  private(set) var older: DatabaseChoice?
  /// What the log leads to from its first entry on.
  private(set) var rebuild: DatabaseRebuild?

  /// Prepares a search.
  init(
    _ lineage: Lineage,
    _ goal: RepairGoal,
    unmended: UInt64?,
    on fileSystem: any FileSystem,
    _ checks: Checks,
    progress: any ProgressSink
  ) throws {
    guard let report = lineage.own.report, let parts = report.parts else {
      preconditionFailure("\(lineage.own.path) is not verified")
    }
    (self.report, self.parts, self.lineage, self.goal) = (report, parts, lineage, goal)
    (self.fileSystem, self.checks, self.progress) = (fileSystem, checks, progress)
    sources = lineage.relatives.compactMap(Source.init)
    witnesses = sources.compactMap { PeerLog($0, for: parts) }
    logChanges = try WALChanges(parts, on: fileSystem)
    auditor = LossAudit(lineage)
    (auditor.mayDropMembers, auditor.lastIndexBeforeMending) = (goal.goesOnAlone, unmended)
  }

  /// Returns the plan that the goal asks for, or the refusal.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  mutating func result() throws -> RepairPlan {
    var plan = try best()
    // If other voters have joined, --consistent must not make this member a cluster of its own.
    let needsSecond =
      try (plan.losesData || plan.isDeadEnd) && goal.moment == .end && unloggedVoters() == nil
    plan = try withChoice(plan)
    guard needsSecond, goal.isConsistent || goal.offersConsistent else { return plan }
    let consistent = try consistentPlan().map(withChoice)
    if goal.isConsistent { plan = consistent ?? refused(isAlone ? .noStateProven : .notAlone) }
    if let consistent, case .earlier(let revision, _) = consistent.claim {
      plan.consistent = ConsistentResult(revision: revision, losses: consistent.losses)
      if consistent.doubtsVersions { plan.consistent?.exactRevision = try exactRevision() }
    }
    return plan
  }

  /// Returns a plan that does nothing, for a reason.
  func refused(_ reason: RepairRefusal) -> RepairPlan {
    let isEmpty = lineage.relatives.isEmpty && report.startsEmpty
    return RepairPlan(report, on: fileSystem, .refused(isEmpty ? .noData : reason))
  }

  /// Returns the plan that keeps the most data.
  private mutating func best() throws -> RepairPlan {
    if scope == .everything, !goal.goesOnAlone, let member = removedMember {
      return refused(.removed(member: member))
    }
    if let reason = try unloggedVoters() { return refused(reason) }
    if parts.isUnstarted, !report.isServable, witnesses.isEmpty { return refused(.unstarted) }
    if goal.moment != .end {
      let state = EarlierState(at: goal.moment, of: lineage)
      try consider { try $0.plan(keeping: state, on: $0.fileSystem) }
      if least?.losses.contains(where: { $0.subject == .keptRows(.disputed) }) == true {
        let state = EarlierState(at: goal.moment, of: lineage, trustsDatabase: false)
        try consider { search in
          try search.ifReached { try search.plan(keeping: state, on: search.fileSystem) }
        }
        try consider { try $0.provenPlanOfMoment() }
      }
      return least ?? refused(refusal ?? lastRefusal)
    }
    var (doubts, mended) = ([DataLoss](), RepairPlan?.none)
    if !changesMembers, needsNoRepair, choice == nil {
      var plan = RepairPlan(report, on: fileSystem, .sound)
      plan.audit = auditor
      let result = try plan.result(RepairPromise(report))
      let losses = try auditor.verdict(on: result).losses
      // The leader sends a member the entries that it lacks, if a quorum has them.
      // A mended WAL is an exception: the audit of the written files would report these entries.
      let needsEntries =
        result.isAlone || auditor.commitWithoutQuorum > result.lastIndex
        || auditor.lastIndexBeforeMending != nil
      doubts = losses.filter { needsEntries || !$0.isOfEntries }
      if doubts.isEmpty { return plan }
      // A sound member can stay as it is; one whose log had to be mended needs a result.
      if auditor.lastIndexBeforeMending != nil,
        result.isAlone || !losses.contains(where: \.splitsCluster)
      {
        plan.losses = losses
        mended = plan
      }
      if case .unusedSource(let path) = doubts[0].subject {
        return mended ?? refused(.unprovenSource(path))
      }
    }
    try searchFiles()
    if scope == .everything, needsNewDatabase { try searchNewDatabases() }
    // Of another host, single rows are fetched rather than the whole database.
    if scope == .everything, !isSettled { try search(databasesOfPeers(areFar: true)) }
    if scope == .everything, doubts.isEmpty, !isSettled { try searchKeys() }
    if doubts.isEmpty, let plan = try least.flatMap(provenPlan(laterThan:)) { least = plan }
    // Such a repair would only write the wrong values again.
    if isOnlyChangedSinceDigest, !isSettled, !changesMembers, sources.isEmpty {
      return refused(.noRightValue)
    }
    if let least, doubts.isEmpty || least.losses.isEmpty || doubts.contains(where: \.isOfEntries) {
      return least
    }
    let doubt = scope == .log && sources.isEmpty && lineage.own.isDamaged ? nil : doubts.first
    let reason: RepairRefusal? = doubt.map {
      $0.isOfEntries && auditor.lastIndexBeforeMending != nil ? .wouldForget($0) : .undecided($0)
    }
    return mended ?? refused(reason ?? refusal ?? lastRefusal)
  }

  private var needsNoRepair: Bool {
    scope == .log
      ? report.isServable && logChanges.isEmpty
      : report.needsNoRepair && !lineage.own.damage.isMixed
  }

  /// Id of the member if its cluster has removed it; no change of its files makes it start.
  private var removedMember: UInt64? {
    let forecasts = report.relevantStart
    guard isOwnDatabaseUsable, !forecasts.isEmpty, forecasts.allSatisfy({ $0.outcome == .removed })
    else { return nil }
    return parts.wal?.metadata?.nodeID
  }

  /// Whether a server starts on the files, and only a digest shows that rows are wrong.
  private var isOnlyChangedSinceDigest: Bool {
    let errors = report.findings.filter { $0.severity == .error || $0.isRepairable }
    return !errors.isEmpty && errors.allSatisfy { $0.problem == .rowChangedSinceDigest }
  }

  private var isSettled: Bool { least?.losses.isEmpty == true && least?.repeatsDowngrade == false }

  /// Whether the database is why there is no plan without a loss.
  private var needsNewDatabase: Bool {
    guard let least else { return true }
    // Without a root, a log or another source, nothing vouches for the rows of the last commit.
    let isBare = report.kind != .dataDir && peers.isEmpty && parts.backend?.consistentIndex == nil
    if isBare, older != nil { return false }
    // No other database brings back the leases and users that lost entries have changed.
    return !isSettled
      && (!isOwnDatabaseUsable
        || least.losses.contains { !$0.isOfEntries && !$0.mayBeOfOtherBucket })
  }

  private var lastRefusal: RepairRefusal {
    scope == .log ? .databaseFirst(report.firstError?.problem) : .noDatabase(nil)
  }

  /// Tries the databases that exist as files: first with the old log, then with a new one.
  private mutating func searchFiles() throws {
    try consider { try $0.editPlan() }
    try consider { try $0.keepingLog(FileChanges(), []) }
    var databases = isOwnDatabaseUsable ? [DatabaseChoice(report)].compactMap { $0 } : []
    if !isSettled, scope == .everything {
      older = try olderState()
      // Do not reuse a file whose free pages show lost writes: `verify` would report them again.
      let isOutrun = older?.report?.findings.contains { $0.problem == .commitBeyondLog }
      if let older, isOutrun != true || !isAlone { databases.append(older) }
      databases += try databasesOfPeers(areFar: false)
    }
    try search(databases)
  }

  private mutating func search(_ databases: [DatabaseChoice]) throws {
    var usable: [DatabaseChoice] = []
    for database in databases where !isSettled {
      guard try continueLog(on: database) else { continue }
      usable.append(database)
      guard !database.steps.isEmpty else { continue }
      try checkAgainstLog(database)
      try consider { try $0.keepingLog(database.changes, database.steps) }
    }
    for database in usable { try consider { try $0.plan(with: database) } }
  }

  /// Checks another source's database against the member's WAL, and passes errors to the audit.
  private mutating func checkAgainstLog(_ database: DatabaseChoice) throws {
    guard report.kind == .dataDir, let path = database.changes.substitutes.values.first else {
      return
    }
    var changes = logChanges.files
    changes.add(database.changes)
    // If the database is ahead of this member's WAL, use the report on its source instead.
    let isLogged = database.index <= parts.wal?.lastValidIndex ?? 0
    let checked = isLogged ? try checks.verify(changes) : database.report
    auditor.refuted += [checked.flatMap { RefutedDatabase(at: path, $0) }].compactMap { $0 }
  }

  /// Replays the WAL on another source's database for the audit, if it is behind the damaged one.
  ///
  /// - Returns: False if an entry cannot be applied to it, so that it must not be proposed.
  private mutating func continueLog(on database: DatabaseChoice) throws -> Bool {
    guard lineage.own.damage.mayHaveMisled, let applied = lineage.own.consistentIndex,
      database.index < applied, auditor.continued[database.index] == nil,
      let path = database.changes.substitutes.values.first
    else { return true }
    do {
      auditor.continued[database.index] = try ReplayedState.changes(
        of: parts.layout,
        to: path,
        after: database.index,
        through: applied,
        in: fileSystem,
        progress: progress
      )
    } catch let error as ReplayError {
      refusal = refusal ?? .noDatabase(error)
      return false
    }
    return true
  }

  /// Tries to rebuild the database by replaying the WAL; returns the error if that fails.
  private mutating func searchReplay() throws -> ReplayError? {
    guard report.kind == .dataDir, rebuild == nil else { return nil }
    do { rebuild = try checks.rebuild() } catch let error as ReplayError { return error }
    if let rebuild, rebuild.lastIndex > 0 {
      auditor.replay = ReplayedLog(
        rowSums: rebuild.rowSums,
        index: rebuild.lastIndex,
        buckets: rebuild.smallBuckets.mapValues(\.byKey)
      )
      try consider { try $0.plan(with: DatabaseChoice(rebuild)) }
    }
    return nil
  }

  /// Tries to build a database from a WAL replay, then from the backup that the member was restored
  /// from, then from the readable rows of each damaged database.
  private mutating func searchNewDatabases() throws {
    let failure = try searchReplay()
    // An unproven backup is reported as doubtful anyway, so it needs no replay.
    let hasProven = sources.contains { $0.relative.use == .origin(isProven: true) }
    for origin in isSettled ? [] : try origins() where try !hasProven || continueLog(on: origin) {
      try consider { try $0.plan(refounding: origin) }
    }
    guard !isOwnDatabaseUsable || least != nil else { return }
    // A join would put the writes of this WAL among the rows of another cluster.
    if least != nil, membershipBesideForeignDatabase != nil, !lineage.own.isDamaged { return }
    // A join would be an empty database.
    if try lineage.relatives.count(where: { $0.use == .unproven }) > 1 && lineage.own.isBlank() {
      return refusal = refusal ?? .historyUnknown
    }
    for primary in [lineage.own] + peers.filter({ !$0.hasSoundDatabase }).map(\.relative.source) {
      try consider { try $0.joinedPlan(primary) }
    }
    // A join drops rows to fit the WAL. If the consistent index is outside the WAL, try keeping all.
    if isAlone, !lineage.own.isDamaged, leastVerdict?.droppedKeyCount ?? 0 > 0,
      let database = DatabaseChoice(report), parts.wal?.term(at: database.index) == nil,
      lineage.own.damage.skippedRestore == nil
    {
      try consider { try $0.plan(refounding: database) }
    }
    if isAlone, !isOwnDatabaseUsable, !isSettled {
      for database in try databases(of: sources.filter(\.relative.mayBeWhole)) {
        try consider { try $0.plan(with: database) }
      }
    }
    if refusal == nil { refusal = .noDatabase(failure) }
  }

  /// Tries to salvage single keys.
  private mutating func searchKeys() throws {
    // If the tree is too old or too broken to join them in, a plan drops many keys that can be read.
    if let least, isOwnDatabaseUsable || !least.dropsLogForOlderDatabase {
      let droppedKeyCount = leastVerdict?.droppedKeyCount ?? 0
      guard lineage.own.isDamaged, droppedKeyCount > 0,
        try droppedKeyCount * 10 > Set(lineage.own.rows().rows.map(\.content.key)).count
      else { return }
    }
    // What keeps the last resort from being written is what the operator can do something about.
    let other = (plan: least.take(), refusal: refusal.take())
    try consider { try $0.salvagePlan() }
    (least, refusal) = (least ?? other.plan, refusal ?? other.refusal)
  }

  /// Has a proposal audited, unless a plan without a loss is known.
  private mutating func consider(_ propose: (PlanSearch) throws -> RepairPlan?) throws {
    guard !isSettled else { return }
    do {
      guard var plan = try propose(self) else { return }
      var verdict = try audit(&plan)
      for rule in LearnerRule.allCases where leavesLearnersApart(plan) {
        var search = self
        search.learnerRule = rule
        guard let other = try propose(search) else { return }
        plan = other
        verdict = try audit(&plan)
      }
      if case .joined(let rows) = plan.database,
        rows.lacksHistory || plan.losses.contains(where: \.leavesGaps)
      {
        try plan.compact()
        _ = try audit(&plan)
      }
      // Old snapshots and segments would go on showing the entries that are lost.
      let leavesMarks = least.map {
        $0.log == nil && plan.log != nil && $0.losses.contains(where: \.isOfEntries)
          && $0.losses == plan.losses
      }
      // A key that is missing weighs more than one that is in doubt.
      var sizes = DataLoss.sizes(of: plan.losses)
      sizes.certain += Double(verdict.omittedKeyCount)
      let savesDowngrade =
        least?.repeatsDowngrade == true && !plan.repeatsDowngrade && sizes == leastSizes
      if leavesMarks == true || savesDowngrade || least == nil || sizes < leastSizes {
        (least, leastSizes, leastVerdict) = (plan, sizes, verdict)
      }
    } catch let reason as RepairRefusal {
      refusal = refusal ?? reason
    }
  }
}
