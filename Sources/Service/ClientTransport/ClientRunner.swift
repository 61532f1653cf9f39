package import ClientEngine
internal import EtcdMessages
internal import GRPCFormat
package import Networking
internal import SystemIO

/// Runs clients for a program that has no event loop of its own, while the program waits.
package final class ClientRunner {
  /// The servers.
  package let endpoints: [String]
  /// Whether a signal has asked the program to stop; reset it to clean up.
  package var isInterrupted = false
  private let options: ClientOptions
  private let network: SocketNetwork
  private var clients: [ClientCore] = []

  /// Creates a runner without clients.
  ///
  /// - Throws: ``NetworkError`` if an endpoint is invalid, or a library or TLS file is missing.
  package init(
    _ endpoints: [String],
    _ options: ClientOptions = ClientOptions(),
    _ sockets: SocketOptions = SocketOptions()
  ) throws(NetworkError) {
    for endpoint in endpoints { _ = try sockets.address(of: endpoint) }
    (self.endpoints, self.options) = (endpoints, options)
    network = try SocketNetwork(EventLoop(), sockets)
  }

  deinit {
    for client in clients { client.close() }
    network.close()
    network.loop.dropWork()
  }

  /// Monotonic time in milliseconds, as of the last wait.
  package var now: Int64 { network.now }

  /// Lets the first SIGINT or SIGTERM set ``isInterrupted`` instead of ending the process.
  package func catchSignals() throws(NetworkError) {
    var isFirst = true
    try network.loop.onSignals(EventLoop.stopSignals) { [weak self] signal in
      guard exchange(&isFirst, with: false) else { ThisProcess.exit(128 + signal) }
      self?.isInterrupted = true
    }
  }

  /// Returns clients with one connection each, to the endpoints in turn.
  package func connect(count: Int) -> [ClientCore] {
    let new = (0..<count).map {
      ClientCore([endpoints[$0 % endpoints.count]], on: network, options)
    }
    clients += new
    return new
  }

  /// Runs the clients until a condition holds; false if the time is over first, or a signal came.
  @discardableResult
  package func wait(milliseconds: Int64? = nil, until isDone: () -> Bool = { false }) -> Bool {
    var isOver = false
    let timer = milliseconds.map { network.after(milliseconds: $0) { isOver = true } }
    network.loop.run { isDone() || isOver || isInterrupted }
    timer?.cancel()
    return isDone()
  }

  /// Runs the clients until a condition holds, even if a signal comes.
  package func finish(until isDone: () -> Bool) { network.loop.run(until: isDone) }

  /// Makes a call and waits for its result, even if a signal comes.
  package func call<Request: RPCRequest>(
    _ request: Request,
    with client: ClientCore,
    _ options: CallOptions = CallOptions()
  ) -> Result<Request.Response, CallFailure> {
    var result: Result<Request.Response, CallFailure>?
    client.call(request, options) { result = $0 }
    finish { result != nil }
    return result ?? .failure(CallFailure(.canceled))
  }

  /// Removes something through any of some clients; it is no error if it is gone already.
  ///
  /// - Throws: The last ``CallFailure``, if no client succeeds.
  package func remove(_ request: some RPCRequest, with clients: [ClientCore]) throws(CallFailure) {
    for client in clients {
      guard case .failure(let failure) = call(request, with: client),
        !failure.error.message.hasSuffix("not found")
      else { return }
      if client === clients.last { throw failure }
    }
  }
}
