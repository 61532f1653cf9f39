import Networking
import Testing

/// Runs an event loop until `body` has called back.
func onLoop(
  seconds: Int64 = 20,
  _ body: (EventLoop, _ end: @escaping () -> Void) throws -> Void
) throws {
  let loop = try EventLoop()
  var isTimedOut = false
  loop.after(milliseconds: seconds * 1000) {
    isTimedOut = true
    loop.stop()
  }
  try body(loop) { loop.stop() }
  loop.run()
  #expect(!isTimedOut, "nothing more happened")
}

extension EventLoop {
  /// Calls `action` once, as soon as a condition holds.
  func when(_ isTrue: @escaping () -> Bool, _ action: @escaping () -> Void) {
    after(milliseconds: 1) { [self] in isTrue() ? action() : when(isTrue, action) }
  }
}

/// Answers each request with its own body.
final class EchoHandler: HTTPExchangeHandler {
  private let exchange: HTTPExchange
  private var body: [UInt8] = []

  init(_ exchange: HTTPExchange) { self.exchange = exchange }

  func received(_ bytes: [UInt8]) { body += bytes }

  func ended() {
    exchange.respond(200, [HTTPField("x-path", exchange.request.path)])
    exchange.write(body)
    exchange.finish()
  }

  func cancelled() {}
}

extension HTTPServer {
  /// Listens on a free port and echoes.
  static func echo(_ loop: EventLoop, _ url: String = "http://127.0.0.1:0") throws -> HTTPServer {
    try HTTPServer(loop, ServerAddress(parsing: url)) { $0.handler = EchoHandler($0) }
  }
}

/// Collects a response.
final class ResponseCollector: HTTPResponseHandler {
  private(set) var status = 0
  private(set) var fields: [HTTPField] = []
  private(set) var body: [UInt8] = []
  private(set) var pieceCount = 0
  private let done: (ResponseCollector, NetworkError?) -> Void

  init(_ done: @escaping (ResponseCollector, NetworkError?) -> Void) { self.done = done }

  func responded(_ status: Int, _ fields: [HTTPField]) {
    self.status = status
    self.fields = fields
  }

  func received(_ bytes: [UInt8]) {
    body += bytes
    pieceCount += 1
  }

  func ended(_ error: NetworkError?) { done(self, error) }
}
