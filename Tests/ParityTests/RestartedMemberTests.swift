import Foundation
import TestRunning
import Testing
import ToolDriver

/// Tests the repair after etcd was restarted on damaged files and has accepted new writes.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RestartedMemberTests {
  private let desk: OutageFolder

  init() throws { desk = try OutageFolder() }

  /// Puts keys, forces a backend commit with `snapshot save`, and returns the acknowledged keys.
  @discardableResult
  private func put(_ name: String, count: Int, to server: Peer) throws -> [String] {
    let keys = (1...count).map { "\(name)\($0)" }.filter { key in
      (try? server.control("put", key, "value of \(key)", "--command-timeout=2s")) != nil
    }
    try server.control("snapshot", "save", desk.path("\(name).db"))
    return keys
  }

  /// Repairs `m`, and returns the keys that etcd then serves.
  private func repairedKeys(_ sources: String) throws -> Set<String> {
    let repair = try desk.run("assay repair m \(sources) --accept-loss --output new")
    try #require(repair.status == 1, "\(repair)")
    let keys = try desk.start("new").control("get", "a", "z", "--keys-only")
    return Set(keys.split(separator: "\n").map(String.init))
  }

  @Test(arguments: [(1, "early.db", false), (3, "", false), (3, "early.db", true)])
  func `writes that only the database has survive the repair of a WAL that has lost them`(
    lostCount: Int,
    backup: String,
    compacts: Bool
  ) throws {
    var member = try desk.start("m")
    var acknowledged = try put("early", count: 6, to: member)
    try desk.run("cp -a m/member/wal wal")
    acknowledged += try put("lost", count: lostCount, to: member)
    member.kill()
    try desk.run("rm -r m/member/wal && mv wal m/member/wal")
    member = try desk.start("m")
    acknowledged += try put("later", count: 4, to: member)
    if compacts {
      for value in ["1", "2"] { try member.control("put", "lost1", value) }
      try member.control("del", "lost2")
      try member.control("del", "lost3")
      acknowledged.removeAll(where: ["lost2", "lost3"].contains)
      try member.control("compact", "--physical", "\(try member.facts().revision)")
    }
    member.kill()
    try #require(acknowledged.contains("lost1") && acknowledged.contains("later4"))
    #expect(try desk.verify("m").status == 4)
    let served = try repairedKeys(backup + " --keep database")
    #expect(served.isSuperset(of: acknowledged))
    #expect(!compacts || served.isDisjoint(with: ["lost2", "lost3"]))
  }

  @Test func `a kept database loses only what the truncated WAL has otherwise`() throws {
    var member = try desk.start("m")
    try put("key", count: 6, to: member)
    try desk.run("cp -a m/member/wal wal")
    for key in ["key1", "key2", "key3", "key4"] { try member.control("put", key, "newer \(key)") }
    try put("lost", count: 1, to: member)
    member.kill()
    try desk.run("rm -r m/member/wal && mv wal m/member/wal")
    member = try desk.start("m")
    let acknowledged = try put("later", count: 6, to: member)
    let skipped = try (1...6).map { "later\($0)" }.filter { try member.control("get", $0).isEmpty }
    member.kill()
    // The plan tells the operator that etcd has answered none of them.
    try #require(!skipped.isEmpty && Set(skipped).isDisjoint(with: acknowledged))
    // The WAL also has the older values of the keys that the lost entries have changed.
    let lost = try desk.keys(lostBy: desk.run("assay repair m --keep database -w json"))
    #expect(lost == ["key1", "key2", "key3", "key4"] + skipped)
  }

  @Test func `members that have all lost the end of their WALs keep what they have served`() throws
  {
    let cluster = PeerCluster(.v3_5, in: desk.path(""))
    try cluster.start(0, 1, 2)
    try cluster.putAndBackUp("early")
    try desk.run("cp -a m3 lagging && for m in m1 m2 m3; do cp -a $m/member/wal $m.wal; done")
    try cluster.putAndBackUp("lost")
    cluster.kill()
    try desk.run("for m in m1 m2 m3; do rm -r $m/member/wal && mv $m.wal $m/member/wal; done")
    try cluster.start(0, 1, 2)
    try cluster.putAndBackUp("later")
    cluster.kill()
    // A repair of one member would give it other keys than the rest.
    for others in ["m2 m3 early0.db", "m2 lagging", "lagging"] {
      let single = try desk.run("assay repair m1 \(others) --accept-loss --in-place")
      try #require(single.status == 4, "\(single)")
    }
    let advice = try desk.run("assay verify -v m1 m2 m3 early0.db").output
    #expect(advice.hasPrefix("m1: the database and the WAL have different histories"), "\(advice)")
    let command = try #require(advice.firstMatch(of: /`(assay repair m1 .*?)`/)?.1, "\(advice)")
    try cluster.run(command + " --accept-loss --in-place")
    try cluster.start(0)
    try cluster.waitForLeader(0)
    #expect(try cluster.keys(0) == ["early", "lost", "later"])
  }

  @Test func `puts that etcd has skipped on a copied backup come back, or are named`() throws {
    let first = try desk.start("first")
    try put("early", count: 6, to: first)
    first.kill()
    try desk.restore("early.db", as: "m")
    var member = try desk.start("m")
    let acknowledged = try put("own", count: 16, to: member)
    member.kill()
    try desk.run("cp early.db m/member/snap/db && truncate -s -32 m/member/snap/db")
    member = try desk.start("m")
    try put("later", count: 2, to: member)
    let skipped = try acknowledged.filter { try member.control("get", $0).isEmpty }
    member.kill()
    try #require(!skipped.isEmpty)
    let plan = try desk.run("assay repair m --keep database -w json").output
    let served = try repairedKeys("--keep database")
    #expect(skipped.filter { !served.contains($0) && !plan.contains("\"\($0)\"") } == [])
    #expect(served.contains("later2"))
  }
}
