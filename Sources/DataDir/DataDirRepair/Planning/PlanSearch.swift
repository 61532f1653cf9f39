internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProofReading
internal import RepairProof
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
    /// Finds out what the log of a member leads to.
    let rebuild: (Witnesses) throws -> DatabaseRebuild
    /// Verifies a single database.
    let open: (_ path: String) throws -> Witnesses?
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

  private var ranking: PlanRanking { PlanRanking(lineage: lineage) }
  /// Whether the database or the WAL is kept; nil if the search uses both.
  var choice: HistoryChoice?

  /// The ways to keep a result in step with the other members, best first.
  enum LearnerRule: CaseIterable { case takeEntries, remove }
  /// The rule of the current proposal; nil for none.
  var learnerRule: LearnerRule?
  /// Whether the current proposal may join entries to a database that is kept without its WAL.
  var isLinked = true

  /// The plan that loses least so far.
  private var least: RepairPlan?
  /// The first reason why a proposal was not safe.
  private var refusal: RepairRefusal?
  /// The facts of all sources.
  let pool: SourcePool
  private(set) var claims: ClaimMaker
  /// Whether records of other sources were put into the WAL.
  private let isMended: Bool
  /// The database before its last commit, if that is sound and the later one is not.
  private(set) var older: DatabaseChoice?
  /// What the log leads to from its first entry on.
  private(set) var rebuild: DatabaseRebuild?

  /// Prepares a search.
  init(
    _ lineage: Lineage,
    _ goal: RepairGoal,
    segments: [String],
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
    pool = SourcePool(lineage, goal, segments: segments, unmended: unmended, on: fileSystem)
    claims = ClaimMaker(pool: pool, open: checks.open, isVouchedFor: goal.keptHistory == .wal)
    isMended = unmended != nil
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
    if let consistent, case .earlier(let revision, _) = consistent.state {
      let grade = consistent.proof?.grade ?? .unproven
      plan.consistent = ConsistentResult(
        revision: revision,
        grade: grade,
        losses: consistent.losses
      )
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
    guard !changesMembers, needsNoRepair, choice == nil else { return try repair() }
    return try planForSoundMember()
  }

  /// Returns the repair that loses least, for files that cannot stay as they are.
  private mutating func repair() throws -> RepairPlan {
    try searchDatabases()
    if scope == .everything, !isSettled { try searchKeys() }
    if let plan = try least.flatMap(provenPlan(laterThan:)) { least = plan }
    // Such a repair would only write the wrong values again.
    if isOnlyChangedSinceDigest, !isSettled || least?.keepsOwnRows == true, !changesMembers,
      sources.isEmpty
    {
      return refused(.noRightValue)
    }
    return least ?? refused(refusal ?? lastRefusal)
  }

  /// Lets a member on which etcd serves stay as it is, unless some file shows what it lacks.
  private mutating func planForSoundMember() throws -> RepairPlan {
    var plan = RepairPlan(report, on: fileSystem, .sound)
    let hasSigns = report.findings.contains { $0.severity > .notice } || !report.digests.isEmpty
    guard isMended || hasSigns || !lineage.relatives.isEmpty else { return plan }
    let claim = try claims.claim(of: plan, RepairPromise(report))
    let proof = try plan.take(
      claim,
      in: pool,
      without: isMended ? [] : try pool.pathsBesideSoundMember()
    )
    let doubts = isMended ? plan.losses : plan.losses.filter { ranking.isDoubt($0, by: proof) }
    guard let doubt = doubts.first else {
      if !isMended, let path = try pool.pathOfLaterRows(than: claim.start.revision) {
        return refused(.unprovenSource(path))
      }
      return isMended ? plan : RepairPlan(report, on: fileSystem, .sound)
    }
    // A sound member can stay as it is; one whose log had to be mended needs a result.
    let canStay = claim.result.isAlone || !doubts.contains(where: \.splitsCluster)
    let mended = isMended && canStay ? plan : nil
    for case .unusedSource(let path) in doubts.map(\.subject) {
      return mended ?? refused(.unprovenSource(path))
    }
    try searchDatabases()
    if let least,
      !least.losesData || doubts.contains(where: \.isOfEntries)
        || ranking.prefers(least, to: plan)
    {
      return least
    }
    if let mended { return mended }
    guard scope == .everything || !sources.isEmpty || !lineage.own.isDamaged else {
      return refused(refusal ?? lastRefusal)
    }
    return refused(doubt.isOfEntries && isMended ? .wouldForget(doubt) : .undecided(doubt))
  }

  private mutating func searchDatabases() throws {
    try searchFiles()
    guard scope == .everything else { return }
    if needsNewDatabase { try searchNewDatabases() }
    // Of another host, single rows are fetched rather than the whole database.
    if !isSettled { try search(databasesOfPeers(areFar: true)) }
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

  private var isSettled: Bool { least?.losesData == false && least?.repeatsDowngrade == false }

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
      claims.older = try older.flatMap { older in
        let view = ChangedView(base: fileSystem, changes: older.changes)
        return try older.report.flatMap { try Witnesses($0, on: view, progress: progress) }
      }
      // Do not reuse a file whose free pages show lost writes: `verify` would report them again.
      let isOutrun = older?.report?.findings.contains { $0.problem == .commitBeyondLog }
      if let older, isOutrun != true || !isAlone { databases.append(older) }
      databases += try databasesOfPeers(areFar: false)
    }
    try search(databases)
  }

  private mutating func search(_ databases: [DatabaseChoice]) throws {
    for database in databases where !isSettled && !database.steps.isEmpty {
      try checkAgainstLog(database)
      try consider { try $0.keepingLog(database.changes, database.steps) }
    }
    for database in databases { try consider { try $0.plan(with: database) } }
  }

  /// Checks another source's database against the member's WAL, and keeps what that finds.
  private mutating func checkAgainstLog(_ database: DatabaseChoice) throws {
    guard report.kind == .dataDir, let path = database.changes.substitutes.values.first else {
      return
    }
    var changes = logChanges.files
    changes.add(database.changes)
    // If the database is ahead of this member's WAL, use the report on its source instead.
    let isLogged = database.index <= parts.wal?.lastValidIndex ?? 0
    let checked = isLogged ? try checks.verify(changes) : database.report
    claims.findings[path] = checked.map { database.faults(in: $0, beyond: report) }
  }

  /// Tries to rebuild the database by replaying the WAL; returns the error if that fails.
  private mutating func searchReplay() throws -> ReplayError? {
    guard report.kind == .dataDir, rebuild == nil else { return nil }
    var failure: ReplayError?
    // A log from entry 1 is a base also if it is that of another member.
    for source in lineage.logs where !isSettled && (source === lineage.own || !source.isFar) {
      guard try source === lineage.own || source.log().isFounding else { continue }
      do {
        let found = try checks.rebuild(source)
        if source === lineage.own { rebuild = found }
        var database = DatabaseChoice(found)
        database.isOfOwnLog = source === lineage.own
        if found.lastIndex > 0 { try consider { try $0.plan(with: database) } }
      } catch let error as ReplayError {
        failure = source === lineage.own ? error : failure
      }
    }
    return failure
  }

  /// Tries to build a database from a WAL replay, then from the backup that the member was restored
  /// from, then from the readable rows of each damaged database.
  private mutating func searchNewDatabases() throws {
    let failure = try searchReplay()
    for origin in isSettled ? [] : try origins() {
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
    if isAlone, !lineage.own.isDamaged, least?.droppedKeyCount ?? 0 > 0,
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
      let droppedKeyCount = least.droppedKeyCount
      guard lineage.own.isDamaged, droppedKeyCount > 0,
        try droppedKeyCount * 10 > Set(lineage.own.rows().rows.map(\.content.key)).count
      else { return }
    }
    // What keeps the last resort from being written is what the operator can do something about.
    let other = (plan: least.take(), refusal: refusal.take())
    try consider { try $0.salvagePlan() }
    (least, refusal) = (least ?? other.plan, refusal ?? other.refusal)
  }

  /// Has a proposal checked, unless a plan without a loss is known.
  private mutating func consider(_ propose: (PlanSearch) throws -> RepairPlan?) throws {
    guard !isSettled else { return }
    do {
      guard var plan = try proven(propose) else { return }
      if case .joined(let rows) = plan.database, plan.losesData,
        rows.lacksHistory || plan.losses.contains(where: \.leavesGaps)
      {
        try plan.compact()
      }
      guard let least else { return self.least = plan }
      // Old snapshots and segments would go on showing the entries that are lost.
      let leavesMarks =
        try least.log == nil && plan.log != nil && least.losses.contains(where: \.isOfEntries)
        && pool.all()[0].snapshotIndex > plan.log?.lastIndex ?? 0
        && least.losses == plan.losses
      if leavesMarks || ranking.prefers(plan, to: least) { self.least = plan }
    } catch let reason as RepairRefusal {
      refusal = refusal ?? reason
    }
  }
}
