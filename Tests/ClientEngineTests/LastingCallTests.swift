import ClientDriver
import ClientEngine
import EtcdMember
import EtcdMessages
import GRPCFormat
import MemberDriver
import PropertyTesting
import ProtoWire
import SchemaFormat
import TestRunning
import Testing
import WatchCore

@Suite(.deadline)
struct LastingCallTests {
  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `under faults a watch gets each revision once, whole and in order`(seed: UInt64) throws {
    // Each response is cut into fragments, between which a connection may break.
    let network = try SimulatedNetwork(seed: seed) {
      ($0.watch.fragmentByteCount, $0.watchProgressMilliseconds) = (50, 200)
    }
    let (reader, writer) = (network.client(), network.client())
    var batches: [[Int64]] = []
    let watch = reader.watch(.everything) {
      if case .events(let events, _) = $0 { batches.append(events.map { $0.kv?.modRevision ?? 0 }) }
    }
    network.pass(100)
    let txn = TxnRequest.with {
      $0.success = ["a", "b", "c"].map { RequestOp(.put(PutRequest($0))) }
    }
    for number in 0..<60 {
      if number % 15 == 0 { try network.disturb() }
      watch.setPaused(network.dice.oneIn(5))
      writer.call(txn) { _ in }
      network.pass(150)
    }
    try network.heal()
    watch.setPaused(false)
    network.pass(10_000)
    let last = try #require(network.call(RangeRequest.everything, writer).header?.revision)
    #expect(batches.flatMap(\.self) == (2...last).flatMap { [$0, $0, $0] })
    #expect(batches.allSatisfy { $0.count % 3 == 0 } && network.count(of: "Watch") > 1)
  }

  @Test func `a quiet watch resumes after compactions of other keys`() throws {
    let network = try SimulatedNetwork(members: 1) { $0.watchProgressMilliseconds = 200 }
    var news: [WatchOutcome] = []
    _ = network.client().watch(.with { $0.key = [0x61] }) { news.append($0) }
    network.pass(100)
    for _ in 2...5 { try network.apply(.put(PutRequest("other"))) }
    network.pass(1_000)
    try network.apply(.compaction(.with { $0.revision = 5 }))
    network.breakConnections()
    try network.apply(.put(PutRequest("a")))
    network.pass(1_000)
    #expect(news.map { "\($0)".prefix(6) } == ["create", "events"])
  }

  /// etcd#18089.
  @Test func `a watch is told if a compaction has taken a deletion from it`() throws {
    let network = try SimulatedNetwork(members: 1) {
      $0.release = SemanticVersion(major: 3, minor: 5, patch: 1)
    }
    var last: WatchOutcome?
    try network.apply(.put(PutRequest("a")))
    _ = network.client().watch(.everything) { last = $0 }
    network.pass(100)
    network.breakConnections()
    try network.apply(.deleteRange(.with { $0.key = [0x61] }))
    try network.apply(.compaction(.with { ($0.revision, $0.physical) = (3, true) }))
    network.pass(1_000)
    #expect(last == .compacted(3) && network.watchCount == 0)
  }

  @Test func `a lease is renewed after a third of its TTL, and given up before it expires`() throws
  {
    let network = try SimulatedNetwork()
    let client = network.client()
    let lease = try network.call(LeaseGrantRequest.with { $0.ttl = 9 }, client).id
    var isLost = false
    _ = client.keepAlive(lease) { if case .failure = $0 { isLost = true } }
    network.pass(10_000)
    #expect(network.count(of: "LeaseKeepAlive") == 4)
    try network.stop(try #require(network.group.leader))
    network.pass(20_000)
    #expect(!isLost)

    network.isDown = true
    network.pass(9_000) { isLost }
    #expect(isLost)
    try network.apply(.put(PutRequest("a", lease: lease)))
    // The answer to one more renewal may have been lost.
    network.pass(4_000)
    #expect(throws: ClientError.self) { try network.apply(.put(PutRequest("a", lease: lease))) }
  }

  @Test(arguments: 1...6 as ClosedRange<UInt64>)
  func `under faults a lock has one holder at a time, with rising revisions`(seed: UInt64) throws {
    let network = try SimulatedNetwork(seed: seed)
    var holders: Set<Int> = []
    var revisions: [Int64] = []
    func contend(_ number: Int, _ client: ClientCore) {
      var claim: (any Cancellable)?
      func release() {
        guard claim.take()?.cancel() != nil else { return }
        holders.remove(number)
        contend(number, client)
      }
      claim = client.claim([0x6c], value: [], ttl: 4) { result in
        guard case .success(let key) = result else { return release() }
        #expect(holders.isEmpty && key.rev > revisions.last ?? 0)
        holders.insert(number)
        revisions.append(key.rev)
        network.after(milliseconds: Int64(network.dice.int(in: 10...900)), release)
      }
    }
    for number in 0..<3 { contend(number, network.client()) }
    for _ in 0..<6 {
      try network.disturb()
      network.pass(3_000)
    }
    try network.heal()
    let count = revisions.count
    network.pass(60_000) { revisions.count > count + 3 }
    #expect(revisions.count > count + 3)
  }

  @Test func `the holder of a lock learns that its key was deleted`() throws {
    let network = try SimulatedNetwork(members: 1)
    var results: [Result<Int64, RPCError>] = []
    _ = network.client().claim([0x6c], value: [], ttl: 60) { results.append($0.map(\.rev)) }
    network.pass(500)
    try network.apply(.deleteRange(.with { ($0.key, $0.rangeEnd) = ([0], [0]) }))
    network.pass(500)
    #expect(results == [.success(2), .failure(.claimLost)])
    #expect(try network.group.ask(0, .leases) == .leases([]))
  }
}
