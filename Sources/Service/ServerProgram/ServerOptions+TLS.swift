internal import Networking
internal import SystemIO

// Certificates for clients and for other members.
//
// > Source: drop-in.md §6; wire.md §20; `client/pkg/transport/listener.go`, in etcd.
extension ServerOptions {
  /// TLS settings for connections of clients; nil without a certificate.
  ///
  /// - Throws: ``NetworkError`` if no certificate can be made for `--auto-tls`.
  func clientTLS() throws -> TLSOptions? {
    var tls = try listenerTLS(prefix: "", revoked: "client-crl-file", hosts: clientAddresses)
    tls?.allowedCommonNames = settings.list("client-cert-allowed-cn")
    tls?.allowedHostnames = settings.list("client-cert-allowed-hostname")
    return tls
  }

  /// TLS settings for connections of other members; nil without a certificate.
  ///
  /// - Throws: ``NetworkError`` if no certificate can be made for `--peer-auto-tls`.
  func peerTLS() throws -> TLSOptions? {
    var tls = try listenerTLS(prefix: "peer-", revoked: "peer-crl-file", hosts: peerAddresses)
    tls?.allowedCommonNames = settings.list("peer-cert-allowed-cn")
    tls?.allowedHostnames = settings.list("peer-cert-allowed-hostname")
    tls?.checksClientAddress = !settings.bool("peer-skip-client-san-verification")
    return tls
  }

  /// TLS settings for connections to other members.
  func outgoingTLS(_ own: TLSOptions?) -> TLSOptions {
    var tls = own ?? TLSOptions()
    if !settings["peer-client-cert-file"].isEmpty {
      tls.certificateFile = settings["peer-client-cert-file"]
      tls.keyFile = settings["peer-client-key-file"]
    }
    tls.revocationListFile = nil
    // Anybody can get a public certificate for a host that a forged SRV record names.
    if !settings["discovery-srv"].isEmpty, tls.trustedCAFile == nil {
      tls.serverName = settings["discovery-srv"]
    }
    tls.skipsVerification = settings.bool("peer-auto-tls") && settings["peer-cert-file"].isEmpty
    return tls
  }

  private func listenerTLS(
    prefix: String,
    revoked: String,
    hosts: [ServerAddress]
  ) throws -> TLSOptions? {
    func file(_ name: String) -> String? { settings.file(prefix + name) }
    var tls = try settings.protocolTLS(suites: "cipher-suites")
    (tls.certificateFile, tls.keyFile) = (file("cert-file"), file("key-file"))
    tls.trustedCAFile = file("trusted-ca-file")
    tls.requiresClientCertificate = settings.bool(prefix + "client-cert-auth")
    tls.revocationListFile = settings.file(revoked)
    if tls.certificateFile == nil, settings.bool(prefix + "auto-tls") {
      let made = try SelfSignedCertificate(
        in: dataDirectory + "/fixtures/" + (prefix.isEmpty ? "client" : "peer"),
        hosts: hosts.map(\.host),
        years: Int(settings.number("self-signed-cert-validity"))
      )
      (tls.certificateFile, tls.keyFile) = (made.certificateFile, made.keyFile)
    }
    return tls.certificateFile == nil ? nil : tls
  }
}

extension Settings {
  /// Returns TLS settings with the versions, and with the cipher suites of a flag.
  func protocolTLS(suites: String) throws(Problem) -> TLSOptions {
    func version(_ flag: String) throws(Problem) -> TLSVersion? {
      if self[flag].isEmpty || TLSVersion(name: self[flag]) != nil {
        return TLSVersion(name: self[flag])
      }
      throw Problem(message: "unexpected TLS version \"\(self[flag])\"")
    }
    var tls = TLSOptions()
    tls.minVersion = try version("tls-min-version") ?? tls.minVersion
    tls.maxVersion = try version("tls-max-version") ?? tls.maxVersion
    tls.cipherSuites = list(suites)
    guard tls.minVersion <= tls.maxVersion else {
      throw Problem(
        message: "min version \(tls.minVersion) is greater than max version \(tls.maxVersion)"
      )
    }
    guard tls.minVersion < .v1_3 || tls.cipherSuites.isEmpty else {
      throw Problem(message: "cipher suites cannot be configured when only TLS1.3 is enabled")
    }
    return tls
  }
}

extension ServerAddress {
  /// The host that the certificate must be valid for.
  var host: String {
    switch place {
    case .host(let host, _): host
    case .path: "localhost"
    }
  }
}
