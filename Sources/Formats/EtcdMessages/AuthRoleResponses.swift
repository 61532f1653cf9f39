package import ProtoWire

/// Response to `AuthRoleAddRequest`.
///
/// > Source: formats.md §10; `api/etcdserverpb/rpc.proto`, `AuthRoleAddResponse` and after.
package struct AuthRoleAddResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthRoleAddResponse",
    [.message(1, "header", \.header)]
  )
}

/// Response to `AuthRoleGetRequest`.
package struct AuthRoleGetResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  /// Permissions, sorted by key.
  package var perm: [AuthPermission] = []
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthRoleGetResponse",
    [.message(1, "header", \.header), .messages(2, "perm", \.perm)]
  )
}

/// Response to `AuthRoleListRequest`.
package struct AuthRoleListResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  /// Names in ascending order.
  package var roles: [String] = []
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthRoleListResponse",
    [.message(1, "header", \.header), .names(2, "roles", \.roles)]
  )
}

/// Response to `AuthRoleDeleteRequest`.
package struct AuthRoleDeleteResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthRoleDeleteResponse",
    [.message(1, "header", \.header)]
  )
}

/// Response to `AuthRoleGrantPermissionRequest`.
package struct AuthRoleGrantPermissionResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthRoleGrantPermissionResponse",
    [.message(1, "header", \.header)]
  )
}

/// Response to `AuthRoleRevokePermissionRequest`.
package struct AuthRoleRevokePermissionResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthRoleRevokePermissionResponse",
    [.message(1, "header", \.header)]
  )
}
