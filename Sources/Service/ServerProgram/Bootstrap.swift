internal import ClientEngine
internal import ClientTransport
internal import ClusterState
internal import Discovery
internal import EtcdMember
internal import Networking
internal import PeerTransport
internal import SchemaFormat
internal import SystemIO

/// Finds the cluster that a member without a log founds or joins.
///
/// > Source: features.md SRV-3, SRV-4; wire.md §16, Discovery.
struct Bootstrap {
  let options: ServerOptions
  let loop: EventLoop
  /// How other members are asked.
  let requests: HTTPClientOptions
  let log: ServerLog
  let fail: (String) -> Void
  let start: (MemberOptions.Start) -> Void

  private var settings: ServerSettings { options.settings }

  /// Begins; in the end, `start` or `fail` is called once.
  func run() {
    do throws(DiscoveryError) {
      if case let url = settings[\.discovery.url], !url.isEmpty {
        let service = try V2DiscoveryService(url, proxy: settings[\.discovery.proxy], on: loop)
        meet(at: service, token: url)
      } else if case let token = settings[\.discovery.token], !token.isEmpty {
        let client = try discoveryClient()
        meet(at: V3DiscoveryService(client, token: token), token: token, close: client.close)
      } else if case let domain = settings[\.discovery.srv], !domain.isEmpty {
        let name = settings[\.discovery.srvName]
        let records = try SRVRecord.servers(of: "etcd-server", name: name, domain: domain)
        let cluster = try member(token: settings[\.clustering.initialClusterToken]).cluster(
          in: records
        )
        // The lookups have blocked, so the loop must read its clock before a timer is set.
        loop.post { enter(cluster) }
      } else {
        enter(options.initialCluster)
      }
    } catch {
      fail(error.message)
    }
  }

  private func discoveryClient() throws(DiscoveryError) -> ClientCore {
    var tls = TLSOptions()
    (tls.certificateFile, tls.keyFile) = (settings[\.discovery.cert], settings[\.discovery.key])
    tls.trustedCAFile = settings[\.discovery.cacert]
    tls.skipsVerification = settings[\.discovery.insecureSkipTLSVerify]
    var sockets = SocketOptions()
    if tls != TLSOptions() || !settings[\.discovery.insecureTransport] { sockets.tls = tls }
    sockets.connectMilliseconds = settings.positive(\.discovery.dialTimeout)
    // Go's gRPC has the same minimum; a server closes connections that ping too often.
    sockets.pingMilliseconds = max(10_000, settings[\.discovery.keepaliveTime])
    sockets.pingAnswerMilliseconds = settings.positive(\.discovery.keepaliveTimeout)
    var calls = ClientOptions()
    calls.timeoutMilliseconds = settings.positive(\.discovery.requestTimeout)
    if !settings[\.discovery.user].isEmpty {
      calls.user = (settings[\.discovery.user], settings[\.discovery.password])
    }
    do throws(NetworkError) {
      let endpoints = settings[\.discovery.endpoints]
      for endpoint in endpoints { _ = try sockets.address(of: endpoint) }
      return ClientCore(endpoints, on: try SocketNetwork(loop, sockets), calls)
    } catch {
      throw .refused("\(error)")
    }
  }

  private func member(token: String) -> NewMember {
    NewMember(name: options.name, peerURLs: options.peerURLs, token: token)
  }

  private func meet(
    at service: any DiscoveryService,
    token: String,
    close: @escaping () -> Void = {}
  ) {
    guard !options.joinsCluster else {
      return fail("discovery URL should not be set when joining existing initial cluster")
    }
    Rendezvous(of: member(token: token), at: service, on: loop, log) { result in
      close()
      switch result {
      case .success(let cluster): enter(cluster)
      case .failure(let error): fail(error.message)
      }
    }
  }

  /// Asks the other members whether the cluster runs already.
  private func enter(_ cluster: InitialCluster) {
    let own = cluster.member(named: options.name)
    let others = cluster.members.filter { $0.id != own?.id }.flatMap { $0.peerURLs ?? [] }
    var requests = requests
    requests.connectMilliseconds = options.joinsCluster ? 10_000 : 1_000
    requests.silenceMilliseconds = requests.connectMilliseconds
    requests.keptConnectionCountMax = 0
    RunningCluster.find(at: others, HTTPClient(loop, requests)) { running in
      if options.joinsCluster { return join(running, listed: cluster) }
      // A member that has lost its log must not vote again under its old id.
      if let known = running?.members.first(where: { $0.id == own?.id }), !known.clientURLs.isEmpty
      {
        return fail("member \(known.idText) has already been bootstrapped")
      }
      if let url = own?.peerURLs?.first(where: { !isAdvertised($0) }) {
        return fail(
          "--initial-cluster has \(options.name)=\(url) but missing from "
            + "--initial-advertise-peer-urls=\(options.peerURLs.joined(separator: ","))"
        )
      }
      start(.found(cluster))
    }
  }

  /// Whether a URL is one of the member's peer URLs, or has an address in common with one.
  private func isAdvertised(_ url: String) -> Bool {
    func places(_ url: String) -> [ServerAddress.Place] {
      do throws(NetworkError) { return try ServerAddress(parsing: url).resolvedPlaces() } catch {
        return []
      }
    }
    if options.peerURLs.contains(url) { return true }
    // In a new cluster, a name may not be in DNS yet.
    let (listed, own) = (places(url), options.peerURLs.map(places))
    return listed.isEmpty || own.contains { $0.isEmpty || $0.contains(where: listed.contains) }
  }

  private func join(_ cluster: RunningCluster?, listed: InitialCluster) {
    guard let cluster else {
      return fail(
        "cannot fetch cluster info from peer urls: could not retrieve cluster "
          + "information from the given URLs"
      )
    }
    guard cluster.members.count == listed.members.count else {
      return fail("error validating peerURLs: member count is unequal")
    }
    let urls = listed.member(named: options.name)?.peerURLs ?? []
    guard let own = cluster.member(at: options.peerURLs) ?? cluster.member(at: urls) else {
      return fail("error validating peerURLs: no member has those of this one")
    }
    start(.join(memberID: own.id, members: cluster.members, clusterID: cluster.id))
  }
}

extension ServerOptions {
  /// Checks that there is at most one way to find the cluster.
  static func checkDiscovery(_ settings: ServerSettings, _ release: SemanticVersion)
    throws(SettingsProblem)
  {
    let unusedWays = [
      settings[\.clustering.initialCluster].isEmpty, settings[\.discovery.url].isEmpty,
      settings[\.discovery.endpoints].isEmpty, settings[\.discovery.srv].isEmpty,
    ]
    guard unusedWays.count(where: { !$0 }) <= 1 else {
      let service = release.minor >= 7 ? "discovery-endpoints" : "discovery"
      throw SettingsProblem(
        message: "multiple discovery or bootstrap flags are set. "
          + #"Choose one of "initial-cluster", "\#(service)" or "discovery-srv""#
      )
    }
    guard settings[\.discovery.token].isEmpty == settings[\.discovery.endpoints].isEmpty else {
      throw SettingsProblem(
        message: "both --discovery-token and --discovery-endpoints must be set"
      )
    }
    if !settings[\.discovery.proxy].isEmpty, settings[\.discovery.url].hasPrefix("https") {
      throw SettingsProblem(message: "--discovery-proxy is not supported for a URL with TLS")
    }
  }
}
