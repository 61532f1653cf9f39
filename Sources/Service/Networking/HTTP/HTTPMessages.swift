/// A header or trailer field.
package struct HTTPField: Hashable, Sendable {
  /// Name in lower case.
  package var name: String
  /// Value without spaces around it.
  package var value: String

  /// Creates a field; `name` is in lower case.
  package init(_ name: String, _ value: String) {
    self.name = name
    self.value = value
  }
}

extension [HTTPField] {
  /// The value of the first field with a name in lower case; nil without one.
  package subscript(name: String) -> String? { first { $0.name == name }?.value }
}

/// A version of the protocol.
package enum HTTPVersion: Sendable {
  /// HTTP/1.0 or HTTP/1.1.
  case http1
  /// HTTP/2.
  case http2
}

/// A request without its body.
package struct HTTPRequest: Equatable, Sendable {
  /// For example `GET`.
  package var method: String
  /// Path without the query, as it was sent.
  package var path: String
  /// What follows the question mark; empty without one.
  package var query: String
  /// Host and port the client asked for.
  package var authority: String
  /// Header fields in the order they came in.
  package var fields: [HTTPField]
  /// Version of the protocol it came with.
  package var version: HTTPVersion

  /// Creates a request; `target` is a path, perhaps with a query.
  package init(
    _ method: String,
    _ target: String,
    authority: String = "",
    fields: [HTTPField] = [],
    version: HTTPVersion = .http1
  ) {
    self.method = method
    (path, query) = Self.split(target)
    self.authority = authority
    self.fields = fields
    self.version = version
  }

  /// The value of the first field with a name in lower case; nil without one.
  package subscript(name: String) -> String? { fields[name] }

  /// Splits a target into path and query.
  static func split(_ target: String) -> (path: String, query: String) {
    guard let mark = target.utf8.firstIndex(of: UInt8(ascii: "?")) else { return (target, "") }
    return (String(target[..<mark]), String(target[mark...].dropFirst()))
  }

  /// Path and query.
  package var target: String { query.isEmpty ? path : path + "?" + query }
}

/// Error codes of HTTP/2.
package enum HTTP2ErrorCode: UInt32, Sendable {
  /// No error: the response is complete, and the rest of the request is not needed.
  case noError = 0
  /// The peer violated the protocol.
  case protocolError = 1
  /// The request was not processed and can be sent again.
  case refusedStream = 7
  /// The stream is not needed any more.
  case cancel = 8
}

/// The address and certificate of a client.
package struct PeerIdentity: Equatable, Sendable {
  /// Host and port.
  package var address: String
  /// Whether the connection is encrypted.
  package var isSecure = false
  /// Names in its certificate; nil without one.
  package var certificate: CertificateNames?

  /// Creates an identity.
  package init(address: String, certificate: CertificateNames? = nil) {
    self.address = address
    self.certificate = certificate
  }
}

/// The names in a verified certificate.
package struct CertificateNames: Equatable, Sendable {
  /// Common name of the subject; empty without one.
  package var commonName: String
  /// Alternative names that are hosts; they may begin with `*.`.
  package var hosts: [String]
  /// Alternative names that are IP addresses.
  package var addresses: [String]

  /// Creates the names.
  package init(commonName: String, hosts: [String] = [], addresses: [String] = []) {
    self.commonName = commonName
    self.hosts = hosts
    self.addresses = addresses
  }

  /// The error message, as Go writes it, for a certificate that is not valid for a host.
  func mismatch(with host: String) -> String {
    let names = (host.isIPAddress ? addresses : hosts).joined(separator: ", ")
    if names.isEmpty { return "x509: certificate is not valid for any names, but wanted \(host)" }
    return "x509: certificate is valid for \(names), not \(host)"
  }
}
