import Applying
import BackendStore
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

@Suite("Corruption checks", .deadline)
struct CorruptionTests {
  /// Changes the value that a member has stored for the first put.
  private func damage(_ position: Int, of group: MemberGroup) throws {
    let key: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 2, 0x5f, 0, 0, 0, 0, 0, 0, 0, 0]
    let row = KeyValue.with {
      ($0.key, $0.value) = (Array("k".utf8), Array("damaged".utf8))
      ($0.createRevision, $0.modRevision, $0.version) = (2, 2, 1)
    }
    let member = try #require(group.members[position])
    try member.machine.backend.write { batch throws(BackendError) in
      try batch.put(row.encoded(as: .gogo), for: key, in: .key)
    }
  }

  private func corrupt(in group: MemberGroup) -> [UInt64] {
    let machine = group.members.compactMap { $0 }.first?.machine
    return machine?.alarms.alarms(of: .corrupt).map(\.memberID) ?? []
  }

  @Test(arguments: [(5, 1, true), (5, 30, false), (6, 0, true)])
  func `the leader raises an alarm if the keys of a member differ`(
    minor: Int,
    patch: Int,
    isNamed: Bool
  ) throws {
    let group = try MemberGroup(3) {
      $0.release = SemanticVersion(major: 3, minor: minor, patch: patch)
      $0.corruptionCheckMilliseconds = 60_000
    }
    try group.put("k", "v")
    group.pass(70_000)
    #expect(corrupt(in: group).isEmpty)
    let follower = try #require(group.follower)
    try damage(follower, of: group)
    group.pass(70_000)
    #expect(corrupt(in: group) == [isNamed ? group.members[follower]?.id ?? 1 : 0])
    #expect(throws: ClientError.refused(.corrupt)) { try group.put("k", "w") }
  }

  @Test(arguments: [1, 2])
  func `members compare what a compaction has left`(damagedCount: Int) throws {
    let group = try MemberGroup(3) {
      $0.release = SemanticVersion(major: 3, minor: 6)
      $0.compactionCheckMilliseconds = 60_000
    }
    for number in 0..<5 { try group.put("k\(number)", "v") }
    let followers = group.members.indices.filter { group.members[$0]?.isLeader == false }
    for position in followers.prefix(damagedCount) { try damage(position, of: group) }
    let leader = try #require(group.leader)
    _ = try group.ask(leader, .request(.compaction(.with { $0.revision = 4 })))
    group.pass(70_000)
    // Two members with the same keys are in the majority, also if the leader is not one of them.
    let suspect = damagedCount == 1 ? followers[0] : leader
    #expect(corrupt(in: group) == [group.members[suspect]?.id])
  }

  @Test func `a member whose keys differ does not start`() throws {
    let group = try MemberGroup(3)
    try group.put("k", "v")
    group.pass(1_000)
    let follower = try #require(group.follower)
    try group.stop(follower)
    try group.start(follower) { $0.checksCorruptionAtStart = true }
    #expect(group.members[follower]?.isCheckingAtStart == false)
    try group.put("k", "w")
    group.pass(1_000)
    #expect(group.members[follower]?.machine.revision == 3)
    try damage(follower, of: group)
    try group.stop(follower)
    try group.start(follower)
    #expect(group.members[follower] == nil)
  }
}
