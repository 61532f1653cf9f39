internal import ByteCoding
internal import ClientAPI
internal import ClientEngine
internal import ClientTransport
internal import Discovery
internal import Networking
internal import Proxying
internal import SystemIO

// > Source: features.md GP-1, GP-2; `server/etcdmain/grpc_proxy.go`, in etcd.
extension Subcommand {
  static let grpcProxy = Subcommand(
    name: "grpc-proxy",
    summary: "Serves the API of a cluster, with cached reads and shared watches and renewals.",
    flags: [endpointFlags, proxyFlags, clusterFlags, clientFlags, ignoredFlags],
    start: startProxy
  )

  private static let proxyFlags = FlagGroup(
    title: "Proxy",
    flags: [
      .text("namespace", "", "Prefix that is put before all keys."),
      .text(
        "advertise-client-url",
        "127.0.0.1:23790",
        "Address in the member list, if not --listen-addr; empty to list the cluster."
      ),
      .text("resolver-prefix", "", "Prefix below which the proxies of a group register."),
      .number("resolver-ttl", 0, "Seconds for which a registration outlives its proxy."),
      .text("metrics-addr", "", "One more URL for /metrics and /health."),
      .bool("serializable-ordering", false, "Never answer a read from an older revision."),
      .bool("enable-grpc-logging", false, "Log the method and the client of each call."),
      .text("leasing-prefix", "", "Must be empty: keys are not leased to proxies."),
    ]
  )

  private static let clusterFlags = FlagGroup(
    title: "Connections to the cluster",
    flags: [
      .duration("endpoints-auto-sync-interval", "0s", "How often the member list is read."),
      .duration("dial-keepalive-time", "0s", "Silence after which a server is pinged."),
      .duration("dial-keepalive-timeout", "20s", "Time limit for the answer to a ping."),
      .number("max-send-bytes", 2 << 20, "Largest request in bytes."),
      .number("max-recv-bytes", Int64(Int32.max), "Largest response in bytes."),
      .text("cert", "", "Certificate of the proxy, without a common name."),
      .text("key", "", "Key of that certificate."),
      .text("cacert", "", "Authorities that sign the certificates of the servers."),
      .bool("insecure-skip-tls-verify", false, "Accept any certificate of a server."),
    ]
  )

  private static let clientFlags = FlagGroup(
    title: "Connections of clients",
    flags: [
      .text("cert-file", "", "Certificate that clients see."),
      .text("key-file", "", "Key of that certificate."),
      .text("trusted-ca-file", "", "Authorities that sign the certificates of clients."),
      .text("client-crl-file", "", "Revoked certificates."),
      .bool("auto-tls", false, "Use a self-signed certificate."),
      .number("self-signed-cert-validity", 1, in: 1...1_000, "Years for which it is valid."),
      .text("data-dir", "default.proxy", "Where it is kept."),
      .list("listen-cipher-suites", "", "Cipher suites, separated by commas."),
      .text("tls-min-version", "TLS1.2", "`TLS1.2` or `TLS1.3`."),
      .text("tls-max-version", "", "`TLS1.2` or `TLS1.3`."),
      .number("max-concurrent-streams", Int64(UInt32.max), "Open calls on each connection."),
      .duration("grpc-keepalive-interval", "2h0m0s", "Idle time before a client gets a ping."),
      .duration("grpc-keepalive-timeout", "20s", "Time limit for the reply to that ping."),
    ]
  )

  private static let ignoredFlags = FlagGroup(
    title: "Accepted without effect",
    flags: [
      .bool("enable-pprof", false, nil), .bool("permit-without-stream", false, nil),
      .duration("grpc-keepalive-min-time", "5s", nil),
    ]
  )
}

private func startProxy(_ settings: Settings, _ loop: EventLoop, _ log: ServerLog) throws {
  let (options, sockets) = (try settings.proxyOptions(), try settings.socketOptions())
  var endpoints = try settings.discoveredServers().map(\.url)
  if endpoints.isEmpty { endpoints = settings.list("endpoints") }
  guard !endpoints.isEmpty else { throw Settings.Problem(message: "no endpoints found") }
  for endpoint in endpoints { _ = try sockets.address(of: endpoint) }
  let client = ClientCore(endpoints, on: try SocketNetwork(loop, sockets), settings.clientOptions)
  client.onEndpoints = { log(.info, "synced endpoints", ["endpoints": .strings($0)]) }
  let proxy = GRPCProxy(client, options)

  var requests = HTTPClientOptions()
  (requests.tls, requests.silenceMilliseconds) = (sockets.tls ?? TLSOptions(), 5_000)
  let http = HTTPClient(loop, requests)
  var listener = settings.clientListener
  listener.tls = try settings.proxyTLS()
  let address = try ServerAddress(endpoint: settings["listen-addr"], isSecure: listener.tls != nil)
  let logsCalls = settings.bool("enable-grpc-logging") || settings.bool("debug")
  let server = try HTTPServer(loop, address, listener) { exchange in
    guard exchange.isCall else { return proxy.serve(exchange, http, sockets) }
    if logsCalls {
      log(
        .info,
        "call",
        ["method": .string(exchange.request.path), "remote": .string(exchange.peer.address)]
      )
    }
    proxy.serve(call: exchange)
  }
  server.rejected = {
    log(
      .warn,
      "rejected connection",
      ["remote-addr": .string($0.address), "error": .string("\($0.error)")]
    )
  }
  if !settings["metrics-addr"].isEmpty {
    let metrics = try ServerAddress(parsing: settings["metrics-addr"])
    _ = try HTTPServer(loop, metrics, listener) { proxy.serve($0, http, sockets) }
  }
  for line in ["listening for gRPC proxy client requests", "started gRPC proxy"] {
    log(.info, line, ["address": .string(server.address.authority)])
  }
}

extension Settings {
  fileprivate func proxyOptions() throws(Problem) -> ProxyOptions {
    var options = ProxyOptions()
    (options.name, options.advertisedURL) = (
      ThisProcess.hostName,
      self[isSet("advertise-client-url") ? "advertise-client-url" : "listen-addr"]
    )
    (options.resolverPrefix, options.resolverTTL) = (
      self["resolver-prefix"], number("resolver-ttl")
    )
    options.ordersSerializableReads = bool("serializable-ordering")
    guard options.resolverPrefix.isEmpty == (options.resolverTTL == 0) else {
      throw Problem(message: "--resolver-prefix and --resolver-ttl go together")
    }
    guard options.resolverPrefix.isEmpty || !options.advertisedURL.isEmpty else {
      throw Problem(message: "--resolver-prefix needs --advertise-client-url")
    }
    guard self["leasing-prefix"].isEmpty else {
      throw Problem(message: "--experimental-leasing-prefix is not supported")
    }
    return options
  }

  fileprivate var clientOptions: ClientOptions {
    var options = ClientOptions()
    let interval = milliseconds("endpoints-auto-sync-interval")
    options.namespace = Namespace(Array(self["namespace"].utf8))
    options.syncMilliseconds = interval > 0 ? interval : nil
    options.requestByteCountMax = Int(positive("max-send-bytes"))
    options.responseByteCountMax = Int(positive("max-recv-bytes"))
    return options
  }

  fileprivate func socketOptions() throws -> SocketOptions {
    var (options, tls) = (SocketOptions(), TLSOptions())
    let silence = milliseconds("dial-keepalive-time")
    // Like gRPC, which never pings more often.
    options.pingMilliseconds = silence > 0 ? max(10_000, silence) : nil
    options.pingAnswerMilliseconds = positive("dial-keepalive-timeout")
    options.responseByteCountMax = Int(positive("max-recv-bytes"))
    (tls.certificateFile, tls.keyFile, tls.trustedCAFile) = (
      file("cert"), file("key"), file("cacert")
    )
    tls.skipsVerification = bool("insecure-skip-tls-verify")
    // Whoever can forge a DNS answer must still show a certificate for the domain.
    if !self["discovery-srv"].isEmpty, !bool("insecure-discovery") {
      tls.serverName = self["discovery-srv"]
    }
    if tls != TLSOptions() { options.tls = tls }
    // The cluster would take that name for the user of every client without a token.
    if let name = try options.tls?.certificateNames()?.commonName, !name.isEmpty {
      throw Problem(message: "cert has non empty Common Name (\(name)): \(self["cert"])")
    }
    return options
  }

  /// TLS settings for connections of clients; nil without a certificate.
  fileprivate func proxyTLS() throws -> TLSOptions? {
    var tls = try protocolTLS(suites: "listen-cipher-suites")
    (tls.certificateFile, tls.keyFile) = (file("cert-file"), file("key-file"))
    (tls.trustedCAFile, tls.revocationListFile) = (file("trusted-ca-file"), file("client-crl-file"))
    if tls.certificateFile == nil, bool("auto-tls") {
      let folder = self["data-dir"] + "/fixtures/proxy"
      try Program.createDirectories(folder)
      let made = try SelfSignedCertificate(
        in: folder,
        hosts: [ServerAddress(endpoint: self["listen-addr"], isSecure: true).host],
        years: Int(number("self-signed-cert-validity"))
      )
      (tls.certificateFile, tls.keyFile) = (made.certificateFile, made.keyFile)
    }
    return [tls.certificateFile, tls.keyFile, tls.trustedCAFile, tls.revocationListFile].allSatisfy
    { $0 == nil }
      ? nil : tls
  }
}
