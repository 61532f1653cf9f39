import TestRunning
import Testing

@testable import Networking

@Suite(.deadline)
struct HTTP2Tests {
  private typealias Frame = HTTP2TestClient.Frame

  @Test func `many streams are answered, each with its own body`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer.echo(loop)
      let streams = (0..<100).map { UInt32($0 * 2 + 1) }
      let client = HTTP2TestClient(loop, server.address) { client in
        guard streams.allSatisfy(client.hasEnded) else { return }
        #expect(streams.allSatisfy { client.body(of: $0) == [UInt8($0 % 251)] })
        end()
      }
      for stream in streams { client.request(stream, body: [UInt8(stream % 251)]) }
    }
  }

  @Test func `a client may name the server by a URL, as etcd's clients do`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) { exchange in
        #expect(exchange.request.authority == "http://127.0.0.1:2379")
        exchange.respond(200)
        exchange.finish()
      }
      let client = HTTP2TestClient(loop, server.address) { if $0.hasEnded(1) { end() } }
      client.request(1, fields: [HTTPField(":authority", "http://127.0.0.1:2379")])
    }
  }

  @Test func `a response has fields, a body and trailers`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) { exchange in
        #expect(exchange.request.version == .http2)
        #expect(exchange.request.path == "/a" && exchange.request.query == "b?c")
        #expect(exchange.request.fields == [HTTPField("x", "\(exchange.stream.id)")])
        exchange.respond(200)
        if exchange.stream.id == 1 { exchange.write([1, 2]) }
        exchange.finish(exchange.stream.id == 5 ? [] : [HTTPField("status", "0")])
      }
      let client = HTTP2TestClient(loop, server.address) { client in
        guard [1, 3, 5].allSatisfy(client.hasEnded) else { return }
        let types = [1, 3, 5].map { stream in
          client.frames.filter { $0.stream == stream }.map(\.type)
        }
        #expect(types == [[1, 0, 1], [1, 1], [1]])
        end()
      }
      for stream: UInt32 in [1, 3, 5] {
        client.request(stream, path: "/a?b?c", fields: [HTTPField("x", "\(stream)")])
      }
    }
  }

  @Test func `a response that ends before its request ends the stream`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) {
        $0.respond(200)
        if $0.stream.id == 1 { $0.write([1]) }
        $0.finish($0.stream.id == 1 ? [HTTPField("status", "0")] : [])
      }
      let client = HTTP2TestClient(loop, server.address) { client in
        let types = [1, 3].map { stream in
          client.frames.filter { $0.stream == stream }.map(\.type)
        }
        if types == [[1, 0, 1, 3], [1, 3]] { end() }
      }
      for stream: UInt32 in [1, 3] { client.begin(stream) }
    }
  }

  @Test func `a server that stops answers what it has taken, and then closes`() throws {
    try onLoop { loop, end in
      var taken: HTTPExchange?
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) { taken = $0 }
      let client = HTTP2TestClient(loop, server.address) { client in
        if client.frames.contains(where: { $0.type == Frame.goAway }), let exchange = taken {
          taken = nil
          exchange.respond(200)
          exchange.finish()
        }
        guard client.isClosed else { return }
        #expect(client.hasEnded(1))
        loop.when({ server.connectionCount == 0 }, end)
      }
      client.request(1)
      loop.when({ taken != nil }, server.stop)
    }
  }

  /// Clients retry streams above the last stream id of a GOAWAY, so a put would be applied twice.
  @Test func `a request that a stopping server declares unprocessed is not served`() throws {
    try onLoop { loop, end in
      var (paths, stop): ([String], () -> Void) = ([], {})
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) { exchange in
        paths.append(exchange.request.path)
        stop()
        exchange.respond(200)
        exchange.finish()
      }
      stop = server.stop
      let client = HTTP2TestClient(loop, server.address) { client in
        guard client.isClosed else { return }
        #expect(client.frames.first { $0.type == Frame.goAway }?.payload.prefix(4) == [0, 0, 0, 1])
        #expect(paths == ["/first"] && client.hasEnded(1))
        loop.when({ server.connectionCount == 0 }, end)
      }
      client.request(1, path: "/first")
      client.request(3, path: "/second")
    }
  }

  @Test func `a stream beyond the limit is refused, and one after another is not`() throws {
    try onLoop { loop, end in
      var options = HTTPServerOptions()
      options.maxConcurrentStreams = 2
      var open: [HTTPExchange] = []
      let address = try ServerAddress(parsing: "http://127.0.0.1:0")
      let server = try HTTPServer(loop, address, options) { open.append($0) }
      var isLastSent = false
      let client = HTTP2TestClient(loop, server.address) { client in
        if client.hasEnded(7) { return end() }
        let resets = client.frames.filter { $0.type == Frame.reset }
        guard !isLastSent, !resets.isEmpty else { return }
        #expect(resets.map(\.stream) == [5] && resets[0].payload == [0, 0, 0, 7])
        #expect(open.count == 2)
        isLastSent = true
        open[0].respond(200)
        open[0].finish()
        client.request(7)
        loop.when({ open.count == 3 }) {
          open[2].respond(200)
          open[2].finish()
        }
      }
      for stream: UInt32 in [1, 3, 5] { client.request(stream) }
    }
  }

  @Test func `a handler that pauses gets the body when it resumes`() throws {
    try onLoop { loop, end in
      var exchange: HTTPExchange?
      let handler = CountingHandler()
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) {
        exchange = $0
        $0.handler = handler
        $0.pause()
      }
      let client = HTTP2TestClient(loop, server.address) { _ in }
      client.request(1, body: [UInt8](repeating: 1, count: 1 << 14))
      // The server answers a ping after it has read all that came before.
      client.send(Frame.ping, 0, 0, [UInt8](repeating: 1, count: 8))
      loop.when({ client.frames.contains { $0.type == Frame.ping } }) {
        #expect(exchange != nil && handler.byteCount == 0 && !handler.hasEnded)
        exchange?.resume()
        #expect(handler.byteCount == 1 << 14 && handler.hasEnded)
        end()
      }
    }
  }

  @Test func `a client that does not read costs no more than the handler wrote`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) {
        let handler = EndlessHandler($0)
        $0.handler = handler
        if $0.stream.id > 1 { $0.finish() }
      }
      var isStopped = false
      let client = HTTP2TestClient(loop, server.address) { client in
        if client.hasEnded(3) { end() }
        if !isStopped, client.body(of: 1).count == 65_535 {
          // The window of the first stream, and with it the connection's, is used up.
          isStopped = true
          client.widen(0, by: 20_000)
          client.request(3)
        }
      }
      client.request(1)
    }
  }

  @Test func `unread bytes of a reset stream return to the window of the connection`() throws {
    try onLoop { loop, end in
      let address = try ServerAddress(parsing: "http://127.0.0.1:0")
      let server = try HTTPServer(loop, address) { $0.pause() }
      let client = HTTP2TestClient(loop, server.address) { client in
        // The first update belongs to the greeting; the next comes when half the window is free.
        if client.frames.count(where: { $0.type == Frame.windowUpdate }) > 1 { end() }
      }
      for stream: UInt32 in stride(from: 1, to: 400, by: 2) {
        client.begin(stream)
        client.send(Frame.data, 0, stream, [UInt8](repeating: 0, count: 16_000))
        client.send(Frame.reset, 0, stream, [0, 0, 0, 8])
      }
    }
  }

  @Test func `a server on all addresses names a client by its address of version 4`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://0.0.0.0:0")) {
        #expect($0.peer.address.hasPrefix("127.0.0.1:"))
        end()
      }
      HTTP2TestClient(loop, server.address) { _ in }.request(1)
    }
  }
}

/// Counts a request's body.
private final class CountingHandler: HTTPExchangeHandler {
  private(set) var byteCount = 0
  private(set) var hasEnded = false

  func received(_ bytes: [UInt8]) { byteCount += bytes.count }

  func ended() { hasEnded = true }

  func cancelled() {}
}

/// Sends as much as the client takes.
private final class EndlessHandler: HTTPExchangeHandler {
  private let exchange: HTTPExchange

  init(_ exchange: HTTPExchange) {
    self.exchange = exchange
    exchange.respond(200)
    drained()
  }

  func ended() {}

  func drained() {
    #expect(exchange.unsentByteCount == 0)
    exchange.write([UInt8](repeating: 7, count: 10_000))
  }

  func cancelled() {}
}
