import Applying
import AuthCore
import BackendStore
import ClusterState
import Environment
import EtcdMessages
import LeaseCore
import MVCCStore
import MemberDriver
import ProtoWire
import RaftCore
import SchemaFormat
import TestRunning
import Testing
import WALStore
import WatchCore

@testable import EtcdMember

private let keys = ["d", "a", "f", "c", "b", "e", "a", "f"]
private let all = RangeRequest.with { ($0.key, $0.rangeEnd) = ([0], [0]) }
private let allKeys = DeleteRangeRequest.with {
  ($0.key, $0.rangeEnd, $0.prevKV) = ([0], [0], true)
}
private let readAll = ClientRequest.request(.range(all))
private let deleteAll = ClientRequest.request(.deleteRange(allKeys))
private let slowWrite = ClientRequest.request(.txn(txn(.range(all), .put(.with { $0.key = [1] }))))
private let readOne = ClientRequest.request(.range(.with { $0.key = [97] }))
private let put = ClientRequest.request(.put(.with { $0.key = [122] }))
private let grant = ClientRequest.request(.leaseGrant(.with { ($0.id, $0.ttl) = (1, 3) }))

/// A member with six keys; more than `rowCountMax` of them are many.
private func member(rowCountMax: Int = 2, commitMilliseconds: Int64 = 100) throws -> LoneMember {
  let lone = try LoneMember(in: InMemoryFileSystem(), "") {
    ($0.segmentByteCount, $0.watch.fragmentByteCount) = (64 << 10, 100)
    ($0.foregroundRowCountMax, $0.backgroundReadCountMax) = (rowCountMax, 2)
    $0.commitMilliseconds = commitMilliseconds
  }
  for (number, key) in keys.enumerated() { try lone.put(key, "\(number * 3 % 5)") }
  return lone
}

private func txn(_ operations: RequestOp.Request...) -> TxnRequest {
  .with { $0.success = operations.map { RequestOp($0) } }
}

extension LoneMember {
  fileprivate func body(of call: CallID) throws -> ClientAnswer.Body? {
    try answer(to: call)?.get().body
  }

  /// Watches all keys, with previous pairs and fragments.
  fileprivate func watchAll() -> StreamID {
    let stream = member.openWatchStream()
    let create = WatchCreateRequest.with {
      ($0.key, $0.rangeEnd, $0.prevKV, $0.fragment) = ([0], [0], true, true)
    }
    member.handle(.with { $0.request = .create(create) }, on: stream)
    _ = responses()
    return stream
  }

  /// Reads the streams that the member reports as ready, as a server does.
  fileprivate func responses() -> [WatchResponse] {
    var responses: [WatchResponse] = []
    for stream in member.takeReadyWatchStreams() {
      while let next = member.nextWatchResponse(on: stream) { responses += next }
    }
    pass(0)
    return responses
  }
}

@Suite("Large reads", .deadline)
struct LargeReadTests {
  @Test(arguments: [0, 2, 100])
  func `a range has the same response wherever its rows are read`(rowCountMax: Int) throws {
    let lone = try member(rowCountMax: rowCountMax)
    for target in [SortTarget.key, .version, .create, .mod, .value] {
      for order in [EtcdMessages.SortOrder.none, .ascend, .descend] {
        for bits in 0..<32 as Range<Int64> {
          var range = all
          (range.sortTarget, range.sortOrder) = (target, order)
          (range.keysOnly, range.countOnly) = (bits & 1 != 0, bits & 2 != 0)
          (range.limit, range.revision, range.minModRevision) = (
            bits & 4, bits & 8, (bits & 16) / 4
          )
          let (store, both) = (lone.member.machine.store, txn(.range(range), .range(all)))
          #expect(try lone.ask(.request(.range(range))) == .applied(.range(store.range(range))))
          #expect(try lone.ask(.request(.txn(both))) == .applied(.txn(store.txn(both))))
        }
      }
    }
  }

  @Test(arguments: [readAll, .request(.txn(txn(.range(all)))), .hashKV(revision: 0)])
  func `a large read delays nobody, and sees the state in which it began`(
    read: ClientRequest
  ) throws {
    let lone = try member()
    let expected = try #require(lone.answer(to: lone.send(read))).get()
    lone.holdsReaders = true
    let call = lone.send(read)
    let compaction = CompactionRequest.with { ($0.revision, $0.physical) = (11, true) }
    for other in [readOne, deleteAll, put, .request(.compaction(compaction)), put, .defragment] {
      _ = try lone.ask(other)
    }
    #expect(lone.answer(to: call) == nil)
    lone.releaseThreads()
    #expect(try lone.answer(to: call)?.get() == expected)
    #expect(lone.member.machine.backend.concurrentReadCount == 0)
  }

  @Test func `only a few large reads run at once, and each is answered and counted once`() throws {
    let lone = try member()
    lone.holdsReaders = true
    let calls = (0..<10).map { _ in lone.send(readAll) }
    #expect(lone.heldWork.count == 2 && lone.member.readTransactionCount == 3)
    #expect(try lone.body(of: lone.send(readOne)) != nil)
    lone.releaseThreads()
    #expect(try calls.compactMap(lone.body).count == 10)
    #expect(lone.member.storeNumbers.counts.ranges == 11)
  }

  @Test func `a waiting read is not carried out if its client is gone`() throws {
    let lone = try member()
    lone.holdsReaders = true
    let calls = (0..<10).map { _ in lone.send(readAll) }
    lone.member.cancelReads { $0 != calls[9] }
    lone.releaseThreads()
    // The first two were running.
    #expect(calls.indices.filter { lone.answer(to: calls[$0]) != nil } == [0, 1, 9])
    #expect(lone.member.storeNumbers.counts.ranges == 3)
  }

  @Test func `a large watch response is prepared elsewhere, and later ones stay behind it`() throws
  {
    let (lone, reference) = (try member(), try member(rowCountMax: 100))
    for one in [lone, reference] {
      one.holdsReaders = true
      _ = (one.watchAll(), try one.ask(deleteAll))
    }
    #expect(lone.responses().isEmpty && lone.heldWork.count == 1)
    for one in [lone, reference] { _ = try one.ask(put) }
    #expect(lone.responses().isEmpty)
    lone.releaseThreads()
    let responses = lone.responses()
    #expect(responses.count > 2 && responses.flatMap(\.events).compactMap(\.prevKV).count == 6)
    #expect(responses == reference.responses())
  }
}

@Suite("The apply thread", .deadline)
struct ApplyThreadTests {
  static let slowRequests: [ClientRequest] = [
    deleteAll, .defragment, .hash, .request(.compaction(.with { $0.revision = 3 })),
    .request(.leaseRevoke(.with { $0.id = 1 })), .request(.txn(txn(.deleteRange(allKeys)))),
    .request(.txn(txn(.txn(txn(.range(all)))))),
    slowWrite,
    .request(
      .txn(
        .with {
          $0.compare = [.with { ($0.key, $0.rangeEnd) = ([0], [0]) }]
          $0.failure = [RequestOp(.put(.with { $0.key = [1] }))]
        }
      )
    ),
  ]

  @Test(arguments: slowRequests)
  func `raft commits further entries during a slow request, and they are applied after it`(
    request: ClientRequest
  ) throws {
    let (lone, reference) = (try member(), try member(rowCountMax: 100))
    for one in [lone, reference] { _ = try one.ask(grant) }
    lone.holdsApplyThread = true
    let requests = [request, put, readAll, .leases]
    let calls = requests.map { lone.send($0) }
    lone.pass(900)
    #expect(lone.heldWork.count == 1 && calls[..<3].allSatisfy { lone.answer(to: $0) == nil })
    #expect(lone.member.summary.committed == lone.member.summary.lastIndex)
    #expect(try lone.body(of: lone.send(.status)) != nil)
    lone.releaseThreads()
    #expect(try calls.map(lone.body) == requests.map { try reference.ask($0) })
  }

  @Test func `requests about few keys are applied without it`() throws {
    let lone = try member()
    lone.holdsApplyThread = true
    let two = DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = ([97], [99]) }
    for request in [
      put, grant, .request(.deleteRange(two)), .request(.txn(txn(.deleteRange(two)))),
    ] {
      #expect(try lone.body(of: lone.send(request)) != nil)
    }
  }

  @Test func `a slow entry needs permission like any other`() throws {
    let lone = try member()
    try lone.enableAuth(users: ["ann"])
    #expect(throws: ClientError.refused(.auth(.permissionDenied))) {
      try lone.ask(deleteAll, Credentials(commonName: "ann"))
    }
    #expect(lone.member.storeNumbers.keyCount == 6)
  }

  @Test(arguments: [deleteAll, .defragment, .hash])
  func `a lease does not expire while its renewals wait for it`(request: ClientRequest) throws {
    let lone = try member()
    _ = try lone.ask(grant)
    lone.holdsApplyThread = true
    _ = (lone.send(request), lone.send(put))
    lone.pass(5_000)
    lone.releaseThreads()
    #expect(try lone.ask(.keepAlive(LeaseID(1))) == .renewed(ttl: 3))
  }

  @Test func `a lease does not expire while its renewals wait for many short tasks`() throws {
    let lone = try member()
    _ = try lone.ask(grant)
    lone.holdsApplyThread = true
    for _ in 0..<20 {
      _ = lone.send(slowWrite)
    }
    for _ in 0..<20 {
      lone.pass(300)
      lone.endHeldWork()
    }
    lone.releaseThreads()
    #expect(try lone.ask(.keepAlive(LeaseID(1))) == .renewed(ttl: 3))
    lone.pass(4_000)
    #expect(try lone.ask(.keepAlive(LeaseID(1))) == .renewed(ttl: 0))
  }

  @Test func `a lease that nobody renews expires even if the backlog never ends`() throws {
    let lone = try member()
    _ = try lone.ask(grant)
    lone.holdsApplyThread = true
    for _ in 0..<3 { _ = lone.send(slowWrite) }
    for _ in 0..<40 {
      _ = lone.send(slowWrite)
      lone.pass(600)
      lone.endHeldWork()
    }
    #expect(lone.member.counts.expiredLeases > 0)
  }

  @Test(arguments: [false, true])
  func `an extension lets a late renewal succeed, unless the revocation was proposed`(
    isProposed: Bool
  ) throws {
    let lone = try member(commitMilliseconds: 60_000)
    lone.pass(100)
    _ = try lone.ask(grant)
    lone.pass(2_300)
    lone.holdsApplyThread = true
    for _ in 0..<3 { _ = lone.send(slowWrite) }
    let renewal = lone.send(.keepAlive(LeaseID(1)))
    _ = lone.send(slowWrite)
    // The lease expires after 700 ms, and the member checks leases when the second entry ends.
    for milliseconds: Int64 in [0, isProposed ? 700 : 600, 200, 400] {
      lone.pass(milliseconds)
      lone.endHeldWork()
    }
    lone.releaseThreads()
    #expect(try lone.body(of: renewal) == .renewed(ttl: isProposed ? 0 : 3))
  }

  @Test func `a stream is no longer postponed once its waiting watcher is canceled`() throws {
    let lone = try member()
    let stream = lone.watchAll()
    try lone.put("a", "new")
    lone.holdsApplyThread = true
    _ = (lone.send(.defragment), lone.responses())
    try #require(lone.member.isPostponed(stream))
    lone.member.handle(.with { $0.request = .cancel(WatchCancelRequest()) }, on: stream)
    #expect(lone.responses().map(\.canceled) == [true] && !lone.member.isPostponed(stream))
  }

  @Test func `a leader that was paused renews leases during a defragmentation`() throws {
    let lone = try member()
    _ = try lone.ask(grant)
    lone.pass(200)
    lone.holdsApplyThread = true
    _ = lone.send(.defragment)
    lone.member.pass(to: lone.member.now.adding(milliseconds: 400))
    #expect(try lone.body(of: lone.send(.keepAlive(LeaseID(1)))) == .renewed(ttl: 3))
  }

  @Test func `a watcher that needs previous pairs gets its event when the store is free`() throws {
    let lone = try member()
    let stream = lone.watchAll()
    try lone.put("a", "new")
    lone.holdsApplyThread = true
    _ = lone.send(.defragment)
    #expect(lone.responses().isEmpty && lone.member.isPostponed(stream))
    #expect(lone.member.pendingEventCount == 1)
    lone.releaseThreads()
    #expect(lone.responses().flatMap(\.events).map(\.prevKV?.version) == [2])
    #expect(!lone.member.isPostponed(stream))
  }

  @Test func `a stop waits for other threads, answers everybody, and loses no entry`() throws {
    let lone = try member()
    (lone.holdsApplyThread, lone.holdsReaders) = (true, true)
    let calls = [readAll, readAll, readAll, deleteAll, put, .defragment].map { lone.send($0) }
    try lone.restart()
    #expect(calls.compactMap(lone.answer).count == 6)
    #expect(lone.member.storeNumbers.keyCount == 1)
  }

  @Test func `a cluster keeps its leader and serves writes while that defragments`() throws {
    let group = try MemberGroup(3) { ($0.segmentByteCount, $0.snapshotCount) = (64 << 10, 5) }
    let (leader, follower) = (try #require(group.leader), try #require(group.follower))
    group.slowAppliers = [leader]
    let call = group.send(leader, .defragment)
    for _ in 0..<20 {
      _ = (try group.ask(follower, put), try group.ask(follower, readAll))
      group.pass(1_000)
    }
    #expect(group.leader == leader && group.members[leader]?.isDefragmenting == true)
    group.slowAppliers = []
    group.pass(1)
    #expect(try group.answer(to: call)?.get().body == .done)
    #expect(group.members.map { $0?.machine.revision } == [21, 21, 21])
  }

  @Test func `raft waits until a change of the membership is applied`() throws {
    let group = try MemberGroup(3) { $0.segmentByteCount = 64 << 10 }
    let (leader, follower) = (try #require(group.leader), try #require(group.follower))
    let member = try #require(group.members[follower])
    group.slowAppliers = [follower]
    _ = group.send(follower, .defragment)
    let learner = MemberAddRequest.with { ($0.peerURLs, $0.isLearner) = (["http://m4:2380"], true) }
    _ = try group.ask(leader, .addMember(learner))
    // Otherwise it would campaign among the old members.
    group.setCut(follower, true)
    group.pass(5_000)
    #expect(member.summary.state == .follower && member.cluster.members.count == 3)
    group.slowAppliers = []
    group.pass(5_000)
    #expect(member.summary.state != .follower && member.cluster.members.count == 4)
  }

  @Test func `a waiting change of the membership does not undo a newer snapshot`() throws {
    let group = try MemberGroup(3) {
      ($0.segmentByteCount, $0.snapshotCount, $0.catchUpEntryCount) = (64 << 10, 5, 1)
    }
    let (leader, follower) = (try #require(group.leader), try #require(group.follower))
    let (first, member) = (
      try #require(group.members[leader]), try #require(group.members[follower])
    )
    group.slowAppliers = [follower]
    _ = group.send(follower, .defragment)
    _ = try group.ask(
      leader,
      .addMember(.with { ($0.peerURLs, $0.isLearner) = (["http://m4:2380"], true) })
    )
    group.setCut(follower, true)
    let learner = first.cluster.members.first { $0.isLearner }
    _ = try group.ask(leader, .removeMember(try #require(learner).id))
    for _ in 0..<20 { _ = try group.ask(leader, put) }
    group.setCut(follower, false)
    // A late response makes the leader send its snapshot.
    var response = Message(.heartbeatResp, to: first.id)
    (response.from, response.term) = (member.id, first.summary.term)
    first.messageLost(to: member.id)
    first.receive(response)
    group.pass(1)
    try #require(member.summary.committed == first.summary.committed)
    group.slowAppliers = []
    group.pass(1_000)
    #expect(
      member.machine.revision == 21 && member.node.raft.tracker.config.confState.learners == []
    )
  }

  @Test func `snapshots are taken although tasks and syncs follow each other without a pause`()
    throws
  {
    let lone = try LoneMember(in: InMemoryFileSystem(), "") {
      ($0.segmentByteCount, $0.snapshotCount, $0.catchUpEntryCount) = (64 << 10, 5, 1)
    }
    let member = lone.member
    var syncs: [LogSync] = []
    for number in 0..<60 as Range<UInt64> {
      member.handle(put, CallID(2 * number))
      member.handle(.hash, CallID(2 * number + 1))
      let work = member.beginApplyWork()
      for case .sync(let sync) in member.takeEffects() { syncs.append(sync) }
      if number > 0, let sync = syncs.popLast() { member.syncEnded(sync.run()) }
      if let work { member.workEnded(work) }
    }
    #expect(member.storeNumbers.revision > 50 && member.retainedEntryCount < 20)
  }
}
