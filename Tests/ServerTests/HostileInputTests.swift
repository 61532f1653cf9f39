import Foundation
import Networking
import SystemIO
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Attacks on a real server, after which it must serve, with bounded memory and no connection left.
@Suite(.deadline, .serialized)
struct HostileInputTests {
  private static let put = "/etcdserverpb.KV/Put"
  private static let watch = "/etcdserverpb.Watch/Watch"
  /// A `PutRequest` and a `WatchRequest` for the key `k`.
  private static let putRequest: [UInt8] = [10, 1, 107, 18, 1, 118]
  private static let watchRequest: [UInt8] = [10, 3, 10, 1, 107]

  private let cluster: ServerCluster
  private var url: String { cluster.members[0].clientURL }

  init() throws { cluster = try ServerCluster(1) }

  private func survives(
    _ flags: [String] = [],
    byteCountMax: Int = 32 << 20,
    _ attack: () throws -> Void
  ) throws {
    try cluster.start(0, flags)
    try cluster.wait(0, toLog: "ready to serve client requests")
    try cluster.call(0, "kv/put", #"{"key":"YQ=="}"#)
    let (memory, descriptorCount) = (try cluster.peakByteCount(0), try cluster.descriptorCount(0))
    try attack()
    try cluster.wait("connections are closed") { try cluster.descriptorCount(0) <= descriptorCount }
    try cluster.call(0, "kv/put", #"{"key":"YQ=="}"#)
    #expect(try cluster.peakByteCount(0) - memory < byteCountMax)
  }

  private func connect(_ bytes: [UInt8], to other: String? = nil) throws -> BlockingSocket {
    let socket = try BlockingSocket(other ?? url)
    socket.send(bytes)
    return socket
  }

  /// Sends a piece again and again; returns whether the server has closed before 256 MiB.
  private func isCutOff(_ socket: BlockingSocket, repeating piece: [UInt8]) -> Bool {
    (0..<(256 << 20) / piece.count).contains { _ in !socket.send(piece) }
  }

  @Test func `mutated frames end only their own connection`() throws {
    var random = SeededGenerator(seed: 1)
    let sound =
      RawFrame.call(1, Self.put, Self.putRequest) + RawFrame.call(3, Self.watch, Self.watchRequest)
      + RawFrame.reset.bytes(3, [0, 0, 0, 8])
    try survives {
      for round in 0..<600 {
        var bytes = sound
        for _ in 0...random.below(4) { bytes[random.below(bytes.count)] = UInt8(random.below(256)) }
        let target = round % 6 == 0 ? cluster.members[0].peerURL : url
        try connect(RawFrame.greeting + bytes, to: target).finish()
      }
    }
  }

  @Test func `header fields that expand to 48 MB are refused`() throws {
    // A field of 3,999 bytes that the server remembers, then its index 12,000 times.
    let field: [UInt8] = [0x40, 1, 97, 127, 0xa0, 30] + [UInt8](repeating: 98, count: 3_999)
    let bomb = RawFrame.fields(Self.put) + field + [UInt8](repeating: 0xbe, count: 12_000)
    let head = RawFrame.headers.bytes(1, flags: RawFrame.endHeaders, bomb)
    let body = RawFrame.data.bytes(1, flags: RawFrame.endStream, [0, 0, 0, 0, 6] + Self.putRequest)
    try survives {
      let message = try connect(RawFrame.greeting + head + body).firstMessage()
      #expect(message == nil)
    }
  }

  @Test func `calls that are reset in rapid succession leave no watcher behind`() throws {
    try survives {
      let socket = try connect(RawFrame.greeting)
      for stream in stride(from: 1, to: 40_000, by: 2) {
        let call = RawFrame.call(stream, Self.watch, Self.watchRequest)
        guard socket.send(call + RawFrame.reset.bytes(stream, [0, 0, 0, 8])) else { break }
      }
      try socket.finish()
    }
    let metrics = try cluster.send(HTTPRequest("GET", "/metrics"), to: url).text
    #expect(metrics.contains("\netcd_debugging_mvcc_watcher_total 0\n"))
  }

  @Test func `header fields without end are cut off`() throws {
    let field: [UInt8] = [0, 1, 97, 120] + [UInt8](repeating: 98, count: 120)
    let more = RawFrame.continuation.bytes(1, Array(repeatElement(field, count: 100).joined()))
    let line = "a: " + String(repeating: "b", count: 1_000) + "\r\n"
    try survives {
      let head = RawFrame.headers.bytes(1, RawFrame.fields(Self.put))
      let second = try connect(RawFrame.greeting + head)
      #expect(isCutOff(second, repeating: more))
      let text = "GET /health HTTP/1.1\r\n" + String(repeating: line, count: 100)
      let response = try connect(Array(text.utf8)).receive(12)
      #expect(response == Array("HTTP/1.1 431".utf8))
    }
  }

  @Test func `an oversized request is refused without being stored`() throws {
    try survives(["--max-request-bytes=1000"]) {
      let head = RawFrame.headers.bytes(1, flags: RawFrame.endHeaders, RawFrame.fields(Self.put))
      let length = RawFrame.data.bytes(1, [0, 0xff, 0xff, 0xff, 0xff])
      let message = try connect(RawFrame.greeting + head + length).firstMessage()
      #expect(message == nil)
      let large = #"{"key":"\#(String(repeating: "YWFh", count: 500))"}"#
      let refusal = try cluster.send(HTTPRequest("POST", "/v3/kv/put"), to: url, large)
      #expect(refusal.text.contains("etcdserver: request is too large"))
      let start =
        "POST /v3/kv/put HTTP/1.1\r\nhost: a\r\ncontent-length: 999999999\r\n\r\n{\"key\":\""
      let endless = try connect(Array(start.utf8))
      _ = isCutOff(endless, repeating: [UInt8](repeating: 65, count: 1 << 16))
    }
  }

  @Test func `handshakes that stay half open keep nobody out`() throws {
    let secure = "https://127.0.0.1:\(Ports.takeTwo())"
    var tls = TLSOptions()
    tls.skipsVerification = true
    try survives(["--auto-tls", "--listen-client-urls=\(url),\(secure)"]) {
      // The first bytes of a record with a ClientHello of 16,000 bytes.
      let hello: [UInt8] = [22, 3, 1, 0x3e, 0x84, 1, 0, 0x3e, 0x80, 3, 3]
      let sockets = try (0..<200).map { try connect(Array(hello.prefix($0 % 12)), to: secure) }
      let response = try cluster.send(HTTPRequest("GET", "/version"), to: secure, tls: tls)
      #expect(response.status == 200)
      withExtendedLifetime(sockets) {}
    }
  }

  @Test func `clients cannot take the descriptors that files need`() throws {
    cluster.members[0].command.insert(contentsOf: ["prlimit", "--nofile=100:200"], at: 0)
    try survives(["--snapshot-count=2"]) {
      let early = try connect(RawFrame.greeting)
      let sockets = try (0..<220).map { _ in try connect([]) }
      let refused = try connect([]).receive(1)
      #expect(refused.isEmpty)
      // These make the member save snapshots.
      for stream in stride(from: 1, to: 20, by: 2) {
        early.send(RawFrame.call(stream, Self.put, Self.putRequest))
        let (response, end) = (try early.firstMessage(), try early.firstMessage())
        #expect(response != nil && end == nil)
      }
      withExtendedLifetime(sockets) {}
    }
  }

  /// `Tools/check lab` opens 50,000, or as many as a process may.
  @Test func `an idle connection takes less than 32 KiB`() throws {
    let isLab = ProcessInfo.processInfo.environment["ASSAY_PEERS"] == "lab"
    let count = min(isLab ? 50_000 : 1_000, ThisProcess.raiseDescriptorLimit() - 800)
    try survives(byteCountMax: 2 << 20 + count * 32 << 10) {
      let sockets = try (0..<count).map { number in
        // One address has too few ports.
        let socket = try BlockingSocket(url, source: UInt32(2 + number % 50))
        socket.send(RawFrame.greeting)
        return socket
      }
      let servedCount = try sockets.count { try $0.receive(9).count == 9 }
      #expect(servedCount == count)
      try cluster.call(0, "kv/put", #"{"key":"YQ=="}"#)
      withExtendedLifetime(sockets) {}
    }
  }

  @Test func `a name that is too long for the database does not reach the log`() throws {
    let longest = String(repeating: "n", count: 32_768)
    try survives {
      for method in ["auth/role/add", "auth/user/add"] {
        try cluster.call(0, method, #"{"name":"\#(longest)"}"#)
        let request = HTTPRequest("POST", "/v3/" + method)
        let refusal = try cluster.send(request, to: url, #"{"name":"\#(longest)n"}"#)
        #expect(refusal.text.contains("etcdserver: request is too large"))
      }
    }
  }

  @Test func `large reads wait until their client takes the earlier responses`() throws {
    try survives(byteCountMax: 64 << 20) {
      let value = String(repeating: "YWFh", count: 200_000)
      try cluster.call(0, "kv/put", #"{"key":"aw==","value":"\#(value)"}"#)
      let gets = (0..<200).flatMap {
        RawFrame.call(2 * $0 + 1, "/etcdserverpb.KV/Range", [10, 1, 107])
      }
      let socket = try connect(RawFrame.greeting + gets)
      // Reads are answered in order.
      for _ in 0..<2 { try cluster.call(0, "kv/range", #"{"key":"YQ=="}"#) }
      let wide: [UInt8] = [0x40, 0, 0, 0]
      socket.send(RawFrame.settings.bytes(0, [0, 4] + wide) + RawFrame.windowUpdate.bytes(0, wide))
      var byteCount = 0
      for _ in 0..<200 {
        while let piece = try socket.firstMessage() { byteCount += piece.count + 5 }
      }
      #expect(byteCount > 200 * 600_000)
    }
  }
}
