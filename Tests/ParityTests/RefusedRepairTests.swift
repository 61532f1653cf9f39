import TestRunning
import Testing
import ToolDriver

/// A repair that is refused says what to do instead.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RefusedRepairTests {
  @Test(arguments: [Release.v3_4, .v3_5])
  func `a first start that left only empty files is told to start again`(release: Release) throws {
    let folder = try OutageFolder(release)
    try folder.run("mkdir -p m/member/snap m/member/wal.tmp && touch m/member/snap/db")
    let plan = try folder.repair("m").output
    #expect(plan.contains("has no data") && plan.contains("start it again"), "\(plan)")
    #expect(try folder.start("m").keys().isEmpty)
  }

  @Test func `a member of several without a database and a whole WAL is told to be replaced`()
    throws
  {
    let folder = try OutageFolder()
    let cluster = PeerCluster(.v3_5, in: folder.path(""))
    let options = ["--heartbeat-interval", "50", "--election-timeout", "500"]
    try cluster.start(0, 1, 2, options: options + ["--snapshot-count", "5"])
    for number in 1...20 { try cluster.control(0, "put", "key\(number)", "value \(number).") }
    cluster.kill()
    try folder.zeroLog(of: "m1", from: "value 3.", to: "value 6.")
    try folder.run("rm m1/member/snap/db")
    let plan = try folder.run("assay repair m1")
    #expect(plan.status == 4 && plan.output.contains("assay member replace m1"), "\(plan)")
    #expect(plan.output.contains("assay repair m1 --alone"), "\(plan)")
  }
}
