/// One request to a server, and its response.
///
/// The output is sent at the end of the event loop's iteration. After the client has disconnected,
/// or when the response is complete, all methods do nothing.
package final class HTTPExchange {
  /// The request without its body.
  package let request: HTTPRequest
  /// Who sent it.
  package let peer: PeerIdentity
  /// Receives the body of the request and the end of the exchange.
  package var handler: (any HTTPExchangeHandler)?

  /// The connection, until the exchange is over.
  var carrier: (any HTTPExchangeCarrier)?
  /// Its stream on an HTTP/2 connection.
  var stream: HTTP2Stream
  /// Output that was not sent yet.
  var response = HTTPOutput()
  private var incoming = IncomingBody()

  init(
    _ request: HTTPRequest,
    _ peer: PeerIdentity,
    _ carrier: any HTTPExchangeCarrier,
    stream: HTTP2Stream = HTTP2Stream(id: 0)
  ) {
    self.request = request
    self.peer = peer
    self.carrier = carrier
    self.stream = stream
  }

  /// Begins the response.
  package func respond(_ status: Int, _ fields: [HTTPField] = []) {
    precondition(response.head == nil, "second response to \(request.method) \(request.path)")
    response.head = HTTPResponseHead(status: status, fields: fields)
    carrier?.produced(self)
  }

  /// Whether the response has begun.
  package var hasResponded: Bool { response.head != nil }

  /// Sends a piece of the response's body.
  package func write(_ bytes: [UInt8]) {
    precondition(response.head != nil, "body before the response to \(request.path)")
    guard let carrier, !response.isFinished else { return }
    response.body.append(bytes)
    carrier.produced(self)
  }

  /// Completes the response.
  ///
  /// Over HTTP/1.1, trailers need a body that is sent in chunks.
  package func finish(_ trailers: [HTTPField] = []) {
    precondition(response.head != nil, "end before the response to \(request.path)")
    guard !response.isFinished else { return }
    response.trailers = trailers
    response.isFinished = true
    carrier?.produced(self)
  }

  /// Ends the exchange at once.
  ///
  /// Over HTTP/1.1 this closes the connection.
  package func cancel(_ code: HTTP2ErrorCode = .cancel) { carrier?.cancel(self, code) }

  /// Number of bytes that were written and not sent yet.
  package var unsentByteCount: Int { response.body.count }

  /// Whether many bytes of other, complete responses wait for the client on this connection.
  package var hasBacklog: Bool { carrier?.hasBacklog ?? false }

  /// Calls `work` when the backlog is gone, unless the exchange ends before.
  ///
  /// The next such exchange has its turn when this one has responded.
  package func afterBacklog(_ work: @escaping () -> Void) { carrier?.afterBacklog(self, work) }

  /// Whether the client still waits for the response, or for a part of it.
  package var isOpen: Bool { carrier != nil }

  /// Stops receiving the request's body, which makes the client wait.
  package func pause() {
    incoming.isPaused = true
    carrier?.pausedOrResumed(self)
  }

  /// Continues to receive the request's body.
  package func resume() {
    guard incoming.isPaused else { return }
    incoming.isPaused = false
    deliver()
    carrier?.pausedOrResumed(self)
  }

  var isPaused: Bool { incoming.isPaused }
  var isRequestComplete: Bool { incoming.hasEnded }
}

/// Handles a request after its head has arrived.
package protocol HTTPExchangeHandler: AnyObject {
  /// A piece of the request's body arrived.
  func received(_ bytes: [UInt8])
  /// The request is complete.
  func ended()
  /// All output was sent.
  func drained()
  /// The client disconnected or canceled before the response was complete. Nothing follows.
  func cancelled()
}

extension HTTPExchangeHandler {
  /// Ignores the request's body.
  package func received(_ bytes: [UInt8]) {}
  /// Does nothing by default.
  package func drained() {}
}

/// The connection that an exchange goes over.
protocol HTTPExchangeCarrier: AnyObject {
  /// The response has new output.
  func produced(_ exchange: HTTPExchange)
  func pausedOrResumed(_ exchange: HTTPExchange)
  /// Bytes of the request's body were taken by the handler.
  func consumed(_ exchange: HTTPExchange, byteCount: Int)
  func cancel(_ exchange: HTTPExchange, _ code: HTTP2ErrorCode)
  var hasBacklog: Bool { get }
  func afterBacklog(_ exchange: HTTPExchange, _ work: @escaping () -> Void)
}

// A connection with one exchange at a time has no backlog.
extension HTTPExchangeCarrier {
  var hasBacklog: Bool { false }
  func afterBacklog(_ exchange: HTTPExchange, _ work: @escaping () -> Void) { work() }
}

/// A response's status and fields.
struct HTTPResponseHead {
  var status: Int
  var fields: [HTTPField]
}

/// The part of a response or a request that was not sent yet.
struct HTTPOutput {
  var head: HTTPResponseHead?
  var body = ByteQueue()
  var trailers: [HTTPField] = []
  var isFinished = false

  /// Whether the response has neither body nor trailers.
  var isHeadAlone: Bool { isFinished && body.isEmpty && trailers.isEmpty }
}

/// The part of a request's body that waits for a paused handler.
private struct IncomingBody {
  var isPaused = false
  var waiting: [UInt8] = []
  var isBeingRead = false
  var hasEnded = false
  var isEndDelivered = false
}

// The connection's side.
extension HTTPExchange {
  /// Takes a piece of the request's body from the connection.
  func receive(_ bytes: [UInt8]) {
    incoming.waiting.isEmpty ? incoming.waiting = bytes : incoming.waiting.append(contentsOf: bytes)
    deliver()
  }

  /// The request is complete.
  func receiveEnd() {
    incoming.hasEnded = true
    deliver()
  }

  /// Ends the exchange; the handler is notified if the response was not complete.
  func close(isComplete: Bool) {
    guard let carrier = carrier.take() else { return }
    // Bytes that a paused handler has not read still count against the connection's window.
    let unread = exchange(&incoming.waiting, with: [])
    if !unread.isEmpty { carrier.consumed(self, byteCount: unread.count) }
    let last = handler
    handler = nil
    if !isComplete { last?.cancelled() }
  }

  private func deliver() {
    // A handler that pauses and resumes while it reads must not get the end in the middle.
    guard !incoming.isBeingRead else { return }
    while !incoming.isPaused, !incoming.waiting.isEmpty {
      let bytes = incoming.waiting
      (incoming.waiting, incoming.isBeingRead) = ([], true)
      // The handler may close the exchange.
      let carrier = carrier
      handler?.received(bytes)
      incoming.isBeingRead = false
      carrier?.consumed(self, byteCount: bytes.count)
    }
    if !incoming.isPaused, incoming.hasEnded, !incoming.isEndDelivered {
      incoming.isEndDelivered = true
      handler?.ended()
    }
  }
}
