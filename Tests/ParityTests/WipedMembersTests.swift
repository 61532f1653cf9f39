import TestRunning
import TestSupport
import Testing
import ToolDriver

/// An operator has wiped, forced or restored some of three members before asking for help.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct WipedMembersTests {
  private static let options = ["--heartbeat-interval", "50", "--election-timeout", "500"]
  private let folder: OutageFolder
  private let cluster: PeerCluster

  init() throws {
    folder = try OutageFolder()
    cluster = PeerCluster(.v3_5, in: folder.path(""))
    try cluster.start(0, 1, 2, options: Self.options + ["--backend-batch-interval", "1h"])
    try cluster.putAndBackUp("shared")
  }

  private func assay(_ words: String) throws -> Run {
    try folder.run("assay \(words)")
  }

  @Test func `a key that the other history has yet to apply is not listed as only here`() throws {
    for key in ["pending", "next", "last"] { try cluster.control(0, "put", key, "value") }
    for place in 1...2 { try cluster.control(place, "get", "last") }
    cluster.kill()
    // The histories fork only if the forced member lacks a write; a kill does not always lose one.
    try folder.cutLog(of: "m1", before: "last")
    try cluster.start(0, options: Self.options + ["--force-new-cluster"])
    try cluster.waitForLeader(0)
    try cluster.control(0, "put", "forced", "value")
    try cluster.control(0, "snapshot", "save", folder.path("commit.db"))
    cluster.kill()
    let report = try assay("verify m1 m2 m3")
    #expect(
      report.output.contains(/\n +forced\n/) && !report.output.contains(/\n +pending\n/),
      "\(report)"
    )
    try cluster.start(1, 2, options: Self.options)
    #expect(try cluster.keys(1) == ["shared", "pending", "next", "last"])
  }

  @Test func `directories that etcd has refused to bootstrap again are an error`() throws {
    cluster.kill(0, 1)
    try cluster.run("rm -r m1 m2")
    for place in 0...1 {
      try cluster.start(place, options: Self.options)
      #expect(throws: PeerError.self) { try cluster.waitForLeader(place) }
    }
    cluster.kill()
    let report = try assay("verify m1 m2 m3")
    #expect(
      report.status == 4 && report.output.contains("`assay repair m3 m1 m2 --alone`"),
      "\(report)"
    )
    #expect(try assay("repair m1 m2 m3").output.contains("assay verify m1 m2 m3"))
    try cluster.run("assay repair m3 m1 m2 --alone --in-place --accept-loss")
    try cluster.start(2, options: Self.options)
    try cluster.waitForLeader(2)
    #expect(try cluster.keys(2) == ["shared"])
  }

  @Test func `a quorum that has begun anew without any key is not recommended`() throws {
    cluster.kill()
    try cluster.run("rm -r m1 m2")
    try cluster.start(0, 1, options: Self.options)
    #expect(try cluster.keys(0).isEmpty)
    cluster.kill()
    let report = try assay("verify m1 m2 m3")
    #expect(report.output.contains("chooses: `assay repair m3 m1 m2 --alone`"), "\(report)")
    #expect(!report.output.contains("needs no repair"), "\(report)")
  }

  @Test func `a repair does not say to start a member that was restored apart from the others`()
    throws
  {
    for number in 0..<8 { try cluster.control(0, "put", "key\(number)", "old \(number)") }
    try cluster.putAndBackUp("saved")
    try cluster.control(1, "put", "key0", "new")
    try cluster.putAndBackUp("later")
    cluster.kill()
    let url = cluster.members[0].peerURL
    try cluster.run(
      "rm -r m1 && etcdutl snapshot restore saved0.db --data-dir m1 --name m1"
        + " --initial-cluster m1=\(url) --initial-advertise-peer-urls \(url)"
    )
    try cluster.start(0, options: Self.options)
    try cluster.waitForLeader(0)
    #expect(try cluster.control(0, "get", "key0", "--print-value-only") == "old 0\n")
    try cluster.control(0, "snapshot", "save", folder.path("commit.db"))
    cluster.kill()
    let run = try assay("repair m1 m2 m3 --in-place")
    #expect(run.status == 4 && run.output.contains("not repaired"), "\(run)")
  }

  @Test func `the replacement of a member without a database logs in if its WAL turns auth on`()
    throws
  {
    for words in ["user add root:x", "user grant-role root root", "auth enable"] {
      try cluster.run("etcdctl --endpoints \(cluster.members[0].clientURL) \(words)")
    }
    try cluster.control(0, "--user", "root:x", "put", "lost", String(repeating: "x", count: 9_000))
    try cluster.control(0, "--user", "root:x", "put", "last", "value")
    cluster.kill(0)
    try cluster.run(
      "rm m1/member/snap/db; f=$(ls m1/member/wal/*.wal); at=$(head -c 99999 $f | grep -abo xxxxx"
        + " | head -n 1 | cut -d: -f1); printf y | dd of=$f bs=1 seek=$at conv=notrunc"
    )
    let report = try assay("verify m1")
    #expect(report.output.contains(/assay member replace m1 .*--user=root/), "\(report)")
  }
}
