import Foundation
import TestRunning
import Testing
import ToolDriver

/// Tests the recovery of a three-member cluster whose members are damaged, lagging or wiped.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct ClusterWithPastTests {
  private static let options = [
    "--heartbeat-interval", "50", "--election-timeout", "500", "--snapshot-count", "5",
  ]
  private let folder: OutageFolder
  private let cluster: PeerCluster

  init() throws {
    folder = try OutageFolder()
    cluster = PeerCluster(.v3_5, in: folder.path(""))
    try cluster.start(0, 1, 2, options: Self.options)
    try cluster.putAndBackUp("early")
  }

  /// Puts some keys through the first member, once it serves.
  private func put(_ keys: [String]) throws {
    try cluster.run("until etcdctl --endpoints \(cluster.members[0].clientURL) get x; do :; done")
    for key in keys { try cluster.control(0, "put", key, "value of \(key)") }
  }

  @Test func `a damaged WAL with later entries is not set aside for a lagging member`() throws {
    cluster.kill(1)
    let kept = (0..<8).map { "kept\($0)" }
    try put(kept + ["flipped", "after"])
    cluster.kill()
    try folder.run("rm m1/member/snap/db && rm -r m3 && mkdir m3")
    try folder.flipByteOfLog(of: "m1", in: "value of flipped")
    let report = try folder.run("assay verify -v m1 m2 m3").output
    let repair = try #require(
      report.firstMatch(of: /`(assay repair m\d m\d --alone)`/),
      "\(report)"
    ).1
    try cluster.run("\(repair) --output new --accept-loss")
    #expect(try Set(folder.start("new").keys()).isSuperset(of: kept + ["early"]))
  }

  @Test func `an old database beside a cut WAL is no loss if the others have later values`() throws
  {
    try folder.run("cp m3/member/snap/db old.db")
    try put(["cut"] + (0..<12).map { "key\($0)" })
    try cluster.control(0, "put", "early", "later value")
    try cluster.putAndBackUp("last")
    cluster.kill()
    try folder.cutLog(of: "m3", before: "value of key8")
    try folder.run("cp old.db m3/member/snap/db")
    let repair = try folder.run("assay repair m3 m1 m2 --in-place")
    try #require(repair.status == 1 && repair.output.contains("copies the database"), "\(repair)")
    try cluster.start(0, 1, 2, options: Self.options)
    #expect(
      try cluster.control(2, "get", "", "--prefix") == cluster.control(0, "get", "", "--prefix")
    )
    #expect(try cluster.control(2, "get", "early").hasSuffix("later value\n"))
  }

  @Test func `a truncated WAL is no loss if the other members have all entries`() throws {
    cluster.kill()
    // A snapshot after the torn entry would be further damage.
    try cluster.start(0, 1, 2, options: Self.options + ["--snapshot-count", "100"])
    try cluster.putAndBackUp("last")
    try folder.run("cp m1/member/snap/db old.db")
    try put(["torn"])
    for place in 1...2 { try cluster.control(place, "get", "torn") }
    cluster.kill()
    try folder.run(
      """
      cp old.db m1/member/snap/db && cd m1/member/wal && export LC_ALL=C &&
      truncate -s $(grep -abo 'value of torn' 0*.wal | head -n1 | cut -d: -f1) 0*.wal
      """
    )
    #expect(try folder.repair("m1").output.hasPrefix("not repaired"))
    let report = try folder.verify("m1", "m2", "m3").output
    #expect(report.contains("is truncated") && !report.contains("LOSES"), "\(report)")
    try cluster.run("assay repair m1 m2 m3 --in-place")
    try cluster.start(0, 1, 2, options: Self.options)
    #expect(try cluster.keys(0).contains("torn"))
  }

  @Test func `a quorum without any key is not recommended beside a damaged member`() throws {
    cluster.kill()
    // The repair drops the first entries of m3, so it shares no entry with the empty cluster.
    try folder.flipByteOfLog(of: "m3", in: "value of early")
    try cluster.run("assay repair m3 m1 m2 --in-place")
    try cluster.start(0, 1, 2, options: Self.options)
    try cluster.putAndBackUp("later")
    cluster.kill()
    try folder.zeroPages(of: "m3", with: "value of later")
    try cluster.run("rm -r m1 m2")
    try cluster.start(0, 1, options: Self.options)
    for place in 0...1 { try cluster.control(place, "snapshot", "save", folder.path("commit.db")) }
    cluster.kill()
    let report = try folder.run("assay verify -v m1 m2 m3").output
    #expect(!report.contains("needs no repair"), "\(report)")
    #expect(report.contains("`assay repair m3 m1 m2 --alone`"), "\(report)")
    #expect(report.contains(/Option 1 .*history of m3;/), "\(report)")
  }

  @Test func `if all disks are empty, the last line restores the newest backup`() throws {
    try cluster.putAndBackUp("later")
    cluster.kill()
    try folder.run("rm -r m? && mkdir m1 m2 m3 backups && mv early0.db later0.db backups")
    let report = try folder.run("assay verify -v m1 m2 m3 backups").output
    let command = try #require(report.firstMatch(of: /`(assay restore .*?)`/), "\(report)").1
    let peers = cluster.members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ",")
    for name in cluster.members.map(\.name) {
      try cluster.run(
        command.replacing("NEW", with: name) + " --name \(name) --initial-cluster \(peers)"
      )
    }
    try cluster.start(0, 1, 2, options: Self.options)
    #expect(try cluster.keys(2) == ["early", "later"])
  }
}
