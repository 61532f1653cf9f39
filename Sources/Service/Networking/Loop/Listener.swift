/// Accepts the connections of one listening socket.
final class Listener: EventSource {
  /// Where it listens; the actual port if port 0 was requested.
  private(set) var address: ServerAddress
  private let loop: EventLoop
  private let descriptor: Int32
  private let accept: (Int32, String) -> Void
  private var isOpen = true

  /// Connections that are accepted before others are served.
  private static let batchCount = 64
  /// How long to wait when descriptors or memory have run out.
  private static let pauseMilliseconds: Int64 = 100

  init(
    _ loop: EventLoop,
    _ address: ServerAddress,
    _ options: HTTPServerOptions = HTTPServerOptions(),
    _ accept: @escaping (Int32, String) -> Void
  ) throws(NetworkError) {
    self.loop = loop
    self.address = address
    self.accept = accept
    descriptor = try Self.listen(address, options)
    if case .host(let host, port: 0) = address.place,
      case .host(_, let port) = Socket.localAddress(descriptor).place
    {
      self.address.place = .host(host, port: port)
    }
    try loop.watch(descriptor, .read, self)
  }

  func close() {
    guard isOpen else { return }
    isOpen = false
    loop.unwatch(descriptor)
    Socket.close(descriptor)
  }

  func ready(_ readiness: Readiness) {
    for _ in 0..<Self.batchCount {
      let (outcome, address) = Socket.accept(descriptor)
      switch outcome {
      case .done(let connection):
        accept(Int32(connection), ServerAddress(address.place).authority)
        if !isOpen { return }
      case .notNow: return
      case .exhausted, .failed: return pause()
      }
    }
  }

  func setAccepting(_ accepts: Bool) {
    if isOpen { loop.update(descriptor, accepts ? .read : []) }
  }

  private func pause() {
    setAccepting(false)
    loop.after(milliseconds: Self.pauseMilliseconds) { [self] in setAccepting(true) }
  }

  func flush() {}

  /// Opens the socket; as in Go, `0.0.0.0` includes IP version 6 if the machine has it.
  private static func listen(
    _ address: ServerAddress,
    _ options: HTTPServerOptions
  ) throws(NetworkError) -> Int32 {
    let name = address.description
    if case .host("0.0.0.0", let port) = address.place,
      case .success(let both) = SocketAddress.lookUp("::", port: port, isNumeric: true),
      case .success(let socket) = Result(catching: {
        try Socket.listen(both[0], options, name: name)
      })
    {
      return socket
    }
    return try Socket.listen(socketAddress(address), options, name: name)
  }

  /// Looks up where to listen; of several addresses that a name has, the first of IP version 4.
  private static func socketAddress(
    _ address: ServerAddress
  ) throws(NetworkError) -> SocketAddress {
    switch address.place {
    case .host(let host, let port):
      let found = try SocketAddress.lookUp(host, port: port).get()
      return found.first(where: \.isVersion4) ?? found[0]
    case .path(let path):
      guard let place = SocketAddress(path: path) else {
        throw .invalidAddress(address.description)
      }
      // A killed server leaves its socket file, and `bind` would fail.
      Socket.removeFile(path)
      return place
    }
  }
}
