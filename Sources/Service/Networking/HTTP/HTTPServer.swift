internal import ByteCoding

/// Settings of an HTTP server.
package struct HTTPServerOptions: Sendable {
  /// Streams that each HTTP/2 connection may have open at once.
  package var maxConcurrentStreams = UInt32.max
  /// Bytes of header fields of one request.
  package var headerByteCountMax = 1 << 16
  /// Bytes of unsent responses above which a connection has a backlog; see ``HTTPExchange``.
  package var backlogByteCountMax = 16 << 20
  /// Certificates and checks, for a secure address.
  package var tls: TLSOptions?
  /// Whether a secure address serves plain text too.
  package var servesPlainText = false
  /// Time limit for a TLS handshake, as in etcd's `listener_tls.go`.
  package var handshakeMilliseconds: Int64 = 10_000
  /// Time limit for the first bytes of a connection, and for the first after its handshake.
  package var greetingMilliseconds: Int64 = 120_000
  /// Time limit for the client to accept more bytes; nil for no limit.
  package var stallMilliseconds: Int64?
  /// Time limit for the next bytes of an incomplete HTTP/1 request; nil for no limit.
  package var readMilliseconds: Int64?
  /// Number of open descriptors of the process from which new connections are refused.
  package var descriptorCountMax = Int.max
  /// Whether other sockets may listen on the same port.
  package var sharesPort = false
  /// Idle time after which an HTTP/2 client gets a ping, and the time limit for its reply.
  package var pingMilliseconds: (idle: Int64, limit: Int64)?

  /// Creates the default options.
  package init() {}
}

/// A connection that was refused before its first request.
package struct RejectedConnection: Equatable, Sendable {
  /// Host and port of the client.
  package var address: String
  /// The host that the client asked for; empty without one.
  package var serverName: String
  /// Why it was refused.
  package var error: NetworkError
}

/// Listens on an address, and serves HTTP/1.1 and HTTP/2 there.
package final class HTTPServer {
  /// The address that it listens on; the actual port if port 0 was requested.
  package private(set) var address: ServerAddress

  /// Called with each connection that was refused before its first request.
  package var rejected: (RejectedConnection) -> Void = { _ in }

  let loop: EventLoop
  let options: HTTPServerOptions
  let handle: (HTTPExchange) -> Void
  let credentials: TLSCredentials?
  let lookups: HostLookups
  private var listener: Listener?
  private var connections: [ObjectIdentifier: ServerConnection] = [:]

  /// Starts to listen.
  ///
  /// `handle` is called with each request when its head has arrived. It sets the exchange's handler.
  ///
  /// - Throws: ``NetworkError`` if the address is taken or unknown, or a library is missing.
  package init(
    _ loop: EventLoop,
    _ address: ServerAddress,
    _ options: HTTPServerOptions = HTTPServerOptions(),
    _ handle: @escaping (HTTPExchange) -> Void
  ) throws(NetworkError) {
    self.loop = loop
    self.address = address
    self.options = options
    self.handle = handle
    lookups = HostLookups(loop)
    credentials = try address.isSecure ? Self.credentials(options, address) : nil
    try HTTP2Session.openLibrary()
    let listener = try Listener(loop, address, options) { [self] in accept($0, from: $1) }
    (self.listener, self.address) = (listener, listener.address)
  }

  /// Lets new connections wait in the system's queue, or accepts them again.
  package func setAccepting(_ accepts: Bool) { listener?.setAccepting(accepts) }

  /// Stops accepting connections and streams; open requests can finish.
  package func stop() {
    if listener != nil, case .path(let path) = address.place { Socket.removeFile(path) }
    listener?.close()
    listener = nil
    for connection in connections.values { connection.stop() }
  }

  /// Ends everything at once.
  package func close() {
    stop()
    for connection in connections.values { connection.close() }
  }

  /// Whether bytes of a response have not reached their client yet.
  package var isSending: Bool { connections.values.contains(where: \.isSending) }

  /// Connections that are open.
  package var connectionCount: Int { connections.count }

  private func accept(_ descriptor: Int32, from address: String) {
    do throws(NetworkError) {
      // The system hands out the lowest free number, so all lower ones are in use.
      guard descriptor < options.descriptorCountMax else {
        Socket.close(descriptor)
        throw .failed(operation: "accept", address: address, reason: "too many open files")
      }
      let connection = try Connection(loop, descriptor)
      connection.stallMilliseconds = options.stallMilliseconds
      let served = ServerConnection(connection, PeerIdentity(address: address), self)
      connections[ObjectIdentifier(served)] = served
      connection.handler = served
    } catch {
      rejected(RejectedConnection(address: address, serverName: "", error: error))
    }
  }

  /// Forgets a connection that was closed.
  func forget(_ connection: ServerConnection) { connections[ObjectIdentifier(connection)] = nil }

  private static func credentials(
    _ options: HTTPServerOptions,
    _ address: ServerAddress
  ) throws(NetworkError) -> TLSCredentials {
    guard let tls = options.tls, tls.certificateFile != nil, tls.keyFile != nil else {
      throw .tls("cannot listen on TLS for \(address.authority): certificate and key are missing")
    }
    return try TLSCredentials(tls, isServer: true)
  }
}
