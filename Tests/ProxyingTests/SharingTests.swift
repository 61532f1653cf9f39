import ClientDriver
import ClientEngine
import EtcdMessages
import PropertyTesting
import ProtoWire
import TestRunning
import Testing

@testable import Proxying

@Suite(.deadline)
struct SharingTests {
  /// A watcher of all keys that keeps what it gets.
  private final class Watcher {
    var events: [Event] = []
    var end: WatchOutcome?
    let start: Int64
    var request = WatchCreateRequest.everything
    lazy var receiver = WatchBroadcasts.Receiver(request, after: start, as: .token(nil)) {
      if case .events(let new, _) = $0 { self.events += new } else { self.end = $0 }
    }

    init(after revision: Int64) { start = revision }

    var revisions: [Int64] { events.map { $0.kv?.modRevision ?? 0 } }
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `watchers that join and leave at any revision miss nothing, and end in one broadcast`(
    seed: UInt64
  ) throws {
    let network = try SimulatedNetwork(seed: seed)
    let (dice, writer) = (network.dice, network.client())
    let broadcasts = WatchBroadcasts(network.client())
    var watchers: [Watcher] = []
    for step in 1...50 {
      if step % 20 == 0 { try network.disturb() }
      writer.call(PutRequest("a")) { _ in }
      watchers.append(Watcher(after: Int64(dice.int(in: 1...step + 5))))
      for _ in 0..<2 { broadcasts.add(dice.element(of: watchers).receiver) }
      broadcasts.remove(dice.element(of: watchers).receiver)
      network.pass(Int64(dice.int(in: 0...80)))
    }
    try network.heal()
    for watcher in watchers { broadcasts.add(watcher.receiver) }
    network.pass(8_000)
    while try network.call(PutRequest("a"), writer).header?.revision != 60 {}
    network.pass(500)
    for watcher in watchers { #expect(watcher.revisions == Array(watcher.start + 1...60)) }
    #expect(network.watchCount == 1 && broadcasts.savedWatchCount == 49)
    for watcher in watchers { broadcasts.remove(watcher.receiver) }
    #expect(network.watchCount == 0)
  }

  @Test func `each watcher of a broadcast has its own filters and previous pairs`() throws {
    let network = try SimulatedNetwork(members: 1)
    let broadcasts = WatchBroadcasts(network.client())
    let (plain, choosy) = (Watcher(after: 1), Watcher(after: 1))
    (choosy.request.filters, choosy.request.prevKV) = ([.noPut], true)
    for watcher in [plain, choosy] { broadcasts.add(watcher.receiver) }
    try network.apply(.put(PutRequest("a")))
    try network.apply(.deleteRange(.with { $0.key = [0x61] }))
    network.pass(500)
    #expect(plain.events.map(\.prevKV) == [nil, nil] && network.count(of: "Watch") == 1)
    #expect(choosy.events.map(\.prevKV?.modRevision) == [2])
  }

  @Test func `a compaction ends only the watchers that need what it has taken`() throws {
    let network = try SimulatedNetwork(members: 1)
    let broadcasts = WatchBroadcasts(network.client())
    for _ in 2...6 { try network.apply(.put(PutRequest("a"))) }
    try network.apply(.compaction(.with { $0.revision = 4 }))
    let (old, recent) = (Watcher(after: 1), Watcher(after: 4))
    for watcher in [old, recent] { broadcasts.add(watcher.receiver) }
    network.pass(1_000)
    #expect(old.end == .compacted(4) && recent.end == nil && recent.revisions == [5, 6])
  }

  @Test func `a watch from a compacted revision does not end a quiet one of the same key`() throws {
    let network = try SimulatedNetwork(members: 1)
    let broadcasts = WatchBroadcasts(network.client())
    let (quiet, stale) = (Watcher(after: 1), Watcher(after: 0))
    for watcher in [quiet, stale] { (watcher.request.key, watcher.request.rangeEnd) = ([0x71], []) }
    broadcasts.add(quiet.receiver)
    network.pass(200)
    for _ in 2...5 { try network.apply(.put(PutRequest("other"))) }
    try network.apply(.compaction(.with { $0.revision = 5 }))
    broadcasts.add(stale.receiver)
    network.pass(500)
    try network.apply(.put(PutRequest("q")))
    network.pass(200)
    #expect(stale.end == .compacted(5) && quiet.revisions == [6])
  }

  @Test func `clients that renew one lease share a renewal that was sent after they asked`() throws
  {
    let network = try SimulatedNetwork(members: 1)
    let renewals = SharedRenewals(network.client())
    try network.apply(.leaseGrant(.with { ($0.id, $0.ttl) = (7, 60) }))
    var counts: [Int] = []
    for _ in 0..<100 {
      renewals.renew(7, as: .token(nil)) { result in
        #expect(result.map(\.ttl) == .success(60))
        counts.append(network.count(of: "LeaseKeepAlive"))
      }
    }
    network.pass(5_000)
    #expect(counts == [1] + repeatElement(2, count: 99) && network.count(of: "LeaseKeepAlive") == 2)
  }
}
