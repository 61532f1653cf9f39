internal import EtcdMember
internal import GRPCFormat
internal import Networking
internal import SchemaFormat

extension CallContext {
  /// Reads the metadata from the header fields of a request.
  ///
  /// > Source: wire.md §3.
  init(_ exchange: HTTPExchange, _ api: ClientAPI) {
    var authorization: String?
    for field in exchange.request.fields {
      switch field.name {
      case "token": credentials.token = field.value
      case "authorization": authorization = field.value
      case "hasleader": requiresLeader = field.value == "true"
      case "client-api-version": clientVersion = field.value
      case "grpc-timeout":
        deadline = RPCTimeout.milliseconds(of: field.value).map { api.loop.now + $0 }
      default: break
      }
    }
    if credentials.token == nil, let authorization {
      credentials.token = Self.token(ofAuthorization: authorization, api.release)
    }
    if api.options.usesCertificateNames {
      credentials.commonName = exchange.peer.certificate?.commonName
    }
  }

  /// Returns the token of an `authorization` field; earlier releases do not remove `Bearer `.
  static func token(ofAuthorization value: String, _ release: SemanticVersion) -> String {
    let stripsBearer =
      switch release.minor {
      case ...4: false
      case 5: release.patch >= 32
      case 6: release.patch >= 13
      default: true
      }
    return stripsBearer && value.hasPrefix("Bearer ") ? String(value.dropFirst(7)) : value
  }
}
