import EtcdMessages
import Foundation
import Networking
import ProtoWire
import TestRunning
import Testing

/// A server that gets SIGTERM finishes what it has begun.
@Suite(.deadline, .serialized)
struct GracefulStopTests {
  private let cluster: ServerCluster
  private let socket: BlockingSocket
  private let start: ContinuousClock.Instant

  init() throws {
    cluster = try ServerCluster(1)
    try cluster.startAll()
    socket = try BlockingSocket(cluster.members[0].clientURL)
    start = .now
  }

  /// Whether the test was so slow that the server may have reached its request timeout.
  private var isLate: Bool { start.duration(to: .now) > .seconds(7) }

  /// Begins the stop, and gives a server that does not wait the time to exit.
  private func stop() throws {
    try cluster.beginToStop(0)
    let end = ContinuousClock.now + .milliseconds(300)
    try cluster.wait("some time has passed") { ContinuousClock.now > end }
  }

  @Test func `a leader without a connected peer does not wait for a successor`() throws {
    let pair = try ServerCluster(2)
    try pair.startAll()
    let leader = try pair.leader()
    let earlierCount = try pair.log(leader).count
    func log() throws -> Substring { try pair.log(leader).dropFirst(earlierCount) }
    pair.signal(1 - leader, SIGKILL)
    try pair.wait("the leader has lost its peer") { try log().contains("peer became inactive") }
    pair.signal(leader, SIGTERM)
    // On a busy machine, the leader may step down before it gets the signal.
    let hasSteppedDown = try pair.log(leader).contains("stepped down to follower")
    #expect(try log().contains("etcdserver: unhealthy cluster") || hasSteppedDown)
  }

  @Test func `a call that is open at a stop is answered`() throws {
    let body = Array(#"{"key":"YQ=="}"#.utf8)
    let fields = "Host: a\r\nExpect: 100-continue\r\nContent-Length: \(body.count)\r\n"
    socket.send(Array("POST /v3/kv/put HTTP/1.1\r\n\(fields)\r\n".utf8))
    try #require(socket.receive(12) == Array("HTTP/1.1 100".utf8))
    try stop()
    socket.send(body)
    let response = String(decoding: try socket.receive(.max), as: UTF8.self)
    #expect(response.jsonValue("revision") == "2" || isLate)
    #expect(try cluster.waitForExit(0) == 143)
  }

  @Test func `a response that the client has not read at a stop arrives in full`() throws {
    let value = String(repeating: "eHh4", count: 200_000)
    try cluster.call(0, "kv/put", #"{"key":"YQ==","value":"\#(value)"}"#)
    let range = RangeRequest.with { $0.key = [97] }.encoded(as: .google)
    socket.send(RawFrame.greeting + RawFrame.call(1, "/etcdserverpb.KV/Range", range))
    // Flow control holds back all but the first 64 KiB.
    let first = try #require(try socket.firstMessage())
    try stop()
    socket.send([0, 1].flatMap { RawFrame.windowUpdate.bytes($0, [1, 0, 0, 0]) })
    #expect(try first.count + socket.receive(.max).count > 600_000 || isLate)
    #expect(try cluster.waitForExit(0) == 143)
  }
}
