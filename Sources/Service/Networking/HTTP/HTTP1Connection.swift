/// Serves HTTP/1.1 on a connection: one request after the other.
final class HTTP1Connection: ConnectionHandler, HTTPExchangeCarrier {
  private let connection: Connection
  private let peer: PeerIdentity
  private let handle: (HTTPExchange) -> Void
  private var parser: HTTP1Parser
  private var exchange: HTTPExchange?
  private var isRequestComplete = false
  private var isStopping = false
  private var isInputOver = false
  private var writer = HTTP1ResponseWriter()
  private let readMilliseconds: Int64?
  private var readTimer: TimerID?

  /// Bytes of the next requests that are read before the current one is answered.
  private static let waitingByteCountMax = 1 << 16

  init(
    _ connection: Connection,
    _ peer: PeerIdentity,
    _ options: HTTPServerOptions,
    _ handle: @escaping (HTTPExchange) -> Void
  ) {
    self.connection = connection
    self.peer = peer
    self.handle = handle
    readMilliseconds = options.readMilliseconds
    parser = HTTP1Parser(headByteCountMax: options.headerByteCountMax)
  }

  func received(_ bytes: RawSpan) {
    parser.append(bytes)
    readRequests()
  }

  func inputEnded() {
    // The client has disconnected; the response is not needed any more.
    if let exchange, !exchange.response.isFinished { return connection.close() }
    isInputOver = true
    if exchange == nil { connection.end() }
  }

  func closed(_ error: NetworkError) {
    exchange?.close(isComplete: false)
    exchange = nil
    restartReadTimer()
  }

  /// Closes the connection after the current request, at once if there is none.
  func stop() {
    isStopping = true
    if exchange == nil { connection.end() }
  }

  /// Whether a response has bytes that were not passed to the connection yet.
  var hasOutput: Bool { exchange?.response.body.isEmpty == false }

  private var canRead: Bool {
    !isRequestComplete && !connection.isClosed && exchange?.isPaused != true
  }

  private func readRequests() {
    do throws(HTTP1Error) {
      while canRead, let piece = try parser.next() {
        switch piece {
        case .head(let head): try begin(head)
        case .body(let bytes): exchange?.receive(bytes)
        case .end:
          isRequestComplete = true
          exchange?.receiveEnd()
        }
      }
    } catch {
      return refuse(error)
    }
    connection.setReading(
      exchange?.isPaused != true && parser.waitingByteCount < Self.waitingByteCountMax
    )
    restartReadTimer()
  }

  /// Limits the time for the next bytes, while a request is expected or incomplete.
  private func restartReadTimer() {
    if let timer = readTimer.take() { connection.loop.cancel(timer) }
    guard let readMilliseconds, canRead else { return }
    readTimer = connection.loop.after(milliseconds: readMilliseconds) { [connection] in
      connection.close(.timedOut(operation: "read"))
    }
  }

  private func begin(_ head: HTTP1Head) throws(HTTP1Error) {
    let (request, minorVersion) = try HTTPRequest.parse(head)
    parser.expect(try HTTP1BodyLength(head.fields, otherwise: .bytes(0)))
    let exchange = HTTPExchange(request, peer, self)
    self.exchange = exchange
    writer = HTTP1ResponseWriter(request, minorVersion: minorVersion)
    if writer.owesContinue { connection.flushLater() }
    handle(exchange)
    // After an upgrade, all further bytes belong to the new protocol.
    if exchange.response.head?.status == 101 { parser.expect(.untilClose) }
  }

  /// Responds with an error to an invalid request, and closes the connection.
  private func refuse(_ error: HTTP1Error) {
    guard exchange == nil else { return connection.close(.invalidMessage(error.reason)) }
    let request = HTTPRequest("GET", "/")
    let exchange = HTTPExchange(request, peer, self)
    self.exchange = exchange
    isRequestComplete = true
    writer = HTTP1ResponseWriter(request, minorVersion: 0)
    exchange.respond(error.status, [HTTPField("content-type", "text/plain; charset=utf-8")])
    exchange.write(Array("\(error.status) \(error.reason)\n".utf8))
    exchange.finish()
    connection.setReading(false)
  }

  func produce(_ output: inout [UInt8]) {
    guard let exchange else { return }
    let hadBody = !exchange.response.body.isEmpty
    writer.write(&exchange.response, to: &output)
    guard exchange.response.body.isEmpty else { return }
    if exchange.response.isFinished { return finish(exchange) }
    if hadBody { exchange.handler?.drained() }
  }

  private func finish(_ exchange: HTTPExchange) {
    self.exchange = nil
    exchange.close(isComplete: true)
    // If the request is not complete, the connection is closed instead of reading the rest.
    guard writer.keepsConnection, isRequestComplete, !isStopping else { return connection.end() }
    isRequestComplete = false
    readRequests()
    if isInputOver, self.exchange == nil { connection.end() }
  }

  func produced(_ exchange: HTTPExchange) { connection.flushLater() }

  func pausedOrResumed(_ exchange: HTTPExchange) {
    // The handler may be called from the loop over the pieces of its own request.
    connection.loop.post { [self] in if self.exchange === exchange { readRequests() } }
  }

  func consumed(_ exchange: HTTPExchange, byteCount: Int) {}

  func cancel(_ exchange: HTTPExchange, _ code: HTTP2ErrorCode) { connection.close(.cancelled) }
}

/// Writes a response as HTTP/1.1.
private struct HTTP1ResponseWriter {
  private enum Framing {
    /// The body is sent as it is: its length is known, or it ends with the connection.
    case plain
    case chunks
    case noBody
  }

  /// Whether the connection stays open for another request after this response.
  private(set) var keepsConnection = true
  /// Whether the client waits for `100 Continue` before it sends the body.
  private(set) var owesContinue = false
  private var isHead = false
  private var minorVersion = 1
  /// Set once the head is written.
  private var framing: Framing?

  init() {}

  init(_ request: HTTPRequest, minorVersion: Int) {
    self.minorVersion = minorVersion
    isHead = request.method == "HEAD"
    owesContinue = minorVersion > 0 && request["expect"]?.lowercased() == "100-continue"
    let connection = request["connection"]?.lowercased() ?? ""
    keepsConnection =
      minorVersion == 0 ? connection.contains("keep-alive") : !connection.contains("close")
  }

  /// Writes the pending output, with at most ``Connection/roundByteCount`` bytes of the body.
  mutating func write(_ response: inout HTTPOutput, to output: inout [UInt8]) {
    if framing == nil, let head = response.head {
      framing = writeHead(head, response, to: &output)
    } else if owesContinue {
      output.append(text: "HTTP/1.1 100 Continue\r\n\r\n")
    }
    owesContinue = false
    switch framing {
    case .chunks:
      output.appendChunk(of: &response.body)
      if response.isFinished, response.body.isEmpty {
        output.append(text: "0\r\n")
        for field in response.trailers { output.append(text: field.line) }
        output.append(text: "\r\n")
      }
    case .plain: response.body.moveFirst(Connection.roundByteCount, to: &output)
    case .noBody: response.body.removeAll()
    case nil: break
    }
  }

  private mutating func writeHead(
    _ head: HTTPResponseHead,
    _ response: HTTPOutput,
    to output: inout [UInt8]
  ) -> Framing {
    output.append(text: "HTTP/1.1 \(head.status) \(HTTPStatus.reason(head.status))\r\n")
    for field in head.fields { output.append(text: field.line) }
    var framing = Framing.plain
    if [204, 304].contains(head.status) {
      framing = .noBody
    } else if head.status != 101, head.fields["content-length"] == nil {
      if response.isFinished, response.trailers.isEmpty {
        output.append(text: "content-length: \(response.body.count)\r\n")
      } else if minorVersion > 0 {
        output.append(text: "transfer-encoding: chunked\r\n")
        framing = .chunks
      } else {
        keepsConnection = false
      }
    }
    if isHead { framing = .noBody }
    if !keepsConnection { output.append(text: "connection: close\r\n") }
    output.append(text: "\r\n")
    return framing
  }
}

extension [UInt8] {
  /// Appends the first bytes of a body as a chunk, if there are any.
  mutating func appendChunk(of body: inout ByteQueue) {
    if body.isEmpty { return }
    let count = Swift.min(body.count, Connection.roundByteCount)
    append(text: String(count, radix: 16) + "\r\n")
    body.moveFirst(count, to: &self)
    append(text: "\r\n")
  }
}

extension HTTPField {
  /// The field as a line of a message.
  var line: String { "\(name): \(value)\r\n" }
}

extension HTTPRequest {
  /// Reads a request from the head of a message.
  ///
  /// - Returns: The request, and 0 for HTTP/1.0 or 1 for HTTP/1.1.
  /// - Throws: ``HTTP1Error`` if the version is another, or host or target are missing.
  fileprivate static func parse(_ head: HTTP1Head) throws(HTTP1Error) -> (HTTPRequest, Int) {
    let (method, version) = (head.startLine[0], head.startLine[2])
    guard ["HTTP/1.0", "HTTP/1.1"].contains(version) else {
      throw HTTP1Error(status: 505, reason: "unsupported protocol version")
    }
    let minorVersion = version == "HTTP/1.1" ? 1 : 0
    var target = head.startLine[1]
    var authority = head.fields["host"]
    // Requests to a proxy have a whole URL.
    if let (_, rest) = target.halves(around: "://"), !target.hasPrefix("/") {
      authority = String(rest.prefix { $0 != "/" })
      target = String(rest.drop { $0 != "/" })
      if target.isEmpty { target = "/" }
    }
    guard minorVersion == 0 || authority != nil else { throw .badRequest("missing Host header") }
    guard !method.isEmpty, target.hasPrefix("/") || target == "*" else {
      throw .badRequest("malformed request line")
    }
    let request = HTTPRequest(
      method,
      target,
      authority: authority ?? "",
      fields: head.fields.filter { $0.name != "host" }
    )
    return (request, minorVersion)
  }
}

/// Names of status codes.
package enum HTTPStatus {
  /// The standard phrase for a code; empty for others.
  package static func reason(_ status: Int) -> String { reasons[status] ?? "" }

  private static let reasons = [
    100: "Continue", 101: "Switching Protocols", 200: "OK", 201: "Created", 204: "No Content",
    301: "Moved Permanently", 304: "Not Modified",
    307: "Temporary Redirect", 400: "Bad Request", 401: "Unauthorized", 403: "Forbidden",
    404: "Not Found", 405: "Method Not Allowed", 408: "Request Timeout", 409: "Conflict",
    410: "Gone", 412: "Precondition Failed", 413: "Request Entity Too Large",
    415: "Unsupported Media Type", 421: "Misdirected Request", 429: "Too Many Requests",
    431: "Request Header Fields Too Large", 500: "Internal Server Error", 501: "Not Implemented",
    502: "Bad Gateway", 503: "Service Unavailable", 504: "Gateway Timeout",
    505: "HTTP Version Not Supported",
  ]
}
