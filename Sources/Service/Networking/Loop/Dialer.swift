internal import SystemIO

/// Connects to a server, within a time limit.
///
/// All addresses of a host are tried, one after the other.
final class Dialer: EventSource {
  private let loop: EventLoop
  private let name: String
  private var done: ((Result<Int32, NetworkError>) -> Void)?
  private var addresses: ArraySlice<SocketAddress> = []
  private var descriptor: Int32?
  private var timer: TimerID?
  private var lastError: NetworkError
  private let local: SocketAddress?

  /// Starts to connect; `done` gets a connected socket, or the last error.
  init(
    _ lookups: HostLookups,
    _ address: ServerAddress,
    _ options: HTTPClientOptions,
    _ done: @escaping (Result<Int32, NetworkError>) -> Void
  ) {
    loop = lookups.loop
    self.done = done
    local = options.localAddress.flatMap { SocketAddress(ipAddress: $0) }
    name = address.authority
    lastError = .timedOut(operation: "dial \(name)")
    timer = loop.after(milliseconds: options.connectMilliseconds) { [self] in
      finish(.failure(lastError))
    }
    switch address.place {
    case .host(let host, let port):
      lookups.lookUp(host, port: port) { [self] in connect($0) }
    case .path(let path):
      let place = SocketAddress(path: path)
      connect(place.map { .success([$0]) } ?? .failure(.invalidAddress(path)))
    }
  }

  /// Cancels; `done` is not called.
  func cancel() {
    done = nil
    finish(.failure(.cancelled))
  }

  private func connect(_ found: Result<[SocketAddress], NetworkError>) {
    switch found {
    case .success(let found): addresses = found[...]
    case .failure(let error): lastError = error
    }
    connectNext()
  }

  private func connectNext() {
    while done != nil, let address = addresses.popFirst() {
      do throws(NetworkError) {
        let descriptor = try Socket.connect(address, from: local, name: name)
        self.descriptor = descriptor
        return try loop.watch(descriptor, .write, self)
      } catch {
        lastError = error
        closeSocket()
      }
    }
    // `done` must not be called before the initializer returns.
    loop.post { [self] in finish(.failure(lastError)) }
  }

  func ready(_ readiness: Readiness) {
    guard let descriptor else { return }
    if let error = Socket.connectError(descriptor, name: name) {
      lastError = error
      loop.unwatch(descriptor)
      closeSocket()
      return connectNext()
    }
    loop.unwatch(descriptor)
    self.descriptor = nil
    finish(.success(descriptor))
  }

  func flush() {}

  private func finish(_ result: Result<Int32, NetworkError>) {
    if let timer { loop.cancel(timer) }
    timer = nil
    if let descriptor { loop.unwatch(descriptor) }
    closeSocket()
    let last = done
    done = nil
    last?(result)
  }

  private func closeSocket() {
    if let descriptor { Socket.close(descriptor) }
    descriptor = nil
  }
}

/// Looks up host names on other threads, because `getaddrinfo` blocks.
final class HostLookups {
  typealias Found = Result<[SocketAddress], NetworkError>

  private struct Answer: Sendable {
    var question: String
    var found: Found
  }

  let loop: EventLoop
  private var waiting: [String: [(Found) -> Void]] = [:]
  private lazy var answers = loop.mailbox { [self] (answer: Answer) in
    for done in waiting.removeValue(forKey: answer.question) ?? [] { done(answer.found) }
  }

  init(_ loop: EventLoop) { self.loop = loop }

  /// Calls `done` with the addresses of a host; at once for an IP address.
  func lookUp(_ host: String, port: UInt16, _ done: @escaping (Found) -> Void) {
    let numeric = SocketAddress.lookUp(host, port: port, isNumeric: true)
    if case .success = numeric { return done(numeric) }
    ask("\(host) \(port)", done) { SocketAddress.lookUp(host, port: port) }
  }

  /// Tells whether an IP address belongs to one of some hosts, which may begin with `*.`.
  func isAddress(_ address: String, ofAnyOf hosts: [String], _ done: @escaping (Bool) -> Void) {
    let answer = { (found: Found) in
      if case .success = found { done(true) } else { done(false) }
    }
    ask("\(address) \(hosts)", answer) {
      let name = SocketAddress.hostName(of: address)
      for host in hosts
      where host == name || host.hasPrefix("*.") && name.hasSuffix(host.dropFirst()) {
        return .success([])
      }
      for host in hosts where !host.hasPrefix("*.") {
        guard case .success(let found) = SocketAddress.lookUp(host, port: 0) else { continue }
        if found.contains(where: { $0.place == .host(address, port: 0) }) { return .success([]) }
      }
      return .failure(.unknownHost(address, reason: "other names"))
    }
  }

  /// Runs a lookup on a thread, unless the same lookup is already running.
  private func ask(
    _ question: String,
    _ done: @escaping (Found) -> Void,
    _ lookUp: @escaping @Sendable () -> Found
  ) {
    waiting[question, default: []].append(done)
    guard waiting[question]?.count == 1 else { return }
    let answers = answers
    let thread = SystemThread { answers.send(Answer(question: question, found: lookUp())) }
    thread?.detach()
    if thread == nil {
      let error = NetworkError.unknownHost(question, reason: "no thread")
      answers.send(Answer(question: question, found: .failure(error)))
    }
  }
}
