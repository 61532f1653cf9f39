import Applying
import ClusterState
import Environment
import EtcdMember
import EtcdMessages
import LeaseCore
import MemberDriver
import ProtoWire
import RaftCore
import SchemaFormat
import TestRunning
import Testing

@Suite("Requests that only the leader answers", .deadline)
struct LeaderTests {
  private func group() throws -> MemberGroup {
    let group = try MemberGroup(3)
    let leader = try #require(group.leader)
    _ = try group.ask(leader, .request(.leaseGrant(.with { ($0.id, $0.ttl) = (7, 60) })))
    _ = try group.ask(leader, .request(.put(.with { ($0.key, $0.lease) = (Array("k".utf8), 7) })))
    return group
  }

  @Test func `a follower names the leader, whose answer has all that it needs`() throws {
    let group = try group()
    let (leader, follower) = (try #require(group.leader), try #require(group.follower))
    let elsewhere = ClientError.notLeader(leader: group.members[leader]?.id ?? 0)
    let keys = ClientRequest.timeToLive(.with { ($0.id, $0.keys) = (7, true) })
    for request in [.keepAlive(LeaseID(7)), keys, .promoteMember(1), .moveLeader(1)] {
      #expect(throws: elsewhere) { try group.ask(follower, request) }
    }
    #expect(try group.ask(leader, .keepAlive(LeaseID(7)), .server) == .renewed(ttl: 60))
    let lease = Lessor.TimeToLive(grantedTTL: 60, remaining: 60)
    #expect(
      try group.ask(leader, keys, .server) == .timeToLive(lease, keys: [Array("k".utf8)])
    )
    #expect(try group.ask(leader, .keepAlive(LeaseID(8)), .server) == .renewed(ttl: 0))
  }

  @Test func `a leader that did not run for a while renews no lease before it knows its place`()
    throws
  {
    let group = try group()
    let old = try #require(group.leader)
    group.setPaused(old, true)
    group.pass(5_000)
    group.setPaused(old, false)
    group.setCut(old, true)
    #expect(group.members[old]?.isLeader == true)
    #expect(throws: ClientError.notLeader(leader: 0)) {
      try group.ask(old, .keepAlive(LeaseID(7)))
    }
  }

  @Test func `a membership change that raft drops does not extend the leases`() throws {
    let group = try group()
    let leader = try #require(group.leader)
    group.pass(40_000)
    for port in [1, 2] {
      let add = MemberAddRequest.with { ($0.peerURLs, $0.isLearner) = (["http://l:\(port)"], true) }
      _ = group.send(leader, .addMember(add))
    }
    group.pass(1_000)
    #expect(group.members[leader]?.cluster.members.count == 4)
    group.pass(25_000)
    #expect(try group.ask(leader, .leases) == .leases([]))
  }

  @Test func `a lease is renewed at once only where a call would need no check`() throws {
    let group = try group()
    let (leader, follower) = (try #require(group.leader), try #require(group.follower))
    for _ in 0..<2 {
      #expect(group.members[leader]?.renewAtOnce(LeaseID(7)) == 60)
      group.pass(40_000)
    }
    #expect(try group.ask(leader, .leases) == .leases([LeaseID(7)]))
    #expect(group.members[leader]?.renewAtOnce(LeaseID(8)) == nil)
    #expect(group.members[follower]?.renewAtOnce(LeaseID(7)) == nil)
    group.setPaused(leader, true)
    group.pass(5_000)
    group.setPaused(leader, false)
    group.setCut(leader, true)
    _ = try group.ask(leader, .status)
    #expect(group.members[leader]?.isLeader == true)
    #expect(group.members[leader]?.renewAtOnce(LeaseID(7)) == nil)

    let lone = try MemberGroup(1) { $0.hasher = PlainHasher() }
    let requests: [InternalRaftRequest.Request] = [
      .leaseGrant(.with { ($0.id, $0.ttl) = (7, 60) }),
      .authUserAdd(.with { ($0.name, $0.password) = ("root", "secret") }),
      .authUserGrantRole(.with { ($0.user, $0.role) = ("root", "root") }),
      .authEnable(AuthEnableRequest()),
    ]
    for request in requests { _ = try lone.ask(0, .request(request)) }
    #expect(lone.members[0]?.renewAtOnce(LeaseID(7)) == nil)
  }

  @Test func `a leader that did not run and still leads renews`() throws {
    let group = try group()
    let leader = try #require(group.leader)
    for position in group.members.indices { group.setPaused(position, true) }
    group.pass(5_000)
    for position in group.members.indices { group.setPaused(position, false) }
    #expect(try group.ask(leader, .keepAlive(LeaseID(7))) == .renewed(ttl: 60))
  }

  @Test func `a request without an answer names the connection that is lost`() throws {
    let group = try group()
    let follower = try #require(group.follower)
    group.setCut(follower, true)
    let put = group.send(follower, .request(.put(.with { $0.key = [1] })))
    group.pass(200)
    group.setCut(follower, false)
    group.pass(8_000)
    #expect(throws: ClientError.timeoutDueToConnectionLost) { try group.answer(to: put)?.get() }
  }

  @Test func `a new leader calls no lease expired before its first entry is applied`() throws {
    let group = try group()
    group.losesAppends = true
    try group.stop(#require(group.leader))
    group.pass(5_000)
    let leader = try #require(group.leader)
    for request: ClientRequest in [.keepAlive(LeaseID(7)), .timeToLive(.with { $0.id = 7 })] {
      #expect(throws: ClientError.notLeader(leader: 0)) { try group.ask(leader, request) }
    }
    group.losesAppends = false
    group.pass(1_000)
    #expect(try group.ask(leader, .keepAlive(LeaseID(7))) == .renewed(ttl: 60))
  }

  @Test func `the time in which a leader does not run is not charged to leases`() throws {
    let group = try group()
    let leader = try #require(group.leader)
    let member = try #require(group.members[leader])
    member.pass(to: member.now.adding(seconds: 100))
    #expect(try group.ask(leader, .keepAlive(LeaseID(7))) == .renewed(ttl: 60))
  }
}
