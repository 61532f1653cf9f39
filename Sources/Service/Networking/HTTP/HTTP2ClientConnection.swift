/// A connection to a server over HTTP/2, with many requests at once.
package final class HTTP2ClientConnection: ConnectionHandler {
  /// A change of the connection's state.
  package enum Change {
    /// The server has answered, and requests can be sent.
    case ready
    /// No more requests can be sent; open ones may still be answered.
    case draining
    /// The connection is closed, or could not be made. Nothing follows.
    case closed(NetworkError)
  }

  private enum State { case connecting, ready, draining, closed }

  private let client: HTTP2Client
  private let loop: EventLoop
  /// The fields that all requests have.
  private let commonFields: [HTTPField]
  private let session = HTTP2Session()
  private var changed: ((Change) -> Void)?
  private var state = State.connecting
  private var dialer: Dialer?
  private var connection: Connection?
  private var requests: [Int32: HTTP2Request] = [:]
  /// The fields that are being received, and their size.
  private var head: (fields: [HTTPField], byteCount: Int) = ([], 0)
  /// When the last bytes arrived.
  private var lastArrival: Int64 = 0
  /// The time limit of the greeting, and then the next check of the server's silence.
  private var timer: TimerID?

  init(_ client: HTTP2Client, _ address: ServerAddress, _ changed: @escaping (Change) -> Void) {
    (self.client, self.changed, loop) = (client, changed, client.lookups.loop)
    let authority = if case .path = address.place { "localhost" } else { address.authority }
    commonFields = [
      HTTPField(":method", "POST"), HTTPField(":scheme", address.isSecure ? "https" : "http"),
      HTTPField(":authority", authority),
    ]
    dialer = Dialer(client.lookups, address, client.options) { [self] result in
      do throws(NetworkError) { try greet(address, on: result.get()) } catch { close(error) }
    }
  }

  private func greet(_ address: ServerAddress, on descriptor: Int32) throws(NetworkError) {
    let connection = try Connection(loop, descriptor)
    self.connection = connection
    connection.handler = self
    try session.startClient(self)
    setTimer(client.options.connectMilliseconds) { [self] in
      close(.timedOut(operation: "handshake with \(address.authority)"))
    }
    if address.isSecure { connection.secure(try client.beginTLS(with: address)) }
    connection.flushLater()
  }

  /// Number of requests that the server works on at once; further ones wait.
  package var requestCountMax: Int { session.streamCountMax }

  /// Begins a POST request; its handler is never called before this returns.
  package func post(
    _ path: String,
    _ fields: [HTTPField],
    _ handler: any HTTP2ResponseHandler
  ) -> HTTP2Request {
    let request = HTTP2Request()
    request.handler = handler
    guard state == .ready,
      let id = session.request(commonFields + [HTTPField(":path", path)] + fields)
    else {
      loop.post { [self] in
        drain()
        request.handler.take()?.ended(.refused)
      }
      return request
    }
    (request.id, request.connection) = (id, self)
    requests[id] = request
    connection?.flushLater()
    return request
  }

  /// Takes no more requests, and closes after the last open one.
  package func drain() {
    if state == .connecting { return close() }
    guard state == .ready else { return }
    state = .draining
    changed?(.draining)
    connection?.flushLater()
  }

  /// Closes at once; open requests fail.
  package func close(_ error: NetworkError = .closed) {
    connection?.close(error)
    closed(error)
  }

  func closed(_ error: NetworkError) {
    guard state != .closed else { return }
    state = .closed
    dialer.take()?.cancel()
    if let timer { loop.cancel(timer) }
    changed.take()?(.closed(error))
    for id in requests.keys.sorted() { end(id, .failed(error)) }
  }

  func received(_ bytes: RawSpan) {
    lastArrival = loop.now
    do { try session.receive(bytes) } catch { return close(error) }
    connection?.flushLater()
  }

  func inputEnded() { close() }

  func produce(_ output: inout [UInt8]) {
    while output.count < Connection.roundByteCount, session.writeFrame(to: &output) {}
    if state == .connecting, session.isOver {
      close(.invalidMessage("the server does not speak HTTP/2"))
    } else if session.isOver || state == .draining && requests.isEmpty {
      close()
    }
  }

  // MARK: Requests

  func produced(_ request: HTTP2Request) {
    if request.isWaiting { session.resume(request.id) }
    request.isWaiting = false
    connection?.flushLater()
  }

  func consumed(_ request: HTTP2Request, byteCount: Int) {
    session.consumeStream(request.id, byteCount: byteCount)
    connection?.flushLater()
  }

  func cancel(_ request: HTTP2Request) {
    request.handler = nil
    session.reset(request.id, .cancel)
    end(request.id, .failed(.cancelled))
  }

  private func end(_ stream: Int32, _ end: HTTP2Request.End) {
    guard let request = requests.removeValue(forKey: stream) else { return }
    request.connection = nil
    request.handler.take()?.ended(end)
    connection?.flushLater()
  }

  // MARK: Pings

  /// Pings the server if it stays silent, and closes the connection if it does not answer.
  ///
  /// gRPC servers close connections that ping them without an open request.
  private func watchSilence() {
    guard let interval = client.pingMilliseconds else { return }
    setTimer(requests.isEmpty ? interval : lastArrival + interval - loop.now) { [self] in
      guard !requests.isEmpty, loop.now - lastArrival >= interval else { return watchSilence() }
      session.ping()
      connection?.flushLater()
      setTimer(client.pingAnswerMilliseconds) { [self, sent = loop.now] in
        if lastArrival >= sent { watchSilence() } else { close(.timedOut(operation: "ping")) }
      }
    }
  }

  private func setTimer(_ milliseconds: Int64, _ work: @escaping () -> Void) {
    timer = loop.after(milliseconds: milliseconds, work)
  }
}

extension HTTP2ClientConnection: HTTP2SessionOwner {
  func settingsArrived() {
    guard state == .connecting else { return }
    state = .ready
    if let timer { loop.cancel(timer) }
    watchSilence()
    changed?(.ready)
  }

  func goAwayArrived() { drain() }

  func headBegan() {
    head.fields.removeAll(keepingCapacity: true)
    head.byteCount = 0
  }

  func fieldArrived(_ name: RawSpan, _ value: RawSpan) {
    head.byteCount += name.byteCount + value.byteCount + HTTP2RequestHead.fieldByteCount
    guard head.byteCount <= client.options.headerByteCountMax else {
      return close(.invalidMessage("header fields are too large"))
    }
    head.fields.append(HTTPField(name.text, value.text))
  }

  func headEnded(_ stream: Int32) { requests[stream]?.handler?.received(fields: head.fields) }

  func bodyArrived(_ stream: Int32, _ bytes: [UInt8]) {
    // A paused request must not hold up the others.
    session.consumeConnection(byteCount: bytes.count)
    guard let request = requests[stream] else { return }
    if let count = request.withheldByteCount {
      request.withheldByteCount = count + bytes.count
    } else {
      session.consumeStream(stream, byteCount: bytes.count)
    }
    request.handler?.received(bytes)
  }

  func receivedEnd(_ stream: Int32) {
    guard let output = requests[stream]?.output else { return }
    if !output.isFinished || !output.body.isEmpty { session.reset(stream, .noError) }
    end(stream, .complete)
  }

  func streamClosed(_ stream: Int32, code: UInt32) {
    guard requests[stream] != nil else { return }
    if code == HTTP2ErrorCode.refusedStream.rawValue { return end(stream, .refused) }
    end(stream, .failed(.reset(code: code)))
  }

  func withOutput(_ stream: Int32, _ body: (inout HTTPOutput) -> Void) {
    if let request = requests[stream] { body(&request.output) }
  }

  func bodySent(_ stream: Int32) { requests[stream]?.isWaiting = true }
}
