import TestRunning
import Testing
import ToolDriver

/// A member is killed after an alarm entry is in its WAL, but before the next backend commit.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct PendingAlarmTests {
  @Test(arguments: [true, false])
  func `the forecast says that writes are refused exactly if etcd refuses them`(isRaised: Bool)
    throws
  {
    let folder = try OutageFolder()
    var server = try folder.start("m", options: ["--quota-backend-bytes", "100000"])
    try server.control("put", "key", "value")
    if isRaised { try server.control("snapshot", "save", folder.path("before.db")) }
    #expect(throws: (any Error).self) {
      try server.control("put", "large", String(repeating: "v", count: 100_000))
    }
    if !isRaised {
      try server.control("snapshot", "save", folder.path("before.db"))
      try server.control("alarm", "disarm")
    }
    server.kill()
    try folder.run("head -c -32 before.db > m/member/snap/db")
    let report = try folder.verify("m").output
    #expect(report.contains("refuses writes") == isRaised, "\(report)")
    #expect(report.contains("an alarm is on") == isRaised, "\(report)")
    server = try folder.start("m")
    #expect(try server.control("alarm", "list").contains("NOSPACE") == isRaised)
  }

  @Test func `an alarm does not hide the way out of a lost quorum`() throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(.v3_5, in: scratch.path)
    try cluster.start(0, 1, 2, options: ["--quota-backend-bytes", "100000"])
    #expect(throws: (any Error).self) {
      try cluster.control(0, "put", "large", String(repeating: "v", count: 100_000))
    }
    try cluster.control(0, "snapshot", "save", scratch.path("commit.db"))
    cluster.kill()
    let verify = #"cd '\#(scratch.path)' && "$ASSAY" verify -v m1"#
    #expect(try Tool.shell(verify).output.contains("alarm disarm"))
    let repair = try Tool.assay(["repair", scratch.path("m1")])
    #expect(repair.output.contains("an alarm makes etcd refuse writes"), "\(repair)")
    try cluster.run("rm -r m[23]/member")
    let report = try Tool.shell(verify + " m2 m3").output
    #expect(report.contains("repair m1 --alone") && !report.contains("etcdctl"), "\(report)")
  }
}
