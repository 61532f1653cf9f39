package import EtcdMessages
package import SchemaFormat

extension InternalRaftRequest.Request {
  /// The keys of the auth buckets that the request changes, apart from the auth revision.
  package var authKeys: [(EtcdBucket, String?)] {
    switch self {
    case .authEnable, .authDisable: [(.auth, AuthKey.authEnabled.rawValue)]
    case .authUserAdd(let add): [(.authUsers, add.name)]
    case .authUserDelete(let delete): [(.authUsers, delete.name)]
    case .authUserChangePassword(let change): [(.authUsers, change.name)]
    case .authUserGrantRole(let grant): [(.authUsers, grant.user)]
    case .authUserRevokeRole(let revoke): [(.authUsers, revoke.name)]
    case .authRoleAdd(let add): [(.authRoles, add.name)]
    case .authRoleGrantPermission(let grant): [(.authRoles, grant.name)]
    case .authRoleRevokePermission(let revoke): [(.authRoles, revoke.role)]
    case .authRoleDelete(let delete): [(.authUsers, nil), (.authRoles, delete.role)]
    case _: []
    }
  }
}
