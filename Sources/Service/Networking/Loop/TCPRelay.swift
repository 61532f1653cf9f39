internal import ByteCoding

/// Listens on an address, and copies the bytes of each connection to and from a server.
package final class TCPRelay {
  /// Called when a server cannot be reached.
  package var unreachable: (ServerAddress, NetworkError) -> Void = { _, _ in }

  /// Decides from a client's first bytes how long the bytes of one direction take, in milliseconds.
  ///
  /// It is asked again while bytes are under way, and nil ends the connection.
  package var latency: ((_ head: [UInt8], _ isToClient: Bool) -> Int64?)?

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
        guard let latency else { return }
        var head: [UInt8] = []
        server.latency = { _ in latency(head, true) }
        client.latency = { bytes in
          if head.count < 2_048 { head += bytes.prefix(2_048) }
          return latency(head, false)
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
    /// Is told the bytes that have just come, if any.
    var latency: (([UInt8]) -> Int64?)?
    private let loop: EventLoop
    /// What it has received, and when, as long as that is under way.
    private var delayed: [(bytes: [UInt8], time: Int64)] = []
    /// What the other side has received; it reads no more until this is sent.
    private var waiting = ByteQueue()

    init(_ loop: EventLoop, _ descriptor: Int32) throws(NetworkError) {
      (self.loop, connection) = (loop, try Connection(loop, descriptor))
      connection.handler = self
    }

    func received(_ bytes: RawSpan) {
      guard let latency else { return pass(bytes) }
      var copy: [UInt8] = []
      copy.append(bytes)
      delayed.append((copy, loop.now))
      let milliseconds = latency(copy)
      // Otherwise a timer runs already.
      if delayed.count == 1 { passDelayed(after: milliseconds) }
    }

    /// Passes on the bytes that have been under way for so long, and looks at the rest again soon.
    private func passDelayed(after milliseconds: Int64?) {
      guard let milliseconds else {
        other?.connection.close()
        return connection.close()
      }
      let due = delayed.prefix { loop.now - $0.time >= milliseconds }.flatMap(\.bytes)
      delayed.removeAll { loop.now - $0.time >= milliseconds }
      if !due.isEmpty { pass(due.rawSpan) }
      guard !delayed.isEmpty else { return }
      loop.after(milliseconds: 2) { [weak self] in self?.passDelayed(after: self?.latency?([])) }
    }

    private func pass(_ bytes: RawSpan) {
      guard let other else { return }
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
