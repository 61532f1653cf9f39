import TestRunning
import TestSupport
import Testing

@testable import Networking

@Suite(.deadline)
struct WebSocketTests {
  /// Returns a masked frame of a client.
  private func frame(_ first: UInt8, _ payload: [UInt8]) -> [UInt8] {
    let (mask, count): ([UInt8], _) = ([1, 2, 3, 4], payload.count)
    let (mark, width) = count < 126 ? (count, 0) : count < 300 ? (126, 2) : (127, 8)
    let length = (0..<width).reversed().map { UInt8(truncatingIfNeeded: count >> (8 * $0)) }
    let masked = payload.indices.map { payload[$0] ^ mask[$0 % 4] }
    return [first, 0x80 | UInt8(mark)] + length + mask + masked
  }

  /// Reads pieces up to a violation, and joins the data.
  private func read(_ parts: ArraySlice<UInt8>...) -> ([UInt8], [WebSocketReader.Piece]) {
    var (reader, data, others) = (WebSocketReader(), [UInt8](), [WebSocketReader.Piece]())
    for var part in parts {
      while others.last != .violation, let piece = reader.next(from: &part) {
        if case .data(let bytes) = piece { data += bytes } else { others.append(piece) }
      }
    }
    return (data, others)
  }

  private let text = (0..<503).map { UInt8($0 % 251) }
  private var session: [UInt8] {
    [
      frame(0x01, Array(text[..<3])), frame(0x89, [7, 8]), frame(0x80, Array(text[3..<203])),
      frame(0x8a, [9]), frame(0x81, []), frame(0x82, Array(text[203...])), frame(0x88, []),
    ].flatMap { $0 }
  }

  @Test func `frames are read wherever their bytes are split`() {
    let bytes = session
    for cut in 0...bytes.count {
      #expect(read(bytes[..<cut], bytes[cut...]) == (text, [.ping([7, 8]), .close]))
      #expect(text.starts(with: read(bytes[..<cut]).0))
    }
  }

  @Test func `damaged and random frames never yield more than was sent`() {
    var (bytes, random) = (session, SeededGenerator(seed: 1))
    for bit in 0..<8 * bytes.count {
      bytes[bit / 8] ^= 1 << (bit % 8)
      #expect(read(bytes[...]).0.count < bytes.count && read(random.bytes(20)[...]).0.count < 20)
      bytes[bit / 8] ^= 1 << (bit % 8)
    }
  }

  @Test func `no mask, reserved bits and a long or split ping violate the protocol`() {
    for bytes in [[0x81, 4, 0, 0, 0, 0], frame(0xc1, []), frame(0x89, text), frame(0x09, [])] {
      #expect(read(bytes[...]) == ([], [.violation]))
    }
  }

  /// Sends each piece of the request back.
  private final class Mirror: HTTPExchangeHandler {
    let exchange: HTTPExchange
    var isCancelled = false

    init(_ exchange: HTTPExchange) { self.exchange = exchange }
    func received(_ bytes: [UInt8]) { exchange.write(bytes) }
    func ended() {}
    func cancelled() { isCancelled = true }
  }

  @Test func `an upgraded request gets a message for each line, until its client closes`() throws {
    let head = [
      "GET / HTTP/1.1", "host: a", "upgrade: WebSocket", "sec-websocket-version: 13",
      "sec-websocket-key: YXNzYXlhc3NheWFzc2F5IQ==", "sec-websocket-protocol: Bearer, t.1", "", "",
    ].joined(separator: "\r\n")
    let long = [UInt8](repeating: 98, count: 200)
    let answers = [0x81, 1, 97, 0x81, 126, 0, 200] + long + [0x8a, 1, 7]
    var mirror: Mirror?
    try onLoop { loop, end in
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) {
        mirror = WebSocket.accept($0).map(Mirror.init)
        mirror?.exchange.handler = mirror
        mirror?.exchange.respond(200)
      }
      let frames = frame(0x81, [97, 10] + long) + frame(0x89, [7]) + frame(0x88, [])
      _ = RawClient(loop, server.address, Array(head.utf8) + frames) { client in
        guard client.isClosed else { return }
        #expect(client.text.hasPrefix("HTTP/1.1 101") && !client.text.contains("content-length"))
        #expect(client.text.contains("accept: Jxv+9cTbK0uU2B5MjGem+2cAQfA="))
        #expect(Array(client.received.suffix(answers.count + 4)) == answers + [0x88, 2, 3, 232])
        end()
      }
    }
    #expect(mirror?.exchange.request["authorization"] == "t.1" && mirror?.isCancelled == true)
  }
}
