import Applying
import AuthCore
import Environment
import EtcdMember
import EtcdMessages
import LeaseCore
import MemberDriver
import ProtoWire
import TestRunning
import Testing
import WALStore
import WatchCore

@Suite("Many leases, watchers and requests", .deadline)
struct LoadTests {
  private func member(_ change: (inout MemberOptions) -> Void = { _ in }) throws -> LoneMember {
    try LoneMember(in: InMemoryFileSystem(), "") {
      $0.segmentByteCount = 64 << 10
      change(&$0)
    }
  }

  private func watch(from revision: Int64 = 0) -> WatchRequest {
    .with { $0.request = .create(.with { ($0.key, $0.startRevision) = ([107], revision) }) }
  }

  /// Reads what a stream has, and returns the revisions of its events.
  private func revisions(_ lone: LoneMember, _ stream: StreamID) -> [Int64] {
    var events: [Event] = []
    while let next = lone.member.nextWatchResponse(on: stream) { events += next.flatMap(\.events) }
    return events.compactMap(\.kv?.modRevision)
  }

  @Test func `a follower that does not answer has at most 32 MiB in flight`() throws {
    let group = try MemberGroup(2)
    let leader = try #require(group.leader)
    group.losesAppends = true
    let put = PutRequest.with { ($0.key, $0.value) = ([1], Array(repeating: 1, count: 1 << 20)) }
    for _ in 0..<35 { _ = group.send(leader, .request(.put(put))) }
    #expect(group.sentByteCount >> 20 == 32)
  }

  @Test func `500 expired leases are revoked in each half of a second`() throws {
    let lone = try member()
    for _ in 0..<700 { _ = try lone.ask(.request(.leaseGrant(.with { $0.ttl = 2 }))) }
    var counts: Set<Int> = []
    for _ in 0..<6 {
      lone.pass(500)
      counts.insert(lone.member.machine.leases.lessor.leases.count)
    }
    #expect(counts == [700, 200, 0])
  }

  @Test func `all watchers of a stream get an event at once, even if its buffer is smaller`() throws
  {
    let lone = try member()
    let stream = lone.member.openWatchStream()
    for _ in 0..<300 { lone.member.handle(watch(), on: stream) }
    try lone.put("k", "v")
    #expect(revisions(lone, stream) == Array(repeating: 2, count: 300))
  }

  @Test func `watchers catch up in short passes, which later ones cannot hold up`() throws {
    let lone = try member { $0.watch.passCostMax = 10_000 }
    for _ in 0..<100 { try lone.put("k", "v") }
    let (first, others) = (lone.member.openWatchStream(), lone.member.openWatchStream())
    lone.member.handle(watch(from: 1), on: first)
    var received = revisions(lone, first)
    #expect((1...10).contains(received.count))
    for _ in 0..<20 { lone.member.handle(watch(from: 1), on: others) }
    #expect(revisions(lone, first).isEmpty && revisions(lone, others).isEmpty)
    for _ in 0..<12 {
      lone.member.handle(watch(from: 1), on: others)
      lone.pass(1)
      received += revisions(lone, first)
    }
    #expect(received == Array(2...101))
    var count = 0
    for _ in 0..<200 {
      lone.pass(1)
      count += revisions(lone, others).count
    }
    #expect(count == 32 * 100)
  }

  @Test func `history is read only as fast as its watcher takes it`() throws {
    let lone = try member { ($0.watch.passCostMax, $0.watch.bufferByteCount) = (1, 300) }
    for _ in 0..<10 { try lone.put("k", String(repeating: "v", count: 100)) }
    let stream = lone.member.openWatchStream()
    lone.member.handle(watch(from: 1), on: stream)
    lone.pass(1_000)
    #expect(revisions(lone, stream) == [2, 3, 4])
    lone.pass(10)
    #expect(revisions(lone, stream) == [5, 6, 7])
  }

  @Test(
    arguments: [
      .range(.with { ($0.key, $0.rangeEnd, $0.limit, $0.minModRevision) = ([0], [0], 1, 99) }),
      .txn(
        .with { $0.compare = [.with { ($0.key, $0.rangeEnd, $0.target) = ([0], [0], .value) }] }
      ),
    ] as [InternalRaftRequest.Request]
  )
  func `a read with a small answer is charged for all that it reads`(
    request: InternalRaftRequest.Request
  ) throws {
    let lone = try member { $0.foregroundRowCountMax = 10_000 }
    for key in ["a", "b"] { try lone.put(key, String(repeating: "v", count: 700_000)) }
    let (first, second) = (lone.send(.request(request)), lone.send(.request(request)))
    #expect(try lone.answer(to: first)?.get() != nil && lone.answer(to: second) == nil)
    lone.pass(1)
    #expect(try lone.answer(to: second)?.get() != nil)
  }

  @Test func `no password is hashed for a client that may not set it`() throws {
    let lone = try member { $0.hasher = PlainHasher() }
    try lone.enableAuth(users: ["ann"])
    lone.holdsPasswords = true
    let add = ClientRequest.request(.authUserAdd(.with { ($0.name, $0.password) = ("bob", "p") }))
    #expect(throws: ClientError.refused(.auth(.userEmpty))) { try lone.ask(add) }
    #expect(throws: ClientError.refused(.auth(.permissionDenied))) {
      try lone.ask(add, Credentials(commonName: "ann"))
    }
  }

  @Test func `a write that times out without a leader is never proposed`() throws {
    let group = try MemberGroup(3) { $0.segmentByteCount = 64 << 10 }
    group.setCut(0, true)
    group.pass(5_000)
    #expect(throws: ClientError.timeout) {
      try group.ask(0, .request(.put(.with { $0.key = [1] })))
    }
    group.setCut(0, false)
    group.pass(5_000)
    try group.put("k", "v")
    #expect(group.members.map { $0?.machine.revision } == [2, 2, 2])
  }

  @Test(arguments: [5, 60])
  func `a periodic compaction runs once a period, and keeps the revisions of one`(seconds: Int64)
    throws
  {
    let lone = try member { $0.autoCompaction = .periodic(milliseconds: seconds * 1_000) }
    var compacted: Set<Int64> = []
    for step in 0..<50 {
      try lone.put("k", "v")
      lone.pass(seconds * 100)
      guard step >= 20 else { continue }
      let machine = lone.member.machine
      #expect((10...20).contains(machine.revision - machine.compactRevision))
      compacted.insert(machine.compactRevision)
    }
    #expect((3...4).contains(compacted.count))
  }

  @Test func `the log is kept for 30 seconds after a snapshot was sent`() throws {
    let lone = try member { ($0.snapshotCount, $0.catchUpEntryCount) = (5, 1) }
    lone.member.snapshotSent(to: 7, isReceived: true)
    for isKept in [true, false] {
      for _ in 0..<20 { try lone.put("k", "v") }
      #expect((lone.member.retainedEntryCount >= 20) == isKept)
      lone.pass(30_000)
    }
  }

  @Test func `watchers take turns if a buffer cannot hold all progress notifications`() throws {
    let lone = try member { ($0.watch.bufferCount, $0.watchProgressMilliseconds) = (2, 1_000) }
    let stream = lone.member.openWatchStream()
    let create = WatchCreateRequest.with { ($0.key, $0.progressNotify) = ([1], true) }
    for _ in 0..<5 { lone.member.handle(.with { $0.request = .create(create) }, on: stream) }
    var notified: [Int64] = []
    for _ in 0..<3 {
      lone.pass(1_000)
      while let next = lone.member.nextWatchResponse(on: stream)?.first {
        if !next.created { notified.append(next.watchID) }
      }
    }
    #expect(notified == [0, 1, 2, 3, 4, 0])
  }

  @Test func `a write is answered after its own sync, during that of the next one`() throws {
    let member = try member().member
    var syncs: [LogSync] = []
    func answered() -> [CallID] {
      member.takeEffects().compactMap { effect in
        if case .sync(let sync) = effect { syncs.append(sync) }
        return if case .answer(let call, .success) = effect { call } else { nil }
      }
    }
    for call in [CallID(1), CallID(2)] {
      member.handle(.request(.put(.with { $0.key = [1] })), call)
    }
    for expected in [[], [CallID(1)]] {
      member.syncBegan()
      #expect(answered() == expected && member.isWaitingForSync)
      let sync = syncs.popLast()
      member.syncEnded(try #require(sync).run())
    }
    #expect(answered() == [CallID(2)])
  }
}
