import Applying
import ClusterState
import Environment
import EtcdMember
import EtcdMessages
import LeaseCore
import MemberDriver
import ProtoWire
import SchemaFormat
import TestRunning
import Testing
import WALStore

@Suite(.deadline)
struct MemberTests {
  private func values(of key: String, _ member: LoneMember) throws -> [[UInt8]] {
    let range = RangeRequest.with { $0.key = Array(key.utf8) }
    guard case .applied(.range(let found)) = try member.ask(.request(.range(range))) else {
      return []
    }
    return found.kvs.map(\.value)
  }

  @Test(arguments: [5, 6])
  func `a lone member serves what it was told, also after restarts`(minor: Int) throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "") {
      $0.release = SemanticVersion(major: 3, minor: minor)
      $0.snapshotCount = 10
      $0.catchUpEntryCount = 3
    }
    #expect(lone.member.isLeader)
    for round in 1...3 {
      for number in 0..<20 { try lone.put("k", "\(round).\(number)") }
      let hash = try lone.member.machine.hashKV()
      try lone.restart()
      #expect(lone.member.isLeader)
      #expect(try lone.member.machine.hashKV() == hash)
      #expect(try values(of: "k", lone) == [Array("\(round).19".utf8)])
    }
    #expect(lone.member.cluster.members.map(\.name) == ["default"])
  }

  @Test func `a transaction goes through the log unless all its operations are ranges`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "")
    let read = TxnRequest.with { $0.success = [RequestOp(.range(.with { $0.key = [1] }))] }
    let index = lone.member.machine.appliedIndex
    _ = try lone.ask(.request(.txn(read)))
    #expect(lone.member.machine.appliedIndex == index)
    _ = try lone.ask(.request(.txn(.with { $0.failure = [RequestOp(.txn(read))] })))
    #expect(lone.member.machine.appliedIndex == index + 1)
  }

  @Test func `by default a request may have 1.5 MiB and take seven seconds`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "")
    try lone.put("k", String(repeating: "v", count: 1_572_800))
    let error = #expect(throws: ClientError.self) {
      try lone.put("k", String(repeating: "v", count: 1_572_864))
    }
    #expect(error?.message == "etcdserver: request is too large")
    #expect(lone.member.options.requestMilliseconds == 7_000)
  }

  @Test func `a lease that nobody renews takes its keys with it`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "")
    guard
      case .applied(.leaseGrant(let lease)) = try lone.ask(
        .request(.leaseGrant(.with { $0.ttl = 5 }))
      )
    else { return #expect(Bool(false), "no lease") }
    let put = PutRequest.with { ($0.key, $0.lease) = (Array("l".utf8), lease.id) }
    _ = try lone.ask(.request(.put(put)))
    for _ in 0..<5 {
      lone.pass(3_000)
      #expect(try lone.ask(.keepAlive(LeaseID(lease.id))) == .renewed(ttl: 5))
    }
    #expect(try values(of: "l", lone).count == 1)
    lone.pass(8_000)
    #expect(try values(of: "l", lone).isEmpty)
    #expect(try lone.ask(.keepAlive(LeaseID(lease.id))) == .renewed(ttl: 0))
  }

  /// The second read would be served in a round after that of the first.
  @Test func `every read is answered when its member stops`() throws {
    let cluster = try InitialCluster(parsing: "default=http://a:2380,b=http://b:2380")
    let start = Instant(milliseconds: 0)
    let member = try Member(
      in: InMemoryFileSystem(),
      "",
      MemberOptions(.found(cluster)),
      now: start
    )
    while member.isWaitingForSync {
      for case .sync(let sync) in member.takeEffects() { member.syncEnded(sync.run()) }
    }
    for call in 1...2 as ClosedRange<UInt64> {
      member.handle(.members(linearizable: true), CallID(call))
    }
    try member.stop()
    var answered: [CallID] = []
    for case .answer(let call, .failure(.stopped)) in member.takeEffects() { answered.append(call) }
    #expect(answered == [CallID(1), CallID(2)])
  }

  @Test func `requests are refused with etcd's words`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "") { $0.requestByteCountMax = 100 }
    for (request, message) in [
      (.request(.put(PutRequest())), "etcdserver: key is not provided"),
      (
        .request(.put(.with { ($0.key, $0.value) = ([1], Array(repeating: 0, count: 100)) })),
        "etcdserver: request is too large"
      ),
      (.addMember(MemberAddRequest()), "etcdserver: given member URLs are invalid"),
      (.moveLeader(7), "etcdserver: bad leader transferee"),
      (
        .request(.compaction(.with { $0.revision = 99 })),
        "etcdserver: mvcc: required revision is a future revision"
      ),
    ] as [(ClientRequest, String)] {
      do {
        _ = try lone.ask(request)
        #expect(Bool(false), "\(request) is answered")
      } catch let error as ClientError {
        #expect(error.message == message)
      }
    }
  }

  @Test func `a member without room refuses puts and raises the alarm`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "") {
      $0.quota = Quota(quotaBackendBytes: 1)
    }
    #expect(throws: ClientError.refused(.noSpace)) { try lone.put("k", "v") }
    lone.pass(1_000)
    let alarms = lone.member.machine.alarms.alarms
    #expect(alarms.map(\.alarm) == [.noSpace] && alarms.first?.memberID == lone.member.id)
  }

  @Test func `a compaction by revision keeps as many as it is told to`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "") {
      $0.autoCompaction = .revision(count: 5)
    }
    for number in 0..<20 { try lone.put("k", "\(number)") }
    lone.pass(310_000)
    #expect(lone.member.machine.compactRevision == lone.member.machine.revision - 5)
  }

  @Test func `whoever reads all keys again and again leaves others their turn`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "") { $0.foregroundRowCountMax = 10_000 }
    for first in stride(from: 0, to: 6_000, by: 100) {
      let puts = (first..<first + 100).map { number in
        PutRequest.with { ($0.key, $0.value) = (Array("k\(number)".utf8), [1]) }
      }
      _ = try lone.ask(
        .request(.txn(.with { $0.success = puts.map { put in .with { $0.request = .put(put) } } }))
      )
    }
    let all = RangeRequest.with {
      ($0.key, $0.rangeEnd, $0.serializable) = ([0], [0], true)
    }
    for number in 1...5 {
      lone.member.handle(.request(.range(all)), CallID(1_000_000 + UInt64(number)))
    }
    func answerCount() -> Int {
      lone.member.takeEffects().count { if case .answer = $0 { true } else { false } }
    }
    #expect(answerCount() == 1)
    for _ in 2...5 {
      lone.member.pass(to: lone.member.nextDeadline)
      #expect(answerCount() == 1)
    }
  }

  @Test func `a periodic compaction keeps the revisions of its period`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "") {
      $0.autoCompaction = .periodic(milliseconds: 60_000)
    }
    for number in 0..<10 { try lone.put("k", "\(number)") }
    lone.pass(50_000)
    #expect(lone.member.machine.compactRevision <= 1)
    let revision = lone.member.machine.revision
    // The second compaction comes two periods after the start.
    lone.pass(70_000)
    #expect(lone.member.machine.compactRevision == revision)
  }
}
