import Applying
import Environment
import EtcdMember
import EtcdMessages
import MemberDriver
import ProtoWire
import SchemaFormat
import StoreV2
import TestRunning
import Testing

@Suite("Clients of the v2 store", .deadline)
struct V2MemberTests {
  private func write(_ method: String, _ path: String, expiration: Int64 = 0) -> ClientRequest {
    .request(.v2(.with { ($0.method, $0.path, $0.expiration) = (method, path, expiration) }))
  }

  @Test func `the leader proposes SYNC only while a key has a TTL`() throws {
    let group = try MemberGroup(3)
    let member = try #require(group.members[0])
    func countHolders() -> Int { group.members.count { (try? $0?.readV2("/1/a")) != nil } }
    _ = try group.ask(0, write("PUT", "/1/a", expiration: member.expirationV2(ttl: 3)))
    group.pass(2_900)
    #expect(countHolders() == 3)
    group.pass(700)
    #expect(countHolders() == 0)
    let index = member.machine.appliedIndex
    group.pass(5_000)
    #expect(member.machine.appliedIndex == index)
  }

  @Test(arguments: [4, 5])
  func `only the older release updates a directory`(minor: Int) throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "") {
      $0.release = SemanticVersion(major: 3, minor: minor)
    }
    _ = try lone.ask(write("PUT", "/1/d/a"))
    let update = V2Request.with {
      ($0.method, $0.path, $0.prevExist, $0.expiration) = ("PUT", "/1/d", true, .max)
    }
    _ = try lone.ask(.request(.v2(update)))
    #expect(try (lone.member.readV2("/1/d").node.expiration != nil) == (minor == 4))
  }

  @Test func `a member restarts from a snapshot with the deepest key that it accepts`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "") { $0.snapshotCount = 2 }
    let paths = (58..<70).map { "/1" + String(repeating: "/d", count: $0) }
    for path in paths + ["/1/a", "/1/a", "/1/a"] { _ = try lone.ask(write("POST", path)) }
    try lone.restart()
    #expect(paths.filter { (try? lone.member.readV2($0)) != nil } == Array(paths[..<4]))
  }

  @Test func `a snapshot from the leader ends the v2 watchers, which have missed events`() throws {
    let group = try MemberGroup(3) { ($0.snapshotCount, $0.catchUpEntryCount) = (5, 1) }
    let (leader, follower) = (try #require(group.leader), try #require(group.follower))
    let member = try #require(group.members[follower])
    let id = try member.machine.withStoreV2 { try $0.watch("/1/a") }
    group.setCut(follower, true)
    for _ in 0..<20 { _ = try group.ask(leader, write("PUT", "/1/a")) }
    group.setCut(follower, false)
    group.pass(2_000)
    #expect(member.machine.withStoreV2 { $0.takeChangedWatchers() } == [id])
    let watcher = try #require(member.machine.storeV2?.watcher(id))
    #expect(!watcher.isActive && watcher.events.isEmpty)
    #expect(try member.readV2("/1/a").node.value == "")
  }
}
