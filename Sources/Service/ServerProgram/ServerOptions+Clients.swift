internal import ClientAPI
internal import Networking

extension ServerOptions {
  /// Settings of the client API.
  var clientAPI: ClientAPIOptions {
    var options = ClientAPIOptions()
    options.usesCertificateNames = settings[\.security.client.clientCertAuth]
    options.origins = settings[\.security.cors]
    options.hosts = settings[\.security.hostWhitelist]
    options.jsonCallCountMax = Int(listener(forPeers: false).maxConcurrentStreams)
    options.slowMilliseconds = settings[\.monitoring.warningUnaryRequestDuration]
    options.hasGateway = settings[\.connections.enableGRPCGateway]
    options.isUnhealthyDuringDefragmentation = gates[.stopGRPCServiceOnDefrag]
    options.measuresCalls = settings[\.monitoring.metrics] == "extensive"
    return options
  }

  /// Settings of a listener's sockets, without TLS.
  func listener(forPeers: Bool) -> HTTPServerOptions {
    var options = HTTPServerOptions(
      pingAfter: settings[\.connections.grpcKeepaliveInterval],
      answerWithin: settings[\.connections.grpcKeepaliveTimeout],
      streamCountMax: settings[\.member.maxConcurrentStreams]
    )
    options.sharesPort = settings[\.connections.socketReusePort]
    if forPeers {
      options.stallMilliseconds = max(5_000, settings[\.connections.raftWriteTimeout])
      options.pingMilliseconds = nil
    }
    return options
  }
}

extension HTTPServerOptions {
  /// Creates what the listeners of the server and of the proxy have in common.
  ///
  /// The times are in milliseconds. 0 means no pings, or no limit on streams.
  init(pingAfter idle: Int64, answerWithin limit: Int64, streamCountMax: Int64) {
    self.init()
    if idle > 0, limit > 0 { pingMilliseconds = (max(idle, 1_000), limit) }
    if streamCountMax > 0 { maxConcurrentStreams = UInt32(clamping: streamCountMax) }
  }
}
