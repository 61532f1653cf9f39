package import ClientEngine
package import Networking

/// Settings of the connections of a client.
package struct SocketOptions: Sendable {
  /// Certificates and checks; with them, endpoints without a scheme use TLS.
  package var tls: TLSOptions?
  /// Time limit for connecting.
  package var connectMilliseconds: Int64 = 5_000
  /// Silence after which a server is pinged; etcd allows a ping every five seconds; nil for never.
  package var pingMilliseconds: Int64? = 10_000
  /// Time that a server has to answer a ping.
  package var pingAnswerMilliseconds: Int64 = 5_000
  /// Maximum size of an encoded response.
  package var responseByteCountMax = Int(Int32.max)

  /// Creates the default settings.
  package init() {}

  /// Returns the address of an endpoint, which is a URL or `host:port`.
  ///
  /// - Throws: ``NetworkError/invalidAddress(_:)``
  package func address(of endpoint: String) throws(NetworkError) -> ServerAddress {
    try ServerAddress(endpoint: endpoint, isSecure: tls != nil)
  }
}

/// The real network and clock for a `ClientCore`: gRPC over the sockets of an event loop.
///
///     let client = ClientCore(["127.0.0.1:2379"], on: try SocketNetwork(loop))
///     client.call(RangeRequest.with { $0.key = key }) { result in … }
package final class SocketNetwork: ClientNetwork {
  /// The loop on which its connections and timers run.
  package let loop: EventLoop
  let options: SocketOptions
  let http: HTTP2Client
  var channels: [ObjectIdentifier: SocketChannel] = [:]

  /// Creates a network.
  ///
  /// - Throws: ``NetworkError`` if a library or a file of the TLS settings is missing.
  package init(_ loop: EventLoop, _ options: SocketOptions = SocketOptions()) throws(NetworkError) {
    (self.loop, self.options) = (loop, options)
    _ = try options.tls?.certificateNames()
    var httpOptions = HTTPClientOptions()
    httpOptions.tls = options.tls ?? TLSOptions()
    httpOptions.connectMilliseconds = options.connectMilliseconds
    http = try HTTP2Client(loop, httpOptions)
    http.pingMilliseconds = options.pingMilliseconds
    http.pingAnswerMilliseconds = options.pingAnswerMilliseconds
  }

  package var now: Int64 { loop.now }

  package func after(milliseconds: Int64, _ work: @escaping () -> Void) -> any Cancellable {
    LoopTimer(loop: loop, id: loop.after(milliseconds: milliseconds, work))
  }

  package func connect(
    to endpoint: String,
    _ changed: @escaping (ChannelChange) -> Void
  ) -> any RPCChannel {
    SocketChannel(self, endpoint, changed)
  }

  /// Whether any connection is open, or being made.
  package var hasConnections: Bool { !channels.isEmpty }

  /// Closes all connections at once; close the clients first, or they connect again.
  package func close() { for channel in channels.values { channel.connection?.close() } }
}

private struct LoopTimer: Cancellable {
  let loop: EventLoop
  let id: TimerID

  func cancel() { loop.cancel(id) }
}
