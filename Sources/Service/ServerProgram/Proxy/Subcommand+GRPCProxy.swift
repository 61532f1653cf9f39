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
    start: startProxy
  )
}

private func startProxy(_ settings: Settings<GRPCProxyFlags>, _ loop: EventLoop, _ log: ServerLog)
  throws
{
  let (options, sockets) = (try settings.proxyOptions(), try settings.socketOptions())
  var endpoints = try settings.discoveredServers().map(\.url)
  if endpoints.isEmpty { endpoints = settings[\.common.endpoints] }
  guard !endpoints.isEmpty else { throw SettingsProblem(message: "no endpoints found") }
  for endpoint in endpoints { _ = try sockets.address(of: endpoint) }
  let client = ClientCore(endpoints, on: try SocketNetwork(loop, sockets), settings.clientOptions)
  client.onEndpoints = { log(.info, "synced endpoints", ["endpoints": .strings($0)]) }
  let proxy = GRPCProxy(client, options)

  var requests = HTTPClientOptions()
  (requests.tls, requests.silenceMilliseconds) = (sockets.tls ?? TLSOptions(), 5_000)
  let http = HTTPClient(loop, requests)
  var listener = HTTPServerOptions(
    pingAfter: settings[\.clients.grpcKeepaliveInterval],
    answerWithin: settings[\.clients.grpcKeepaliveTimeout],
    streamCountMax: settings[\.clients.maxConcurrentStreams]
  )
  listener.tls = try settings.proxyTLS()
  let address = try ServerAddress(
    endpoint: settings[\.common.listenAddr],
    isSecure: listener.tls != nil
  )
  let logsCalls = settings[\.proxy.enableGRPCLogging] || settings[\.common.debug]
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
  if !settings[\.proxy.metricsAddr].isEmpty {
    let metrics = try ServerAddress(parsing: settings[\.proxy.metricsAddr])
    _ = try HTTPServer(loop, metrics, listener) { proxy.serve($0, http, sockets) }
  }
  for line in ["listening for gRPC proxy client requests", "started gRPC proxy"] {
    log(.info, line, ["address": .string(server.address.authority)])
  }
}

extension Settings<GRPCProxyFlags> {
  fileprivate func proxyOptions() throws(SettingsProblem) -> ProxyOptions {
    var options = ProxyOptions()
    (options.name, options.advertisedURL) = (
      ThisProcess.hostName,
      isSet(\.proxy.advertiseClientURL)
        ? self[\.proxy.advertiseClientURL] : self[\.common.listenAddr]
    )
    (options.resolverPrefix, options.resolverTTL) = (
      self[\.proxy.resolverPrefix], self[\.proxy.resolverTTL]
    )
    options.ordersSerializableReads = self[\.proxy.serializableOrdering]
    guard options.resolverPrefix.isEmpty == (options.resolverTTL == 0) else {
      throw SettingsProblem(message: "--resolver-prefix and --resolver-ttl go together")
    }
    guard options.resolverPrefix.isEmpty || !options.advertisedURL.isEmpty else {
      throw SettingsProblem(message: "--resolver-prefix needs --advertise-client-url")
    }
    guard self[\.proxy.leasingPrefix].isEmpty else {
      throw SettingsProblem(message: "--experimental-leasing-prefix is not supported")
    }
    return options
  }

  fileprivate var clientOptions: ClientOptions {
    var options = ClientOptions()
    let interval = self[\.cluster.endpointsAutoSyncInterval]
    options.namespace = Namespace(Array(self[\.proxy.namespace].utf8))
    options.syncMilliseconds = interval > 0 ? interval : nil
    options.requestByteCountMax = Int(positive(\.cluster.maxSendBytes))
    options.responseByteCountMax = Int(positive(\.cluster.maxRecvBytes))
    return options
  }

  fileprivate func socketOptions() throws -> SocketOptions {
    var (options, tls) = (SocketOptions(), TLSOptions())
    let silence = self[\.cluster.dialKeepaliveTime]
    // Like gRPC, which never pings more often.
    options.pingMilliseconds = silence > 0 ? max(10_000, silence) : nil
    options.pingAnswerMilliseconds = positive(\.cluster.dialKeepaliveTimeout)
    options.responseByteCountMax = Int(positive(\.cluster.maxRecvBytes))
    (tls.certificateFile, tls.keyFile, tls.trustedCAFile) = (
      self[\.cluster.cert], self[\.cluster.key], self[\.cluster.cacert]
    )
    tls.skipsVerification = self[\.cluster.insecureSkipTLSVerify]
    // Whoever can forge a DNS answer must still show a certificate for the domain.
    if !self[\.common.discoverySRV].isEmpty, !self[\.common.insecureDiscovery] {
      tls.serverName = self[\.common.discoverySRV]
    }
    if tls != TLSOptions() { options.tls = tls }
    // The cluster would take that name for the user of every client without a token.
    if let name = try options.tls?.certificateNames()?.commonName, !name.isEmpty {
      throw SettingsProblem(
        message: "cert has non empty Common Name (\(name)): \(self[\.cluster.cert] ?? "")"
      )
    }
    return options
  }

  /// TLS settings for connections of clients; nil without a certificate.
  fileprivate func proxyTLS() throws -> TLSOptions? {
    var tls = try TLSOptions(
      minVersion: self[\.clients.tlsMinVersion],
      maxVersion: self[\.clients.tlsMaxVersion],
      cipherSuites: self[\.clients.listenCipherSuites]
    )
    (tls.certificateFile, tls.keyFile) = (self[\.clients.certFile], self[\.clients.keyFile])
    (tls.trustedCAFile, tls.revocationListFile) = (
      self[\.clients.trustedCAFile], self[\.clients.clientCRLFile]
    )
    if tls.certificateFile == nil, self[\.clients.autoTLS] {
      let folder = self[\.clients.dataDir] + "/fixtures/proxy"
      try Program.createDirectories(folder)
      let made = try SelfSignedCertificate(
        in: folder,
        hosts: [ServerAddress(endpoint: self[\.common.listenAddr], isSecure: true).host],
        years: Int(self[\.clients.selfSignedCertValidity])
      )
      (tls.certificateFile, tls.keyFile) = (made.certificateFile, made.keyFile)
    }
    return [tls.certificateFile, tls.keyFile, tls.trustedCAFile, tls.revocationListFile].allSatisfy
    { $0 == nil }
      ? nil : tls
  }
}
