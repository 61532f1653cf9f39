package import ProtoWire

/// Options for adding a user.
///
/// > Source: formats.md §10 authpb; `api/authpb/auth.proto`.
package struct AuthUserAddOptions: ProtoMessage {
  /// Whether the user has no password, and authenticates only with a client certificate.
  package var noPassword = false
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "authpb.UserAddOptions",
    [.scalar(1, "no_password", \.noPassword)]
  )
}

/// A user; the value in the bucket `authUsers`.
package struct AuthUser: ProtoMessage {
  /// Name; also the key in the bucket.
  package var name: [UInt8] = []
  /// bcrypt hash of the password.
  package var password: [UInt8] = []
  /// Names of the user's roles, sorted.
  package var roles: [String] = []
  /// Options with which the user was added.
  package var options: AuthUserAddOptions?
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "authpb.User",
    [
      .scalar(1, "name", \.name), .scalar(2, "password", \.password),
      .names(3, "roles", \.roles), .message(4, "options", \.options),
    ]
  )
}

/// The type of a permission: read, write or both.
package struct AuthPermissionType: ProtoEnum {
  package let rawValue: Int32
  package init(rawValue: Int32) { self.rawValue = rawValue }
  package static let names = ["READ", "WRITE", "READWRITE"]
}

/// A permission for a range of keys.
package struct AuthPermission: ProtoMessage {
  /// Type of the permission.
  package var permType = AuthPermissionType(rawValue: 0)
  /// The key, or the start of the range.
  package var key: [UInt8] = []
  /// End of the range; see ``KeyInterval``.
  package var rangeEnd: [UInt8] = []
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "authpb.Permission",
    [
      .scalar(1, "permType", \.permType), .scalar(2, "key", \.key),
      .scalar(3, "range_end", \.rangeEnd),
    ]
  )
}

/// A role; the value in the bucket `authRoles`.
package struct AuthRole: ProtoMessage {
  /// Name; also the key in the bucket.
  package var name: [UInt8] = []
  /// Permissions, sorted by key.
  package var keyPermission: [AuthPermission] = []
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "authpb.Role",
    [.scalar(1, "name", \.name), .messages(2, "keyPermission", \.keyPermission)]
  )

  /// The encoded permissions; their order and repetitions depend on the release, and have no effect.
  package var permissionSet: Set<[UInt8]> { Set(keyPermission.map { $0.encoded(as: .gogo) }) }
}
