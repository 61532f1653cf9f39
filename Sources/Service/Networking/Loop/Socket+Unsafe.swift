internal import CSystemCalls
internal import Glibc

/// The address of one end of a socket.
struct SocketAddress {
  private var storage = sockaddr_storage()
  private var length = socklen_t(MemoryLayout<sockaddr_storage>.size)

  /// Calls `body` to fill in the address.
  fileprivate init(_ body: (UnsafeMutablePointer<sockaddr>, inout socklen_t) -> Void) {
    unsafe withUnsafeMutablePointer(to: &storage) { pointer in
      unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { address in
        unsafe body(address, &length)
      }
    }
  }

  /// An IP address without a port; nil for other text.
  init?(ipAddress text: String) {
    guard case .success(let found) = Self.lookUp(text, port: 0, isNumeric: true) else { return nil }
    self = found[0]
  }

  /// The address of a file; nil if the path is too long for one.
  init?(path: String) {
    var address = sockaddr_un()
    let bytes = Array(path.utf8)
    guard bytes.count < MemoryLayout.size(ofValue: address.sun_path) else { return nil }
    address.sun_family = sa_family_t(AF_UNIX)
    unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: bytes) }
    unsafe withUnsafeMutableBytes(of: &storage) { storage in
      unsafe withUnsafeBytes(of: address) { unsafe storage.copyMemory(from: $0) }
    }
    length = socklen_t(MemoryLayout<sockaddr_un>.size)
  }

  var family: Int32 { Int32(storage.ss_family) }
  var isVersion4: Bool { family == AF_INET }

  fileprivate func with<Value>(_ body: (UnsafePointer<sockaddr>, socklen_t) -> Value) -> Value {
    unsafe withUnsafePointer(to: storage) { pointer in
      unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { unsafe body($0, length) }
    }
  }

  /// Host and port in digits; for Unix sockets, whose clients have no address, `@`.
  var place: ServerAddress.Place {
    guard family != AF_UNIX else { return .path("@") }
    var host = [CChar](repeating: 0, count: Int(NI_MAXHOST))
    var port = [CChar](repeating: 0, count: Int(NI_MAXSERV))
    let flags = NI_NUMERICHOST | NI_NUMERICSERV
    let code = unsafe with { address, length in
      unsafe getnameinfo(
        address,
        length,
        &host,
        socklen_t(host.count),
        &port,
        socklen_t(port.count),
        flags
      )
    }
    guard code == 0 else { return .path("@") }
    // A socket for both versions of IP reports a client of version 4 with a prefix.
    let (text, prefix) = (Self.text(host), "::ffff:")
    let isMapped = text.hasPrefix(prefix) && text.contains(".")
    return .host(
      isMapped ? String(text.dropFirst(prefix.count)) : text,
      port: UInt16(Self.text(port)) ?? 0
    )
  }

  private static func text(_ characters: [CChar]) -> String {
    String(decoding: characters.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
  }

  /// The host name of an IP address (reverse DNS lookup); empty without one.
  ///
  /// This may take seconds.
  static func hostName(of address: String) -> String {
    guard case .success(let found) = lookUp(address, port: 0, isNumeric: true) else { return "" }
    var name = [CChar](repeating: 0, count: Int(NI_MAXHOST))
    let code = unsafe found[0].with { address, length in
      unsafe getnameinfo(address, length, &name, socklen_t(name.count), nil, 0, NI_NAMEREQD)
    }
    return code == 0 ? text(name) : ""
  }

  /// Looks up a host, which may take seconds unless only digits are allowed: `isNumeric`.
  ///
  /// - Returns: Its addresses, at least one.
  static func lookUp(
    _ host: String,
    port: UInt16,
    isNumeric: Bool = false
  ) -> Result<[SocketAddress], NetworkError> {
    var hints = unsafe addrinfo()
    unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    unsafe hints.ai_flags = AI_NUMERICSERV | (isNumeric ? AI_NUMERICHOST : 0)
    var list: UnsafeMutablePointer<addrinfo>?
    let code = unsafe getaddrinfo(host, "\(port)", &hints, &list)
    guard code == 0 else {
      let reason = unsafe gai_strerror(code).map { unsafe String(cString: $0).lowercased() }
      return .failure(.unknownHost(host, reason: reason ?? "error \(code)"))
    }
    defer { unsafe freeaddrinfo(list) }
    var found: [SocketAddress] = []
    var next = unsafe list
    while let entry = unsafe next {
      found.append(
        unsafe SocketAddress { address, length in
          length = unsafe entry.pointee.ai_addrlen
          unsafe memcpy(address, entry.pointee.ai_addr, Int(length))
        }
      )
      unsafe next = entry.pointee.ai_next
    }
    return .success(found)
  }
}

/// Memory that bytes are received into.
@safe final class ReceiveBuffer {
  let memory: UnsafeMutableRawBufferPointer

  init(byteCount: Int) {
    unsafe memory = .allocate(byteCount: byteCount, alignment: 64)
  }

  deinit { unsafe memory.deallocate() }

  /// Passes the first bytes to `body`.
  func withBytes(_ count: Int, _ body: (RawSpan) -> Void) {
    let bytes = unsafe UnsafeRawBufferPointer(rebasing: memory.prefix(count))
    unsafe body(bytes.bytes)
  }
}

/// System calls on sockets, none of which blocks.
enum Socket {
  /// Result of a call to receive, send or accept.
  enum Outcome {
    /// Number of bytes, or the descriptor of an accepted connection.
    case done(Int)
    /// The call would block.
    case notNow
    /// The process or the system is out of descriptors or memory.
    case exhausted(NetworkError)
    /// The connection is broken.
    case failed(NetworkError)

    fileprivate init(_ value: Int, _ operation: String) {
      if value >= 0 {
        self = .done(value)
        return
      }
      switch errno {
      case EAGAIN, EINTR, ECONNABORTED, EPROTO: self = .notNow
      case EMFILE, ENFILE, ENOBUFS, ENOMEM: self = .exhausted(.lastFailure(operation, ""))
      case ECONNRESET, EPIPE: self = .failed(.closed)
      default: self = .failed(.lastFailure(operation, ""))
      }
    }
  }

  private static let flags = Int32(SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)

  static func receive(_ descriptor: Int32, into buffer: ReceiveBuffer) -> Outcome {
    Outcome(unsafe recv(descriptor, buffer.memory.baseAddress, buffer.memory.count, 0), "read")
  }

  static func send(_ descriptor: Int32, _ bytes: RawSpan) -> Outcome {
    let count = unsafe bytes.withUnsafeBytes { bytes in
      unsafe Glibc.send(descriptor, bytes.baseAddress, bytes.count, Int32(MSG_NOSIGNAL))
    }
    return Outcome(count, "write")
  }

  /// Opens a socket that listens.
  ///
  /// - Throws: ``NetworkError/failed(operation:address:reason:)``, for example if the port is taken.
  static func listen(
    _ address: SocketAddress,
    _ options: HTTPServerOptions = HTTPServerOptions(),
    name: String
  ) throws(NetworkError) -> Int32 {
    let descriptor = try open(address.family)
    set(SO_REUSEADDR, to: 1, of: descriptor, level: SOL_SOCKET)
    if options.sharesPort { set(SO_REUSEPORT, to: 1, of: descriptor, level: SOL_SOCKET) }
    if address.family == AF_INET6 {
      set(IPV6_V6ONLY, to: 0, of: descriptor, level: Int32(IPPROTO_IPV6))
    }
    // Accepted connections inherit this.
    sendAtOnce(descriptor)
    let isBound = unsafe address.with { unsafe bind(descriptor, $0, $1) } == 0
    guard isBound, Glibc.listen(descriptor, SOMAXCONN) == 0 else {
      let error = NetworkError.lastFailure("listen", name)
      close(descriptor)
      throw error
    }
    return descriptor
  }

  /// Accepts a connection.
  static func accept(_ listener: Int32) -> (Outcome, SocketAddress) {
    var connection: Int32 = -1
    let address = unsafe SocketAddress { address, length in
      connection = unsafe accept4(listener, address, &length, flags)
    }
    let outcome = Outcome(Int(connection), "accept")
    if connection >= 0 { keepAlive(connection) }
    return (outcome, address)
  }

  /// Starts to connect, from a local address if one is given.
  ///
  /// The socket becomes writable when the connection is established or has failed.
  static func connect(
    _ address: SocketAddress,
    from local: SocketAddress? = nil,
    name: String
  ) throws(NetworkError) -> Int32 {
    let descriptor = try open(address.family)
    sendAtOnce(descriptor)
    keepAlive(descriptor)
    let isBound =
      unsafe local?.family != address.family || local?.with { unsafe bind(descriptor, $0, $1) } == 0
    let isStarted =
      unsafe isBound && address.with { unsafe Glibc.connect(descriptor, $0, $1) } == 0
    guard isStarted || errno == EINPROGRESS else {
      let error = NetworkError.lastFailure("dial", name)
      close(descriptor)
      throw error
    }
    return descriptor
  }

  /// The error that a connection attempt ended with; nil if it succeeded.
  static func connectError(_ descriptor: Int32, name: String) -> NetworkError? {
    var code: Int32 = 0
    var size = socklen_t(MemoryLayout<Int32>.size)
    unsafe getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &size)
    if code == 0 { return nil }
    return .failed(operation: "dial", address: name, reason: NetworkError.reason(of: code))
  }

  /// The address that a socket is bound to.
  static func localAddress(_ descriptor: Int32) -> SocketAddress {
    unsafe SocketAddress { unsafe getsockname(descriptor, $0, &$1) }
  }

  /// Whether the system still has bytes that the peer has not acknowledged.
  static func isSending(_ descriptor: Int32) -> Bool {
    var byteCount: Int32 = 0
    return unsafe ioctl(descriptor, UInt(TIOCOUTQ), &byteCount) == 0 && byteCount > 0
  }

  /// Closes the sending side of the connection.
  static func endSending(_ descriptor: Int32) { shutdown(descriptor, Int32(SHUT_WR)) }

  static func close(_ descriptor: Int32) { Glibc.close(descriptor) }

  /// Removes the file of a Unix socket; any other file stays.
  static func removeFile(_ path: String) {
    var status = stat()
    guard unsafe lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFSOCK else { return }
    unsafe unlink(path)
  }

  private static func open(_ family: Int32) throws(NetworkError) -> Int32 {
    let descriptor = socket(family, Int32(SOCK_STREAM.rawValue) | flags, 0)
    if descriptor < 0 { throw .lastFailure("socket", "") }
    return descriptor
  }

  /// Sets TCP_NODELAY.
  private static func sendAtOnce(_ descriptor: Int32) { set(TCP_NODELAY, to: 1, of: descriptor) }

  /// Lets TCP close a connection about five minutes after the other end has vanished.
  ///
  /// The times differ between connections. Probes that are sent at once can overflow the kernel's
  /// queue, and lost probes close healthy connections.
  private static func keepAlive(_ descriptor: Int32) {
    set(SO_KEEPALIVE, to: 1, of: descriptor, level: SOL_SOCKET)
    set(TCP_KEEPIDLE, to: 30 + descriptor % 31, of: descriptor)
    set(TCP_KEEPINTVL, to: 7 + descriptor % 8, of: descriptor)
    set(TCP_KEEPCNT, to: 25, of: descriptor)
  }

  /// Sets an option, unless the socket has no such option.
  private static func set(
    _ option: Int32,
    to value: Int32,
    of descriptor: Int32,
    level: Int32 = Int32(IPPROTO_TCP)
  ) {
    var value = value
    unsafe setsockopt(descriptor, level, option, &value, socklen_t(MemoryLayout<Int32>.size))
  }
}

extension String {
  /// Whether the text is an IP address rather than a name.
  var isIPAddress: Bool {
    var bytes = [UInt8](repeating: 0, count: 16)
    return unsafe inet_pton(AF_INET, self, &bytes) == 1 || inet_pton(AF_INET6, self, &bytes) == 1
  }

  /// An IP address from its 4 or 16 bytes; nil for another number.
  init?(ipAddress bytes: [UInt8]) {
    guard [4, 16].contains(bytes.count) else { return nil }
    var text = [CChar](repeating: 0, count: Int(INET6_ADDRSTRLEN))
    let family = bytes.count == 4 ? AF_INET : AF_INET6
    unsafe inet_ntop(family, bytes, &text, socklen_t(text.count))
    self.init(decoding: text.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
  }
}
