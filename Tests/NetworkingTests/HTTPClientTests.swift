import TestRunning
import TestSupport
import Testing

@testable import Networking

@Suite(.deadline)
struct HTTPClientTests {
  @Test func `requests are answered over one kept connection`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer.echo(loop)
      let client = HTTPClient(loop)
      func send(_ number: Int) {
        if number == 20 {
          #expect(server.connectionCount == 1)
          return end()
        }
        let body = [UInt8](repeating: UInt8(number), count: number * 10_000)
        client.send(HTTPRequest("POST", "/\(number)?x"), to: server.address, body: body) {
          #expect($1 == nil)
          #expect($0.status == 200 && $0.body == body && $0.fields["x-path"] == "/\(number)")
          send(number + 1)
        }
      }
      send(0)
    }
  }

  @Test func `bodies go piece by piece both ways`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) {
        $0.respond(200)
        $0.handler = MirrorHandler($0)
      }
      let talker = Talker(end)
      talker.call = HTTPClient(loop).open(HTTPRequest("POST", "/"), to: server.address, talker)
      talker.call?.write([0])
    }
  }

  @Test(arguments: [
    ("HTTP/1.1 200 OK\r\n\r\nuntil the end", "until the end"),
    ("HTTP/1.0 200 \r\nContent-Length: 2\r\n\r\nab", "ab"),
    ("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\na", "a"),
    ("HTTP/1.1 204 No Content\r\n\r\n", ""),
  ])
  func `the end of a response is found`(answer: String, body: String) throws {
    try onLoop { loop, end in
      let server = try CannedServer(loop) { _ in Array(answer.utf8) }
      HTTPClient(loop).send(HTTPRequest("GET", "/"), to: server.address) {
        #expect($1 == nil)
        #expect(String(decoding: $0.body, as: UTF8.self) == body)
        end()
      }
    }
  }

  @Test func `a response that is cut off or damaged ends in a response or an error`() throws {
    let sound = Array(
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n".utf8
    )
    var random = SeededGenerator(seed: 1)
    var answers = sound.indices.map { Array(sound[..<$0]) }
    for _ in 0..<200 {
      var bytes = sound
      bytes[random.below(bytes.count)] = UInt8(random.below(256))
      answers.append(bytes)
    }
    try onLoop { loop, end in
      let server = try CannedServer(loop) { answers[($0 - 1) % answers.count] }
      let client = HTTPClient(loop)
      var endCount = 0
      for number in answers.indices {
        client.send(HTTPRequest("POST", "/\(number)"), to: server.address) { response, error in
          if error == nil { #expect(response.status != 0) }
          endCount += 1
          if endCount == answers.count { end() }
        }
      }
    }
  }

  @Test func `a request that a kept connection loses is repeated, unless it may change something`()
    throws
  {
    try onLoop { loop, end in
      let answer = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"
      let server = try CannedServer(loop) { _ in Array(answer.utf8) }
      let client = HTTPClient(loop)
      let get = HTTPRequest("GET", "/")
      client.send(get, to: server.address) { _, _ in
        // The server closes right after its answer, and this request is on its way by then.
        client.send(get, to: server.address) { _, error in
          #expect(error == nil && server.connectionCount == 2)
          client.send(HTTPRequest("POST", "/"), to: server.address) { _, error in
            #expect(error == .closed && server.connectionCount == 2)
            end()
          }
        }
      }
    }
  }

  @Test func `a server that says nothing is given up`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) { _ in }
      var options = HTTPClientOptions()
      options.silenceMilliseconds = 50
      let client = HTTPClient(loop, options)
      client.send(HTTPRequest("GET", "/"), to: server.address) { _, error in
        #expect(error == .timedOut(operation: "read \(server.address.authority)"))
        end()
      }
    }
  }

  @Test func `a host without a server or an address is reported`() throws {
    try onLoop { loop, end in
      let client = HTTPClient(loop)
      let closed = try ServerAddress(parsing: "http://127.0.0.1:1")
      client.send(HTTPRequest("GET", "/"), to: closed) { _, error in
        #expect(error?.description == "dial 127.0.0.1:1: connection refused")
        let unknown = ServerAddress(.host("no.such.host.invalid", port: 1))
        client.send(HTTPRequest("GET", "/"), to: unknown) { _, error in
          #expect(error?.description.contains("no.such.host.invalid") == true)
          end()
        }
      }
    }
  }

  @Test func `a canceled request ends once`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) { _ in }
      let client = HTTPClient(loop)
      var errors: [NetworkError?] = []
      for delay in [0, 50] as [Int64] {
        let call = client.send(HTTPRequest("GET", "/"), to: server.address) { errors.append($1) }
        loop.after(milliseconds: delay) {
          call.cancel()
          call.cancel()
          #expect(errors.count == (delay == 0 ? 1 : 2) && errors.last == .cancelled)
          if delay > 0 { end() }
        }
      }
    }
  }
}

/// Sends each piece back at once.
private final class MirrorHandler: HTTPExchangeHandler {
  private let exchange: HTTPExchange

  init(_ exchange: HTTPExchange) { self.exchange = exchange }

  func received(_ bytes: [UInt8]) { exchange.write(bytes) }

  func ended() { exchange.finish([HTTPField("check", "1")]) }

  func cancelled() {}
}

/// Sends the next piece when the last one has come back.
private final class Talker: HTTPResponseHandler {
  var call: HTTPCall?
  private var expected: UInt8 = 0
  private let end: () -> Void

  init(_ end: @escaping () -> Void) { self.end = end }

  func responded(_ status: Int, _ fields: [HTTPField]) {
    #expect(status == 200 && fields["transfer-encoding"] == "chunked")
  }

  func received(_ bytes: [UInt8]) {
    #expect(bytes == [expected])
    expected += 1
    if expected == 10 { call?.finish() } else { call?.write([expected]) }
  }

  func ended(_ error: NetworkError?) {
    #expect(error == nil && expected == 10)
    end()
  }
}

extension HTTPClient {
  /// Sends a request and collects the response.
  @discardableResult
  func send(
    _ request: HTTPRequest,
    to address: ServerAddress,
    body: [UInt8] = [],
    _ done: @escaping (ResponseCollector, NetworkError?) -> Void
  ) -> HTTPCall {
    send(request, to: address, body: body, ResponseCollector(done))
  }
}
