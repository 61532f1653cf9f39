import Foundation
import TestRunning
import Testing
import ToolDriver

/// Tests a damaged cluster that was rolled back earlier, beside files from before the rollback.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RolledBackClusterTests {
  private static let options = ["--heartbeat-interval", "50", "--election-timeout", "500"]
  private static let currentKeys = ["new", "shared"].flatMap { name in
    (0..<8).map { "\(name)\($0)" }
  }
  private let folder: OutageFolder
  private let cluster: PeerCluster

  /// Creates two histories: the members have the keys `new*`; `old/` and `old.db` have `old*`.
  init() throws {
    folder = try OutageFolder()
    cluster = PeerCluster(.v3_5, in: folder.path(""))
    try run("shared", count: 8)
    try folder.run("mkdir old saved && cp -a m? saved")
    try run("old", count: 16)
    try folder.run("mv m? old && mv saved/m? .")
    try run("new", count: 8)
  }

  /// Starts the cluster, puts keys that each take most of a page, takes a backup, and kills it.
  private func run(_ name: String, count: Int) throws {
    try cluster.start(0, 1, 2, options: Self.options)
    for key in (0..<count).map({ "\(name)\($0)" }) {
      try cluster.control(0, "put", key, "\(key)-" + String(repeating: "v", count: 3000))
    }
    for place in 0...2 {
      try cluster.control(place, "get", "any")
      try cluster.control(place, "snapshot", "save", folder.path("\(name).db"))
    }
    cluster.kill()
  }

  /// Runs the first repair of a member that a report offers, and returns the keys of its result.
  private func keysAfterRepair(of name: String, in report: String) throws -> [String] {
    let offered = report.matches(of: /`(assay repair (m\d) .*?)`/).first { $0.2 == name }
    let command = try #require(offered, "\(report)").1
      .replacing("NAME=URL", with: "m1=\(cluster.members[0].peerURL)")
    let repair = try folder.run("\(command) --output result --accept-loss")
    try #require(repair.status == 1, "\(repair)")
    return try folder.start("result").keys()
  }

  @Test func `the current members are not filled from an abandoned copy`() throws {
    try folder.run("rm -r m2 && mv old/m2 .")
    for name in ["m1", "m3"] {
      try folder.zeroPages(of: name, with: name == "m1" ? "new2-" : "new5-")
      try folder.cutLog(of: name, before: "shared4-")
    }
    let report = try folder.run("assay verify -v m1 m2 m3").output
    try #require(report.contains("Decide which") && !report.contains("\nPlan "), "\(report)")
    #expect(try keysAfterRepair(of: "m1", in: report) == Self.currentKeys)
  }

  @Test func `the offered repair of a member without a WAL runs beside abandoned copies`() throws {
    try folder.run("rm -r m1/member/wal m2 m3 && mv old/m2 old/m3 .")
    try folder.zeroPages(of: "m1", with: "new2-")
    let report = try folder.run("assay verify -v m2 m3 m1 new.db").output
    #expect(try keysAfterRepair(of: "m1", in: report) == Self.currentKeys)
  }

  @Test func `an abandoned backup is not restored because a cut WAL fits it`() throws {
    try folder.run("truncate -s 8192 m?/member/snap/db && rm -r m1/member/wal")
    try folder.cutLog(of: "m2", before: "shared6-")
    try folder.flipByteOfLog(of: "m3", in: "shared1-")
    let report = try folder.run("assay verify -v m3 old.db new.db m1 m2").output
    #expect(
      report.contains(/sources +(new.db|m3)\s/) && !report.contains(/Option 1 .*restore old.db/),
      "\(report)"
    )
    let repair = try folder.run(
      "assay repair m3 new.db m1 m2 --alone --output result --accept-loss"
    )
    try #require(repair.status == 1, "\(repair)")
    #expect(try folder.start("result").keys() == Self.currentKeys)
  }

  /// Truncates a member's database, and truncates its WAL before the two histories diverge.
  private func damageBeforeFork(_ name: String, asZeros: Bool = false) throws {
    try folder.run("truncate -s 8192 \(name)/member/snap/db")
    try folder.cutLog(of: name, before: "shared6-", asZeros: asZeros)
  }

  @Test func `members are not repaired from an old copy if a backup may have the current data`()
    throws
  {
    try folder.run("rm -r m3 && mv old/m3 . && cp new.db copy.db")
    for name in ["m1", "m2"] { try damageBeforeFork(name) }
    let report = try folder.run("assay verify -v m3 m1 m2 new.db copy.db").output
    try #require(report.contains("Decide which") && !report.contains("\nPlan "), "\(report)")
    #expect(report.contains(/history  new.db and copy.db: [^\/]* new0\n/), "\(report)")
    let restore = try #require(report.firstMatch(of: /`(assay restore .*?)`/), "\(report)")
    try #require(try folder.run(String(restore.1)).status == 0)
    #expect(try folder.start("NEW").keys() == Self.currentKeys)
  }

  @Test func `an abandoned backup that a quorum contradicts leaves nothing to choose`() throws {
    // The WALs of the members must reach the index of the backup to contradict it.
    try run("new", count: 8)
    try run("new", count: 8)
    try damageBeforeFork("m3", asZeros: true)
    let report = try folder.run("assay verify -v m1 m2 m3 old.db").output
    let repair = try #require(report.firstMatch(of: /\n  (assay repair m3 [^|\n]*)/), "\(report)")
    try #require(try folder.run(String(repair.1)).status == 1)
    try cluster.start(0, 2, options: Self.options)
    #expect(try cluster.keys(2) == Set(Self.currentKeys))
  }

  @Test func `without any WAL or member list, the last line still leads to a repair`() throws {
    try folder.run("rm -r m?/member/wal")
    for name in ["m1", "m2", "m3"] { try folder.zeroPages(of: name, with: "peerURLs") }
    let report = try folder.run("assay verify -v m1 m2 m3 new.db").output
    #expect(try keysAfterRepair(of: "m1", in: report) == Self.currentKeys)
  }

  @Test func `without any WAL, the operator chooses between the histories of the directories`()
    throws
  {
    try folder.run("rm -r m2 && mv old/m2 . && rm -r m?/member/wal")
    try folder.zeroPages(of: "m1", with: "new2-")
    let report = try folder.run("assay verify -v m2 m1 m3").output
    try #require(report.contains("Decide which history"), "\(report)")
    #expect(report.contains("`assay repair m2 "), "\(report)")
    let name = report.contains("`assay repair m1 ") ? "m1" : "m3"
    #expect(try keysAfterRepair(of: name, in: report) == Self.currentKeys)
  }

  @Test func `a member that has lost its index is not taken for bumped because another lags`()
    throws
  {
    try folder.run("cp -a m3 lagging")
    try run("next", count: 4)
    try folder.run("rm -r m3 m1/member/wal && mv lagging m3")
    try folder.zeroPages(of: "m1", with: "consistent_index")
    let report = try folder.run("assay verify -v m1 m3")
    #expect(report.status == 4 && report.output.contains("\none history\n"), "\(report)")
    #expect(!report.output.contains("Decide"), "\(report)")
    let repair = try folder.run("assay repair m3 m1")
    #expect(repair.status == 0 && !repair.output.contains("not repaired"), "\(repair)")
  }

  @Test func `a flipped bit in the last row of a member without a WAL is no fork`() throws {
    try folder.run("rm -r m1/member/wal")
    try folder.damage("m1") { bytes in
      for range in bytes.ranges(of: Array("new7-v".utf8)) { bytes[range.upperBound] ^= 1 }
    }
    let report = try folder.run("assay verify -v m1 m2 m3").output
    #expect(report.contains("N2") && !report.contains("Decide"), "\(report)")
  }
}
