package import EtcdMessages
internal import ProtoWire

/// Permission checks.
///
/// > Source: wire.md §9; `server/auth/store.go`, `isOpPermitted`, `IsAdminPermitted`;
/// > `server/etcdserver/apply/apply_auth.go`, in etcd.
extension AuthStore {
  /// Returns the keys attached to a lease; none if the lease is unknown.
  package typealias KeysOfLease = (Int64) -> [[UInt8]]

  /// Throws unless the user may make a request; must be called before the request is applied.
  ///
  /// - Throws: ``AuthError/userEmpty`` for an anonymous request, ``AuthError/authOldRevision``,
  ///   ``AuthError/permissionDenied``, or ``AuthError/userNotFound`` if an admin request comes from
  ///   an unknown user.
  package func check(
    _ request: InternalRaftRequest.Request,
    by info: AuthInfo,
    keysOfLease: KeysOfLease
  ) throws(AuthError) {
    switch request {
    case .range(let range): try check(range, by: info)
    case .put(let put): try check(put, by: info, keysOfLease: keysOfLease)
    case .deleteRange(let range): try check(range, by: info)
    case .txn(let txn): if isEnabled { try check(txn, by: info, keysOfLease: keysOfLease) }
    case .leaseRevoke(let revoke):
      try checkKeys(ofLease: revoke.id, by: info, keysOfLease)
    case .authUserGet(let get): try checkAdmin(info, unless: get.name == info.username)
    case .authRoleGet(let get):
      let own = users[key(info.username)].map { has($0, get.role.nameBytes) }
      try checkAdmin(info, unless: own == true)
    case .authStatus: try checkAdmin(info, unless: !rules.statusNeedsAdmin)
    case .authEnable, .authDisable, .authUserAdd, .authUserDelete,
      .authUserChangePassword, .authUserGrantRole, .authUserRevokeRole, .authUserList,
      .authRoleAdd, .authRoleDelete, .authRoleGrantPermission, .authRoleRevokePermission,
      .authRoleList:
      try checkAdmin(info)
    case .v2, .compaction, .leaseGrant, .leaseCheckpoint, .alarm, .authenticate,
      .clusterVersionSet, .clusterMemberAttrSet, .downgradeInfoSet, .downgradeVersionTest:
      return
    }
  }

  /// Throws unless the user has role `root`.
  package func checkAdmin(_ info: AuthInfo) throws(AuthError) {
    guard isEnabled else { return }
    if info.username.isEmpty { throw .userEmpty }
    guard let user = users[key(info.username)] else { throw .userNotFound }
    guard isRoot(user) else { throw .permissionDenied }
  }

  private func checkAdmin(_ info: AuthInfo, unless isOwn: Bool) throws(AuthError) {
    if !isOwn { try checkAdmin(info) }
  }

  /// Throws unless the user may read all keys in a range.
  package func checkRead(
    _ info: AuthInfo,
    key: [UInt8],
    rangeEnd: [UInt8] = []
  ) throws(AuthError) {
    try check(info, key: key, rangeEnd: rangeEnd) { $0.read }
  }

  /// Throws unless the user may write all keys in a range.
  package func checkWrite(
    _ info: AuthInfo,
    key: [UInt8],
    rangeEnd: [UInt8] = []
  ) throws(AuthError) {
    try check(info, key: key, rangeEnd: rangeEnd) { $0.write }
  }

  private func check(
    _ info: AuthInfo,
    key name: [UInt8],
    rangeEnd: [UInt8],
    _ allowed: (UserPermissions) -> RangePermissions
  ) throws(AuthError) {
    guard isEnabled else { return }
    // Only anonymous requests have revision 0.
    if info.revision == 0 { throw .userEmpty }
    let user = users[key(info.username)]
    if info.revision < revision { throw .authOldRevision }
    guard let user else { throw .permissionDenied }
    if isRoot(user) { return }
    let range = KeyRange(key: name, rangeEnd: rangeEnd)
    let known = permissions[user.name] ?? lookUpPermissions(user)
    if !rules.knowsOpenRanges, rangeEnd == [0], allowed(known).hasRange(from: name) { return }
    guard allowed(known).contains(range) else { throw .permissionDenied }
    guard rules.missesInvertedRanges, range.isEmpty else { return }
    for permission in granted(to: user) {
      let other = KeyRange(key: permission.key, rangeEnd: permission.rangeEnd)
      if !KeyRange.precedes(other.begin, range.end), !KeyRange.precedes(range.begin, other.end) {
        throw .permissionDenied
      }
    }
  }
}

// MARK: - Requests on keys

extension AuthStore {
  private func check(_ request: RangeRequest, by info: AuthInfo) throws(AuthError) {
    try checkRead(info, key: request.key, rangeEnd: request.rangeEnd)
  }

  private func check(_ request: DeleteRangeRequest, by info: AuthInfo) throws(AuthError) {
    try checkWrite(info, key: request.key, rangeEnd: request.rangeEnd)
    if request.prevKV { try checkRead(info, key: request.key, rangeEnd: request.rangeEnd) }
  }

  private func check(
    _ request: PutRequest,
    by info: AuthInfo,
    keysOfLease: KeysOfLease
  ) throws(AuthError) {
    try checkWrite(info, key: request.key)
    // A user who may not revoke a lease must not attach another key to it.
    try checkKeys(ofLease: request.lease, by: info, keysOfLease)
    if request.prevKV { try checkRead(info, key: request.key) }
  }

  private func checkKeys(
    ofLease lease: Int64,
    by info: AuthInfo,
    _ keysOfLease: KeysOfLease
  ) throws(AuthError) {
    guard isEnabled, rules.checksLeaseKeys, !(rules.exemptsRootFromLeaseKeys && isAdmin(info))
    else { return }
    for key in keysOfLease(lease) { try checkWrite(info, key: key) }
  }

  /// Whether a user has role `root`.
  package func isAdmin(_ info: AuthInfo) -> Bool {
    !info.username.isEmpty && users[key(info.username)].map(isRoot) == true
  }

  /// Checks both branches of a transaction, and its nested transactions.
  private func check(
    _ request: TxnRequest,
    by info: AuthInfo,
    keysOfLease: KeysOfLease
  ) throws(AuthError) {
    var pending = [request]
    while let txn = pending.popLast() {
      for compare in txn.compare {
        try checkRead(info, key: compare.key, rangeEnd: compare.rangeEnd)
      }
      let operations = txn.success + txn.failure
      for operation in operations {
        switch operation.request {
        case .range(let range): try check(range, by: info)
        case .put(let put) where rules.checksTxnPutsFully:
          try check(put, by: info, keysOfLease: keysOfLease)
        case .put(let put): try checkWrite(info, key: put.key)
        case .deleteRange(let range): try check(range, by: info)
        case .txn(let nested):
          if rules.checksNestedTxns { pending.append(nested) }
        case nil: continue
        }
      }
    }
  }
}
