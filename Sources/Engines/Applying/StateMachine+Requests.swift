package import AuthCore
internal import BackendStore
internal import ClusterState
package import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import SchemaFormat

/// The applier chain, and the applier of the backend behind it.
///
/// > Source: `server/etcdserver/apply.go`, `authApplierV3`, `quotaApplierV3`, `applierV3backend`,
/// > in etcd.
extension StateMachine {
  /// Sends a request through the applier chain.
  ///
  /// The quota never prevents a request from being applied, because database sizes differ between
  /// members. It only turns the response into a "no space" error.
  func apply(
    _ request: InternalRaftRequest.Request,
    _ header: RequestHeader?,
    at index: UInt64,
    _ isAnswered: Bool
  ) throws(RequestFailure) -> Applied.Response {
    guard inference == nil else { return try infer(request, header, at: index) }
    try admit(request, header)
    return try applyAdmitted(request, at: index, isAnswered)
  }

  /// Throws if an alarm blocks a request, or its user has no permission.
  func admit(
    _ request: InternalRaftRequest.Request,
    _ header: RequestHeader?
  ) throws(RequestFailure) {
    let admission = Admission(chain, auth.rules, countsNestedPuts: rules.countsNestedPuts)
    if let refusal = refusal(of: request, header, by: admission) { throw .refused(refusal) }
  }

  /// Returns why auth refuses a request that an alarm would let pass unchecked; nil if it does not.
  ///
  /// Up to 3.5 an alarm takes auth out of the appliers. A member refuses such a request before it
  /// proposes it, so that all members of a mixed cluster still apply the same.
  package func refusalUnderAlarm(
    of request: InternalRaftRequest.Request,
    by user: AuthInfo?
  ) -> ApplyRefusal? {
    guard !chain.checksAuthAndQuota, auth.isEnabled else { return nil }
    do throws(AuthError) {
      try auth.check(request, by: user ?? AuthInfo(nil)) { leases.lessor.keys(of: LeaseID($0)) }
      return nil
    } catch {
      return .auth(error)
    }
  }

  /// Returns why the appliers in front of the backend refuse a request; nil if they admit it.
  func refusal(
    of request: InternalRaftRequest.Request,
    _ header: RequestHeader?,
    by admission: Admission
  ) -> ApplyRefusal? {
    var auth = auth
    auth.rules = admission.auth
    do throws(ApplyRefusal) {
      try admission.chain.refuse(request, countsNestedPuts: admission.countsNestedPuts)
      do throws(AuthError) {
        if admission.chain.checksAuthAndQuota {
          try auth.check(request, by: AuthInfo(header)) { leases.lessor.keys(of: LeaseID($0)) }
        }
        if case .authRoleGrantPermission(let grant) = request { _ = try auth.permission(of: grant) }
      } catch {
        throw .auth(error)
      }
    } catch {
      return error
    }
    return nil
  }

  /// Sends a request through the rest of the chain.
  func applyAdmitted(
    _ request: InternalRaftRequest.Request,
    at index: UInt64,
    _ isAnswered: Bool
  ) throws(RequestFailure) -> Applied.Response {
    let fits = !chain.checksAuthAndQuota || hasRoom(for: request)
    let response = try carryOut(request, at: index, isAnswered)
    guard fits else { throw .refused(.noSpace) }
    return response
  }

  private func hasRoom(for request: InternalRaftRequest.Request) -> Bool {
    guard let quota else { return true }
    return quota.isAvailable(request, byteCount: Int64(backend.byteCount))
  }

  /// Carries out a request, as upstream's `applierV3backend` does.
  private func carryOut(
    _ request: InternalRaftRequest.Request,
    at index: UInt64,
    _ isAnswered: Bool
  ) throws(RequestFailure) -> Applied.Response {
    switch request {
    case .range, .put, .deleteRange, .txn, .compaction:
      do throws(KVError) {
        return try applyKV(request, isAnswered)
      } catch {
        throw RequestFailure(error)
      }
    case .leaseGrant(let request): return .leaseGrant(try grant(request))
    case .leaseRevoke(let request):
      try revoke(LeaseID(request.id))
      return .leaseRevoke
    case .leaseCheckpoint(let request):
      try checkpoint(request)
      return .leaseCheckpoint
    case .alarm(let request): return .alarm(try apply(request))
    case .v2, .clusterVersionSet, .clusterMemberAttrSet, .downgradeInfoSet:
      try applyCluster(request, isNew: true)
      return .done
    case .downgradeVersionTest: return .done
    case .authEnable, .authDisable, .authenticate, .authStatus, .authUserAdd, .authUserDelete,
      .authUserGet, .authUserChangePassword, .authUserGrantRole, .authUserRevokeRole,
      .authUserList, .authRoleList, .authRoleAdd, .authRoleDelete, .authRoleGet,
      .authRoleGrantPermission, .authRoleRevokePermission:
      return .auth(try applyAuth(request, at: index))
    }
  }

  private func apply(_ request: AlarmRequest) throws(RequestFailure) -> AlarmResponse {
    let before = alarms
    var changes: [RowChange] = []
    let response = alarms.apply(request, into: &changes)
    chain.alarmsChanged(from: before, to: alarms, replaces: rules.alarmsReplaceAppliers)
    inference?.alarmsChanged(from: before, to: alarms)
    try write(changes)
    return response
  }

  private func applyAuth(
    _ request: InternalRaftRequest.Request,
    at index: UInt64
  ) throws(RequestFailure) -> AuthAnswer {
    var changes: [RowChange] = []
    let answer: AuthAnswer?
    do throws(AuthError) {
      answer = try auth.apply(
        request,
        index: index,
        now: now.milliseconds &* 1_000_000,
        hasher: hasher,
        into: &changes
      )
    } catch {
      throw .refused(.auth(error))
    }
    try write(changes)
    guard let answer else { preconditionFailure("\(request.kind) is no request about users") }
    return answer
  }

  private func applyKV(
    _ request: InternalRaftRequest.Request,
    _ isAnswered: Bool
  ) throws(KVError) -> Applied.Response {
    switch request {
    case .range(let request): .range(try store.range(request))
    case .put(let request): .put(try store.put(request, isAnswered: isAnswered))
    case .deleteRange(let request):
      .deleteRange(try store.deleteRange(request, isAnswered: isAnswered))
    case .txn(let request): .txn(try store.txn(request, isAnswered: isAnswered))
    case .compaction(let request): .compaction(try store.compact(request))
    default: preconditionFailure("\(request.kind) is no request about keys")
    }
  }

  // MARK: - Leases

  private func grant(_ request: LeaseGrantRequest) throws(RequestFailure) -> Lease {
    let row: Lease
    do throws(LeaseError) {
      row = try leases.lessor.grant(LeaseID(request.id), ttl: request.ttl, now: now)
    } catch {
      throw .refused(.lease(error))
    }
    try write { batch throws(BackendError) in try batch.apply(.put(row)) }
    return row
  }

  /// Revokes a lease; deletes its keys and its row in one critical section.
  private func revoke(_ id: LeaseID) throws(RequestFailure) {
    let revocation: Revocation
    do throws(LeaseError) {
      revocation = try leases.lessor.revoke(id)
    } catch {
      throw .refused(.lease(error))
    }
    do throws(KVError) {
      try store.deleteKeys(revocation.keys) { transaction throws(KVError) in
        do throws(BackendError) {
          try transaction.batch.apply(revocation.change)
        } catch {
          throw .backend(error)
        }
      }
    } catch {
      throw RequestFailure(error)
    }
  }

  private func checkpoint(_ request: LeaseCheckpointRequest) throws(RequestFailure) {
    let isWhole = cluster.version.map { $0 >= SemanticVersion(major: 3, minor: 6) } ?? false
    let persists = persistsCheckpoints || isWhole
    leases.lessor.persistsCheckpoints = persists || inference != nil
    let rows = request.checkpoints.compactMap { checkpoint in
      leases.lessor.checkpoint(
        LeaseID(checkpoint.id),
        remainingTTL: checkpoint.remainingTTL,
        now: now
      )
    }
    let changes = rows.map(LeaseChange.put).map { RowChange(.lease, key: $0.key, value: $0.value) }
    try write(try written(of: changes, usually: persists))
  }

  /// Writes rows in a critical section that belongs to the current entry.
  func write(_ changes: [RowChange]) throws(RequestFailure) {
    guard !changes.isEmpty else { return }
    try write { batch throws(BackendError) in try batch.write(changes) }
  }

  /// Runs a critical section of the backend that belongs to the current entry.
  func write(_ body: (BatchTransaction) throws(BackendError) -> Void) throws(RequestFailure) {
    do throws(BackendError) {
      try consistentIndex.write(to: backend, body)
    } catch {
      throw .failed(.backend(error))
    }
  }
}

extension BatchTransaction {
  /// Writes and deletes rows, in order.
  func write(_ changes: [RowChange]) throws(BackendError) {
    for change in changes {
      if let value = change.value {
        try put(value, for: change.key, in: change.bucket)
      } else {
        try delete(change.key, in: change.bucket)
      }
    }
  }

  /// Writes or deletes the row of a lease.
  fileprivate func apply(_ change: LeaseChange) throws(BackendError) {
    if let value = change.value {
      try put(value, for: change.key, in: .lease)
    } else {
      try delete(change.key, in: .lease)
    }
  }
}
