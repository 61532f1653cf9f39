internal import Networking
internal import SystemIO

// Certificates for clients and for other members.
//
// > Source: drop-in.md §6; wire.md §20; `client/pkg/transport/listener.go`, in etcd.
extension ServerOptions {
  /// TLS settings for connections of clients; nil without a certificate.
  ///
  /// - Throws: ``NetworkError`` if no certificate can be made for `--auto-tls`.
  func clientTLS() throws(NetworkError) -> TLSOptions? {
    var tls = try listenerTLS(prefix: "", revoked: "client-crl-file", hosts: clientAddresses)
    tls?.allowedHostnames = settings.list("client-cert-allowed-hostname")
    return tls
  }

  /// TLS settings for connections of other members; nil without a certificate.
  ///
  /// - Throws: ``NetworkError`` if no certificate can be made for `--peer-auto-tls`.
  func peerTLS() throws(NetworkError) -> TLSOptions? {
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
  ) throws(NetworkError) -> TLSOptions? {
    func file(_ name: String) -> String? {
      let path = settings[prefix + name]
      return path.isEmpty ? nil : path
    }
    var tls = TLSOptions()
    (tls.certificateFile, tls.keyFile) = (file("cert-file"), file("key-file"))
    tls.trustedCAFile = file("trusted-ca-file")
    tls.requiresClientCertificate = settings.bool(prefix + "client-cert-auth")
    tls.revocationListFile = settings[revoked].isEmpty ? nil : settings[revoked]
    tls.checksClientAddress = true
    tls.cipherSuites = settings.list("cipher-suites")
    tls.minVersion = TLSVersion(name: settings["tls-min-version"]) ?? .v1_2
    tls.maxVersion = TLSVersion(name: settings["tls-max-version"]) ?? .v1_3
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

extension ServerAddress {
  /// The host that the certificate must be valid for.
  fileprivate var host: String {
    switch place {
    case .host(let host, _): host
    case .path: "localhost"
    }
  }
}
