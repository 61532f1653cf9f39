import ByteCoding
import TestRunning
import Testing

@testable import Networking

@Suite(.deadline)
struct HTTP2ClientTests {
  private final class Collector: HTTP2ResponseHandler {
    var body: [UInt8] = []
    var ends: [String] = []

    func received(fields: [HTTPField]) {}
    func received(_ bytes: [UInt8]) { body += bytes }
    func ended(_ end: HTTP2Request.End) { ends.append("\(end)") }
  }

  private let loop: EventLoop
  private let client: HTTP2Client

  init() throws {
    var options = HTTPClientOptions()
    options.connectMilliseconds = 120_000
    loop = try EventLoop()
    client = try HTTP2Client(loop, options)
  }

  /// Posts one request as soon as that is possible, and waits until the connection is closed.
  private func post(to address: ServerAddress) -> Collector? {
    var (collector, isClosed): (Collector?, Bool) = (nil, false)
    var connection: HTTP2ClientConnection?
    connection = client.connect(to: address) { change in
      if case .closed = change { isClosed = true }
      guard case .ready = change else { return }
      let new = Collector()
      collector = new
      connection?.post("/", [], new).finish()
      // The canned answer follows at once, so the request must count as sent by then.
      var sent: [UInt8] = []
      connection?.produce(&sent)
    }
    loop.run { isClosed }
    return collector
  }

  private static func frame(_ type: UInt8, flags: UInt8 = 0, stream: UInt8, _ body: [UInt8] = [])
    -> [UInt8]
  {
    [0, 0, UInt8(body.count), type, flags, 0, 0, 0, stream] + body
  }

  private let settings = frame(4, stream: 0)

  @Test func `a request ends exactly once, however its response is cut or damaged`() throws {
    let sound =
      settings + Self.frame(1, flags: 4, stream: 1, [0x88])
      + Self.frame(0, flags: 1, stream: 1, [7])
    var answer = sound
    let server = try CannedServer(loop) { _ in answer }
    #expect(post(to: server.address).map { "\($0.body) \($0.ends)" } == #"[7] ["complete"]"#)
    for count in 0..<sound.count {
      answer = Array(sound.prefix(count))
      #expect(post(to: server.address)?.ends.map { $0.prefix(6) } ?? ["failed"] == ["failed"])
    }
    for bit in 0..<sound.count * 8 {
      answer = sound
      answer[bit / 8] ^= 1 << (bit % 8)
      #expect(post(to: server.address)?.ends.count ?? 1 == 1)
    }
  }

  @Test(arguments: [(0, "refused"), (1, "failed")] as [(UInt8, String)])
  func `a request is refused only if the server went away before it`(last: UInt8, end: String)
    throws
  {
    let server = try CannedServer(loop) { _ in
      settings + Self.frame(7, stream: 0, [0, 0, 0, last, 0, 0, 0, 0])
    }
    #expect(post(to: server.address)?.ends.first?.hasPrefix(end) == true)
  }

  @Test func `a server that does not answer a ping loses its connection`() throws {
    (client.pingMilliseconds, client.pingAnswerMilliseconds) = (5, 5)
    var sockets: [Int32] = []
    let listener = try Listener(loop, ServerAddress(parsing: "http://127.0.0.1:0")) { socket, _ in
      sockets.append(socket)
      _ = Socket.send(socket, settings.rawSpan)
    }
    #expect(post(to: listener.address)?.ends.first?.contains("ping") == true)
    listener.close()
    for socket in sockets { Socket.close(socket) }
  }
}
