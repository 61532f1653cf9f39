import Applying
import ClientAPI
import EtcdMember
import EtcdMessages
import MemberRunning
import Networking
import ProtoWire
import TestRunning
import Testing

@Suite(.deadline)
struct WatchTests {
  private func watch(_ key: String, from revision: Int64 = 0) -> WatchRequest {
    .with {
      $0.request = .create(
        .with { ($0.key, $0.startRevision) = (Array(key.utf8), revision) }
      )
    }
  }

  @Test func `a watcher gets what happens to its key`() throws {
    let member = try ServedMember()
    let stream = member.open("/etcdserverpb.Watch/Watch")
    stream.send(watch("a"))
    try member.put("b", "0")
    try member.put("a", "1")
    var responses: [WatchResponse] = []
    try member.wait {
      responses = (try? stream.responses()) ?? []
      return responses.count == 2
    }
    #expect(responses.map(\.created) == [true, false])
    #expect(responses.last?.events.map(\.kv?.value) == [Array("1".utf8)])
    #expect(responses.last?.header?.memberID == member.runner.member.id)
    stream.end()
    #expect(!stream.isFinished, "a client that only listens has closed its half")
    stream.cancel()
    try member.put("a", "2")
  }

  @Test func `a client that does not read stops only its own stream`() throws {
    let member = try ServedMember()
    let slow = member.open("/etcdserverpb.Watch/Watch")
    let quick = member.open("/etcdserverpb.Watch/Watch")
    for stream in [slow, quick] { stream.send(watch("a")) }
    slow.isReading = false
    let value = String(repeating: "x", count: 100_000)
    for _ in 0..<20 { try member.put("a", value) }
    try member.wait { quick.body.count > 20 * value.count }
    #expect(slow.unsentByteCount < 5 * value.count)
    slow.isReading = true
    slow.read()
    try member.wait { slow.body.count > 20 * value.count }
    let responses: [WatchResponse] = try slow.responses()
    #expect(responses.flatMap(\.events).compactMap(\.kv?.version) == Array(1...20))
  }

  @Test func `a watch is judged only when the entry that its token names is applied`() throws {
    let member = try ServedMember()
    try member.enableAuth()
    let token = "unknown.\(member.runner.member.machine.appliedIndex + 3)"
    let stream = member.open("/etcdserverpb.Watch/Watch", [HTTPField("token", token)])
    stream.send(watch("a"))
    for count in 0..<4 {
      if count == 1 { #expect(stream.body.isEmpty) }
      _ = try member.error("etcdserverpb.KV/Put", PutRequest.with { $0.key = [1] })
    }
    let responses: [WatchResponse] = try stream.responses()
    #expect(responses.map(\.canceled) == [true])
  }

  @Test func `an observer of an election that does not read is paused`() throws {
    let member = try ServedMember()
    try member.put("n/1", "")
    let observer = member.open("/v3electionpb.Election/Observe")
    observer.send(LeaderRequest.with { $0.name = [110] })
    try member.wait { !observer.body.isEmpty }
    observer.isReading = false
    for _ in 0..<20 { try member.put("n/1", String(repeating: "x", count: 100_000)) }
    #expect(observer.unsentByteCount < 500_000)
    observer.isReading = true
    observer.read()
    try member.wait { observer.body.count > 2_000_000 }
  }

  @Test func `a JSON watch that was queued still waits for the entry of its token`() throws {
    var options = ClientAPIOptions()
    options.jsonCallCountMax = 1
    let member = try ServedMember(options)
    try member.enableAuth()
    let token = HTTPField("authorization", "a.\(member.runner.member.machine.appliedIndex + 1)")
    let first = TestCall(member.api, HTTPRequest("POST", "/v3/watch"))
    let queued = TestCall(member.api, HTTPRequest("POST", "/v3/watch", fields: [token]))
    queued.send(Array(#"{"create_request":{"key":"YQ=="}}"#.utf8))
    first.cancel()
    #expect(queued.body.isEmpty)
    _ = try member.error("etcdserverpb.KV/Put", PutRequest.with { $0.key = [1] })
    try member.wait { !queued.body.isEmpty }
  }

  @Test func `a stream whose client does not read takes no more requests`() throws {
    let member = try ServedMember()
    let stream = member.open("/etcdserverpb.Watch/Watch")
    stream.isReading = false
    stream.send(watch("a"))
    try member.put("a", String(repeating: "x", count: 300_000))
    try member.wait { stream.unsentByteCount > 300_000 }
    stream.send(watch("b"))
    #expect(stream.isPaused)
    stream.read()
    #expect(!stream.isPaused)
  }
}
