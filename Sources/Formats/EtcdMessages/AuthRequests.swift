package import ProtoWire

/// Enables authentication.
///
/// > Source: formats.md §10; `api/etcdserverpb/rpc.proto`, `AuthEnableRequest` and after.
package struct AuthEnableRequest: ProtoMessage {
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthEnableRequest",
    []
  )
}

/// Disables authentication.
package struct AuthDisableRequest: ProtoMessage {
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthDisableRequest",
    []
  )
}

/// Asks whether authentication is enabled.
package struct AuthStatusRequest: ProtoMessage {
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthStatusRequest",
    []
  )
}

/// Authenticates a user, and tells all members the token.
package struct InternalAuthenticateRequest: ProtoMessage {
  /// User name.
  package var name = ""
  /// Password; never printed.
  package var password = ""
  /// The token; never printed.
  package var simpleToken = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.InternalAuthenticateRequest",
    [
      .name(1, "name", \.name), .scalar(2, "password", \.password),
      .scalar(3, "simple_token", \.simpleToken),
    ]
  )
}
