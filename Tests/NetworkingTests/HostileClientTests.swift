import TestRunning
import TestSupport
import Testing

@testable import Networking

@Suite(.deadline)
struct HostileClientTests {
  private typealias Frame = HTTP2TestClient.Frame

  /// A harmless client, which calls `end` when the server has echoed its first request.
  private static func bystander(
    _ loop: EventLoop,
    _ server: HTTPServer,
    _ end: @escaping () -> Void
  ) -> HTTP2TestClient {
    HTTP2TestClient(loop, server.address) { client in
      guard client.hasEnded(1) else { return }
      #expect(client.body(of: 1) == [1])
      end()
    }
  }

  @Test func `clients that flood or send nonsense are cut off, and others are served`() throws {
    try onLoop(seconds: 60) { loop, end in
      let server = try HTTPServer.echo(loop)
      let good = Self.bystander(loop, server, end)
      var closedCount = 0
      let closed = { (client: HTTP2TestClient) in
        if client.isClosed { closedCount += 1 }
        guard closedCount == 2 else { return }
        closedCount = 0
        good.request(1, body: [1])
      }
      // Acknowledgments that nobody reads.
      let pings = HTTP2TestClient(loop, server.address, closed)
      loop.after(milliseconds: 50) { pings.setReading(false) }
      func flood() {
        if pings.isClosed { return }
        for _ in 0..<20_000 { pings.send(Frame.ping, 0, 0, [UInt8](repeating: 1, count: 8)) }
        loop.after(milliseconds: 1, flood)
      }
      loop.after(milliseconds: 100, flood)
      // The connection stays open, because some clients cancel a stream for each lease renewal.
      let resets = HTTP2TestClient(loop, server.address) { #expect(!$0.isClosed) }
      for number in 0..<5000 {
        resets.request(UInt32(number * 2 + 1))
        resets.send(Frame.reset, 0, UInt32(number * 2 + 1), [0, 0, 0, 8])
      }
      // Data of a stream that is not open.
      HTTP2TestClient(loop, server.address, closed).send(Frame.data, 0, 99, [1])
    }
  }

  @Test func `damaged frames harm nobody but their sender`() throws {
    try onLoop(seconds: 60) { loop, end in
      let server = try HTTPServer.echo(loop)
      let good = Self.bystander(loop, server, end)
      var random = SeededGenerator(seed: 1)
      let sound = HTTP2TestClient.session(requestCount: 3)
      for _ in 0..<500 {
        var bytes = sound
        for _ in 0...random.below(4) { bytes[random.below(bytes.count)] = UInt8(random.below(256)) }
        if random.chance(1, in: 4) { bytes.removeSubrange(random.below(bytes.count)...) }
        _ = RawClient(loop, server.address, bytes) { _ in }
      }
      loop.after(milliseconds: 500) { good.request(1, body: [1]) }
    }
  }

  @Test func `a head that is small when compressed and huge when read is refused`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) { _ in
        Issue.record("the request was handled")
      }
      let client = HTTP2TestClient(loop, server.address) { if $0.hasEnded(1) { end() } }
      // A field of 4000 bytes that the server remembers, and its number 12,000 times.
      let long = HTTP2TestClient.text(String(repeating: "b", count: 3999))
      let bomb = [0x40, 1, 0x61] + long + [UInt8](repeating: 0xbe, count: 12_000)
      client.send(Frame.headers, 5, 1, HTTP2TestClient.head("/", []) + bomb)
    }
  }

  @Test(arguments: [[":path", ""], [":method", ""], ["a", "b\r\nc"], ["a\n", "b"]])
  func `a head that is none of a request is refused, also the second time`(field: [String]) throws {
    try onLoop { loop, end in
      let server = try HTTPServer.echo(loop)
      let client = HTTP2TestClient(loop, server.address) { client in
        let refused = client.frames.filter { $0.type == Frame.reset }
        guard client.hasEnded(5), refused.count == 3 else { return }
        #expect(refused.map(\.stream) == [1, 3, 7] && refused[0].payload == [0, 0, 0, 1])
        end()
      }
      for stream: UInt32 in [1, 3] {
        client.request(stream, fields: [HTTPField(field[0], field[1])])
      }
      client.request(5)
      // A head without a path does not take that of the last one.
      client.send(Frame.headers, 5, 7, [0] + [":method", "GET"].flatMap(HTTP2TestClient.text))
    }
  }

  @Test(arguments: ["", "PRI * HT", "\u{16}\u{3}\u{1}"])
  func `a client that does not go on after its first bytes is cut off`(greeting: String) throws {
    try onLoop { loop, end in
      var options = HTTPServerOptions()
      options.greetingMilliseconds = 50
      options.tls = TLSOptions(certificate: "server")
      options.servesPlainText = true
      let address = try ServerAddress(parsing: "https://127.0.0.1:0")
      let server = try HTTPServer(loop, address, options) { _ in }
      server.rejected = { #expect($0.error == .timedOut(operation: "handshake")) }
      _ = RawClient(loop, server.address, Array(greeting.utf8)) { client in
        #expect(client.isClosed && server.connectionCount == 0)
        end()
      }
    }
  }

  @Test(arguments: [("", false), ("\u{16}\u{3}\u{1}", false), ("\u{16}\u{3}\u{1}", true)])
  func `a handshake has a limit of its own`(greeting: String, servesPlainText: Bool) throws {
    try onLoop { loop, end in
      var options = HTTPServerOptions()
      (options.handshakeMilliseconds, options.servesPlainText) = (50, servesPlainText)
      options.tls = TLSOptions(certificate: "server")
      let address = try ServerAddress(parsing: "https://127.0.0.1:0")
      let server = try HTTPServer(loop, address, options) { _ in }
      _ = RawClient(loop, server.address, Array(greeting.utf8)) { client in
        #expect(client.isClosed && server.connectionCount == 0)
        end()
      }
    }
  }

  @Test func `a silent client gets pings, and is cut off when it stops replying`() throws {
    try onLoop(seconds: 60) { loop, end in
      var options = HTTPServerOptions()
      options.pingMilliseconds = (idle: 10, limit: 5_000)
      let address = try ServerAddress(parsing: "http://127.0.0.1:0")
      let server = try HTTPServer(loop, address, options) { _ in }
      var replyCount = 0
      _ = HTTP2TestClient(loop, server.address) { client in
        let pings = client.frames.filter { $0.type == Frame.ping }
        if pings.count > replyCount, replyCount < 1 {
          client.send(Frame.ping, 1, 0, pings[replyCount].payload)
          replyCount += 1
        }
        guard client.isClosed else { return }
        #expect(pings.count == 2)
        end()
      }
    }
  }

  @Test func `a client that takes nothing is cut off where that is asked for`() throws {
    try onLoop { loop, end in
      var options = HTTPServerOptions()
      options.stallMilliseconds = 50
      var client: RawClient?
      let address = try ServerAddress(parsing: "http://127.0.0.1:0")
      let server = try HTTPServer(loop, address, options) { exchange in
        client?.connection?.setReading(false)
        exchange.handler = LeavingHandler(end)
        exchange.respond(200)
        exchange.write([UInt8](repeating: 0, count: 1 << 24))
      }
      client = RawClient(loop, server.address, Array("GET / HTTP/1.0\r\n\r\n".utf8)) { _ in }
    }
  }

  @Test(arguments: ["POST / HTTP/1.1\r\nho", "POST / HTTP/1.0\r\ncontent-length: 2\r\n\r\na"])
  func `a request that stops halfway is cut off where that is asked for`(start: String) throws {
    try onLoop { loop, end in
      var options = HTTPServerOptions()
      options.readMilliseconds = 50
      let address = try ServerAddress(parsing: "http://127.0.0.1:0")
      let server = try HTTPServer(loop, address, options) { _ in }
      _ = RawClient(loop, server.address, Array(start.utf8)) { client in
        #expect(client.isClosed && server.connectionCount == 0)
        end()
      }
    }
  }
}
