/// State of the response on a stream.
struct HTTP2Stream {
  let id: Int32
  /// Whether the header fields were submitted.
  var isSubmitted = false
  /// Whether all of the body so far was sent, and the library waits for more.
  var isWaiting = false
  /// Whether the exchange is in the connection's list of new output.
  var isListed = false
  /// Number of unsent bytes when the response was finished.
  var backlogByteCount = 0
}

/// Serves HTTP/2 on a connection: many requests at once.
final class HTTP2Connection: ConnectionHandler, HTTPExchangeCarrier {
  private let connection: Connection
  private let peer: PeerIdentity
  private let options: HTTPServerOptions
  private let handle: (HTTPExchange) -> Void
  private let session: HTTP2Session
  private var exchanges: [Int32: HTTPExchange] = [:]
  /// Exchanges with new output since the last write.
  private var produced: [HTTPExchange] = []
  /// Exchanges whose output was all sent.
  private var drained: [HTTPExchange] = []
  /// Size of the finished responses whose streams are still open.
  private var backlogByteCount = 0
  /// Work of the exchanges that wait until the backlog is gone, by stream.
  private var postponed: [Int32: () -> Void] = [:]
  /// The stream whose postponed work has run last.
  private var resumed: Int32?
  /// The header fields that are being received; those of two streams never interleave.
  private var head = HTTP2RequestHead()
  /// When the last bytes arrived.
  private var lastArrival: Int64
  /// The next check of the client's silence.
  private var pingTimer: TimerID?
  /// The last stream that may be served, once the server stops.
  private var lastStream: Int32?

  init(
    _ connection: Connection,
    _ peer: PeerIdentity,
    _ options: HTTPServerOptions,
    _ handle: @escaping (HTTPExchange) -> Void
  ) throws(NetworkError) {
    self.connection = connection
    self.peer = peer
    self.options = options
    self.handle = handle
    session = HTTP2Session()
    lastArrival = connection.loop.now
    try session.start(self, options)
    connection.flushLater()
    checkSilence()
  }

  /// Pings a client that has been silent for long, and closes the connection if it stays silent.
  ///
  /// > Source: wire.md §1, Server options; gRPC's proposal A9, server-side connection management.
  private func checkSilence(afterPing: Bool = false) {
    guard let (idle, limit) = options.pingMilliseconds else { return }
    var wait = lastArrival + idle - connection.loop.now
    let pings = wait <= 0
    if pings {
      if afterPing { return connection.close(.timedOut(operation: "ping")) }
      session.ping()
      connection.flushLater()
      wait = limit
    }
    pingTimer = connection.loop.after(milliseconds: wait) { [weak self, lastArrival] in
      self?.checkSilence(afterPing: pings && self?.lastArrival == lastArrival)
    }
  }

  func received(_ bytes: RawSpan) {
    lastArrival = connection.loop.now
    do { try session.receive(bytes) } catch { return connection.close(error) }
    connection.flushLater()
  }

  func inputEnded() { connection.close() }

  func closed(_ error: NetworkError) {
    if let pingTimer { connection.loop.cancel(pingTimer) }
    let open = exchanges.sorted { $0.key < $1.key }
    exchanges = [:]
    produced = []
    drained = []
    postponed = [:]
    for (_, exchange) in open { exchange.close(isComplete: false) }
  }

  /// Refuses new streams; the connection ends with the last of the running ones.
  func stop() {
    if lastStream == nil { lastStream = session.goAway() }
    connection.flushLater()
  }

  func produce(_ output: inout [UInt8]) {
    repeat {
      submitResponses()
      while output.count < Connection.roundByteCount, session.writeFrame(to: &output) {}
      let reported = drained
      drained = []
      for exchange in reported where exchange.response.body.isEmpty { exchange.handler?.drained() }
    } while !produced.isEmpty && output.count < Connection.roundByteCount
    resumePostponed()
    if session.isOver { connection.end() }
  }

  private func submitResponses() {
    for exchange in produced {
      exchange.stream.isListed = false
      guard exchange.carrier != nil, let head = exchange.response.head else { continue }
      if !exchange.stream.isSubmitted {
        exchange.stream.isSubmitted = true
        session.respond(exchange.stream.id, head, hasBody: !exchange.response.isHeadAlone)
      } else if exchange.stream.isWaiting {
        exchange.stream.isWaiting = false
        session.resume(exchange.stream.id)
      }
    }
    produced.removeAll(keepingCapacity: true)
  }

  /// Whether a response has bytes that were not passed to the connection yet.
  var hasOutput: Bool { exchanges.values.contains { !$0.response.body.isEmpty } }

  var hasBacklog: Bool { backlogByteCount > options.backlogByteCountMax }

  func afterBacklog(_ exchange: HTTPExchange, _ work: @escaping () -> Void) {
    postponed[exchange.stream.id] = work
  }

  /// Resumes the oldest postponed exchange, once the last one has responded.
  private func resumePostponed() {
    guard !postponed.isEmpty, !hasBacklog else { return }
    if let resumed, exchanges[resumed]?.hasResponded == false { return }
    resumed = postponed.keys.min()
    if let resumed, let work = postponed.removeValue(forKey: resumed) { connection.loop.post(work) }
  }

  @discardableResult
  private func remove(_ stream: Int32) -> HTTPExchange? {
    let exchange = exchanges.removeValue(forKey: stream)
    backlogByteCount -= exchange?.stream.backlogByteCount ?? 0
    if !postponed.isEmpty { postponed[stream] = nil }
    return exchange
  }

  func produced(_ exchange: HTTPExchange) {
    if exchange.response.isFinished {
      exchange.stream.backlogByteCount = exchange.unsentByteCount
      backlogByteCount += exchange.unsentByteCount
    }
    guard !exchange.stream.isListed else { return }
    exchange.stream.isListed = true
    produced.append(exchange)
    connection.flushLater()
  }

  func pausedOrResumed(_ exchange: HTTPExchange) {}

  func consumed(_ exchange: HTTPExchange, byteCount: Int) {
    session.consume(exchange.stream.id, byteCount: byteCount)
    connection.flushLater()
  }

  func cancel(_ exchange: HTTPExchange, _ code: HTTP2ErrorCode) {
    session.reset(exchange.stream.id, code)
    connection.flushLater()
    remove(exchange.stream.id)
    exchange.close(isComplete: false)
  }
}

extension HTTP2Connection: HTTP2SessionOwner {
  func headBegan() { head.begin() }

  func fieldArrived(_ name: RawSpan, _ value: RawSpan) {
    head.add(name, value, byteCountMax: options.headerByteCountMax)
  }

  func headEnded(_ stream: Int32) {
    let (isTooLarge, request) = (head.isTooLarge, head.end())
    // Trailers are ignored, and so is what arrived with the frame that closed the connection.
    guard exchanges[stream] == nil, !connection.isClosed else { return }
    // nghttp2 accepts streams until the GOAWAY is sent. Clients retry those, so refuse them.
    guard stream <= lastStream ?? .max else { return session.reset(stream, .refusedStream) }
    guard let request else { return session.reset(stream, .protocolError) }
    let exchange = HTTPExchange(request, peer, self, stream: HTTP2Stream(id: stream))
    exchanges[stream] = exchange
    if isTooLarge {
      exchange.respond(431)
      exchange.finish()
    } else {
      handle(exchange)
    }
  }

  func bodyArrived(_ stream: Int32, _ bytes: [UInt8]) {
    guard let exchange = exchanges[stream] else {
      // The flow-control window of the connection must be updated even if the stream is over.
      return session.consume(stream, byteCount: bytes.count)
    }
    exchange.receive(bytes)
  }

  func receivedEnd(_ stream: Int32) { exchanges[stream]?.receiveEnd() }

  func sentEnd(_ stream: Int32) {
    // The rest of the request is not needed; without a reset, the stream would stay open for it.
    guard let exchange = exchanges[stream], !exchange.isRequestComplete else { return }
    session.reset(stream, .noError)
  }

  func streamClosed(_ stream: Int32, code: UInt32) {
    guard let exchange = remove(stream) else { return }
    exchange.close(isComplete: exchange.response.isFinished && exchange.response.body.isEmpty)
  }

  func withOutput(_ stream: Int32, _ body: (inout HTTPOutput) -> Void) {
    if let exchange = exchanges[stream] { body(&exchange.response) }
  }

  func bodySent(_ stream: Int32) {
    guard let exchange = exchanges[stream] else { return }
    exchange.stream.isWaiting = true
    drained.append(exchange)
  }
}
