internal import ByteCoding

/// Listens on an address, and copies the bytes of each connection to and from a server.
package final class TCPRelay {
  /// Called when a server cannot be reached.
  package var unreachable: (ServerAddress, NetworkError) -> Void = { _, _ in }

  /// Decides from a client's first bytes whether to keep its connection; called at every read.
  package var admits: ((_ head: [UInt8]) -> Bool)?

  private let lookups: HostLookups
  private var listener: Listener?

  /// Starts to listen.
  ///
  /// - Parameters:
  ///   - loop: The event loop.
  ///   - address: Where to listen.
  ///   - servers: Returns the servers to try for a new connection, in order.
  /// - Throws: ``NetworkError`` if the address is taken or unknown.
  package init(
    _ loop: EventLoop,
    _ address: ServerAddress,
    servers: @escaping () -> [ServerAddress]
  ) throws(NetworkError) {
    lookups = HostLookups(loop)
    listener = try Listener(loop, address) { [self] client, _ in
      connect(client, to: servers()[...])
    }
  }

  /// Takes no more connections.
  package func close() { listener.take()?.close() }

  private func connect(_ client: Int32, to servers: ArraySlice<ServerAddress>) {
    guard let address = servers.first else { return Socket.close(client) }
    _ = Dialer(lookups, address, HTTPClientOptions()) { [self] result in
      let server: Side
      do throws(NetworkError) { server = try Side(lookups.loop, result.get()) } catch {
        unreachable(address, error)
        return connect(client, to: servers.dropFirst())
      }
      do throws(NetworkError) {
        let client = try Side(lookups.loop, client)
        (client.other, server.other) = (server, client)
        guard let admits else { return }
        var head: [UInt8] = []
        server.admits = { _ in admits(head) }
        client.admits = { bytes in
          if head.count < 2_048 { head.append(bytes.extracting(first: 2_048)) }
          return admits(head)
        }
      } catch {
        server.connection.close(error)
      }
    }
  }

  /// One of two connections that are joined.
  private final class Side: ConnectionHandler {
    let connection: Connection
    weak var other: Side?
    var admits: ((RawSpan) -> Bool)?
    /// What the other side has received; it reads no more until this is sent.
    private var waiting = ByteQueue()

    init(_ loop: EventLoop, _ descriptor: Int32) throws(NetworkError) {
      connection = try Connection(loop, descriptor)
      connection.handler = self
    }

    func received(_ bytes: RawSpan) {
      guard let other else { return }
      guard admits?(bytes) ?? true else {
        other.connection.close()
        return connection.close()
      }
      other.waiting.append(bytes)
      other.connection.flushLater()
      if other.isFull { connection.setReading(false) }
    }

    private var isFull: Bool { waiting.count >= Connection.roundByteCount }

    func produce(_ output: inout [UInt8]) {
      if isFull { other?.connection.setReading(true) }
      waiting.moveFirst(waiting.count, to: &output)
    }

    func inputEnded() {
      connection.end()
      other?.connection.end()
    }

    func closed(_ error: NetworkError) { other?.connection.end() }
  }
}
