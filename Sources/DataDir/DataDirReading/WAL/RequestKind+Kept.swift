internal import EtcdMessages

extension RequestKind {
  /// Whether applying the request may raise the revision.
  package var mayRaiseRevision: Bool {
    self == .put || self == .deleteRange || self == .txn || self == .leaseRevoke
  }

  /// Whether a report keeps the request: membership, versions, auth, alarms, compactions and v2.
  package var isKept: Bool {
    switch self {
    case .v2, .alarm, .authEnable, .authDisable, .authUserAdd, .authUserDelete,
      .authUserChangePassword, .authUserGrantRole, .authUserRevokeRole, .authRoleAdd,
      .authRoleDelete, .authRoleGrantPermission, .authRoleRevokePermission, .clusterVersionSet,
      .clusterMemberAttrSet, .downgradeInfoSet, .confChange, .confChangeV2, .compaction,
      .authStatus:
      true
    case .range, .put, .deleteRange, .txn, .leaseGrant, .leaseRevoke,
      .leaseCheckpoint, .authenticate, .authUserGet, .authUserList, .authRoleList,
      .authRoleGet, .downgradeVersionTest, .unknown, .empty:
      false
    }
  }
}
