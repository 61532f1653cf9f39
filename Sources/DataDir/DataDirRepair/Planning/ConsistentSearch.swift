internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import Findings
internal import Histories
internal import RepairProof
internal import Replay

/// Searches for the newest state that the cluster really had, as `repair --consistent` writes it.
struct ConsistentSearch {
  private let prover: PlanProver
  private let states: StateProposals
  /// The database before its last commit, if that is sound and the later one is not.
  private let older: DatabaseChoice?

  private var input: RepairInput { prover.input }
  private var related: RelatedSources { input.related }

  init(_ prover: PlanProver, older: DatabaseChoice?, rebuild: DatabaseRebuild?) {
    (self.prover, self.older) = (prover, older)
    states = StateProposals(Proposals(prover.input), rebuild: rebuild)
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
  func plan() throws -> RepairPlan? {
    guard input.isAlone, input.choice?.keepsWrongBackup != true else {
      return nil
    }
    var proposals = try replayProposals(trustsDatabase: true)
    // Inference is slow, and cannot lead beyond the last row and the last write.
    if let last = try proposals.first(where: isLastState), let found = try newestProven(of: [last])
    {
      return found.plan
    }
    let inferred = try related.history().lastProvenRevision()
    if let inferred { proposals.append((inferred, nil, { try states.provenPlan(at: inferred) })) }
    let best = try newestProven(of: proposals)
    if let best, best.revision == proposals.map(\.revision).max() { return best.plan }
    // A value of the database may be wrong without a finding.
    let others = try replayProposals(trustsDatabase: false)
    let later = try newestProven(of: others.filter { $0.revision > best?.revision ?? 0 })
    if let plan = (later ?? best)?.plan { return plan }
    // Only some other file speaks against such a state.
    let disputed = try (proposals + others).ordered { $0.revision > $1.revision }.compactMap {
      proposal in
      try checked(proposal.plan).map { (revision: proposal.revision, plan: $0) }
    }.filter { found in
      [.base, .link, .run, .result].allSatisfy { found.plan.proof?.outcome(of: $0) == .holds }
    }
    if let first = disputed.first {
      let ranking = PlanRanking(related: related)
      return disputed.dropFirst().prefix { $0.revision == first.revision }.map(\.plan)
        .reduce(first.plan) { ranking.prefers($1, to: $0) ? $1 : $0 }
    }
    let likely = try inferred.flatMap { revision in
      try checked { try states.provenPlan(at: revision) }
    }
    let isMixed = likely?.losses.contains { if case .database = $0.subject { true } else { false } }
    return likely?.proof?.outcome(of: .dissent) == .holds && isMixed == false ? likely : nil
  }

  private typealias Proposal = (revision: Int64, index: UInt64?, plan: () throws -> RepairPlan)

  /// Whether no source has a later row than a proposal, or a later entry that asks for one.
  private func isLastState(_ proposal: Proposal) throws -> Bool {
    try ([related.own] + related.relatives.map(\.source)).allSatisfy { source in
      try source.rows().rows.last?.sum.main ?? 0 <= proposal.revision
        && source.log().writes.last?.index ?? 0 <= proposal.index ?? 0
    }
  }

  /// Proposes the last states that the WAL leads to.
  private func replayProposals(trustsDatabase: Bool) throws -> [Proposal] {
    var proposals: [Proposal] = []
    var views: [(RelatedSources, any FileSystem)] = [
      (try related.withoutUnproven(), input.fileSystem)
    ]
    if trustsDatabase, let older, let report = older.report {
      let view = ChangedView(base: input.fileSystem, changes: older.changes)
      let own = try SourceReader(report, on: view, progress: input.progress)
      views += try [own].compactMap { $0 }.map { (try RelatedSources($0, []), view) }
    }
    let isDistrusted = related.own.isDamaged && !related.own.damage.onlyShowsLaterWrites
    for (related, files) in views where trustsDatabase || !isDistrusted {
      let last = EarlierState(at: .end, of: related, trustsDatabase: trustsDatabase)
      guard let end = try ifReached({ try last.position(in: files, progress: input.progress) })
      else {
        continue
      }
      let state = EarlierState(
        at: .revision(end.revision),
        of: related,
        trustsDatabase: trustsDatabase
      )
      proposals.append((end.revision, end.index, { try states.plan(keeping: state, on: files) }))
      // After an entry that `--force-new-cluster` has dropped, the WAL alone proves no state.
      guard let dropped = input.parts.wal?.entries.droppedByForce.first?.firstIndex else {
        continue
      }
      let before = EarlierState(
        at: .index(dropped - 1),
        of: related,
        trustsDatabase: trustsDatabase
      )
      if let keys = try ifReached({ try before.position(in: files, progress: input.progress) }) {
        proposals.append(
          (keys.revision, keys.index, { try states.plan(keeping: before, on: files) })
        )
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
      open = (open + [(revision, nil, { try states.provenPlan(at: revision) })])
        .ordered { $0.revision < $1.revision }
    }
    return nil
  }

  /// Returns a plan for the newest proven revision if `other` ends before it; otherwise nil.
  func plan(laterThan other: RepairPlan) throws -> RepairPlan? {
    guard input.isAlone, case .repair(_, let promise) = other.verdict,
      other.losses.contains(where: \.isCertain),
      let revision = try related.history().lastProvenRevision(), revision > promise.revision,
      revision - promise.revision > promise.lastIndex
        - min(promise.lastIndex, promise.consistentIndex)
    else { return nil }
    return try checked { try states.provenPlan(at: revision) }
  }

  /// Returns a proposal with its proof; nil if the files do not lead there, or it is not safe.
  private func checked(_ propose: () throws -> RepairPlan) throws -> RepairPlan? {
    guard var plan = try ifReached(propose) else { return nil }
    do { try prover.prove(&plan) } catch is RepairRefusal { return nil }
    return plan
  }

}
