/// Settings of TLS.
///
/// Files are in PEM format. They are read again when they have changed, so that certificates can be
/// replaced while a server runs.
package struct TLSOptions: Equatable, Sendable {
  /// File with the certificate chain.
  package var certificateFile: String?
  /// File with the private key.
  package var keyFile: String?
  /// File with the trusted certificate authorities; nil for those of the system.
  ///
  /// A server that has one demands a certificate of each client.
  package var trustedCAFile: String?
  /// Whether a server requires a certificate from each client even without such a file.
  package var requiresClientCertificate = false
  /// File with revoked certificates, which a server refuses.
  package var revocationListFile: String?
  /// Allowed common names in the peer's certificate; empty for all.
  package var allowedCommonNames: [String] = []
  /// Allowed host names in the peer's certificate; empty for all.
  package var allowedHostnames: [String] = []
  /// Whether a server refuses clients whose certificate is for another IP address than theirs.
  package var checksClientAddress = false
  /// Oldest version.
  package var minVersion = TLSVersion.v1_2
  /// Newest version.
  package var maxVersion = TLSVersion.v1_3
  /// Cipher suites by their Go names, the preferred one first; empty for all.
  package var cipherSuites: [String] = []
  /// Whether a client accepts any certificate.
  package var skipsVerification = false
  /// Host that a server's certificate must be valid for; nil for the host in the address.
  package var serverName: String?

  /// Creates options without certificates.
  package init() {}

  /// Reads the names in ``certificateFile``; nil without one.
  ///
  /// - Throws: ``NetworkError`` if a file cannot be used.
  package func certificateNames() throws(NetworkError) -> CertificateNames? {
    try TLSContext(self, isServer: false).names
  }
}

/// A version of TLS.
package enum TLSVersion: Int, Comparable, Sendable {
  /// Version 1.2.
  case v1_2 = 0x303
  /// Version 1.3.
  case v1_3 = 0x304

  /// Reads a name such as `TLS1.2`; nil if it is unknown.
  package init?(name: String) {
    switch name {
    case "TLS1.2": self = .v1_2
    case "TLS1.3": self = .v1_3
    default: return nil
    }
  }

  package static func < (left: TLSVersion, right: TLSVersion) -> Bool {
    left.rawValue < right.rawValue
  }
}

/// TLS alerts.
enum TLSAlert {
  /// Text of a TLS alert, as Go writes it.
  static func text(_ number: Int) -> String { texts[number] ?? "alert(\(number))" }

  private static let texts = [
    10: "unexpected message", 20: "bad record MAC", 22: "record overflow", 40: "handshake failure",
    42: "bad certificate", 43: "unsupported certificate", 44: "revoked certificate",
    45: "expired certificate", 46: "unknown certificate", 47: "illegal parameter",
    48: "unknown certificate authority", 49: "access denied", 50: "error decoding message",
    51: "error decrypting message", 70: "protocol version not supported",
    71: "insufficient security level", 80: "internal error", 86: "inappropriate fallback",
    90: "user canceled", 109: "missing extension", 110: "unsupported extension",
    112: "unrecognized name", 116: "certificate required", 120: "no application protocol",
  ]
}
