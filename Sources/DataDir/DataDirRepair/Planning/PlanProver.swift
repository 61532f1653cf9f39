internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import RepairProof
internal import Replay
internal import SchemaFormat

/// Takes a proposal, and hands it on with its proof and its losses, or refuses it.
///
/// It adds the steps without which etcd would not serve the result.
struct PlanProver {
  let input: RepairInput
  /// Says of a proposal what the proof can check.
  var claims: ClaimMaker

  private var parts: DirectoryParts { input.parts }
  private var goal: RepairGoal { input.goal }

  init(_ input: RepairInput) {
    self.input = input
    claims = ClaimMaker(
      pool: input.pool,
      open: input.checks.open,
      isVouchedFor: input.goal.keptHistory == .wal && input.possibleOrigins.count == 1,
      isNewest: input.goal.isNewest
    )
  }

  /// Returns a proposal with its proof; it is made again if it leaves other members apart.
  ///
  /// With `--keep database`, nothing joins the chosen history without a link.
  func proven(_ propose: (Proposals) throws -> RepairPlan?, mayTakeEntries: Bool = true) throws
    -> RepairPlan?
  {
    for rule in [nil] + MembershipChange.LearnerRule.allCases {
      let proposals = Proposals(input, learnerRule: rule, mayTakeEntries: mayTakeEntries)
      guard var plan = try propose(proposals) else { return nil }
      do {
        try prove(&plan)
      } catch RepairRefusal.wouldForget where rule == nil && !input.peers.isEmpty && plan.log != nil
      {
        continue
      }
      if let kept = input.choice?.kept, kept.part == .database,
        plan.proof?.outcome(of: .link) != .holds
      {
        // A salvage takes nothing from other sources then.
        if plan.state != .mixed, plan.objections.contains(where: isOfUnlinkedSource) { return nil }
        if mayTakeEntries { return try proven(propose, mayTakeEntries: false) }
      }
      if !proposals.change.leavesLearnersApart(plan) || rule == .remove { return plan }
    }
    return nil
  }

  /// Adds the choice of a history to a plan, with the losses of the other one.
  func withChoice(_ plan: RepairPlan) throws -> RepairPlan {
    guard let choice = input.choice, case .repair(let steps, let promise) = plan.verdict else {
      return plan
    }
    var plan = plan
    (plan.verdict, plan.keptHistory) = (
      .repair([.keep(choice.kept.part)] + steps, promise), choice.kept
    )
    var claim = try claims.claim(of: plan, promise)
    claim.setsLogAside = choice.kept.part == .database
    claim.setsDatabaseAside = choice.kept.part == .wal
    try plan.take(claim, in: choice.whole)
    return plan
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
    if input.related.own.isDamaged, claim.result.locksEverybodyOut {
      steps.append(.disableAuth)
      plan.edits.append(.disableAuth)
      claim = try claims.claim(of: plan, promise)
    }
    if let step = downgradeStep(for: claim.result), !plan.repeatsDowngrade { steps.append(step) }
    if claim.result.isAlone, let reason = try LaterVoters(input).objectionToBeingAlone() {
      throw reason
    }
    let proof = try plan.take(claim, in: input.pool)
    // Without a link, the next `verify` has nothing that explains the marks in a copied database.
    let isLinked = plan.changes.substitutes.isEmpty || proof.outcome(of: .link) == .holds
    // Nor does a new WAL show the restore that has brought such marks.
    let isRestored = try input.pool.all().contains { $0.log?.restoreIndex != nil }
    if proof.outcome(of: .end) == .holds, isLinked, !isRestored { plan.wipedRanges = [] }
    if !plan.wipedRanges.isEmpty { steps.append(.zeroFreePages(count: plan.wipedRanges.count)) }
    plan.verdict = .repair(steps, promise)
    // The losses are those of the state that the proof has replayed, so the result must have its keys.
    let hasOtherKeys = proof.objections(to: .result).contains {
      $0.subject == .keptRows(.contradicted)
    }
    guard proof.outcome(of: .run) != .undecided, !hasOtherKeys else {
      throw RepairRefusal.noDatabase(nil)
    }
    guard !claim.result.isAlone else { return }
    if plan.restoresAgain, proof.outcome(of: .link) != .holds { throw RepairRefusal.originUnproven }
    if let loss = plan.objections.first(where: \.splitsCluster), proof.outcome(of: .end) != .holds {
      throw loss.isOfEntries ? RepairRefusal.wouldForget(loss) : .wouldDiffer(loss)
    }
    guard proof.outcome(of: .quorum) == .holds else { throw RepairRefusal.voteUnknown }
    if let loss = plan.objections.first(where: \.splitsCluster) {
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
  /// Checks a claim about it against all sources, and keeps what is proven.
  @discardableResult
  mutating func take(_ claim: Claim, in pool: SourcePool) throws
    -> Proof
  {
    let proof = try Proof(of: claim, in: try pool.all())
    (self.proof, lookup) = (proof, SourceLookup(pool.related))
    losses = try LossList.losses(by: proof, of: claim, guessedKeys: guessedKeys, in: pool)
    basis = ProofBasis(claim)
    return proof
  }

  private var guessedKeys: Set<UInt64> {
    switch database {
    case .joined(let joined): joined.guessedKeys
    case .keys(let kept): kept.guessedKeys
    case .file, .rebuilt: []
    }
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
