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

@Suite("Changes of the membership", .deadline)
struct MembershipTests {
  private let newMember = ClientRequest.addMember(.with { $0.peerURLs = ["http://m4:2380"] })

  private func ask(_ group: MemberGroup, _ request: ClientRequest) throws {
    _ = try group.ask(try #require(group.leader), request)
  }

  /// Of four voters three are a quorum, and the new one is not there yet.
  @Test func `a member is added if enough others have been connected for five seconds`() throws {
    let group = try MemberGroup(3) { $0.release = SemanticVersion(major: 3, minor: 7) }
    let follower = try #require(group.follower)
    group.setCut(follower, true)
    #expect(throws: ClientError.unhealthy) { try ask(group, newMember) }
    group.setCut(follower, false)
    group.pass(4_000)
    #expect(throws: ClientError.unhealthy) { try ask(group, newMember) }
    group.pass(2_000)
    try ask(group, newMember)
  }

  @Test func `a member that is gone may be removed, but not one that is needed`() throws {
    let group = try MemberGroup(3)
    let follower = try #require(group.follower)
    let others = group.members.indices.filter { $0 != follower && $0 != group.leader }
    let (gone, needed) = (group.members[follower]?.id ?? 0, group.members[others[0]]?.id ?? 0)
    try group.stop(follower)
    #expect(throws: ClientError.unhealthy) { try ask(group, .removeMember(needed)) }
    try ask(group, .removeMember(gone))
  }

  @Test func `a member that lags judges a change by the entries before it`() throws {
    let group = try MemberGroup(3) { $0.checksReconfiguration = false }
    let (leader, follower) = (try #require(group.leader), try #require(group.follower))
    let add = ClientRequest.addMember(
      .with { ($0.peerURLs, $0.isLearner) = (["http://m4:2380"], true) }
    )
    try ask(group, add)
    group.pass(2_000)
    #expect(throws: ClientError.refused(.membership(.peerURLExists))) {
      try group.ask(follower, add)
    }
    let id = try #require(group.members[leader]?.machine.cluster.learners.first?.id)
    group.setCut(follower, true)
    try ask(group, .removeMember(id))
    group.setCut(follower, false)
    try #require(group.members[follower]?.machine.cluster.learners.count == 1)
    _ = try group.ask(follower, add)
    #expect(group.members[follower]?.machine.cluster.learners.contains { $0.id != id } == true)
  }

  @Test func `the last member is not removed`() throws {
    let group = try MemberGroup(1)
    #expect(throws: ClientError.notEnoughStartedMembers) {
      try ask(group, .removeMember(group.members[0]?.id ?? 0))
    }
  }

  @Test func `a leader that stops hands over to whom it has been connected for longest`() throws {
    let group = try MemberGroup(5)
    let leader = try #require(group.leader)
    let followers = group.members.indices.filter { $0 != leader }
    let heir = followers[2]
    for follower in followers where follower != heir {
      group.setCut(follower, true)
      group.pass(100)
      group.setCut(follower, false)
    }
    group.pass(500)
    let term = group.members[leader]?.summary.term ?? 0
    group.members[leader]?.prepareToStop()
    group.pass(100)
    #expect(group.leader == heir && group.members[heir]?.summary.term == term + 1)
  }

  @Test(arguments: [5, 6])
  func `a member whose cluster is lost goes on alone`(minor: Int) throws {
    let group = try MemberGroup(3) {
      $0.release = SemanticVersion(major: 3, minor: minor, patch: 12)
    }
    try group.put("k", "v")
    group.pass(1_000)
    let survivor = try #require(group.follower)
    for position in group.members.indices { try group.stop(position) }
    try group.start(survivor) { $0.forcesNewCluster = true }
    group.pass(5_000)
    for _ in 1...2 {
      let member = try #require(group.members[survivor])
      #expect(member.isLeader && member.cluster.members.map(\.id) == [member.id])
      #expect(member.cluster.removed.count == 2)
      #expect(member.machine.revision == 2)
      _ = try group.ask(survivor, .request(.range(.with { $0.key = [1] })))
      try group.stop(survivor)
      try group.start(survivor) { $0.forcesNewCluster = false }
      group.pass(5_000)
    }
  }

  @Test func `a lone member keeps its last write through a kill and a forced new cluster`() throws {
    let group = try MemberGroup(1)
    try group.put("k", "v")
    let member = try LoneMember(in: group.disks[0].afterKill(), "") { $0.forcesNewCluster = true }
    #expect(member.member.machine.revision == 2)
  }

  @Test func `an alarm does not let a client without a user delete keys`() throws {
    let group = try MemberGroup(1) { $0.release = SemanticVersion(major: 3, minor: 5, patch: 30) }
    try group.put("k", "v")
    let alarm = AlarmRequest.with { ($0.action, $0.memberID, $0.alarm) = (.activate, 1, .noSpace) }
    let user = AuthUserAddRequest.with {
      ($0.name, $0.options) = ("root", .with { $0.noPassword = true })
    }
    let role = AuthUserGrantRoleRequest.with { ($0.user, $0.role) = ("root", "root") }
    let setup: [InternalRaftRequest.Request] = [
      .alarm(alarm), .authUserAdd(user), .authUserGrantRole(role), .authEnable(.init()),
    ]
    for request in setup { _ = try group.ask(0, .request(request)) }
    #expect(throws: (any Error).self) {
      try group.ask(0, .request(.deleteRange(.with { $0.key = [0x6b] })))
    }
    #expect(group.members[0]?.machine.revision == 2)
  }
}
