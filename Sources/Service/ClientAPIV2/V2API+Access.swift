internal import ByteCoding
internal import Networking
internal import StoreV2

// Who asks, and what the client may do.
//
// > Source: wire.md §14, Authentication.
extension V2API {
  private enum Client {
    /// The request has no credentials.
    case guest
    /// The credentials are wrong.
    case rejected
    case user(V2User)
  }

  /// Continues only if the client may read or write a key.
  func requireAccess(
    to key: String,
    isRecursive: Bool,
    _ call: V2Call,
    then next: @escaping () throws -> Void
  ) throws {
    guard isAuthEnabled else { return try next() }
    try identify(call) { [self] client in
      func allows(_ name: String, isRecursive: Bool) -> Bool {
        role(name)?.allows(key, isWrite: call.isWrite, isRecursive: isRecursive) ?? false
      }
      let isAllowed =
        switch client {
        // As in etcd, a guest needs no pattern with `*` for a recursive request.
        case .guest: allows(V2Role.guest.name, isRecursive: false)
        case .rejected: false
        case .user(let user): (user.roles ?? []).contains { allows($0, isRecursive: isRecursive) }
        }
      guard isAllowed else { throw V2Error(.unauthorized, cause: "Insufficient credentials") }
      try next()
    }
  }

  /// Continues only if the client may change members, users and roles.
  func requireAdmin(_ call: V2Call, then next: @escaping () throws -> Void) throws {
    let admit = {
      call.nameCluster()
      try next()
    }
    guard isAuthEnabled else { return try admit() }
    try identify(call) { client in
      guard case .user(let user) = client, user.isAdmin else {
        throw V2Refusal(401, "Insufficient credentials")
      }
      try admit()
    }
  }

  private func identify(_ call: V2Call, then next: @escaping (Client) throws -> Void) throws {
    guard let field = call.request["authorization"], !field.isEmpty else {
      let name = usesCertificateNames ? call.exchange.peer.certificate?.commonName : nil
      return try next(name.flatMap { stored(V2User.self, $0) }.map(Client.user) ?? .guest)
    }
    guard field.prefix(6).lowercased() == "basic ",
      let pair = Base64.decode(String(field.dropFirst(6))),
      let colon = pair.firstIndex(of: UInt8(ascii: ":")),
      let user = stored(V2User.self, String(decoding: pair[..<colon], as: UTF8.self))
    else { return try next(.rejected) }
    try passwords.compare(Array(pair[(colon + 1)...]), with: Array(user.passwordHash.utf8), call) {
      try next($0 ? .user(user) : .rejected)
    }
  }
}
