import Foundation
import TestRunning
import Testing
import ToolDriver

/// Tests a second outage after a repair that lost data, with old files and backups as sources.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct SecondOutageTests {
  private let desk: OutageFolder
  /// So large that a page has only a few rows.
  private let filler = String(repeating: "x", count: 900)
  /// Turns off periodic backend commits, so that the page layout is the same in every run.
  private let oneCommit = ["--backend-batch-interval=1h"]

  init() throws { desk = try OutageFolder() }

  private func keys(of member: Peer) throws -> Set<String> {
    Set(try member.control("get", "a", "z", "--keys-only").split(separator: "\n").map(String.init))
  }

  /// Leaves a backup with all keys, the member `old` without its WAL and a page, and its repair `m`.
  private func repairOnce(_ options: String = "") throws {
    let member = try desk.start("old", options: oneCommit)
    for number in 1...18 {
      try member.control("put", "key\(number)", "value \(number) \(filler)")
      try member.control("put", "counter", "count \(number)")
    }
    try member.control("snapshot", "save", desk.path("before.db"))
    member.kill()
    try desk.run("rm -r old/member/wal")
    try desk.zeroPages(of: "old", with: "value 9 x")
    let repair = try desk.run("assay repair old \(options) --accept-loss --output m")
    try #require(repair.status == 1, "\(repair)")
  }

  @Test func `a key that has lost some of its versions goes on counting from its last one`() throws
  {
    try repairOnce()
    let member = try desk.start("m")
    try member.control("put", "counter", "count 19")
    #expect(try member.control("get", "counter", "-w", "fields").contains("\"Version\" : 19\n"))
    try member.control("snapshot", "save", desk.path("after.db"))
    member.kill()
    #expect(try desk.verify("m").status == 0)
  }

  @Test(arguments: ["", "--consistent"])
  func `a backup from before a repair brings no key back unnamed`(first: String) throws {
    try repairOnce(first)
    let member = try desk.start("m", options: oneCommit)
    let kept = try keys(of: member)
    try #require(!kept.contains("key9"))
    // On the database of the backup, this would fail and lose an acknowledged write.
    let create = "create(\"key9\") = \"0\"\n\nput key9 anew\nput proof 1\n\n\n"
    try Data(create.utf8).write(to: URL(filePath: desk.path("txn")))
    try desk.run(
      "ETCDCTL_API=3 '\(member.program("etcdctl"))' --endpoints \(member.endpoint) txn <txn"
    )
    for number in 1...4 { try member.control("put", "later\(number)", "later \(number) \(filler)") }
    try member.control("snapshot", "save", desk.path("after.db"))
    let served = try keys(of: member)
    member.kill()
    try #require(served.contains("proof"))
    try desk.zeroPages(of: "m", with: "later 3 x")
    // The older files have what the first repair gave up.
    let older = try desk.run("assay repair m old before.db --output other")
    #expect(older.status == (first.isEmpty ? 1 : 4), "\(older)")
    if first.isEmpty { #expect(try keys(of: desk.start("other")) == served) }
    let repair = try desk.run("assay repair m after.db --output new")
    try #require(repair.status == 1, "\(repair)")
    #expect(try keys(of: desk.start("new")) == served)
  }

  @Test func `the old files beside a repaired member get no steps`() throws {
    try repairOnce()
    let member = try desk.start("m")
    try member.control("put", "later", "1")
    member.kill()
    let report = try desk.run("assay verify -v m old").output
    #expect(report.contains("Start m") && !report.contains("assay repair old"), "\(report)")
  }

  @Test func `with --keep wal, a member without a database takes a backup that nothing proves`()
    throws
  {
    try repairOnce()
    let member = try desk.start("m")
    try member.control("put", "later", "1")
    member.kill()
    try desk.run("rm m/member/snap/db")
    #expect(try desk.run("assay repair m before.db 2>&1").output.contains("add --keep wal"))
    #expect(try desk.run("assay repair m before.db --keep wal --output new").status == 4)
    try #require(
      try desk.run("assay repair m before.db --keep wal --accept-loss --output new").status == 1
    )
    #expect(try keys(of: desk.start("new")).isSuperset(of: ["key1", "key18", "later"]))
  }

  @Test func `members that have all lost their WALs go on from one of them`() throws {
    let cluster = PeerCluster(.v3_5, in: desk.path(""))
    try cluster.start(0, 1, 2)
    try cluster.control(0, "put", "key", "value")
    try cluster.control(0, "snapshot", "save", desk.path("backup.db"))
    cluster.kill()
    try desk.run("rm -r m?/member/wal")
    let report = try desk.run("assay verify -v m1 m2 m3").output
    let command = try #require(report.firstMatch(of: /`(assay repair m1 .*?)`/)?.1, "\(report)")
    let own = command.replacing("NAME=URL", with: "m1=\(cluster.members[0].peerURL)")
    try cluster.run(own + " --accept-loss --in-place")
    try cluster.start(0)
    try cluster.waitForLeader(0)
    #expect(try cluster.keys(0) == ["key"])
  }
}
