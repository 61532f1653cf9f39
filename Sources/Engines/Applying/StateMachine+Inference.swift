internal import AuthCore
internal import BackendStore
internal import ByteCoding
internal import ClusterState
internal import EtcdMessages
internal import KeyIndexing
internal import LeaseCore
internal import MVCCStore
internal import ProtoWire
internal import SchemaFormat

/// Applying a log without knowing the servers that applied it first.
///
/// Each entry is judged by all releases, flags and restarts that are possible at its place in the
/// log. If they agree, that is its outcome. If not, the entry is a ``Doubt``, and the ``Arbiter``
/// chooses one of their outcomes.
extension StateMachine {
  /// Whether the log shows that the member was started more than once.
  package var hasRestarted: Bool { inference?.startCount ?? 0 > 1 }

  /// The minor version of the oldest release that has applied a part of the log.
  package var oldestMinor: Int { inference?.oldestMinor ?? rules.version.minor }

  /// Whether a release that removes tombstones at the compact revision may have applied the log.
  package var mayDropTombstones: Bool {
    inference?.releases.contains { !$0.store.index.keepsTombstoneAtCompaction } ?? false
  }

  /// Hands the decisions to an arbiter.
  func beginInference(by arbiter: any Arbiter) {
    inference = Inference(arbiter, rules, alarms)
    inference?.baseIndex = consistentIndex.position.index
    inference?.learnerCountMax = cluster.rules.learnerCountMax
    if let version = cluster.version { inference?.clusterVersionChanged(to: version) }
    auth.deferRoles()
    // Every change yields its row; `writtenMemberRows(of:)` decides whether it is written.
    cluster.rules.memberRows = .rewritten
  }

  private func outcome(of kind: Doubt.Kind, at index: UInt64, count: Int = 2) -> Int {
    guard let inference else { return 0 }
    return inference.arbiter.outcome(
      of: Doubt(
        kind: kind,
        index: index,
        revision: revision,
        startCount: inference.startCount,
        outcomeCount: count
      )
    )
  }

  // MARK: - Requests

  /// Applies a request as some possible server does.
  func infer(
    _ request: InternalRaftRequest.Request,
    _ header: RequestHeader?,
    at index: UInt64
  ) throws(RequestFailure) -> Applied.Response {
    guard request.mayWrite else { return .done }
    auth.cachePermissions(of: AuthInfo(header))
    try inferNegativeLeases(of: request, at: index)
    do throws(RequestFailure) {
      auth.rules = try admission(of: request, header, at: index).auth
      if !auth.rules.guardsDeletions, request.deletesUserOrRole {
        auth.rules.guardsDeletions = outcome(of: .permission, at: index) > 0
      }
      if case .authRoleGrantPermission(let grant) = request { arrangeRole(for: grant, at: index) }
      if case .authRoleDelete(let delete) = request, auth.isHeldByLastName(delete.role),
        inference?.releases.contains(where: { !$0.listsAllUsers }) == true
      {
        auth.rules.overlooksLastNames = outcome(of: .overlookedUser, at: index) > 0
      }
      let response = try applyWithEarlyLeases(request, at: index)
      notePassword(of: request, id: header?.id ?? 0, at: index)
      return response
    } catch {
      guard case .refused(let refusal) = error, case .txn(let txn) = request,
        let rest = withoutRanges(txn, header, refusedFor: refusal)
      else { throw error }
      let isOwn = header.map { $0.id >> 48 == memberID & 0xffff } ?? false
      guard outcome(of: .droppedRange(isOwnProposal: isOwn), at: index) > 0 else { throw error }
      return try applyAdmitted(rest, at: index, false)
    }
  }

  /// Applies an admitted request, also as 3.4 does for the second time.
  ///
  /// Its consistent index stays at the last write, so a start applies the refused requests after
  /// that again. The database then has the leases of later entries.
  private func applyWithEarlyLeases(
    _ request: InternalRaftRequest.Request,
    at index: UInt64
  ) throws(RequestFailure) -> Applied.Response {
    if case .leaseGrant(let grant) = request, inference?.earlyLeases.remove(grant.id) != nil {
      let keys = drop(grant.id)
      defer { for key in keys { _ = leases.attach(key, to: grant.id) } }
      return try applyAdmitted(request, at: index, false)
    }
    do {
      return try applyAdmitted(request, at: index, false)
    } catch {
      guard case .refused(.kv(.leaseNotFound)) = error,
        inference?.releases.contains(where: { !$0.indexFollowsEveryEntry }) == true,
        outcome(of: .laterLease, at: index) > 0
      else { throw error }
      for id in request.leaseIDs where id != 0 && !leases.exists(id) {
        _ = Result { () throws(LeaseError) in try leases.lessor.grant(LeaseID(id), ttl: 1, now: now)
        }
        inference?.earlyLeases.insert(id)
      }
      return try applyAdmitted(request, at: index, false)
    }
  }

  /// Takes a lease out of the lessor, and returns its keys; they stay, and so does its row.
  private func drop(_ id: Int64) -> [[UInt8]] {
    do throws(LeaseError) { return try leases.lessor.revoke(LeaseID(id)).keys } catch { return [] }
  }

  /// Returns the appliers that have admitted a request, or throws their refusal.
  private func admission(
    of request: InternalRaftRequest.Request,
    _ header: RequestHeader?,
    at index: UInt64
  ) throws(RequestFailure) -> Admission {
    guard let admissions = inference?.admissions, var chosen = admissions.first else {
      preconditionFailure("entry \(index) is inferred without an arbiter")
    }
    var refusal = refusal(of: request, header, by: chosen)
    // If the release alone can explain another outcome, the doubt is not one about restarts.
    let others = isPlain(request, header) ? [] : admissions.dropFirst()
    let chain = chosen.chain
    for other in others.filter({ $0.chain == chain }) + others.filter({ $0.chain != chain }) {
      let otherRefusal = self.refusal(of: request, header, by: other)
      guard (refusal == nil) != (otherRefusal == nil) else { continue }
      var kind = Doubt.Kind.alarm
      if case .auth = refusal ?? otherRefusal {
        kind = if case .authRoleGrantPermission = request { .permissionRange } else { .permission }
        if other.chain != chosen.chain { kind = .permissionUnderAlarm }
      }
      if outcome(of: kind, at: index) > 0 { (chosen, refusal) = (other, otherRefusal) }
      break
    }
    if let refusal { throw .refused(refusal) }
    return chosen
  }

  /// Whether all servers admit a request alike, so that one check is enough, as for most.
  private func isPlain(_ request: InternalRaftRequest.Request, _ header: RequestHeader?) -> Bool {
    if case .authRoleGrantPermission = request { return false }
    guard alarms.alarms.isEmpty else { return false }
    guard auth.isEnabled else { return true }
    if case .put(let put) = request, put.lease == 0 { return true }
    let user = AuthInfo(header)
    return user.revision >= auth.revision && auth.isAdmin(user)
  }

  /// Drops or loads the leases of a request that have negative ids, as the last start did.
  private func inferNegativeLeases(
    of request: InternalRaftRequest.Request,
    at index: UInt64
  ) throws(RequestFailure) {
    let named = request.leaseIDs.filter { $0 < 0 }
    guard !named.isEmpty, let startCount = inference?.startCount,
      inference?.releases.contains(where: { !$0.loadsNegativeLeases }) == true
    else { return }
    let isAfterStart = named.contains { inference?.negativeLeases[$0]?.startCount != startCount }
    var stored: [Lease] = []
    for id in named where !stored.contains(where: { $0.id == id }) {
      inference?.negativeLeases[id, default: .init()].startCount = startCount
      let row = try oldValue(
        of: RowChange(.lease, key: LeaseChange.put(.with { $0.id = id }).key, value: nil)
      )
      if let row, case .success(let lease) = Result(catching: { try Lease(decoding: row.rawSpan) })
      {
        stored.append(lease)
      }
    }
    guard !stored.isEmpty else { return }
    let isUsual = outcome(of: .negativeLease(isAfterStart: isAfterStart), at: index) == 0
    for lease in stored where isAfterStart || !isUsual {
      if isAfterStart ? isUsual : !leases.exists(lease.id) {
        try load(lease)
      } else {
        let keys = drop(lease.id)
        inference?.negativeLeases[lease.id]?.detachedKeys += keys
      }
    }
  }

  /// Puts a lease into the lessor, with all keys whose rows still name it.
  private func load(_ lease: Lease) throws(RequestFailure) {
    // The grant fails if the lease is loaded already, or if its row is damaged, which `verify`
    // reports by itself.
    _ = Result { try leases.lessor.grant(LeaseID(lease.id), ttl: lease.ttl, now: now) }
    for key in inference?.negativeLeases[lease.id]?.detachedKeys ?? [] {
      do throws(KVError) {
        let pair = try store.range(.with { $0.key = key }).kvs.first
        if pair?.lease == lease.id { _ = leases.attach(key, to: lease.id) }
      } catch {
        throw RequestFailure(error)
      }
    }
    inference?.negativeLeases[lease.id]?.detachedKeys = []
  }

  private func arrangeRole(for grant: AuthRoleGrantPermissionRequest, at index: UInt64) {
    let types = auth.replaceableTypes(of: grant)
    guard !types.isEmpty else { return }
    let outcome = outcome(of: .permissionOrder, at: index, count: types.count + 2)
    if outcome > 0 { auth.arrange(for: grant, replacing: types.dropFirst(outcome - 1).first) }
  }

  /// Returns a refused transaction as a member without a waiting client applies it.
  ///
  /// - Returns: nil if its ranges cannot be the reason for the refusal.
  private func withoutRanges(
    _ txn: TxnRequest,
    _ header: RequestHeader?,
    refusedFor refusal: ApplyRefusal
  ) -> InternalRaftRequest.Request? {
    let isOfUser = if case .auth = refusal { true } else { false }
    guard let inference, inference.releases.contains(where: \.dropsUnansweredRanges),
      isOfUser || [.kv(.compacted), .kv(.futureRevision)].contains(refusal)
    else { return nil }
    func isRange(_ one: RequestOp) -> Bool { if case .range = one.request { true } else { false } }
    var rest = txn
    rest.success.removeAll(where: isRange)
    rest.failure.removeAll(where: isRange)
    guard rest != txn,
      inference.admissions.contains(where: { self.refusal(of: .txn(rest), header, by: $0) == nil })
    else { return nil }
    return .txn(rest)
  }

  // MARK: - Members

  /// Chooses the rules for a membership change on which servers disagree.
  func inferRules(for change: ConfChange, at index: UInt64) {
    guard let inference else { return }
    var usual = inference.usual.cluster
    (usual.memberRows, usual.learnerCountMax) = (.rewritten, inference.learnerCountMax)
    var other = usual
    other.learnerCountMax = .max
    other.updateKeepsLearner.toggle()
    func members(by rules: ClusterRules) -> [MemberRecord]? {
      var (copy, effects) = (cluster, ClusterEffects())
      copy.rules = rules
      do throws(MembershipError) { _ = try copy.apply(change, into: &effects) } catch { return nil }
      return copy.members
    }
    let isUpdate = change.type == .updateNode
    let isPossible = inference.releases.contains {
      isUpdate ? $0.cluster.updateKeepsLearner == other.updateKeepsLearner : $0.limitsLearnersByFlag
    }
    let isOther =
      isPossible && members(by: usual) != members(by: other)
      && outcome(of: isUpdate ? .learnerUpdate : .learnerCount, at: index) > 0
    cluster.rules = isOther ? other : usual
  }

  /// Notes what a cluster request shows of the server: its release line, or that it has started.
  func inferProcess(from effects: ClusterEffects) {
    for row in effects.rows {
      if row.bucket == .members, row.key == RaftCluster.key(memberID) { inference?.memberStarted() }
      if row.bucket == .cluster, let version = cluster.version {
        inference?.clusterVersionChanged(to: version)
      }
    }
  }

  /// Leaves out the changes of members' rows that the server did not write.
  func writtenMemberRows(of changes: [RowChange]) throws(RequestFailure) -> [RowChange] {
    guard let inference, changes.allSatisfy({ $0.bucket == .members }),
      inference.releases.contains(where: { $0.cluster.memberRows == .writtenOnce })
    else { return changes }
    return try written(of: changes, usually: rules.cluster.memberRows == .rewritten)
  }

  /// Leaves out the changes that the server did not write, of rows that only some servers rewrite.
  ///
  /// Where nothing shows it, the server is taken to do what it was last seen to do.
  func written(of changes: [RowChange], usually: Bool) throws(RequestFailure) -> [RowChange] {
    guard let arbiter = inference?.arbiter else { return changes }
    var written: [RowChange] = []
    for change in changes {
      guard let old = try oldValue(of: change), old != change.value else {
        written.append(change)
        continue
      }
      if let seen = arbiter.isWritten(change, over: old, at: appliedIndex &+ 1) {
        inference?.rewrites[change.bucket] = seen
      }
      if inference?.rewrites[change.bucket] ?? usually { written.append(change) }
    }
    return written
  }

  private func oldValue(of change: RowChange) throws(RequestFailure) -> [UInt8]? {
    do throws(BackendError) {
      return try backend.value(for: change.key, in: change.bucket)
    } catch {
      throw .failed(.backend(error))
    }
  }
}

extension [RequestOp] {
  /// The leases of all puts; the decoder limits the depth of nested transactions.
  fileprivate var leaseIDs: [Int64] {
    flatMap { operation in
      switch operation.request {
      case .put(let put): put.lease == 0 ? [] : [put.lease]
      case .txn(let txn): txn.success.leaseIDs + txn.failure.leaseIDs
      case .range, .deleteRange, nil: [Int64]()
      }
    }
  }
}

extension InternalRaftRequest.Request {
  /// The leases that the request names.
  fileprivate var leaseIDs: [Int64] {
    switch self {
    case .put(let put): [put.lease]
    case .txn(let txn): txn.success.leaseIDs + txn.failure.leaseIDs
    case .leaseGrant(let grant): [grant.id]
    case .leaseRevoke(let revoke): [revoke.id]
    default: []
    }
  }

  /// Whether the request can change a row; a replay has no client to answer.
  fileprivate var mayWrite: Bool {
    switch self {
    case .range, .authStatus, .authenticate, .authUserGet, .authUserList, .authRoleGet,
      .authRoleList:
      false
    default: true
    }
  }

  /// Whether it deletes a user or a role, or takes a role from a user.
  fileprivate var deletesUserOrRole: Bool {
    switch self {
    case .authUserDelete, .authRoleDelete, .authUserRevokeRole: true
    default: false
    }
  }
}
