package import ProtoWire

/// Lists roles.
///
/// > Source: formats.md §10; `api/etcdserverpb/rpc.proto`, `AuthRoleAddRequest` and after.
package struct AuthRoleListRequest: ProtoMessage {
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthRoleListRequest",
    []
  )
}

/// Adds a role.
package struct AuthRoleAddRequest: ProtoMessage {
  /// Role name.
  package var name = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthRoleAddRequest",
    [.name(1, "name", \.name)]
  )
}

/// Deletes a role.
package struct AuthRoleDeleteRequest: ProtoMessage {
  /// Role name.
  package var role = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthRoleDeleteRequest",
    [.name(1, "role", \.role)]
  )
}

/// Gets the permissions of a role.
package struct AuthRoleGetRequest: ProtoMessage {
  /// Role name.
  package var role = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthRoleGetRequest",
    [.name(1, "role", \.role)]
  )
}

/// Grants a permission to a role.
package struct AuthRoleGrantPermissionRequest: ProtoMessage {
  /// Role name.
  package var name = ""
  /// The permission.
  package var perm: AuthPermission?
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthRoleGrantPermissionRequest",
    [.name(1, "name", \.name), .message(2, "perm", \.perm)]
  )
}

/// Revokes a permission from a role.
package struct AuthRoleRevokePermissionRequest: ProtoMessage {
  /// Role name.
  package var role = ""
  /// The key of the permission, or the start of its range.
  package var key: [UInt8] = []
  /// End of the range; see ``KeyInterval``.
  package var rangeEnd: [UInt8] = []
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthRoleRevokePermissionRequest",
    [.name(1, "role", \.role), .scalar(2, "key", \.key), .scalar(3, "range_end", \.rangeEnd)]
  )
}
