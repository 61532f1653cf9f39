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
    var tls = try listenerTLS(\.security.client, folder: "client", hosts: clientAddresses)
    tls?.allowedCommonNames = settings[\.security.clientCertAllowedCN]
    tls?.allowedHostnames = settings[\.security.clientCertAllowedHostname]
    return tls
  }

  /// TLS settings for connections of other members; nil without a certificate.
  ///
  /// - Throws: ``NetworkError`` if no certificate can be made for `--peer-auto-tls`.
  func peerTLS() throws -> TLSOptions? {
    var tls = try listenerTLS(\.security.peer, folder: "peer", hosts: peerAddresses)
    tls?.allowedCommonNames = settings[\.security.peerCertAllowedCN]
    tls?.allowedHostnames = settings[\.security.peerCertAllowedHostname]
    tls?.checksClientAddress = !settings[\.security.peerSkipClientSANVerification]
    return tls
  }

  /// TLS settings for connections to other members.
  func outgoingTLS(_ own: TLSOptions?) -> TLSOptions {
    var tls = own ?? TLSOptions()
    if let file = settings[\.security.peerClientCertFile] {
      tls.certificateFile = file
      tls.keyFile = settings[\.security.peerClientKeyFile]
    }
    tls.revocationListFile = nil
    // Anybody can get a public certificate for a host that a forged SRV record names.
    if !settings[\.discovery.srv].isEmpty, tls.trustedCAFile == nil {
      tls.serverName = settings[\.discovery.srv]
    }
    tls.skipsVerification =
      settings[\.security.peer.autoTLS] && settings[\.security.peer.certFile] == nil
    return tls
  }

  private func listenerTLS(
    _ flags: KeyPath<ServerFlags, ListenerFlags>,
    folder: String,
    hosts: [ServerAddress]
  ) throws -> TLSOptions? {
    func value<Value>(_ path: KeyPath<ListenerFlags, Setting<Value>>) -> Value {
      settings[flags.appending(path: path)]
    }
    var tls = try settings.protocolTLS()
    (tls.certificateFile, tls.keyFile) = (value(\.certFile), value(\.keyFile))
    tls.trustedCAFile = value(\.trustedCAFile)
    tls.requiresClientCertificate = value(\.clientCertAuth)
    tls.revocationListFile = value(\.crlFile)
    if tls.certificateFile == nil, value(\.autoTLS) {
      let made = try SelfSignedCertificate(
        in: dataDirectory + "/fixtures/" + folder,
        hosts: hosts.map(\.host),
        years: Int(settings[\.security.selfSignedCertValidity])
      )
      (tls.certificateFile, tls.keyFile) = (made.certificateFile, made.keyFile)
    }
    return tls.certificateFile == nil ? nil : tls
  }
}

extension ServerSettings {
  /// Returns TLS settings with the versions and the cipher suites.
  func protocolTLS() throws(SettingsProblem) -> TLSOptions {
    try TLSOptions(
      minVersion: self[\.security.tlsMinVersion],
      maxVersion: self[\.security.tlsMaxVersion],
      cipherSuites: self[\.security.cipherSuites]
    )
  }
}

extension TLSOptions {
  /// Creates settings from the values of flags; an empty version is the default.
  init(minVersion low: String, maxVersion high: String, cipherSuites suites: [String])
    throws(SettingsProblem)
  {
    func version(_ name: String) throws(SettingsProblem) -> TLSVersion? {
      if name.isEmpty || TLSVersion(name: name) != nil { return TLSVersion(name: name) }
      throw SettingsProblem(message: "unexpected TLS version \"\(name)\"")
    }
    self.init()
    minVersion = try version(low) ?? minVersion
    maxVersion = try version(high) ?? maxVersion
    cipherSuites = suites
    guard minVersion <= maxVersion else {
      throw SettingsProblem(
        message: "min version \(minVersion) is greater than max version \(maxVersion)"
      )
    }
    guard minVersion < .v1_3 || cipherSuites.isEmpty else {
      throw SettingsProblem(
        message: "cipher suites cannot be configured when only TLS1.3 is enabled"
      )
    }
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
