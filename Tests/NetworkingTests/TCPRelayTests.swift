import TestRunning
import Testing

@testable import Networking

/// Sends a request through a relay to a server that echoes; `check` is called at all that comes back.
private func ask(
  on loop: EventLoop,
  latency: @escaping (_ head: [UInt8], _ isToClient: Bool) -> Int64?,
  check: @escaping (RawClient) -> Void
) throws {
  let server = try HTTPServer.echo(loop)
  // All of 127.0.0.0/8 is loopback, and no other test has this address.
  let host = "127.251.\(Int.random(in: 0...255)).\(Int.random(in: 1...254))"
  let address = ServerAddress(.host(host, port: 32_099))
  try TCPRelay(loop, address) { [server.address] }.latency = latency
  let request = "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\nping"
  _ = RawClient(loop, address, Array(request.utf8), check)
}

@Suite(.deadline)
struct TCPRelayTests {
  @Test(arguments: [false, true])
  func `each direction of a relay takes its own time`(isSlowToClient: Bool) throws {
    try onLoop { loop, end in
      let start = loop.now
      try ask(on: loop) { head, isToClient in
        #expect(head.starts(with: "POST /".utf8))
        return isToClient == isSlowToClient ? 200 : 0
      } check: { client in
        #expect(loop.now - start >= 200 && !client.isClosed)
        if client.text.contains("ping") { end() }
      }
    }
  }

  @Test func `bytes that are held back arrive when the latency falls`() throws {
    try onLoop { loop, end in
      var isHeld = true
      loop.after(milliseconds: 100) { isHeld = false }
      try ask(on: loop) { _, _ in
        isHeld ? .max : 0
      } check: { client in
        #expect(!isHeld && !client.isClosed)
        if client.text.contains("ping") { end() }
      }
    }
  }

  @Test func `a link that is cut loses the bytes under way, and its connection`() throws {
    try onLoop { loop, end in
      var isCut = false
      loop.after(milliseconds: 100) { isCut = true }
      try ask(on: loop) { _, _ in
        isCut ? nil : .max
      } check: { client in
        #expect(isCut && client.isClosed && client.received.isEmpty)
        end()
      }
    }
  }
}
