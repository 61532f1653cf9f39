internal import ByteCoding
internal import Discovery
internal import Networking
internal import Proxying
internal import SystemIO

// > Source: `server/etcdmain/gateway.go`, in etcd.
extension Subcommand {
  static let gateway = Subcommand(
    name: "gateway",
    summary: "Passes TCP connections on to the servers of a cluster, without reading them.",
    start: startGateway
  )
}

private struct GatewayFlags: SubcommandFlags {
  let common = EndpointFlags()
  let gateway = RelayFlags()
}

private struct RelayFlags: FlagGroup {
  static let title = "Gateway"

  let retryDelay = Setting.duration(
    "retry-delay",
    "1m0s",
    "Time for which a server that has failed is avoided."
  )
  let trustedCAFile = Setting.file(
    "trusted-ca-file",
    "Authorities that must have signed discovered servers."
  )
}

private func startGateway(_ settings: Settings<GatewayFlags>, _ loop: EventLoop, _ log: ServerLog)
  throws
{
  var servers = try trustedServers(settings, loop, log).map {
    ($0.authority, $0.priority, $0.weight)
  }
  if settings[\.common.discoverySRV].isEmpty {
    servers = settings[\.common.endpoints].map { ($0, 0, 0) }
  }
  guard !servers.isEmpty else { throw SettingsProblem(message: "no endpoints found") }
  let own = try ServerAddress(endpoint: settings[\.common.listenAddr], isSecure: false)
  var endpoints = GatewayEndpoints(retryMilliseconds: settings[\.gateway.retryDelay])
  for (endpoint, priority, weight) in servers {
    let address = try ServerAddress(endpoint: endpoint, isSecure: false)
    guard !own.receives(address) else {
      throw SettingsProblem(message: "the endpoint \(endpoint) is the gateway itself")
    }
    endpoints.add(address, priority: priority, weight: weight)
  }
  let relay = try TCPRelay(loop, own) { endpoints.nextOrder(at: loop.now) }
  relay.unreachable = { address, error in
    endpoints.noteFailure(of: address, at: loop.now)
    log(
      .warn,
      "deactivated endpoint",
      ["address": .string(address.authority), "error": .string("\(error)")]
    )
  }
  log(.info, "ready to proxy client requests", ["endpoints": .strings(servers.map(\.0))])
}

/// Returns the discovered servers whose certificates are valid for the domain.
private func trustedServers(_ settings: Settings<GatewayFlags>, _ loop: EventLoop, _ log: ServerLog)
  throws
  -> [SRVRecord]
{
  let found = try settings.discoveredServers()
  if settings[\.common.insecureDiscovery] { return found }
  var options = HTTPClientOptions()
  options.tls.trustedCAFile = settings[\.gateway.trustedCAFile]
  options.tls.serverName = settings[\.common.discoverySRV]
  (options.silenceMilliseconds, options.keptConnectionCountMax) = (5_000, 0)
  return try found.filter { server in
    var status: Int?
    let (address, reply) = (
      try ServerAddress(parsing: server.url), ReplyCollector { status = $0.status }
    )
    HTTPClient(loop, options).send(HTTPRequest("GET", "/version"), to: address, reply)
    loop.run { status != nil }
    if status == 0 {
      log(.warn, "failed to validate discovered endpoint", ["url": .string(server.url)])
    }
    return status != 0
  }
}

extension ServerAddress {
  /// Whether connections to an address plainly arrive at this listener.
  fileprivate func receives(_ other: ServerAddress) -> Bool {
    guard case .host(let host, let port) = place, case .host(let target, port) = other.place else {
      return place == other.place
    }
    return host == target
      || Set([host, target]).isSubset(of: ["localhost", "127.0.0.1", "0.0.0.0"])
  }
}
