package import ProtoWire

/// Response to `AuthEnableRequest`.
///
/// > Source: formats.md §10; `api/etcdserverpb/rpc.proto`, `AuthEnableResponse` and after.
package struct AuthEnableResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthEnableResponse",
    [.message(1, "header", \.header)]
  )
}

/// Response to `AuthDisableRequest`.
package struct AuthDisableResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthDisableResponse",
    [.message(1, "header", \.header)]
  )
}

/// Response to `AuthStatusRequest`.
package struct AuthStatusResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  /// Whether authentication is enabled.
  package var enabled = false
  /// Revision of the auth store: number of changes to users and roles so far.
  package var authRevision: UInt64 = 0
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthStatusResponse",
    [
      .message(1, "header", \.header), .scalar(2, "enabled", \.enabled),
      .scalar(3, "authRevision", \.authRevision),
    ]
  )
}

/// Authenticates with a password to get a token; the server proposes `InternalAuthenticateRequest`.
package struct AuthenticateRequest: ProtoMessage {
  /// User name.
  package var name = ""
  /// Password; never printed.
  package var password = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthenticateRequest",
    [.name(1, "name", \.name), .scalar(2, "password", \.password)]
  )
}

/// Response to `AuthenticateRequest`.
package struct AuthenticateResponse: ProtoMessage {
  /// Header of the response.
  package var header: ResponseHeader?
  /// The token; never printed.
  package var token = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.AuthenticateResponse",
    [.message(1, "header", \.header), .scalar(2, "token", \.token)]
  )
}
