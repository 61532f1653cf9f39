internal import ByteCoding

/// Handles the input and output of a connection.
protocol ConnectionHandler: AnyObject {
  /// The TLS handshake is complete; the argument is nil if the peer has no certificate.
  func secured(_ peer: CertificateNames?)
  /// Bytes arrived.
  func received(_ bytes: RawSpan)
  /// The peer has closed its side of the connection.
  func inputEnded()
  /// Appends what is ready to be sent, up to about ``Connection/roundByteCount``.
  func produce(_ output: inout [UInt8])
  /// The connection is closed. Nothing follows.
  func closed(_ error: NetworkError)
}

extension ConnectionHandler {
  func secured(_ peer: CertificateNames?) {}
}

/// A connected socket, in plain text or encrypted.
///
/// The handler produces output at the end of each iteration of the event loop, and only while the
/// socket accepts it. So at most ``roundByteCount`` bytes wait here for a slow reader.
final class Connection: EventSource {
  /// Bytes that are produced for one system call.
  static let roundByteCount = 1 << 17
  private static let roundCountMax = 4

  let loop: EventLoop
  /// Handles input and output; must be set right after the connection is created.
  var handler: (any ConnectionHandler)?
  /// Time limit for the peer to accept more bytes; nil for no limit.
  var stallMilliseconds: Int64?
  private let descriptor: Int32
  /// Output that the system has not accepted yet.
  private var unsent = ByteQueue()
  private var tls: TLSSession?
  private var watched: Readiness = .read
  private var isReading = true
  private var isFlushPlanned = false
  /// Whether sending pauses until the next iteration, so that other connections are served.
  private var isYielding = false
  private var stallTimer: TimerID?
  private var state = State.open

  private enum State {
    case open
    /// The connection closes once all output is sent.
    case ending
    /// All output is sent; waits for the peer to close, so that the peer can read everything.
    case lingering
    case closed
  }

  /// Time limits for sending the last bytes, and for the peer to close after that.
  private static let endMilliseconds: Int64 = 60_000
  private static let lingerMilliseconds: Int64 = 1000

  /// Takes over a connected socket.
  init(_ loop: EventLoop, _ descriptor: Int32) throws(NetworkError) {
    self.loop = loop
    self.descriptor = descriptor
    do { try loop.watch(descriptor, .read, self) } catch {
      Socket.close(descriptor)
      throw error
    }
  }

  /// Whether nothing can be sent or received any more.
  var isClosed: Bool { state == .closed }

  /// Whether output has not reached the peer yet.
  ///
  /// The system drops the output of a closed socket as soon as the peer sends anything.
  var isSending: Bool { !isClosed && (!unsent.isEmpty || Socket.isSending(descriptor)) }

  /// Begins the TLS handshake; the handler's `secured` is called when it is complete.
  ///
  /// `first` contains the bytes that have already arrived.
  func secure(_ session: TLSSession, first: [UInt8] = []) {
    tls = session
    session.receive(first.rawSpan) { decrypt(session) }
  }

  /// Asks the handler for output at the end of this round.
  func flushLater() {
    guard !isFlushPlanned, state != .closed else { return }
    isFlushPlanned = true
    loop.flushLater(self)
  }

  /// Stops or continues reading.
  func setReading(_ reads: Bool) {
    isReading = reads
    watch()
  }

  /// Closes once all output is sent.
  func end() {
    guard state == .open else { return }
    state = .ending
    stallMilliseconds = stallMilliseconds ?? Self.endMilliseconds
    flushLater()
  }

  /// Closes at once.
  func close(_ error: NetworkError = .closed) {
    guard state != .closed else { return }
    state = .closed
    loop.unwatch(descriptor)
    Socket.close(descriptor)
    stopStallTimer()
    let last = handler
    handler = nil
    last?.closed(error)
  }

  func ready(_ readiness: Readiness) {
    if readiness.contains(.write) { flush() }
    if !readiness.isDisjoint(with: [.read, .broken]), state != .closed {
      read(isBroken: !readiness.isDisjoint(with: .broken))
    }
  }

  private func read(isBroken: Bool) {
    switch Socket.receive(descriptor, into: loop.readBuffer) {
    case .done(0) where isBroken || state == .lingering: close()
    case .done(0):
      setReading(false)
      if state == .open { handler?.inputEnded() }
    case .done(let count):
      guard state == .open else { return }
      loop.readBuffer.withBytes(count) { bytes in
        if let tls { tls.receive(bytes) { decrypt(tls) } } else { handler?.received(bytes) }
      }
    case .notNow: break
    case .exhausted(let error), .failed(let error): close(error)
    }
  }

  private func decrypt(_ tls: TLSSession) {
    do throws(NetworkError) {
      if !tls.isEstablished {
        try tls.handshake()
        flushLater()
        guard tls.isEstablished else { return }
        handler?.secured(tls.peer)
      }
      while state == .open, let count = try tls.read(into: loop.plainBuffer) {
        if count == 0 { return }
        loop.plainBuffer.withBytes(count) { handler?.received($0) }
      }
      if state == .open { handler?.inputEnded() }
    } catch {
      fail(error)
    }
  }

  /// Closes the connection after sending the TLS alert.
  private func fail(_ error: NetworkError) {
    let last = handler
    handler = nil
    end()
    last?.closed(error)
  }

  func flush() {
    isFlushPlanned = false
    if state == .lingering || isYielding { return }
    // A fast reader must not keep the event loop from serving other connections.
    for _ in 0..<Self.roundCountMax {
      if !unsent.isEmpty {
        unsent.removeFirst(send(unsent.span))
      } else {
        var bytes = loop.takeWriteBuffer()
        produce(&bytes)
        let sent = send(bytes.rawSpan)
        if sent < bytes.count { unsent.append(bytes.rawSpan.extracting(droppingFirst: sent)) }
        let isAll = bytes.isEmpty
        loop.giveBack(&bytes)
        if isAll {
          if state == .ending { linger() }
          return watch()
        }
      }
      if state == .closed { return }
      if !unsent.isEmpty { return watch() }
    }
    isYielding = true
    loop.post { [self] in
      isYielding = false
      flushLater()
    }
  }

  /// Appends the handler's output, encrypted on a TLS connection.
  private func produce(_ bytes: inout [UInt8]) {
    guard let tls else {
      handler?.produce(&bytes)
      return
    }
    var plain = loop.takeWriteBuffer()
    if tls.isEstablished { handler?.produce(&plain) }
    do { try tls.write(plain.rawSpan, to: &bytes) } catch { close(error) }
    loop.giveBack(&plain)
  }

  /// Sends bytes; returns how many the socket has accepted.
  private func send(_ bytes: RawSpan) -> Int {
    if state == .closed || bytes.isEmpty { return 0 }
    switch Socket.send(descriptor, bytes) {
    case .done(let count):
      stopStallTimer()
      return count
    case .notNow, .exhausted: return 0
    case .failed(let error):
      close(error)
      return 0
    }
  }

  private func linger() {
    state = .lingering
    if let tls { _ = send(tls.end().rawSpan) }
    isReading = true
    Socket.endSending(descriptor)
    closeWhenSent(until: loop.now + (stallMilliseconds ?? Self.endMilliseconds))
  }

  private func closeWhenSent(until deadline: Int64) {
    loop.after(milliseconds: Self.lingerMilliseconds) { [weak self] in
      guard let self else { return }
      isSending && loop.now < deadline ? closeWhenSent(until: deadline) : close()
    }
  }

  private func watch() {
    guard state != .closed else { return }
    var wanted: Readiness = isReading ? .read : []
    if !unsent.isEmpty {
      wanted.insert(.write)
      startStallTimer()
    }
    if wanted != watched {
      watched = wanted
      loop.update(descriptor, wanted)
    }
  }

  private func startStallTimer() {
    guard stallTimer == nil, let stallMilliseconds else { return }
    stallTimer = loop.after(milliseconds: stallMilliseconds) { [self] in
      close(.timedOut(operation: "write"))
    }
  }

  private func stopStallTimer() {
    if let stallTimer { loop.cancel(stallTimer) }
    stallTimer = nil
  }
}
