package import ProtoWire

/// Response to `AuthUserAddRequest`.
///
/// > Source: formats.md §10; `api/etcdserverpb/rpc.proto`, `AuthUserAddResponse` and after.
package struct AuthUserAddResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthUserAddResponse",
    [.message(1, "header", \.header)]
  )
}

/// Response to `AuthUserGetRequest`.
package struct AuthUserGetResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  /// Names of the user's roles.
  package var roles: [String] = []
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthUserGetResponse",
    [.message(1, "header", \.header), .names(2, "roles", \.roles)]
  )
}

/// Response to `AuthUserListRequest`.
package struct AuthUserListResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  /// Names in ascending order.
  package var users: [String] = []
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthUserListResponse",
    [.message(1, "header", \.header), .names(2, "users", \.users)]
  )
}

/// Response to `AuthUserDeleteRequest`.
package struct AuthUserDeleteResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthUserDeleteResponse",
    [.message(1, "header", \.header)]
  )
}

/// Response to `AuthUserChangePasswordRequest`.
package struct AuthUserChangePasswordResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthUserChangePasswordResponse",
    [.message(1, "header", \.header)]
  )
}

/// Response to `AuthUserGrantRoleRequest`.
package struct AuthUserGrantRoleResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthUserGrantRoleResponse",
    [.message(1, "header", \.header)]
  )
}

/// Response to `AuthUserRevokeRoleRequest`.
package struct AuthUserRevokeRoleResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthUserRevokeRoleResponse",
    [.message(1, "header", \.header)]
  )
}
