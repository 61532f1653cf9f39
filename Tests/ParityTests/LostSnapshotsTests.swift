import TestRunning
import Testing
import ToolDriver

/// Members of three lose files, and no WAL has the entries that added the members.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LostSnapshotsTests {
  private static let options = ["--heartbeat-interval", "50", "--election-timeout", "500"]
  private let folder: OutageFolder
  private let cluster: PeerCluster

  /// Leaves a stopped cluster, in which `m1` has missed the last term and the key `missed`.
  init() throws {
    folder = try OutageFolder()
    cluster = PeerCluster(.v3_5, in: folder.path(""))
    try cluster.start(0, 1, 2, options: Self.options)
    for key in ["flipped", "first"] { try cluster.putAndBackUp(key) }
    cluster.kill()
    // The WAL of a repair begins where the database ends, as a purged one may.
    for (name, others) in [("m1", "m2 m3"), ("m2", "m1 m3"), ("m3", "m1 m2")] {
      try folder.flipByteOfLog(of: name, in: "flipped")
      try cluster.run("assay repair \(name) \(others) --in-place")
    }
    try cluster.start(0, 1, 2, options: Self.options)
    try cluster.putAndBackUp("second")
    cluster.kill()
    // m2 wins the election.
    try cluster.start(2, options: Self.options + ["--election-timeout", "20000"])
    try cluster.start(1, options: Self.options)
    try cluster.waitForLeader(1)
    try cluster.control(1, "put", "missed", "value")
    for place in [1, 2] {
      try cluster.control(place, "get", "missed")
      try cluster.control(place, "snapshot", "save", folder.path("commit.db"))
    }
    cluster.kill()
  }

  private func carryOutPlan() throws {
    let plan = try Comparison.of("m1", "m2", "m3", in: cluster.folder).recovery
    try #require(plan.summary.hasPrefix("Repair "), "\(plan.summary)")
    try cluster.carryOut(plan.steps.map(\.command))
  }

  @Test func `a repaired member has the peer URLs, also if a WAL beside it has only ids`() throws {
    try cluster.run("rm -r m1/member/snap m2/member/snap")
    try cluster.failToStart(0, 1)
    try carryOutPlan()
    try cluster.start(0, 1, options: Self.options)
    try cluster.waitForLeader(0)
    #expect(try cluster.keys(0) == ["flipped", "first", "second", "missed"])
  }

  @Test func `no cluster is restored from an empty database`() throws {
    try cluster.run("rm m?/member/snap/db")
    try cluster.failToStart(0, 1, 2)
    let plan = try Comparison.of("m1", "m2", "m3", in: cluster.folder).recovery
    let command = try #require(plan.summary.firstMatch(of: /`(assay repair m([123]) [^`]*)`/))
    try cluster.run(command.1 + " --in-place --accept-loss")
    let place = try #require(Int(command.2)) - 1
    try cluster.start(place, options: Self.options)
    try cluster.waitForLeader(place)
    #expect(try cluster.keys(place).contains("second"))
  }

  @Test func `the vote that a repair gives a member is not taken for a forgotten one`() throws {
    try cluster.run("rm -r m3/member/wal")
    try carryOutPlan()
    let report = try folder.verify("m1", "m2", "m3")
    #expect(report.status == 0, "\(report)")
  }
}
