import ClientDriver
import ClientEngine
import EtcdMember
import EtcdMessages
import GRPCFormat
import MemberDriver
import ProtoWire
import TestRunning
import Testing

@Suite(.deadline)
struct CallTests {
  @Test func `calls go to the endpoints in turn`() throws {
    let network = try SimulatedNetwork()
    let client = network.client()
    for _ in 0..<6 { try network.call(RangeRequest.everything, client) }
    #expect(network.calls.map(\.member) == [1, 2, 0, 1, 2, 0])
  }

  @Test func `an endpoint that has failed is avoided for a while`() throws {
    let network = try SimulatedNetwork()
    let (client, follower) = (network.client(), try #require(network.group.follower))
    func readNineTimes() throws -> Int {
      for _ in 0..<9 { try network.call(RangeRequest.everything, client) }
      return network.calls.count { $0.member == follower }
    }
    network.group.setCut(follower, true)
    #expect(try readNineTimes() == 1)
    try network.heal()
    network.pass(3_000)
    #expect(try readNineTimes() == 4)
  }

  @Test func `a read is repeated when its answer is lost, a write is not`() throws {
    let network = try SimulatedNetwork()
    let client = network.client()
    network.losesResponse = { [unowned network] in network.count(of: $0) < 3 }
    let failure = #expect(throws: CallFailure.self) { try network.call(PutRequest("a"), client) }
    #expect(failure?.isUncertain == true)
    #expect(try network.call(RangeRequest.everything, client).kvs.map(\.version) == [1])
    #expect(network.count(of: "Put") == 1 && network.count(of: "Range") == 3)
  }

  @Test func `a write waits for a connection, and fails for certain if there is none`() throws {
    let network = try SimulatedNetwork(members: 1)
    network.isDown = true
    let client = network.client()
    let failure = try #require(throws: CallFailure.self) {
      try network.call(PutRequest("a"), client)
    }
    #expect(!failure.isUncertain && failure.error.message.hasSuffix("connection to m1 is broken"))
    let pauses = zip(network.dialTimes.dropFirst(), network.dialTimes).map { $0 - $1 }
    #expect(pauses[0] < 100 && pauses.suffix(5).allSatisfy { 2_000...2_500 ~= $0 })

    network.after(milliseconds: 500) { network.isDown = false }
    try network.call(PutRequest("b"), client)
    #expect(try network.call(RangeRequest.everything, client).kvs.map(\.key) == [Array("b".utf8)])
  }

  @Test func `a canceled call and a request above the limit are never sent`() throws {
    let network = try SimulatedNetwork(members: 1)
    network.isDown = true
    let client = network.client { $0.requestByteCountMax = 10 }
    client.call(PutRequest("a")) { _ in Issue.record("a canceled call has ended") }.cancel()
    network.isDown = false
    network.pass(1_000)
    let failure = #expect(throws: CallFailure.self) {
      try network.call(PutRequest("a", "too long"), client)
    }
    #expect(failure?.error.code == .resourceExhausted && failure?.isUncertain == false)
    #expect(network.calls.isEmpty)
  }

  /// Puts keys under faults, and returns the calls that this took.
  @discardableResult
  private func checkWrites(seed: UInt64) throws -> String {
    let network = try SimulatedNetwork(seed: seed)
    let client = network.client()
    var allowed: [[UInt8]: [Int64]] = [:]
    for number in 0..<80 {
      if number % 16 == 0 { try network.disturb() }
      let put = PutRequest("k\(number)")
      client.call(put) { result in
        allowed[put.key] =
          if case .failure(let failure) = result { failure.isUncertain ? [0, 1] : [0] } else { [1] }
      }
      network.pass(100)
    }
    try network.heal()
    network.pass(30_000) { allowed.count == 80 }
    let pairs = try network.call(RangeRequest.everything, client).kvs
    #expect(allowed.count == 80)
    for (key, versions) in allowed {
      #expect(versions.contains(pairs.first { $0.key == key }?.version ?? 0))
    }
    return "\(network.calls)"
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `under faults a write happens at most once, and as its result says`(seed: UInt64) throws {
    try checkWrites(seed: seed)
  }

  @Test func `the same events give the same calls`() throws {
    #expect(try checkWrites(seed: 9) == checkWrites(seed: 9))
  }

  @Test func `a client gets a token when one is needed, and a new one when it has expired`() throws
  {
    let network = try SimulatedNetwork(members: 1) { $0.tokenMilliseconds = 2_000 }
    let client = network.client { $0.user = ("root", "secret") }
    try network.call(PutRequest("a"), client)
    try network.apply(.authUserAdd(.with { ($0.name, $0.password) = ("root", "secret") }))
    try network.apply(.authUserGrantRole(.with { ($0.user, $0.role) = ("root", "root") }))
    try network.apply(.authEnable(AuthEnableRequest()))
    for loginCount in 2...3 {
      for _ in 0..<10 { client.call(PutRequest("a")) { _ in } }
      network.pass(5_000)
      #expect(network.count(of: "Authenticate") == loginCount)
    }
    var news: [WatchOutcome] = []
    _ = client.watch(.everything) { news.append($0) }
    network.pass(500)
    #expect(news.map { "\($0)".prefix(7) } == ["created"])
    #expect(try network.call(RangeRequest.everything, client).kvs.map(\.version) == [21])

    let stranger = network.client { $0.user = ("root", "wrong") }
    let failure = #expect(throws: CallFailure.self) { try network.call(PutRequest("a"), stranger) }
    #expect(failure?.error.message.contains("authentication failed") == true)
  }

  @Test func `endpoints follow the member list`() throws {
    let network = try SimulatedNetwork()
    let client = network.client { $0.syncMilliseconds = 1_000 }
    client.endpoints = ["m1"]
    network.pass(1_200)
    #expect(client.endpoints.sorted() == ["m1", "m2", "m3"])
    try network.stop(0)
    try network.call(RangeRequest.everything, client)
  }

  @Test func `a client in a namespace sees and deletes only its own keys`() throws {
    let network = try SimulatedNetwork(members: 1)
    let (outside, inside) = (network.client(), network.client { $0.namespace = Namespace([0x6e]) })
    for key in ["m", "o"] { try network.call(PutRequest(key), outside) }
    try network.call(PutRequest("a"), inside)
    #expect(try network.call(RangeRequest.everything, inside).kvs.map(\.key) == [[0x61]])
    #expect(try network.call(RangeRequest.everything, outside).kvs[1].key == [0x6e, 0x61])
    let delete = RequestOp(.deleteRange(.with { ($0.key, $0.rangeEnd) = ([0], [0]) }))
    let nested = RequestOp(.txn(.with { $0.success = [delete] }))
    try network.call(TxnRequest.with { $0.success = [nested] }, inside)
    #expect(try network.call(RangeRequest.everything, outside).kvs.map(\.key) == [[0x6d], [0x6f]])
  }
}
