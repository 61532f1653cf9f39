import SystemIO
import TestRunning
import TestSupport
import Testing

@testable import Networking

@Suite(.deadline)
struct HTTPServerTests {
  private static let request = "POST /p HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nhello"

  private static var hasIPv6: Bool {
    guard let server = try? HTTPServer.echo(EventLoop(), "http://[::1]:0") else { return false }
    server.close()
    return true
  }

  @Test(.enabled(if: hasIPv6, "needs the address ::1"), arguments: ["[::1]", "127.0.0.1"])
  func `a listener on all IPv4 addresses serves IPv6 clients too`(host: String) throws {
    try onLoop { loop, end in
      let server = try HTTPServer.echo(loop, "http://0.0.0.0:0")
      let address = try ServerAddress(parsing: "\(server.address)".replacing("0.0.0.0", with: host))
      _ = RawClient(loop, address, Array(Self.request.utf8), endsOutput: true) { client in
        guard client.isClosed else { return }
        #expect(client.text.hasSuffix("hello"))
        server.close()
        end()
      }
    }
  }

  @Test func `requests sent in a row are answered in order`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer.echo(loop)
      let bytes = Array((Self.request + Self.request.replacing("hello", with: "world")).utf8)
      _ = RawClient(loop, server.address, bytes, endsOutput: true) { client in
        let answers = client.text.split(separator: "HTTP/1.1 200 OK")
        guard client.isClosed else { return }
        #expect(answers.count == 2 && answers.first?.hasSuffix("\r\n\r\nhello") == true)
        #expect(client.text.hasSuffix("world"))
        end()
      }
    }
  }

  @Test func `a request that is cut off or damaged ends in an answer or a close`() throws {
    var random = SeededGenerator(seed: 1)
    let sound = Array(Self.request.utf8)
    var cases = sound.indices.map { Array(sound[..<$0]) }
    for _ in 0..<200 {
      var bytes = sound
      for _ in 0..<Int.random(in: 1...3, using: &random) {
        bytes[Int.random(in: bytes.indices, using: &random)] = .random(in: 0...255, using: &random)
      }
      cases.append(bytes)
    }
    try onLoop { loop, end in
      let server = try HTTPServer.echo(loop)
      var left = cases.count
      for bytes in cases {
        var isDone = false
        _ = RawClient(loop, server.address, bytes, endsOutput: true) { client in
          guard !isDone, client.isClosed || client.text.hasPrefix("HTTP/1.1 ") else { return }
          isDone = true
          left -= 1
          if left == 0 { end() }
        }
      }
    }
  }

  @Test func `a client that only stops sending gets the whole answer`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) { exchange in
        exchange.respond(200)
        exchange.write([UInt8](repeating: 1, count: 1 << 24))
        exchange.finish()
      }
      let request = Array("GET / HTTP/1.1\r\nHost: a\r\n\r\n".utf8)
      _ = RawClient(loop, server.address, request, endsOutput: true) { client in
        guard client.isClosed else { return }
        #expect(client.received.count { $0 == 1 } == 1 << 24)
        end()
      }
    }
  }

  @Test(arguments: [
    ("GET / HTTP/1.1\r\n\r\n", "400"), ("GET / HTTP/3.0\r\nHost: a\r\n\r\n", "505"),
    ("GET a HTTP/1.1\r\nHost: a\r\n\r\n", "400"),
    ("GET / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: gzip\r\n\r\n", "501"),
    ("GET / HTTP/1.1\r\nHost: a\r\na: too many", "431"),
  ])
  func `what is no request is refused with a status`(request: String, status: String) throws {
    try onLoop { loop, end in
      let server = try HTTPServer.echo(loop)
      let text = request.replacing("many", with: String(repeating: "b", count: 1 << 17))
      _ = RawClient(loop, server.address, Array(text.utf8)) { client in
        guard client.isClosed else { return }
        #expect(client.text.hasPrefix("HTTP/1.1 \(status) "))
        end()
      }
    }
  }

  @Test func `a client may ask whether to send the body, and a body may come in chunks`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer.echo(loop)
      let head =
        "PUT / HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n"
      var isAllowed = false
      _ = RawClient(loop, server.address, Array(head.utf8)) { client in
        if client.text == "HTTP/1.1 100 Continue\r\n\r\n", !isAllowed {
          isAllowed = true
          client.send(Array("3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n".utf8))
        }
        if client.text.hasSuffix("abcde") { end() }
      }
    }
  }

  @Test func `the answer to HEAD has no body, and HTTP/1.0 closes`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) { exchange in
        exchange.respond(200)
        exchange.write(Array("body".utf8))
        exchange.finish()
      }
      _ = RawClient(loop, server.address, Array("HEAD / HTTP/1.0\r\n\r\n".utf8)) { client in
        guard client.isClosed else { return }
        #expect(
          client.text == "HTTP/1.1 200 OK\r\ncontent-length: 4\r\nconnection: close\r\n\r\n"
        )
        end()
      }
    }
  }

  @Test func `a Unix socket takes the place of a stale one`() throws {
    let path = "/tmp/assay-\(UInt64.random(in: 0...UInt64.max))-localhost:1"
    defer { Socket.removeFile(path) }
    let address = ServerAddress(.path(path))
    for _ in 0..<2 {
      // The first server leaves its file, as one that was killed.
      try onLoop { loop, end in
        let server = try HTTPServer(loop, address) { $0.handler = EchoHandler($0) }
        HTTPClient(loop).send(HTTPRequest("GET", "/"), to: server.address) { response, error in
          #expect(response.status == 200 && error == nil)
          end()
        }
      }
    }
  }

  @Test func `a file that is no socket stays where it is`() throws {
    let path = "/tmp/assay-\(UInt64.random(in: 0...UInt64.max))-file"
    let files = DiskFileSystem()
    _ = try files.create(path)
    try onLoop { loop, end in
      #expect(throws: NetworkError.self) {
        try HTTPServer(loop, ServerAddress(.path(path))) { $0.cancel() }
      }
      end()
    }
    try files.remove(path)
  }

  @Test func `a port that is taken is refused`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer.echo(loop)
      #expect(throws: NetworkError.self) { try HTTPServer.echo(loop, server.address.description) }
      end()
    }
  }

  @Test func `a client that leaves is noticed`() throws {
    try onLoop { loop, end in
      var client: RawClient?
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) { exchange in
        exchange.handler = LeavingHandler(end)
        exchange.respond(200)
        exchange.write([1])
      }
      client = RawClient(loop, server.address, Array("GET / HTTP/1.0\r\n\r\n".utf8)) { client in
        if client.received.last == 1 { client.connection?.close() }
      }
      _ = client
    }
  }
}

/// Waits for its client to leave.
final class LeavingHandler: HTTPExchangeHandler {
  private let left: () -> Void

  init(_ left: @escaping () -> Void) { self.left = left }

  func ended() {}

  func cancelled() { left() }
}
