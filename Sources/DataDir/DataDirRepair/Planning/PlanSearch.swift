internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import EtcdMessages
internal import Findings
internal import Histories
internal import RepairProof
internal import Replay
internal import SchemaFormat

/// Searches for the repair that loses least, and among those changes least.
///
/// It takes a ``RepairInput``, and hands on one plan. It decides only the order of the candidates:
///
///     DatabaseCandidates ─▶ Proposals, StateProposals ─▶ PlanProver ─▶ PlanRanking
struct PlanSearch {
  let input: RepairInput
  private var prover: PlanProver
  /// The plan that loses least so far.
  private var least: RepairPlan?
  /// The first reason why a proposal was not safe.
  private var refusal: RepairRefusal?
  /// The database before its last commit, if that is sound and the later one is not.
  private var older: DatabaseChoice?
  /// What the log leads to from its first entry on.
  private var rebuild: DatabaseRebuild?

  private var report: TargetReport { input.report }
  private var parts: DirectoryParts { input.parts }
  private var related: RelatedSources { input.related }
  private var goal: RepairGoal { input.goal }
  private var candidates: DatabaseCandidates { DatabaseCandidates(input) }

  private var ranking: PlanRanking { PlanRanking(related: related) }
  private var consistent: ConsistentSearch {
    ConsistentSearch(prover, older: older, rebuild: rebuild)
  }

  init(_ input: RepairInput) { (self.input, prover) = (input, PlanProver(input)) }

  /// Returns the plan that the goal asks for, or the refusal.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  mutating func result() throws -> RepairPlan {
    var plan = try best()
    input.checks.endReplay()
    // If other voters have joined, --consistent must not make this member a cluster of its own.
    let needsSecond =
      try (plan.needsAcceptance || plan.isDeadEnd) && goal.moment == .end
      && LaterVoters(input).unloggedVoters() == nil
    plan = try prover.withChoice(plan)
    guard needsSecond, goal.isConsistent || goal.offersConsistent else { return plan }
    // A proven state that ends with the log is the newest one.
    let isNewest = plan.proof?.grade == .earlier && !plan.objections.contains(where: \.isOfRows)
    if !goal.isConsistent, isNewest || isOnlyPlan(plan) { return plan }
    let consistent = try consistent.plan().map(prover.withChoice)
    if goal.isConsistent {
      plan = consistent ?? input.refused(input.isAlone ? .noStateProven : .notAlone)
    }
    // Of two plans with the same keys, offer only the proven one, unless that loses more.
    if let consistent, !goal.isConsistent, consistent.hasSameKeys(as: plan) {
      if plan.proof?.grade != .unproven || consistent.proof?.grade != .earlier { return plan }
      let named = Set(plan.losses.flatMap(\.keys))
      let costsMore = consistent.losses.contains { loss in
        switch loss.subject {
        case .leasesOfKeys: true
        case .bucket(.auth): !plan.losses.contains { $0.subject == loss.subject }
        case _: !named.isSuperset(of: loss.keys)
        }
      }
      if !costsMore, !plan.losses.contains(where: \.isCertain) { return consistent }
    }

    if let consistent, case .earlier(let revision, _) = consistent.state {
      let grade = consistent.proof.map { Grade($0) } ?? .unproven
      plan.consistent = ConsistentResult(
        revision: revision,
        grade: grade,
        losses: consistent.losses
      )
    }
    return plan
  }

  /// Whether a plan keeps a sound database beside a truncated WAL, which says nothing against it.
  private func isOnlyPlan(_ plan: RepairPlan) -> Bool {
    report.logEnd?.isTruncated == true && input.isOwnDatabaseUsable && plan.keepsOwnRows
      && plan.objections.allSatisfy(\.isOfEntries)
  }

  /// Returns the plan that keeps the most data.
  private mutating func best() throws -> RepairPlan {
    if !goal.goesOnAlone, let member = removedMember {
      return input.refused(.removed(member: member))
    }
    if let reason = try LaterVoters(input).unloggedVoters() { return input.refused(reason) }
    if parts.isUnstarted, !report.isServable, input.peerLogs.isEmpty {
      return input.refused(.unstarted)
    }
    if goal.moment != .end {
      let state = EarlierState(at: goal.moment, of: related)
      try consider { try StateProposals($0).plan(keeping: state, on: $0.input.fileSystem) }
      return least ?? input.refused(refusal ?? .noDatabase(nil))
    }
    guard !MembershipChange(input).changesMembers, needsNoRepair, input.choice == nil else {
      return try repair()
    }
    return try planForSoundMember()
  }

  /// Returns the repair that loses least, for files that cannot stay as they are.
  private mutating func repair() throws -> RepairPlan {
    try searchDatabases()
    if try ranking.needsSalvage(after: least, isOwnDatabaseUsable: input.isOwnDatabaseUsable) {
      try searchKeys()
    }

    // Such a repair would only write the wrong values again.
    if isOnlyChangedSinceDigest, !isSettled || least?.keepsOwnRows == true,
      !MembershipChange(input).changesMembers,
      input.sources.isEmpty
    {
      return input.refused(.noRightValue)
    }
    return least ?? input.refused(refusal ?? .noDatabase(nil))
  }

  /// Plans for a member without errors: it stays unchanged unless a loss needs action.
  private mutating func planForSoundMember() throws -> RepairPlan {
    var plan = RepairPlan(report, on: input.fileSystem, .sound)
    let hasSigns = report.findings.contains(where: \.isSignOfLoss) || !report.digests.isEmpty
    let mayLackData = goal.isNewest || input.isMended || hasSigns || !related.relatives.isEmpty
    guard mayLackData || report.findings.contains(where: { $0.severity == .warning }) else {
      return plan
    }
    let claim = try prover.claims.claim(of: plan, RepairPromise(report))
    try plan.take(claim, in: input.pool)
    guard mayLackData, !plan.objections.allSatisfy(\.isOfWarning) else { return plan }
    let lacks = plan.losses.filter {
      input.isMended || needsAction($0, countsIndex: hasSigns || !claim.result.isAlone)
    }
    guard let lack = lacks.first else { return plan }
    // A member whose WAL had to be mended needs a result.
    let mended =
      input.isMended && (claim.result.isAlone || !lacks.contains(where: \.splitsCluster))
      ? plan : nil
    try searchDatabases()
    if let least, !least.losesData { return least }
    for case .unusedSource(let path) in lacks.map(\.subject) {
      return mended ?? input.refused(.unprovenSource(path))
    }
    if let least, lacks.contains(where: \.isOfEntries) || ranking.prefers(least, to: plan) {
      return least
    }
    if let mended { return mended }
    return input.refused(lack.isOfEntries && input.isMended ? .wouldForget(lack) : .undecided(lack))
  }

  /// Whether this loss needs a repair or a refusal, although the member has no error.
  ///
  /// With `countsIndex`, a missing raft index is enough, even if no key is known to be lost.
  private func needsAction(_ loss: DataLoss, countsIndex: Bool) -> Bool {
    switch loss.subject {
    // etcd has already run without these writes, so a repair cannot restore them.
    case .writesOfOthers, .v2Keys, .leasesOfKeys, .truncatedWrites: false
    case .cutEntries(_, let path): related.relatives.contains { $0.source.path == path }
    case .unusedSource(let path): !loss.keys.isEmpty || report.digests.contains { $0.path == path }
    case .bucket, .keptRows: true
    case _: countsIndex || !loss.keys.isEmpty
    }
  }

  private mutating func searchDatabases() throws {
    try searchFiles()
    if needsNewDatabase { try searchNewDatabases() }
    let others =
      input.isAlone && !isSettled ? input.sources.filter { !$0.relative.mayShareLog } : []
    for database in try candidates.databases(of: others) {
      try checkAgainstLog(database)
      let needsTie = input.isOwnDatabaseUsable || least?.isExactToEnd == true
      try consider({ try $0.plan(with: database) }, needsTie: needsTie)
    }
    if !isSettled { try search(candidates.databasesOfPeers(asLastResort: true)) }
  }

  private var needsNoRepair: Bool {
    report.needsNoRepair && !related.own.damage.isMixed
  }

  /// Id of the member if its cluster has removed it; no change of its files makes it start.
  private var removedMember: UInt64? {
    let forecasts = report.relevantStart
    guard input.isOwnDatabaseUsable, !forecasts.isEmpty,
      forecasts.allSatisfy({ $0.outcome == .removed })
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
    let isBare =
      report.kind != .dataDir && input.peers.isEmpty && parts.backend?.consistentIndex == nil
    if isBare, older != nil { return false }
    // No other database brings back the leases and users that lost entries have changed.
    return !isSettled
      && (!input.isOwnDatabaseUsable
        || least.objections.contains {
          !$0.isOfEntries && !$0.mayBeOfOtherBucket && $0.subject != .keptRows(.uncommitted)
        })
  }

  /// Tries the databases that exist as files: first with the old log, then with a new one.
  private mutating func searchFiles() throws {
    try consider { try $0.editPlan() }
    try consider { try $0.keepingLog(FileChanges(), []) }
    var databases = input.isOwnDatabaseUsable ? [DatabaseChoice(report)].compactMap { $0 } : []
    if !isSettled {
      older = try candidates.olderState()
      prover.claims.older = try older.flatMap { older in
        let view = ChangedView(base: input.fileSystem, changes: older.changes)
        return try older.report.flatMap { try SourceReader($0, on: view, progress: input.progress) }
      }
      // Do not reuse a file whose free pages show lost writes: `verify` would report them again.
      let showsLaterWrites = older?.report?.findings.contains { $0.problem == .commitBeyondLog }
      if let older, showsLaterWrites != true || !input.isAlone { databases.append(older) }
      databases += try candidates.databasesOfPeers(asLastResort: false)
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
    var changes = input.logChanges.files
    changes.add(database.changes)
    // If the database is ahead of this member's WAL, use the report on its source instead.
    let isLogged = database.index <= parts.wal?.lastValidIndex ?? 0
    let checked = isLogged ? try input.checks.verify(changes) : database.report
    prover.claims.findings[path] = checked.map { database.faults(in: $0, beyond: report) }
  }

  /// Tries to rebuild the database by replaying the WAL; returns the error if that fails.
  private mutating func searchReplay() throws -> ReplayError? {
    guard report.kind == .dataDir, rebuild == nil else { return nil }
    var (failure, withHoles) = (ReplayError?.none, [SourceReader]())
    // A log from entry 1 is a base also if it is that of another member.
    for source in related.logs where !isSettled && (source === related.own || !source.isFar) {
      guard try source === related.own || source.log().isFounding else { continue }
      do {
        let found = try input.checks.rebuild(source, false)
        if source === related.own { rebuild = found }
        var database = DatabaseChoice(found)
        database.isOfOwnLog = source === related.own
        if try hasAllFounders(found) { try consider { try $0.plan(with: database) } }
      } catch let error as ReplayError {
        failure = source === related.own ? error : failure
        withHoles.append(source)
      }
    }
    for source in withHoles where !isSettled { try searchBeforeHole(in: source) }
    return failure
  }

  /// Whether a replay has applied an entry, and no WAL shows a founder after its end.
  private func hasAllFounders(_ rebuild: DatabaseRebuild) throws -> Bool {
    try rebuild.lastIndex > 0
      && !related.logs.contains { try $0.log().term(at: rebuild.lastIndex + 1) == 1 }
  }

  /// Tries the entries before the first hole in a WAL, if other WALs lead over that hole.
  private mutating func searchBeforeHole(in source: SourceReader) throws {
    guard related.logs.count > 1, case let log = try source.log(), log.isFounding,
      log.runs.count > 1, let found = try ifReached({ try input.checks.rebuild(source, true) }),
      try hasAllFounders(found)
    else { return }

    var database = DatabaseChoice(found)
    database.isOfOwnLog = false
    try consider { proposals in
      let plan = try proposals.plan(with: database)
      return plan.log?.lastIndex ?? 0 >= log.runs[1].lowerBound ? plan : nil
    }
  }

  /// Tries to build a database from a WAL replay, then from the backup that the member was restored
  /// from, then from the readable rows of each damaged database.
  private mutating func searchNewDatabases() throws {
    let failure = try searchReplay()
    input.checks.endReplay()
    for origin in isSettled ? [] : try candidates.origins() {
      try consider({ try $0.plan(refounding: origin) }, needsTie: least?.isTiedToLog == true)
    }
    guard !input.isOwnDatabaseUsable || least != nil else { return }
    for primary in [related.own]
      + input.peers.filter({ !$0.hasSoundDatabase }).map(\.relative.source)
    {
      try consider { try $0.joinedPlan(primary) }
    }
    // A join drops rows to fit the WAL. If the consistent index is outside the WAL, try keeping all.
    if input.isAlone, !related.own.isDamaged, least?.losses.unservedKeys.isEmpty == false,
      let database = DatabaseChoice(report), parts.wal?.term(at: database.index) == nil,
      related.own.damage.skippedRestore == nil
    {
      try consider { try $0.plan(refounding: database) }
    }
    if refusal == nil { refusal = .noDatabase(failure) }
  }

  /// Tries to salvage single keys.
  private mutating func searchKeys() throws {
    // What keeps the last resort from being written is what the operator can do something about.
    let earlier = refusal.take()
    try consider { [rebuild] in try StateProposals($0, rebuild: rebuild).salvagePlan() }
    refusal = refusal ?? earlier
  }

  /// Has a proposal checked, unless a plan without a loss is known.
  ///
  /// With `needsTie`, it counts only if its database is proven to belong with the WAL.
  private mutating func consider(
    _ propose: (Proposals) throws -> RepairPlan?,
    needsTie: Bool = false
  ) throws {
    guard !isSettled else { return }
    do {
      guard var plan = try prover.proven(propose), !needsTie || plan.isTiedToLog else { return }
      // No guess takes the place of a database that passes, or of a complete replay.
      if case .joined = plan.database, input.isOwnDatabaseUsable || least?.isExactToEnd == true,
        plan.proof?.outcome(of: .base) != .holds
      {
        return
      }
      if case .joined(let rows) = plan.database, plan.losesData,
        rows.lacksHistory || plan.objections.contains(where: \.leavesGaps)
      {
        try plan.compact()
      }
      if least.map({ ranking.prefers(plan, to: $0) }) ?? true { least = plan }
    } catch let reason as RepairRefusal {
      refusal = refusal ?? reason
    }
  }
}
