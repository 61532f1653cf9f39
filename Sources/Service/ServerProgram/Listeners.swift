internal import ByteCoding
internal import ClientAPI
internal import Networking
internal import SystemIO

/// The listening sockets of the server.
///
/// All are opened at the start, so that a port that is taken is reported at once. Peers and metrics
/// are served from then on; clients wait until the member is ready.
///
/// > Source: features.md BOOT-1 to BOOT-3, BOOT-6; `server/embed/etcd.go`, in etcd.
final class Listeners {
  private enum Purpose {
    case peer, client, metrics
  }

  private let options: ServerOptions
  private let loop: EventLoop
  private let log: ServerLog
  private let descriptorLimit = ThisProcess.raiseDescriptorLimit()
  private var servers: [(server: HTTPServer, purpose: Purpose)] = []

  /// Number of descriptors that clients cannot take; connections from peers can take half of them.
  ///
  /// > Deviation: A connection above the limit is closed and logged. etcd lets it wait.
  private static let reservedDescriptorCount = 150

  init(_ options: ServerOptions, on loop: EventLoop, _ log: ServerLog) throws(SettingsProblem) {
    (self.options, self.loop, self.log) = (options, loop, log)
    guard descriptorLimit > Self.reservedDescriptorCount else {
      throw SettingsProblem(
        message: "file descriptor limit of etcd process is too low; please set higher"
      )
    }
  }

  /// Listens on the peer URLs.
  func openForPeers(
    _ tls: TLSOptions?,
    _ serve: @escaping (HTTPExchange) -> Void
  ) throws(NetworkError) {
    for address in options.peerAddresses { try open(address, .peer, tls, serve) }
  }

  /// Listens on the URLs for clients and for metrics.
  func openForClients(_ tls: TLSOptions?, _ api: ClientAPI) throws(NetworkError) {
    let groups: [([ServerAddress], ClientListener.Content)] = [
      (options.clientAddresses, options.httpAddresses.isEmpty ? .everything : .calls),
      (options.httpAddresses, .http), (options.metricsAddresses, .metrics),
    ]
    for (addresses, content) in groups {
      // One port can be given with both schemes; the secure server then takes plain text, too.
      let secure = addresses.filter(\.isSecure).map(\.place)
      for address in addresses where address.isSecure || !secure.contains(address.place) {
        try open(address, content == .metrics ? .metrics : .client, tls) { [showsHeaders] in
          if showsHeaders { Self.showAuthority($0.request.authority) }
          api.handle($0, at: ClientListener(content))
        }
      }
    }
  }

  /// Begins to accept the connections of clients.
  func acceptClients() {
    for case (let server, .client) in servers {
      server.setAccepting(true)
      let manner =
        server.address.isSecure ? "securely" : "insecurely; this is strongly discouraged!"
      log(.info, "serving client traffic \(manner)", ["address": .string(server.address.authority)])
    }
  }

  /// Takes no more connections and requests from clients; open requests can finish.
  func stopClients() { for case (let server, .client) in servers { server.stop() } }

  /// Whether bytes of a response have not reached their client yet.
  var isSendingToClients: Bool { servers.contains { $0.purpose == .client && $0.server.isSending } }

  /// Closes all listeners and their connections.
  func close() { for (server, _) in servers { server.close() } }

  private func open(
    _ address: ServerAddress,
    _ purpose: Purpose,
    _ tls: TLSOptions?,
    _ serve: @escaping (HTTPExchange) -> Void
  ) throws(NetworkError) {
    var http = options.listener(forPeers: purpose == .peer)
    http.tls = address.isSecure ? tls : nil
    // A client of a Unix socket has no address that its certificate could name.
    if case .path = address.place { http.tls?.checksClientAddress = false }
    http.servesPlainText = address.isSecure && options.servesPlainText(at: address)
    http.descriptorCountMax = descriptorLimit - Self.reservedDescriptorCount
    if purpose == .peer {
      http.descriptorCountMax += Self.reservedDescriptorCount / 2
      http.readMilliseconds = 300_000
    }
    let server = try HTTPServer(loop, address, http, serve)
    server.setAccepting(purpose != .client)
    server.rejected = { [log] connection in
      log(
        .warn,
        "rejected connection on \(purpose) endpoint",
        [
          "remote-addr": .string(connection.address),
          "server-name": .string(connection.serverName),
          "error": .string("\(connection.error)"),
        ]
      )
    }
    servers.append((server, purpose))
    if tls != nil, !address.isSecure, purpose != .metrics {
      let text = "scheme is HTTP while key and cert files are present; ignoring key and cert files"
      log(.warn, text, ["address": .string("\(address)")])
    }
    guard purpose != .client else { return }
    log(.info, "serving \(purpose) traffic", ["address": .string(address.authority)])
  }

  /// Whether the host that clients ask for is written to standard error.
  ///
  /// > Source: drop-in.md §2, `GODEBUG`.
  private let showsHeaders =
    ThisProcess.environment("GODEBUG")?.contains("http2debug=2") ?? false

  private static func showAuthority(_ authority: String) {
    let field = #"http2: decoded hpack field header field ":authority" = "\#(authority)""#
    _ = StandardStream.error.write(Array((field + "\n").utf8))
  }
}
