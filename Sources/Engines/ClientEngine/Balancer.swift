/// Keeps a connection to each endpoint, and hands them out in turn.
///
/// > Source: features.md CL-5, CL-9.
final class Balancer {
  /// A server, and the state of the connection to it.
  final class Endpoint {
    let name: String
    fileprivate var channel: (any RPCChannel)?
    fileprivate var readySince: Int64?
    fileprivate var backoff = Backoff()
    fileprivate var timer: (any Cancellable)?
    fileprivate var avoidedUntil = Int64.min
    fileprivate var isRemoved = false

    fileprivate init(_ name: String) { self.name = name }
  }

  /// Receives a connection.
  typealias Use = (Endpoint, any RPCChannel) -> Void

  /// Time for which an endpoint that has failed is only used if there is no other.
  private static let avoidMilliseconds: Int64 = 3_000

  private(set) var endpoints: [Endpoint] = []
  /// Why the last connection was lost or could not be made.
  private var lastProblem = "no endpoint has answered"
  private let network: any ClientNetwork
  private var turn = 0
  private let waiting = WaitingList<Use>()

  init(_ network: any ClientNetwork) { self.network = network }

  /// Why there is no connection; nil if there is one.
  var problem: String? { endpoints.contains { $0.readySince != nil } ? nil : lastProblem }

  /// Replaces the endpoints; calls that are open on removed ones can finish.
  func setEndpoints(_ names: [String]) {
    let removed = endpoints.filter { !names.contains($0.name) }
    endpoints.removeAll { !names.contains($0.name) }
    for endpoint in removed {
      endpoint.isRemoved = true
      endpoint.timer.take()?.cancel()
      endpoint.channel.take()?.drain()
    }
    for name in names where !endpoints.contains(where: { $0.name == name }) {
      let endpoint = Endpoint(name)
      endpoints.append(endpoint)
      connect(endpoint)
    }
  }

  /// Calls `use` with the next connection: at once if there is one, and then returns nil.
  func withChannel(_ use: @escaping Use) -> (any Cancellable)? {
    guard let endpoint = nextEndpoint(), let channel = endpoint.channel else {
      return waiting.add(use)
    }
    use(endpoint, channel)
    return nil
  }

  /// Prefers other endpoints for a while.
  func avoid(_ endpoint: Endpoint) { endpoint.avoidedUntil = network.now + Self.avoidMilliseconds }

  /// Returns the next healthy endpoint, or else the connected one that failed first.
  private func nextEndpoint() -> Endpoint? {
    var fallback: Endpoint?
    for _ in endpoints.indices {
      turn = (turn + 1) % endpoints.count
      let endpoint = endpoints[turn]
      guard endpoint.readySince != nil else { continue }
      if endpoint.avoidedUntil <= network.now { return endpoint }
      if endpoint.avoidedUntil < fallback?.avoidedUntil ?? .max { fallback = endpoint }
    }
    return fallback
  }

  private func connect(_ endpoint: Endpoint) {
    endpoint.channel = network.connect(to: endpoint.name) { [self] change in
      guard !endpoint.isRemoved else { return }
      switch change {
      case .ready:
        endpoint.readySince = network.now
        while let channel = endpoint.channel, let use = waiting.takeFirst() {
          use(endpoint, channel)
        }
      case .lost(let reason):
        lastProblem = reason
        endpoint.channel = nil
        // A server that accepts connections only to drop them gets longer pauses, too.
        if let since = endpoint.readySince.take(), network.now - since >= 1_000 {
          endpoint.backoff = Backoff()
        }
        endpoint.timer = network.after(milliseconds: endpoint.backoff.next(at: network.now)) {
          self.connect(endpoint)
        }
      }
    }
  }
}

/// Pauses between attempts, which grow from 25 ms to two seconds.
struct Backoff {
  private var milliseconds: Int64 = 25

  /// Returns the next pause, with a jitter of up to a fifth that depends on the clock.
  mutating func next(at now: Int64) -> Int64 {
    defer { milliseconds = min(2_000, milliseconds * 3 / 2) }
    return milliseconds + abs(now % (milliseconds / 5))
  }
}

/// A queue whose items can leave before their turn.
final class WaitingList<Item> {
  private var items: [Int: Item] = [:]
  private var numbers = 0..<0

  private struct Ticket: Cancellable {
    let list: WaitingList
    let number: Int

    func cancel() { list.items[number] = nil }
  }

  func add(_ item: Item) -> any Cancellable {
    let number = numbers.upperBound
    numbers = (items.isEmpty ? number : numbers.lowerBound)..<number + 1
    items[number] = item
    return Ticket(list: self, number: number)
  }

  func takeFirst() -> Item? {
    while let number = numbers.popFirst() {
      if let item = items.removeValue(forKey: number) { return item }
    }
    return nil
  }
}
