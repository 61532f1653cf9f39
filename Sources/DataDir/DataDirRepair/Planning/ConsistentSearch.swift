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

  /// Returns the newest state that a base and a log lead to.
  ///
  /// If none is proven, it returns one against which only another file speaks. Without that, it puts
  /// the keys of one revision together from the rows and entries of all sources.
  ///
  /// - Returns: The plan; nil if there is no such state.
  /// - Throws: `FileError` if a file cannot be read.
  func plan() throws -> RepairPlan? {
    guard input.isAlone else { return nil }
    var plans: [RepairPlan] = []
    // A value of the database may be wrong without a finding, so the WAL is tried without it, too.
    for trustsDatabase in [true, false] {
      let proposals = try replayProposals(trustsDatabase: trustsDatabase).ordered {
        $0.revision > $1.revision
      }
      for proposal in proposals
      where proposal.revision > newestProven(of: plans)?.proof?.lastRevision ?? 0 {
        plans += try [checked(proposal.plan)].compactMap { $0 }
      }
      if let first = plans.first, first.proof?.grade == .earlier { return first }
    }
    if let proven = newestProven(of: plans) { return proven }
    let exact = plans.filter { plan in
      [.base, .run, .result].allSatisfy { plan.proof?.outcome(of: $0) == .holds }
    }
    if let best = exact.min(by: PlanRanking(related: related).prefers) { return best }
    guard let revision = try related.history().lastProvenRevision() else { return nil }
    let likely = try checked { try states.likelyPlan(at: revision) }
    return likely?.proof?.outcome(of: .dissent) == .holds && !related.own.damage.contradictsLog
      ? likely : nil
  }

  private func newestProven(of plans: [RepairPlan]) -> RepairPlan? {
    plans.filter { $0.proof?.grade == .earlier }.max {
      $0.proof?.lastRevision ?? 0 < $1.proof?.lastRevision ?? 0
    }
  }

  private typealias Proposal = (revision: Int64, plan: () throws -> RepairPlan)

  /// Proposes the last states that the WAL leads to.
  private func replayProposals(trustsDatabase: Bool) throws -> [Proposal] {
    var proposals: [Proposal] = []
    var views: [(RelatedSources, any FileSystem)] = [(related, input.fileSystem)]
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
      proposals.append((end.revision, { try states.plan(keeping: state, on: files) }))
    }
    return proposals
  }

  /// Returns a proposal with its proof; nil if the files do not lead there, or it is not safe.
  private func checked(_ propose: () throws -> RepairPlan) throws -> RepairPlan? {
    guard var plan = try ifReached(propose) else { return nil }
    do { try prover.prove(&plan) } catch is RepairRefusal { return nil }
    return plan
  }

}
