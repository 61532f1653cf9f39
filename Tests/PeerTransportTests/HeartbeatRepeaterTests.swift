import Networking
import Testing

@testable import PeerTransport

@Suite
struct HeartbeatRepeaterTests {
  @Test func `heartbeats are repeated for a busy member, but not while it waits for its log`()
    throws
  {
    let loop = try EventLoop()
    var paths: [String] = []
    let server = try HTTPServer(loop, ServerAddress(parsing: "http://127.0.0.1:0")) {
      paths.append($0.request.path)
      $0.respond(204)
      $0.finish()
    }
    let repeater = HeartbeatRepeater(intervalMilliseconds: 2, HTTPClientOptions())
    defer {
      repeater.close()
      server.close()
    }
    func stall(repeating path: String) {
      repeater.update([.init(request: HTTPRequest("POST", path), address: server.address, body: [])]
      )
      loop.after(milliseconds: 100) { loop.stop() }
      loop.run()
    }
    repeater.setWaitingForLog(true)
    stall(repeating: "/waiting")
    repeater.update([])
    repeater.setWaitingForLog(false)
    for _ in 0..<600 where paths.count < 3 { stall(repeating: "/busy") }
    #expect(paths.count >= 3 && Set(paths) == ["/busy"])
  }
}
