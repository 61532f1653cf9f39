internal import ByteCoding

/// Carries a POST request over a WebSocket, as etcd's JSON gateway does for browsers.
///
/// The client's messages are the body of the request. Each line of the response's body becomes a
/// text message; its status and header fields are not sent. The request never ends, so as in etcd,
/// only methods with a stream of requests are answered.
///
/// > Source: RFC 6455; wire.md §13.
package final class WebSocket: HTTPExchangeHandler, HTTPExchangeCarrier {
  /// The request for the upgrade, whose bodies consist of frames.
  private let outer: HTTPExchange
  private var inner: HTTPExchange?
  private var reader = WebSocketReader()

  private init(_ outer: HTTPExchange) { self.outer = outer }

  /// Accepts an upgrade, and returns the request that it carries; nil for any other request.
  ///
  /// Browsers cannot set header fields, so they send a token as the subprotocols `Bearer, TOKEN`.
  package static func accept(_ exchange: HTTPExchange) -> HTTPExchange? {
    var request = exchange.request
    guard request.version == .http1, request.method == "GET",
      request["upgrade"]?.lowercased() == "websocket", request["sec-websocket-version"] == "13",
      let key = request["sec-websocket-key"]
    else { return nil }
    let digest = SHA1.digest(Array((key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").utf8))
    var fields = [
      HTTPField("upgrade", "websocket"), HTTPField("connection", "Upgrade"),
      HTTPField("sec-websocket-accept", Base64.encode(digest)),
    ]
    if let (name, token) = request["sec-websocket-protocol"]?.halves(around: ","), name == "Bearer"
    {
      fields.append(HTTPField("sec-websocket-protocol", "Bearer"))
      request.fields.append(HTTPField("authorization", token.trimmed))
    }
    request.method = "POST"
    let socket = WebSocket(exchange)
    socket.inner = HTTPExchange(request, exchange.peer, socket)
    exchange.handler = socket
    exchange.respond(101, fields)
    return socket.inner
  }

  // MARK: From the client

  package func received(_ bytes: [UInt8]) {
    var rest = bytes[...]
    while let inner, let piece = reader.next(from: &rest) {
      switch piece {
      case .data(let data): inner.receive(data)
      // A client that does not read must not fill the memory with pongs.
      case .ping(let data): if outer.unsentByteCount < 1 << 20 { send(.pong, data[...]) }
      case .close: close(status: 1000)
      case .violation: close(status: 1002)
      }
    }
  }

  package func ended() { cancelled() }

  package func cancelled() { inner.take()?.close(isComplete: false) }

  package func drained() {
    guard let inner else { return }
    produced(inner)
    inner.handler?.drained()
  }

  // MARK: To the client

  func produced(_ exchange: HTTPExchange) {
    // What stays in the inner response makes its writer pause.
    guard outer.unsentByteCount == 0 else { return }
    var lines: [UInt8] = []
    exchange.response.body.moveFirst(.max, to: &lines)
    for line in lines.split(separator: UInt8(ascii: "\n")) { send(.text, line) }
    if exchange.response.isFinished { close(status: 1000) }
  }

  func pausedOrResumed(_ exchange: HTTPExchange) {
    exchange.isPaused ? outer.pause() : outer.resume()
  }

  func consumed(_ exchange: HTTPExchange, byteCount: Int) {}

  func cancel(_ exchange: HTTPExchange, _ code: HTTP2ErrorCode) { outer.cancel(code) }

  private func close(status: UInt16) {
    send(.close, [UInt8(status >> 8), UInt8(status & 0xff)])
    outer.finish()
    if let inner = inner.take() { inner.close(isComplete: inner.response.isFinished) }
  }

  private func send(_ opcode: WebSocketReader.Opcode, _ payload: ArraySlice<UInt8>) {
    let count = payload.count
    let (mark, width) = count < 126 ? (count, 0) : count < 1 << 16 ? (126, 2) : (127, 8)
    let length = (0..<width).reversed().map { UInt8(truncatingIfNeeded: count >> (8 * $0)) }
    outer.write([0x80 | opcode.rawValue, UInt8(mark)] + length + payload)
  }
}

/// Reads the frames of a client from pieces of any size; it stores only headers and pings.
///
///     ┌─────────────┬───────────────┬───────────────────┬─────────┬───────────┐
///     │ FIN, opcode │ MASK, length  │ longer length     │ mask    │ payload … │
///     └─────────────┴───────────────┴───────────────────┴─────────┴───────────┘
///      1 byte        1 byte          0, 2 or 8 bytes     4 bytes
///
/// > Source: RFC 6455 §5.2.
struct WebSocketReader {
  enum Opcode: UInt8 {
    case continuation, text, binary
    case close = 8
    case ping, pong
  }

  enum Piece: Equatable {
    /// A part of a text or binary message.
    case data([UInt8])
    case ping([UInt8])
    case close
    /// The client has violated the protocol; nothing more can be read.
    case violation
  }

  /// The header of the current frame, as far as it has arrived.
  private var header: [UInt8] = []
  /// Number of bytes of its payload that have arrived.
  private var position: UInt64 = 0
  private var control: [UInt8] = []

  private var lengthByteCount: Int {
    header.count < 2 || header[1] & 0x7f < 126 ? 0 : header[1] & 0x7f == 126 ? 2 : 8
  }

  /// Takes bytes up to the next piece; returns nil if it needs more.
  mutating func next(from bytes: inout ArraySlice<UInt8>) -> Piece? {
    while !bytes.isEmpty {
      while header.count < 6 + lengthByteCount {
        guard let byte = bytes.popFirst() else { return nil }
        header.append(byte)
      }
      let digits = lengthByteCount == 0 ? [header[1] & 0x7f] : header[2..<(2 + lengthByteCount)]
      let length = digits.reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
      let isControl = header[0] & 8 != 0
      guard let opcode = Opcode(rawValue: header[0] & 0x7f), header[1] >= 0x80,
        !isControl || header[0] >= 0x80 && length < 126
      else { return .violation }
      var payload = Array(bytes.prefix(Int(clamping: length - position)))
      bytes.removeFirst(payload.count)
      for index in payload.indices {
        payload[index] ^= header[header.count - 4 + Int(position % 4)]
        position += 1
      }
      if position == length { (header, position) = ([], 0) }
      switch opcode {
      case .continuation, .text, .binary: if !payload.isEmpty { return .data(payload) }
      case .close: if header.isEmpty { return .close }
      case .pong: break
      case .ping:
        control += payload
        if header.isEmpty { return .ping(exchange(&control, with: [])) }
      }
    }
    return nil
  }
}
