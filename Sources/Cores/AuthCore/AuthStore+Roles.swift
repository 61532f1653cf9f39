package import EtcdMessages
internal import ProtoWire
package import SchemaFormat

/// Requests for roles.
///
/// > Source: `server/auth/store.go`, `RoleGet` to `RoleGrantPermission`, in etcd.
extension AuthStore {
  /// Adds a role.
  package mutating func roleAdd(
    _ request: AuthRoleAddRequest,
    into changes: inout [RowChange]
  ) throws(AuthError) -> AuthRoleAddResponse {
    let name = request.name.nameBytes
    if name.isEmpty { throw .roleEmpty }
    if roles[name] != nil { throw .roleAlreadyExist }
    put(AuthRole.with { $0.name = name }, into: &changes)
    commitRevision(into: &changes)
    // A user may already have this role, because role `root` can be granted before it exists.
    refreshPermissions(withRole: name)
    return AuthRoleAddResponse()
  }

  /// Whether a user whose name begins with the byte 0xff has a role.
  package func isHeldByLastName(_ role: String) -> Bool {
    users.contains { $0.key.first == 0xff && has($0.value, role.nameBytes) }
  }

  /// Deletes a role, and revokes it from all users.
  package mutating func roleDelete(
    _ request: AuthRoleDeleteRequest,
    into changes: inout [RowChange]
  ) throws(AuthError) -> AuthRoleDeleteResponse {
    let name = request.role.nameBytes
    if isEnabled, rules.guardsDeletions, name == Self.root { throw .invalidAuthMgmt }
    guard roles.removeValue(forKey: name) != nil else { throw .roleNotFound }
    changes.append(RowChange(.authRoles, key: name, value: nil))
    for userName in sortedNames(users.keys)
    where userName.first != 0xff || !rules.overlooksLastNames {
      guard var user = users[userName], has(user, name) else { continue }
      defer { refreshPermissions(of: userName) }
      guard rules.guardsDeletions else { continue }
      user.roles.removeAll { $0.nameBytes == name }
      put(user, into: &changes)
    }
    commitRevision(into: &changes)
    return AuthRoleDeleteResponse()
  }

  /// Grants a permission to a role.
  ///
  /// If the role already has a permission for the same range, only its type changes.
  package mutating func roleGrantPermission(
    _ request: AuthRoleGrantPermissionRequest,
    into changes: inout [RowChange]
  ) throws(AuthError) -> AuthRoleGrantPermissionResponse {
    let permission = try permission(of: request)
    let name = request.name.nameBytes
    guard var role = roles.removeValue(forKey: name) else { throw .roleNotFound }
    // Like upstream, compares only the first permission with the same key.
    let same = role.positions(of: permission.key)
    if let index = same.first, role.keyPermission[index].rangeEnd == permission.rangeEnd {
      role.keyPermission[index].permType = permission.permType
    } else {
      let added = AuthPermission.with {
        ($0.key, $0.rangeEnd, $0.permType) =
          (permission.key, permission.rangeEnd, permission.permType)
      }
      role.keyPermission.insert(added, at: same.upperBound)
    }
    put(role, into: &changes)
    commitRevision(into: &changes)
    refreshPermissions(withRole: name)
    return AuthRoleGrantPermissionResponse()
  }

  /// Returns the permission of a grant, unless the release rejects it.
  package func permission(
    of request: AuthRoleGrantPermissionRequest
  ) throws(AuthError) -> AuthPermission {
    guard let permission = request.perm else { throw .permissionNotGiven }
    if rules.validatesRanges, !Self.isValidRange(permission) { throw .invalidAuthMgmt }
    return permission
  }

  /// Revokes a permission from a role.
  package mutating func roleRevokePermission(
    _ request: AuthRoleRevokePermissionRequest,
    into changes: inout [RowChange]
  ) throws(AuthError) -> AuthRoleRevokePermissionResponse {
    let name = request.role.nameBytes
    guard let same = roles[name]?.positions(of: request.key) else { throw .roleNotFound }
    let kept = roles[name]?.keyPermission[same].filter { $0.rangeEnd != request.rangeEnd } ?? []
    guard kept.count < same.count, var role = roles.removeValue(forKey: name) else {
      throw .permissionNotGranted
    }
    role.keyPermission.replaceSubrange(same, with: kept)
    put(role, into: &changes)
    commitRevision(into: &changes)
    refreshPermissions(withRole: name)
    return AuthRoleRevokePermissionResponse()
  }

  /// Returns the permissions of a role; role `root` has all, whatever is stored.
  package func roleGet(
    _ request: AuthRoleGetRequest
  ) throws(AuthError) -> AuthRoleGetResponse {
    guard let role = roles[request.role.nameBytes] else { throw .roleNotFound }
    let everything = AuthPermission.with {
      ($0.permType, $0.rangeEnd) = (AuthPermissionType(rawValue: 2), [0])
    }
    return .with { $0.perm = role.name == Self.root ? [everything] : role.keyPermission }
  }

  /// Returns the names of all roles, ascending.
  package func roleList() -> AuthRoleListResponse {
    .with { $0.roles = sortedNames(roles.keys).map { String(nameBytes: $0) } }
  }

  /// Whether a permission has a key and a valid range end.
  ///
  /// > Source: `server/auth/range_perm_cache.go`, `isValidPermissionRange`, in etcd.
  static func isValidRange(_ permission: AuthPermission) -> Bool {
    guard !permission.key.isEmpty else { return false }
    return !KeyRange(key: permission.key, rangeEnd: permission.rangeEnd).isEmpty
  }
}

extension AuthRole {
  /// Returns the positions of the permissions with a key, or the empty range where they belong.
  ///
  /// - Complexity: O(log *n*), and O(1) for each permission with the key
  func positions(of key: [UInt8]) -> Range<Int> {
    var (low, high) = (0, keyPermission.count)
    while low < high {
      let middle = (low + high) / 2
      let isBelow = keyPermission[middle].key.lexicographicallyPrecedes(key)
      if isBelow { low = middle + 1 } else { high = middle }
    }
    return low..<low + keyPermission[low...].prefix { $0.key == key }.count
  }
}
