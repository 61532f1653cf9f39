internal import ClientEngine
internal import EtcdMessages
internal import ProtoWire

/// What a role may do with keys.
public enum KeyAccess: Int32, Sendable {
  /// Read them, write them, or both.
  case read, write, readWrite
}

// > Source: wire.md §9.
extension EtcdClient {
  /// Turns authentication on; this needs a user `root` with the role `root`.
  public func enableAuthentication() async throws { try await call(AuthEnableRequest()) }

  /// Turns authentication off.
  public func disableAuthentication() async throws { try await call(AuthDisableRequest()) }

  /// Returns the names of all users.
  public func users() async throws -> [String] { try await call(AuthUserListRequest()).users }

  /// Adds a user; without a password, only a client certificate identifies the user.
  public func addUser(_ name: String, password: String?) async throws {
    var request = AuthUserAddRequest.with { ($0.name, $0.password) = (name, password ?? "") }
    request.options = .with { $0.noPassword = password == nil }
    try await call(request)
  }

  /// Changes the password of a user.
  public func setPassword(_ password: String, ofUser name: String) async throws {
    try await call(AuthUserChangePasswordRequest.with { ($0.name, $0.password) = (name, password) })
  }

  /// Deletes a user.
  public func deleteUser(_ name: String) async throws {
    try await call(AuthUserDeleteRequest.with { $0.name = name })
  }

  /// Returns the names of all roles.
  public func roles() async throws -> [String] { try await call(AuthRoleListRequest()).roles }

  /// Returns the roles of a user.
  public func roles(ofUser name: String) async throws -> [String] {
    try await call(AuthUserGetRequest.with { $0.name = name }).roles
  }

  /// Adds a role without permissions.
  public func addRole(_ name: String) async throws {
    try await call(AuthRoleAddRequest.with { $0.name = name })
  }

  /// Deletes a role.
  public func deleteRole(_ name: String) async throws {
    try await call(AuthRoleDeleteRequest.with { $0.role = name })
  }

  /// Gives a user a role.
  public func grantRole(_ role: String, toUser name: String) async throws {
    try await call(AuthUserGrantRoleRequest.with { ($0.user, $0.role) = (name, role) })
  }

  /// Takes a role from a user.
  public func revokeRole(_ role: String, fromUser name: String) async throws {
    try await call(AuthUserRevokeRoleRequest.with { ($0.name, $0.role) = (name, role) })
  }

  /// Lets a role access keys; the client's namespace does not apply to them.
  public func grant(_ access: KeyAccess, on keys: Keys, toRole role: String) async throws {
    var permission = AuthPermission.with { ($0.key, $0.rangeEnd) = (keys.key, keys.rangeEnd) }
    permission.permType = AuthPermissionType(rawValue: access.rawValue)
    try await call(AuthRoleGrantPermissionRequest.with { ($0.name, $0.perm) = (role, permission) })
  }

  /// Revokes the permission of a role for exactly these keys.
  public func revokeAccess(on keys: Keys, fromRole role: String) async throws {
    var request = AuthRoleRevokePermissionRequest()
    (request.role, request.key, request.rangeEnd) = (role, keys.key, keys.rangeEnd)
    try await call(request)
  }
}
