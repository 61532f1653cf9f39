package import EtcdMessages
internal import ProtoWire
package import SchemaFormat

/// What a replay of the log needs, and a server does not.
///
/// A server encodes the whole role for each permission that is granted, and computes the
/// permissions of its users again. That takes quadratic time, so a replay defers both.
extension AuthStore {
  /// Defers the rows of roles until ``takeDeferredRows()``, and permissions until they are needed.
  package mutating func deferRoles() { deferredRoles = deferredRoles ?? [] }

  /// Returns the rows of the roles that have changed since the last call.
  ///
  /// - Complexity: O(*n*) in the permissions of these roles
  package mutating func takeDeferredRows() -> [RowChange] {
    guard let names = deferredRoles else { return [] }
    deferredRoles = []
    return sortedNames(names).map { name in
      RowChange(.authRoles, key: name, value: roles[name]?.encoded(as: .gogo))
    }
  }

  /// Computes the permissions of a user if they were deferred, so that checks are fast.
  package mutating func cachePermissions(of info: AuthInfo) {
    let name = key(info.username)
    guard isEnabled, permissions[name] == nil, !isAdmin(info) else { return }
    refreshPermissions(of: name)
  }

  /// Returns the types that a grant may or may not replace; empty if its effect is certain.
  ///
  /// A grant replaces the first permission with its key if that has its range end, too. Upstream's
  /// sort is not stable, so which one is first depends on the release of Go.
  ///
  /// > Source: `server/auth/store.go`, `RoleGrantPermission`, `permSlice.Less`, in etcd.
  package func replaceableTypes(
    of request: AuthRoleGrantPermissionRequest
  ) -> [AuthPermissionType] {
    guard let new = request.perm, let role = roles[request.name.nameBytes] else { return [] }
    let same = role.keyPermission[role.positions(of: new.key)]
    guard same.count > 1 else { return [] }
    let types = same.filter { $0.rangeEnd == new.rangeEnd && $0.permType != new.permType }
    return Set(types.map(\.permType)).sorted { $0.rawValue < $1.rawValue }
  }

  /// Arranges a role so that the next grant replaces the permission of a type; nil for none.
  package mutating func arrange(
    for request: AuthRoleGrantPermissionRequest,
    replacing type: AuthPermissionType?
  ) {
    let name = request.name.nameBytes
    guard let new = request.perm, var role = roles.removeValue(forKey: name) else { return }
    let same = role.positions(of: new.key)
    let kept = role.keyPermission[same].filter {
      $0.rangeEnd != new.rangeEnd || $0.permType != type
    }
    role.keyPermission.replaceSubrange(same, with: [new] + kept)
    roles[name] = role
  }
}
