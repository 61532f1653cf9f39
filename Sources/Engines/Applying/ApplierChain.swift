internal import AuthCore
internal import ClusterState
internal import EtcdMessages

/// The appliers in front of the backend that alarms switch on and off.
///
/// Order, from the outside in: CORRUPT alarm, NOSPACE alarm, auth, quota.
///
/// > Source: wire.md §8, §10; `server/etcdserver/apply`, `uberApplier`, and `apply.go` before 3.6,
/// > in etcd.
struct ApplierChain: Hashable {
  /// Whether the CORRUPT alarm is active, which blocks requests about keys and leases.
  var isCorrupt = false
  /// Whether the NOSPACE alarm is active, which blocks puts and lease grants.
  var hasNoSpaceAlarm = false
  /// Whether the auth and quota appliers are in place.
  var checksAuthAndQuota = true

  /// The default chain: auth and quota, no alarms.
  init() {}

  /// The chain for the active alarms.
  init(_ alarms: AlarmStore) {
    isCorrupt = alarms.isActive(.corrupt)
    hasNoSpaceAlarm = alarms.isActive(.noSpace)
  }

  /// Updates the chain after alarms were raised or disarmed.
  ///
  /// Up to 3.5, raising an alarm replaces the whole chain with that alarm's applier. Disarming the
  /// last alarm of one type restores the default chain, even if another alarm is active. Only a
  /// restart builds the chain from all active alarms.
  mutating func alarmsChanged(from before: AlarmStore, to alarms: AlarmStore, replaces: Bool) {
    guard replaces else {
      self = ApplierChain(alarms)
      return
    }
    for type in [AlarmType.noSpace, .corrupt] {
      switch (before.isActive(type), alarms.isActive(type)) {
      case (false, true):
        self = ApplierChain()
        isCorrupt = type == .corrupt
        hasNoSpaceAlarm = type == .noSpace
        checksAuthAndQuota = false
      case (true, false): self = ApplierChain()
      case (true, true), (false, false): break
      }
    }
  }

  /// Throws if an active alarm blocks the request.
  func refuse(
    _ request: InternalRaftRequest.Request,
    countsNestedPuts: Bool
  ) throws(ApplyRefusal) {
    switch request {
    case .put, .leaseGrant:
      if isCorrupt { throw .corrupt }
      if hasNoSpaceAlarm { throw .noSpace }
    case .txn(let txn):
      if isCorrupt { throw .corrupt }
      if hasNoSpaceAlarm, txn.hasPut(nested: countsNestedPuts) { throw .noSpace }
    case .deleteRange:
      if isCorrupt { throw .corrupt }
    case .range, .compaction, .leaseRevoke:
      if isCorrupt { throw .corrupt }
    case .v2, .alarm, .leaseCheckpoint, .authEnable, .authDisable, .authenticate, .authStatus,
      .authUserAdd, .authUserDelete, .authUserGet, .authUserChangePassword, .authUserGrantRole,
      .authUserRevokeRole, .authUserList, .authRoleList, .authRoleAdd, .authRoleDelete,
      .authRoleGet, .authRoleGrantPermission, .authRoleRevokePermission, .clusterVersionSet,
      .clusterMemberAttrSet, .downgradeInfoSet, .downgradeVersionTest:
      break
    }
  }
}

extension TxnRequest {
  /// Whether a branch contains a put; the decoder limits the depth of nested transactions.
  fileprivate func hasPut(nested: Bool) -> Bool {
    (success + failure).contains { operation in
      switch operation.request {
      case .put: true
      case .txn(let txn): nested && txn.hasPut(nested: true)
      case .range, .deleteRange, nil: false
      }
    }
  }
}

/// All that decides whether a request gets to the backend, besides the state.
struct Admission: Hashable {
  /// The appliers that are in place.
  var chain: ApplierChain
  /// Rules of the auth applier.
  var auth: AuthRules
  /// Whether the NOSPACE alarm blocks puts in nested transactions.
  var countsNestedPuts: Bool

  init(_ chain: ApplierChain, _ auth: AuthRules, countsNestedPuts: Bool) {
    self.chain = chain
    self.auth = auth
    self.countsNestedPuts = countsNestedPuts
  }
}
