package import ProtoWire

/// Adds a user.
///
/// > Source: formats.md §10; `api/etcdserverpb/rpc.proto`, `AuthUserAddRequest` and after.
package struct AuthUserAddRequest: ProtoMessage {
  /// User name.
  package var name = ""
  /// Password; in logs of releases before 3.5; never printed.
  package var password = ""
  /// Options for adding the user.
  package var options: AuthUserAddOptions?
  /// Base64 of the password's bcrypt hash; since 3.5; never printed.
  package var hashedPassword = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthUserAddRequest",
    [
      .name(1, "name", \.name), .scalar(2, "password", \.password),
      .message(3, "options", \.options), .scalar(4, "hashedPassword", \.hashedPassword),
    ]
  )
}

/// Deletes a user.
package struct AuthUserDeleteRequest: ProtoMessage {
  /// User name.
  package var name = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthUserDeleteRequest",
    [.name(1, "name", \.name)]
  )
}

/// Gets the roles of a user.
package struct AuthUserGetRequest: ProtoMessage {
  /// User name.
  package var name = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthUserGetRequest",
    [.name(1, "name", \.name)]
  )
}

/// Changes a user's password.
package struct AuthUserChangePasswordRequest: ProtoMessage {
  /// User name.
  package var name = ""
  /// Password; in logs of releases before 3.5; never printed.
  package var password = ""
  /// Base64 of the password's bcrypt hash; since 3.5; never printed.
  package var hashedPassword = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthUserChangePasswordRequest",
    [
      .name(1, "name", \.name), .scalar(2, "password", \.password),
      .scalar(3, "hashedPassword", \.hashedPassword),
    ]
  )
}

/// Grants a role to a user.
package struct AuthUserGrantRoleRequest: ProtoMessage {
  /// User name.
  package var user = ""
  /// Role name.
  package var role = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthUserGrantRoleRequest",
    [.name(1, "user", \.user), .name(2, "role", \.role)]
  )
}

/// Revokes a role from a user.
package struct AuthUserRevokeRoleRequest: ProtoMessage {
  /// User name.
  package var name = ""
  /// Role name.
  package var role = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthUserRevokeRoleRequest",
    [.name(1, "name", \.name), .name(2, "role", \.role)]
  )
}

/// Lists users.
package struct AuthUserListRequest: ProtoMessage {
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthUserListRequest",
    []
  )
}
