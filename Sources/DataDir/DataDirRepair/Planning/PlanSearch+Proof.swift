internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import RepairProof
internal import SchemaFormat

/// Has a proposal checked, and adds the steps without which etcd would not serve its result.
extension PlanSearch {
  /// Returns a proposal with its proof; it is made again if it leaves other members apart.
  ///
  /// With `--keep database`, nothing joins the chosen history without a link.
  func proven(_ propose: (PlanSearch) throws -> RepairPlan?) throws -> RepairPlan? {
    var search = self
    for rule in [nil] + LearnerRule.allCases {
      search.learnerRule = rule
      guard var plan = try propose(search) else { return nil }
      do {
        try prove(&plan)
      } catch RepairRefusal.wouldForget where rule == nil && !peers.isEmpty && plan.log != nil {
        continue
      }
      if let kept = choice?.kept, kept.part == .database, plan.proof?.outcome(of: .link) != .holds {
        guard !plan.losses.contains(where: isOfUnlinkedSource) else { return nil }
        search.isLinked = !kept.isAsked
        if isLinked, !search.isLinked { return try search.proven(propose) }
      }
      if !leavesLearnersApart(plan) || rule == .remove { return plan }
    }
    return nil
  }

  private func isOfUnlinkedSource(_ loss: DataLoss) -> Bool {
    guard case .unprovenSource(let path) = loss.subject else { return false }
    return path != parts.layout.database?.path
  }

  /// Gives a plan its proof, and the losses that this names.
  ///
  /// - Throws: ``RepairRefusal`` if no loss that the operator accepts makes the result safe.
  func prove(_ plan: inout RepairPlan) throws {
    guard case .repair(var steps, let promise) = plan.verdict else {
      preconditionFailure("the proposal for \(plan.path) is no repair")
    }
    plan.goal = goal
    var claim = try claims.claim(of: plan, promise)
    if lineage.own.isDamaged, claim.result.locksEverybodyOut {
      steps.append(.disableAuth)
      plan.edits.append(.disableAuth)
      claim = try claims.claim(of: plan, promise)
    }
    if let step = downgradeStep(for: claim.result), !plan.repeatsDowngrade { steps.append(step) }
    if claim.result.isAlone, let reason = try objectionToBeingAlone() { throw reason }
    let proof = try plan.take(claim, in: pool)
    if proof.outcome(of: .end) == .holds { plan.wipedRanges = [] }
    if !plan.wipedRanges.isEmpty { steps.append(.zeroFreePages(count: plan.wipedRanges.count)) }
    plan.verdict = .repair(steps, promise)
    guard proof.outcome(of: .run) != .undecided else { throw RepairRefusal.noDatabase(nil) }
    guard !claim.result.isAlone else { return }
    if plan.restoresAgain, proof.outcome(of: .link) != .holds { throw RepairRefusal.originUnproven }
    if let loss = plan.losses.first(where: \.splitsCluster), proof.outcome(of: .end) != .holds {
      throw loss.isOfEntries ? RepairRefusal.wouldForget(loss) : .wouldDiffer(loss)
    }
    guard proof.outcome(of: .quorum) == .holds else { throw RepairRefusal.voteUnknown }
    if let loss = plan.losses.first(where: \.splitsCluster) {
      throw RepairRefusal.wouldDiffer(loss)
    }
  }

  /// Returns the step for a database that is from before a downgrade in the WAL; otherwise nil.
  ///
  /// etcd compares its own version with that of the cluster before it applies any entry.
  ///
  /// > Source: `membership.MustDetectDowngrade`.
  private func downgradeStep(for result: RepairResult) -> RepairStep? {
    let value = result.buckets[.cluster]?[Array(ClusterKey.clusterVersion.rawValue.utf8)]
    let entries = (parts.wal?.keptEntries ?? []).filter {
      $0.index > result.consistentIndex && $0.index <= result.lastIndex
    }
    // A restore can also lower the version, and then the older release starts.
    guard entries.contains(where: { $0.payload.kind == .downgradeInfoSet }),
      let stored = value.flatMap({ SemanticVersion(parsing: $0.rawSpan) }),
      let last = entries.compactMap(\.payload.clusterVersion).last.flatMap({ SemanticVersion($0) }),
      last < stored
    else { return nil }
    return .repeatDowngrade(from: stored.majorMinor, to: last.majorMinor)
  }
}

extension RepairPlan {
  /// Checks a claim about it against some sources, and keeps what is proven.
  @discardableResult
  mutating func take(_ claim: Claim, in pool: SourcePool, without paths: [String] = []) throws
    -> Proof
  {
    let proof = try Proof(of: claim, in: try pool.all().filter { !paths.contains($0.path) })
    (self.proof, own) = (proof, pool.lineage.own)
    losses = try LossList.losses(by: proof, of: claim, in: pool)
    basis = ProofBasis(claim)
    return proof
  }
}

extension RepairResult {
  /// Whether auth is on, and there is no user `root` with the role `root`.
  fileprivate var locksEverybodyOut: Bool {
    let root = buckets[.authUsers]?[Array(AuthKey.rootName.utf8)].flatMap { AuthUser(ifValid: $0) }
    return buckets[.auth]?[Array(AuthKey.authEnabled.rawValue.utf8)] == [1]
      && root?.roles.contains(AuthKey.rootName) != true
  }
}
