internal import ByteCoding
package import EtcdMessages
internal import ProtoWire
package import SchemaFormat

/// Requests for users.
///
/// > Source: `server/auth/store.go`, `UserAdd` to `UserRevokeRole`, in etcd.
extension AuthStore {
  /// Adds a user.
  package mutating func userAdd(
    _ request: AuthUserAddRequest,
    hasher: some PasswordHasher,
    into changes: inout [RowChange]
  ) throws(AuthError) -> AuthUserAddResponse {
    let name = key(request.name)
    if name.isEmpty { throw .userEmpty }
    if users[name] != nil { throw .userAlreadyExist }
    var user = AuthUser()
    user.name = name
    user.options = request.options ?? AuthUserAddOptions()
    if user.options?.noPassword != true {
      user.password = try password(request.password, request.hashedPassword, hasher)
    }
    put(user, into: &changes)
    commitRevision(into: &changes)
    refreshPermissions(of: name)
    return AuthUserAddResponse()
  }

  /// Deletes a user, and invalidates the user's tokens.
  package mutating func userDelete(
    _ request: AuthUserDeleteRequest,
    into changes: inout [RowChange]
  ) throws(AuthError) -> AuthUserDeleteResponse {
    let name = key(request.name)
    if isEnabled, rules.guardsDeletions, name == Self.root { throw .invalidAuthMgmt }
    guard users.removeValue(forKey: name) != nil else { throw .userNotFound }
    changes.append(RowChange(.authUsers, key: name, value: nil))
    commitRevision(into: &changes)
    refreshPermissions(of: name)
    tokens.invalidate(user: name)
    return AuthUserDeleteResponse()
  }

  /// Changes a user's password, and invalidates the user's tokens.
  package mutating func userChangePassword(
    _ request: AuthUserChangePasswordRequest,
    hasher: some PasswordHasher,
    into changes: inout [RowChange]
  ) throws(AuthError) -> AuthUserChangePasswordResponse {
    let name = key(request.name)
    guard var user = users[name] else { throw .userNotFound }
    user.password =
      user.options?.noPassword == true && !rules.changesMissingPassword
      ? [] : try password(request.password, request.hashedPassword, hasher)
    put(user, into: &changes)
    commitRevision(into: &changes)
    tokens.invalidate(user: name)
    return AuthUserChangePasswordResponse()
  }

  /// Grants a role to a user; does nothing if the user already has it.
  package mutating func userGrantRole(
    _ request: AuthUserGrantRoleRequest,
    into changes: inout [RowChange]
  ) throws(AuthError) -> AuthUserGrantRoleResponse {
    let name = key(request.user)
    let role = request.role.nameBytes
    guard var user = users[name] else { throw .userNotFound }
    // Role `root` can be granted without existing.
    if role != Self.root, roles[role] == nil { throw .roleNotFound }
    guard !has(user, role) else { return AuthUserGrantRoleResponse() }
    let position = user.roles.firstIndex { role.lexicographicallyPrecedes($0.nameBytes) }
    user.roles.insert(request.role, at: position ?? user.roles.endIndex)
    put(user, into: &changes)
    commitRevision(into: &changes)
    refreshPermissions(of: name)
    return AuthUserGrantRoleResponse()
  }

  /// Revokes a role from a user.
  package mutating func userRevokeRole(
    _ request: AuthUserRevokeRoleRequest,
    into changes: inout [RowChange]
  ) throws(AuthError) -> AuthUserRevokeRoleResponse {
    let name = key(request.name)
    let role = request.role.nameBytes
    if isEnabled, rules.guardsDeletions, name == Self.root, role == Self.root {
      throw .invalidAuthMgmt
    }
    guard var user = users[name] else { throw .userNotFound }
    guard has(user, role) else { throw .roleNotGranted }
    user.roles.removeAll { $0.nameBytes == role }
    put(user, into: &changes)
    commitRevision(into: &changes)
    refreshPermissions(of: name)
    return AuthUserRevokeRoleResponse()
  }

  /// Returns the roles of a user.
  package func userGet(
    _ request: AuthUserGetRequest
  ) throws(AuthError) -> AuthUserGetResponse {
    guard let user = users[key(request.name)] else { throw .userNotFound }
    return .with { $0.roles = user.roles }
  }

  /// Returns the names of all users, ascending.
  package func userList() -> AuthUserListResponse {
    .with { $0.users = sortedNames(users.keys).map { String(nameBytes: $0) } }
  }

  /// Returns the hash to store: the one in the log, or a new one for logs of 3.4.
  private func password(
    _ plain: String,
    _ hashed: String,
    _ hasher: some PasswordHasher
  ) throws(AuthError) -> [UInt8] {
    let hash =
      !plain.isEmpty && hashed.isEmpty
      ? hasher.hash(of: Array(plain.utf8)) : Base64.decode(hashed)
    guard let hash else { throw .noPasswordUser }
    return hash
  }
}
