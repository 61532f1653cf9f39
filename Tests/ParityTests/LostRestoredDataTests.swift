import TestRunning
import Testing
import ToolDriver

/// A restored member loses `member/snap`, and etcd applies its WAL to an empty database.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LostRestoredDataTests {
  /// Restores `d` from `b.db`, writes to it, and returns what it serves.
  private func restoreAndWrite(in folder: OutageFolder, keyCount: Int, options: [String] = [])
    throws -> String
  {
    let old = try folder.start("old")
    for number in 0..<keyCount { try old.control("put", "old\(number)", "before the restore") }
    try old.control("snapshot", "save", folder.path("b.db"))
    old.kill()
    try folder.restore("b.db", as: "d")
    let server = try folder.start("d", options: options)
    for number in 0..<6 { try server.control("put", "new\(number)", "value \(number)") }
    try server.control("snapshot", "save", folder.path("commit.db"))
    return try server.values()
  }

  private func loseSnapFolder(in folder: OutageFolder, options: [String] = []) throws {
    try folder.run("rm -r d/member/snap")
    let server = try folder.start("d", options: options)
    try #require(try server.keys() == (0..<6).map { "new\($0)" })
    try server.control("snapshot", "save", folder.path("commit.db"))
  }

  @Test(arguments: Release.allCases, [[], ["--snapshot-count", "5"]])
  func `the restored keys are named as missing, and the printed repair brings them back`(
    release: Release,
    options: [String]
  ) throws {
    let folder = try OutageFolder(release)
    let served = try restoreAndWrite(in: folder, keyCount: 10)
    try loseSnapFolder(in: folder, options: options)
    let alone = try folder.verify("d")
    if options.isEmpty {
      #expect(alone.status == 4 && alone.output.contains("perhaps any key"), "\(alone)")
    } else {
      // Beside a later snapshot file, an empty backup and a purge leave the same files.
      #expect(alone.status == 0 && alone.output.contains("nothing of the backup"), "\(alone)")
    }
    #expect(try folder.repair("d").status == 4)
    let plan = try Comparison.of("d b.db", in: folder.path("")).recovery
    let repair = try #require(plan.steps.last, "\(plan.summary)").command
    #expect(try folder.run(repair).status == 1, "\(repair)")
    #expect(try folder.verify("d").status == 0)
    #expect(try folder.start("d").values() == served)
  }

  @Test func `a member that was restored from an empty backup is healthy`() throws {
    let folder = try OutageFolder()
    _ = try restoreAndWrite(in: folder, keyCount: 0, options: ["--snapshot-count", "5"])
    let report = try folder.verify("d")
    #expect(report.status == 0, "\(report)")
  }

  @Test func `an empty backup gives no error after its snapshot file is purged`() throws {
    let folder = try OutageFolder()
    _ = try restoreAndWrite(in: folder, keyCount: 0, options: ["--snapshot-count", "5"])
    let server = try folder.start("d", options: ["--max-snapshots", "1"])
    let wait = "while ls d/member/snap/0000000000000001-*.snap; do sleep 0.1; done"
    try #require(try folder.run("timeout 60 sh -c '\(wait)'").status == 0)
    server.kill()
    for report in [try folder.verify("d"), try folder.verify("d", "b.db")] {
      #expect(report.status == 0 && !report.output.contains("damaged data"), "\(report)")
    }
  }

  @Test func `a user of the backup shows that it was restored, although it had no key`() throws {
    let folder = try OutageFolder()
    let old = try folder.start("old")
    try old.control("user", "add", "alice:x")
    old.kill()
    _ = try restoreAndWrite(in: folder, keyCount: 0, options: ["--snapshot-count", "5"])
    // With `--max-snapshots 1`, etcd purges this file.
    try folder.run("rm d/member/snap/0000000000000001-*.snap")
    let report = try folder.verify("d")
    #expect(report.status == 0, "\(report)")
  }

  @Test func `if all members have lost the restored keys, one gets them back`() throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(.v3_5, in: scratch.path)
    let options = ["--heartbeat-interval", "50", "--election-timeout", "500"]
    try cluster.start(0, 1, 2, options: options)
    try cluster.putAndBackUp("restored")
    cluster.kill()
    let urls = cluster.members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ",")
    for member in cluster.members {
      try cluster.run(
        "rm -r \(member.name) && etcdutl snapshot restore restored0.db --name \(member.name)"
          + " --data-dir \(member.name) --initial-cluster \(urls)"
          + " --initial-advertise-peer-urls \(member.peerURL)"
      )
    }
    try cluster.start(0, 1, 2, options: options)
    try cluster.putAndBackUp("later")
    cluster.kill()
    try cluster.run("rm -r m?/member/snap")
    try cluster.start(0, 1, 2, options: options)
    try #require(try cluster.keys(0) == ["later"])
    try cluster.commitAndKill(0, 1, 2)
    let summary = try Comparison.of("m1 m2 m3 restored0.db", in: cluster.folder).recovery.summary
    let repair = try #require(summary.firstMatch(of: /`(assay repair m(\d) [^`]*)`/), "\(summary)")
    try cluster.run(repair.1 + " --in-place --accept-loss")
    let place = try #require(Int(repair.2)) - 1
    try cluster.start(place, options: options)
    try cluster.waitForLeader(place)
    #expect(try cluster.keys(place) == ["restored", "later"])
  }

  @Test func `a restored member that has lost only its snapshot files keeps its keys`() throws {
    let folder = try OutageFolder()
    let served = try restoreAndWrite(in: folder, keyCount: 1)
    try folder.run("rm d/member/snap/*.snap")
    #expect(try folder.repair("d").status == 1)
    #expect(try folder.start("new").values() == served)
  }
}
