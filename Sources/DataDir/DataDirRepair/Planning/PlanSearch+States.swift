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
internal import WALStore

/// The keys from which a member that is alone goes on, with a new database and a new log.
struct KeptState: Sendable {
  enum Origin {
    /// A sound database or the empty state, and entries, of these sources.
    case files(Lineage)
    /// The rows of a damaged database, up to their revision.
    case rows(JoinedRows)
    /// The newest value of each key that any page or entry has.
    case salvage
  }

  /// Which state of the cluster they are.
  let state: RepairResult.State
  /// Where they come from.
  let origin: Origin
  /// Reads the keys.
  let read: @Sendable () throws -> ExportedKeys
}

// Raft's index and the revision go forward in all these results, so that clients with a cache
// notice.
extension PlanSearch {
  /// Whether the member is the only voter afterwards.
  var isAlone: Bool {
    // A database that is kept without its WAL may list the members of another cluster.
    report.kind == .dataDir
      && (goal.goesOnAlone || choice?.kept.part == .database
        || !needsOthers)
  }

  /// Proposes to go on from the keys of an earlier moment.
  ///
  /// - Throws: ``RepairRefusal``; `LogMomentError` or `RangeError` if no file leads to the moment.
  func plan(keeping state: EarlierState, on files: any FileSystem) throws -> RepairPlan {
    guard isAlone else { throw RepairRefusal.notAlone }
    let read: @Sendable () throws -> ExportedKeys = { [progress] in
      try state.read(in: files, progress: progress)
    }
    let keys = try read()
    guard !keys.lacksRows else { throw RepairRefusal.noDatabase(nil) }
    let kept = KeptState(
      state: .earlier(revision: keys.revision, index: keys.index),
      origin: .files(state.lineage),
      read: read
    )
    let step = RepairStep.earlierKeys(revision: keys.revision, from: keys.databasePath)
    return try plan(keeping: kept, at: keys.revision, step)
  }

  /// Returns the newest state that the cluster had, and that the files prove complete.
  ///
  /// It is the end of what the log leads to, from its first entry or from a sound database; or the
  /// last revision at which the rows and entries of all sources leave no doubt about any key.
  ///
  /// If nothing is proven, the most likely one is offered.
  ///
  /// - Returns: The plan; nil if there is no such state.
  /// - Throws: `FileError` if a file cannot be read.
  func consistentPlan() throws -> RepairPlan? {
    guard isAlone, scope == .everything, choice?.keepsWrongBackup != true else { return nil }
    var proposals = try replayProposals(trustsDatabase: true)
    let inferred = try lineage.history().lastProvenRevision()
    if let inferred { proposals.append((inferred, { try provenPlan(at: inferred) })) }
    let best = try newestProven(of: proposals)
    if let best, best.revision == proposals.map(\.revision).max() { return best.plan }
    // A value of the database may be wrong without a finding.
    let others = try replayProposals(trustsDatabase: false)
    let later = try newestProven(of: others.filter { $0.revision > best?.revision ?? 0 })
    if let plan = (later ?? best)?.plan { return plan }
    // Only some other file speaks against such a state.
    for proposal in (proposals + others).ordered(by: { $0.revision > $1.revision }) {
      guard let plan = try checked(proposal.plan), let proof = plan.proof else { continue }
      if [.base, .link, .run, .result].allSatisfy({ proof.outcome(of: $0) == .holds }) {
        return plan
      }
    }
    let likely = try inferred.flatMap { revision in try checked { try provenPlan(at: revision) } }
    let isMixed = likely?.losses.contains { if case .database = $0.subject { true } else { false } }
    return likely?.proof?.outcome(of: .dissent) == .holds && isMixed == false ? likely : nil
  }

  private typealias Proposal = (revision: Int64, plan: () throws -> RepairPlan)

  /// Proposes the last states that the WAL leads to.
  private func replayProposals(trustsDatabase: Bool) throws -> [Proposal] {
    var proposals: [Proposal] = []
    var views: [(Lineage, any FileSystem)] = [(try lineage.withoutUnproven(), fileSystem)]
    if trustsDatabase, let older, let report = older.report {
      let view = ChangedView(base: fileSystem, changes: older.changes)
      let own = try Witnesses(report, on: view, progress: progress)
      views += try [own].compactMap { $0 }.map { (try Lineage($0, []), view) }
    }
    let isDistrusted = lineage.own.isDamaged && !lineage.own.damage.isOnlyOutrun
    for (lineage, files) in views where trustsDatabase || !isDistrusted {
      let last = EarlierState(at: .end, of: lineage, trustsDatabase: trustsDatabase)
      guard let end = try ifReached({ try last.read(in: files, progress: progress) }) else {
        continue
      }
      let state = EarlierState(
        at: .revision(end.revision),
        of: lineage,
        trustsDatabase: trustsDatabase
      )
      proposals.append((end.revision, { try plan(keeping: state, on: files) }))
      // After an entry that `--force-new-cluster` has dropped, the WAL alone proves no state.
      guard let dropped = parts.wal?.entries.droppedByForce.first?.firstIndex else { continue }
      let before = EarlierState(
        at: .index(dropped - 1),
        of: lineage,
        trustsDatabase: trustsDatabase
      )
      if let keys = try ifReached({ try before.read(in: files, progress: progress) }) {
        proposals.append((keys.revision, { try plan(keeping: before, on: files) }))
      }
    }
    return proposals
  }

  /// Returns the newest proposal that is proven to be a state of the cluster.
  private func newestProven(of proposals: [Proposal]) throws -> (revision: Int64, plan: RepairPlan)?
  {
    var open = proposals.ordered { $0.revision < $1.revision }
    while let proposal = open.popLast() {
      guard let plan = try checked(proposal.plan) else { continue }
      if plan.proof?.grade != .unproven { return (proposal.revision, plan) }
      // The rows before the first that is in doubt may still be proven.
      guard plan.joinsKeys, let revision = plan.lastProvenRevision, revision < proposal.revision,
        revision > 1
      else { continue }
      open = (open + [(revision, { try provenPlan(at: revision) })])
        .ordered { $0.revision < $1.revision }
    }
    return nil
  }

  /// Returns what some work gives; nil if the files do not lead there.
  func ifReached<Value>(_ work: () throws -> Value) throws(FileError) -> Value? {
    do { return try work() } catch let error as FileError {
      if case .notFound = error { return nil } else { throw error }
    } catch { return nil }
  }

  /// Proposes the wanted revision from the rows of all sources; nil if they do not prove it.
  func provenPlanOfMoment() throws -> RepairPlan? {
    guard case .revision(let revision) = goal.moment,
      var plan = try ifReached({ try provenPlan(at: revision) })
    else { return nil }
    try prove(&plan)
    return plan.proof?.outcome(of: .base) == .holds ? plan : nil
  }

  /// Returns a plan for the newest proven revision if `other` ends before it; otherwise nil.
  func provenPlan(laterThan other: RepairPlan) throws -> RepairPlan? {
    guard isAlone, scope == .everything, case .repair(_, let promise) = other.verdict,
      other.losses.contains(where: \.isCertain),
      let revision = try lineage.history().lastProvenRevision(), revision > promise.revision,
      revision - promise.revision > promise.lastIndex
        - min(promise.lastIndex, promise.consistentIndex)
    else { return nil }
    return try checked { try provenPlan(at: revision) }
  }

  /// Returns a proposal with its proof; nil if the files do not lead there, or it is not safe.
  private func checked(_ propose: () throws -> RepairPlan) throws -> RepairPlan? {
    guard var plan = try ifReached(propose) else { return nil }
    do { try prove(&plan) } catch is RepairRefusal { return nil }
    return plan
  }

  /// Proposes to go on from a revision at which the sources prove every key.
  private func provenPlan(at revision: Int64) throws -> RepairPlan {
    let history = try lineage.history()
    let rows = try JoinedRows(history, of: lineage, at: history.moment(atRevision: revision))
    let compacted = lineage.own.compactRevision
    let all = try JoinedRows(
      history,
      of: lineage,
      at: history.moment(atRevision: revision),
      compacted: compacted <= revision ? compacted : 1,
      keeping: lineage.own
    )
    let state = KeptState(state: .earlier(revision: revision, index: nil), origin: .rows(all)) {
      [buckets = try smallBuckets()] in
      try rows.keys(buckets: buckets)
    }
    return try plan(keeping: state, at: revision, .provenKeys(revision: revision))
  }

  /// Proposes to give each key the newest value that can be read; nil if nothing can be read.
  ///
  /// This is the last resort, for files in which nothing tells how the pages fit the log.
  func salvagePlan() throws -> RepairPlan? {
    guard isAlone else { return nil }
    let history = try lineage.history().guessed(through: nil)
    let hasEntries = try lineage.logs.contains { try !$0.log().runs.isEmpty }
    guard try history.rows.count > 0 || hasEntries || !lineage.own.rows().rows.isEmpty else {
      return nil
    }
    let rows = try JoinedRows(
      history,
      of: lineage,
      at: history.moment(atRevision: history.lastRevision)
    )
    let state = KeptState(state: .mixed, origin: .salvage) { [buckets = try smallBuckets()] in
      try rows.keys(buckets: buckets)
    }
    let keys = try state.read()
    return try plan(keeping: state, at: keys.revision, .salvageKeys(count: keys.keys.count))
  }

  /// Returns each bucket but `key` from the first database that has it whole, or else from the log.
  private func smallBuckets() throws -> [EtcdBucket: [[UInt8]: [UInt8]]] {
    let databases =
      [lineage.own] + lineage.relatives.filter { $0.lastRevision == .max }.map(\.source)
    var buckets = rebuild?.smallBuckets.mapValues(\.byKey) ?? [:]
    for bucket in EtcdBucket.allCases where bucket != .key {
      let found = try databases.map { try $0.pairs(of: bucket) }
      let best = found.first { $0.isWhole && !$0.pairs.isEmpty }?.pairs
      buckets[bucket] = best ?? buckets[bucket] ?? found[0].pairs
    }
    let lost = try [EtcdBucket.lease, .auth, .authUsers, .authRoles].filter {
      try !lineage.own.pairs(of: $0).isWhole
    }
    guard !lost.isEmpty, databases.count > 1 else { return buckets }
    // The WAL may have changed these since the other databases.
    let state = EarlierState(at: .end, of: try lineage.withoutUnproven(), trustsDatabase: false)
    let later = try ifReached { try state.read(in: fileSystem, progress: progress) }
    guard let later,
      later.index ?? 0 > databases.dropFirst().compactMap(\.consistentIndex).max() ?? 0
    else { return buckets }
    let replayed = try later.buckets()
    for bucket in lost { buckets[bucket] = replayed[bucket]?.byKey ?? [:] }
    return buckets
  }

  private func plan(keeping state: KeptState, at last: Int64, _ step: RepairStep) throws
    -> RepairPlan
  {
    let all = [parts] + peers.map(\.parts)
    let marks =
      all.flatMap { [$0.wal?.lastKnownIndex, $0.backend?.consistentIndex] }
      + [lineage.own.consistentIndex]
    let index = marks.compactMap { $0 }.filter { $0 < WALReport.indexBound }.max()
    let known = (all.compactMap(\.backend?.revision) + [last]).filter { $0 < .max / 2 }
    let revision = max(known.max() ?? 0, try revisionOfClients()) + MemberCommands.revisionBump
    return try plan(
      refounding: DatabaseChoice(state, step, index: max(index ?? 0, 1), revision: revision)
    )
  }

  /// Returns the highest revision that a request names or any source has; 0 for none.
  ///
  /// It shows an earlier bump, also if the rows since then are lost.
  private func revisionOfClients() throws -> Int64 {
    let named =
      try (parts.wal?.compactions.map(\.revision) ?? [])
      + lineage.own.log().writes.compactMap(\.expectedRevision)
      + lineage.relatives.map { try $0.source.revision() }
    // A request can name any number.
    return named.filter { $0 < MemberCommands.plausibleRevisionBound }.max() ?? 0
  }

  /// Proposes to go on from a database whose index and members must become those of the new log.
  func plan(refounding database: DatabaseChoice) throws -> RepairPlan {
    var plan = try plan(with: database)
    guard let log = plan.log else { preconditionFailure("\(report.path) keeps its WAL") }
    plan.edits = refounding(for: log)
    if database.isBumped { plan.edits.append(.bump(to: database.revision)) }
    return plan
  }

  /// Returns the changes that give a database the index and the members of a new log.
  func refounding(for log: ContinuedLog) -> [DatabaseChange] {
    [position(of: log), .replaceMembers(log.membership, hasConfState: report.release != .v3_4)]
  }

  /// Returns the change that gives a database the index and the term of a new log.
  func position(of log: ContinuedLog) -> DatabaseChange {
    .setPosition(index: log.start.index, term: report.release == .v3_4 ? nil : log.start.term)
  }
}
