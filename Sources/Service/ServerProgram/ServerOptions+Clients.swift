internal import ClientAPI
internal import Networking

extension ServerOptions {
  /// Settings of the client API.
  var clientAPI: ClientAPIOptions {
    var options = ClientAPIOptions()
    options.usesCertificateNames = settings.bool("client-cert-auth")
    options.origins = settings.list("cors")
    options.hosts = settings.list("host-whitelist")
    options.jsonCallCountMax = Int(settings.clientListener.maxConcurrentStreams)
    options.slowMilliseconds = settings.milliseconds("warning-unary-request-duration")
    options.hasGateway = settings.bool("enable-grpc-gateway")
    options.isUnhealthyDuringDefragmentation = gates[.stopGRPCServiceOnDefrag]
    options.measuresCalls = settings["metrics"] == "extensive"
    return options
  }

  /// Settings of a listener's sockets, without TLS.
  func listener(forPeers: Bool) -> HTTPServerOptions {
    var options = settings.clientListener
    options.sharesPort = settings.bool("socket-reuse-port")
    if forPeers {
      options.stallMilliseconds = max(5_000, settings.milliseconds("raft-write-timeout"))
      options.pingMilliseconds = nil
    }
    return options
  }
}

extension Settings {
  /// What the listeners of the server and of the proxy have in common.
  var clientListener: HTTPServerOptions {
    var options = HTTPServerOptions()
    let (idle, limit) = (
      milliseconds("grpc-keepalive-interval"), milliseconds("grpc-keepalive-timeout")
    )
    if idle > 0, limit > 0 { options.pingMilliseconds = (max(idle, 1_000), limit) }
    let streamCount = number("max-concurrent-streams")
    if streamCount > 0 { options.maxConcurrentStreams = UInt32(clamping: streamCount) }
    return options
  }
}
