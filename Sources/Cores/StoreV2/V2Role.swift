/// Why a change of v2 users or roles is refused.
package struct V2AuthError: Error, Equatable, Sendable {
  /// Status code of the HTTP response.
  package let httpStatus: Int
  /// Message for clients.
  package let message: String

  /// Creates an error.
  package init(_ httpStatus: Int, _ reason: String) {
    (self.httpStatus, message) = (httpStatus, "auth: " + reason)
  }
}

/// The keys that may be read and written; a pattern is a key, or a prefix followed by `*`.
///
/// Clients see a list that was never set as `null`, so the lists are optional.
package struct V2Permissions: Equatable, Sendable {
  /// Patterns of the keys that may be read.
  package var read: [String]?
  /// Patterns of the keys that may be written.
  package var write: [String]?

  /// Creates permissions.
  package init(read: [String]?, write: [String]?) { (self.read, self.write) = (read, write) }

  /// Permission for all keys.
  package static let all = Self(read: ["/*"], write: ["/*"])

  /// Whether there is no pattern.
  package var isEmpty: Bool { (read ?? []).isEmpty && (write ?? []).isEmpty }
}

/// A role of the v2 API, stored as JSON at `/2/roles/NAME`.
///
/// > Source: wire.md §14; `server/etcdserver/api/v2auth`, in etcd 3.5.
package struct V2Role: Equatable, Sendable {
  /// Name of the role.
  package let name: String
  /// What its users may do.
  package private(set) var permissions: V2Permissions

  /// Creates a role.
  package init(_ name: String, _ permissions: V2Permissions) {
    (self.name, self.permissions) = (name, permissions)
  }

  /// The role that may do everything; it is not stored.
  package static let root = Self("root", .all)
  /// The role of clients without credentials, as it is created when authentication is enabled.
  package static let guest = Self("guest", .all)

  /// Whether the role allows a request; a recursive one needs a pattern with `*`.
  package func allows(_ key: String, isWrite: Bool, isRecursive: Bool) -> Bool {
    if name == Self.root.name { return true }
    return ((isWrite ? permissions.write : permissions.read) ?? []).contains { pattern in
      pattern.utf8.last == UInt8(ascii: "*")
        ? key.utf8.starts(with: pattern.utf8.dropLast())
        : !isRecursive && key.hasSameBytes(as: pattern)
    }
  }

  /// Adds patterns, then removes patterns.
  ///
  /// - Throws: ``V2AuthError`` if a pattern is granted twice, or nothing changes.
  package mutating func change(grant: V2Permissions, revoke: V2Permissions) throws(V2AuthError) {
    func changed(
      _ list: KeyPath<V2Permissions, [String]?>,
      _ kind: String
    ) throws(V2AuthError) -> [String] {
      var patterns = Set((permissions[keyPath: list] ?? []).map { ByteText($0) })
      for new in grant[keyPath: list] ?? [] where !patterns.insert(ByteText(new)).inserted {
        throw V2AuthError(409, "Granting duplicate \(kind) permission \(new)")
      }
      for old in revoke[keyPath: list] ?? [] { patterns.remove(ByteText(old)) }
      return patterns.sorted().map(\.text)
    }
    let new = try V2Permissions(read: changed(\.read, "read"), write: changed(\.write, "write"))
    guard new != permissions else {
      throw V2AuthError(400, "Role not updated. Use grant/revoke to update the role.")
    }
    permissions = new
  }
}

/// A user of the v2 API, stored as JSON at `/2/users/NAME`; v3 has other users.
package struct V2User: Equatable, Sendable {
  /// Name of the user.
  package let name: String
  /// The bcrypt hash of the password.
  package private(set) var passwordHash: String
  /// Names of the user's roles; nil if they were never set.
  package private(set) var roles: [String]?

  /// Name of the user who always has the role `root`.
  package static let rootName = "root"

  /// Creates a user.
  package init(_ name: String, passwordHash: String, roles: [String]?) {
    (self.name, self.passwordHash, self.roles) = (name, passwordHash, roles)
    if name == Self.rootName, !isAdmin { self.roles = (roles ?? []) + [V2Role.root.name] }
  }

  /// Whether the user may change members, users and roles.
  package var isAdmin: Bool { roles?.contains(V2Role.root.name) ?? false }

  /// Sets the password unless it is nil, adds roles, then removes roles.
  ///
  /// - Throws: ``V2AuthError`` if the user has a granted role or lacks a revoked one, or nothing
  ///   changes.
  package mutating func change(
    passwordHash: String?,
    grant: [String],
    revoke: [String]
  ) throws(V2AuthError) {
    var names = Set((roles ?? []).map { ByteText($0) })
    for role in grant where !names.insert(ByteText(role)).inserted {
      throw V2AuthError(409, "Granting duplicate role \(role) for user \(name)")
    }
    for role in revoke where names.remove(ByteText(role)) == nil {
      throw V2AuthError(409, "Revoking ungranted role \(role) for user \(name)")
    }
    let new = names.sorted().map(\.text)
    guard passwordHash != nil || new != roles else {
      throw V2AuthError(400, "User not updated. Use grant/revoke/password to update the user.")
    }
    (self.passwordHash, roles) = (passwordHash ?? self.passwordHash, new)
  }
}
