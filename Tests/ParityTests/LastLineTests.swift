import TestRunning
import TestSupport
import Testing
import ToolDriver

/// The plan of `verify` knows each loss that `repair` knows.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LastLineTests {
  @Test func `a later backup counts beside a member whose database etcd makes anew`() throws {
    let folder = try OutageFolder()
    var server = try folder.start("m")
    try server.control("put", "key", "old")
    server.kill()
    try folder.run("cp -a m old && rm old/member/snap/db")
    server = try folder.start("m")
    for key in ["key", "precious", "key"] { try server.control("put", key, "new") }
    try server.control("compact", "5", "--physical")
    try server.control("snapshot", "save", folder.path("late.db"))
    server.kill()
    let report = try folder.verify("old", "late.db")
    #expect(report.status == 4 && report.output.contains("Start no member yet"), "\(report)")
    #expect(try folder.start("old").keys() == ["key"])
  }

  @Test func `a single member whose torn WAL ends before a snapshot file is repaired first`() throws
  {
    let folder = try OutageFolder()
    var server = try folder.start("first")
    try server.control("snapshot", "save", folder.path("origin.db"))
    server.kill()
    try folder.restore("origin.db", as: "m")
    server = try folder.start("m", options: ["--snapshot-count", "10"])
    try server.control("put", "kept", "value")
    try server.control("snapshot", "save", folder.path("early.db"))
    try folder.run("cp m/member/snap/db old")
    for number in 0..<25 { try server.control("put", "lost-\(number)", "value") }
    server.kill()
    try folder.run(
      "cp old m/member/snap/db; set -- m/member/wal/*.wal;"
        + " truncate -s $(head -c 99999 $1 | grep -abo lost-0 | cut -d: -f1) $1"
    )
    let report = try folder.verify("m", "early.db")
    #expect(
      report.output.contains("LOSES entries") && report.output.contains("\nRepair "),
      "\(report)"
    )
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    #expect(try folder.start("new").keys() == ["kept"])
  }

  @Test func `a member that lags belongs to the history that has not removed it`() throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(.v3_5, in: scratch.path)
    let options = ["--heartbeat-interval", "50", "--election-timeout", "500"]
    try cluster.start(0, 1, 2, options: options)
    try cluster.putAndBackUp("shared")
    cluster.kill()
    try cluster.start(0, 1, options: options)
    try cluster.control(0, "put", "before", "value")
    try cluster.control(1, "get", "before")
    cluster.kill()
    try cluster.run("cp -a m1 old")
    try cluster.start(0, 1, options: options)
    try cluster.control(1, "put", "of the quorum", "value")
    cluster.kill()
    try cluster.run("rm -r m1 && mv old m1")
    try cluster.start(0, options: options + ["--force-new-cluster"])
    try cluster.waitForLeader(0)
    for number in 0..<8 { try cluster.control(0, "put", "forced", "\(number)") }
    cluster.kill()
    for paths in ["m1 m2 m3", "m3 m2 m1"] {
      let report = try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" verify -v \(paths)")
      #expect(report.output.contains("history  m2 and m3:"), "\(report)")
      #expect(
        report.output.contains("history of m2 and m3; start m2 and m3, then replace m1"),
        "\(report)"
      )
    }
    try cluster.start(1, 2, options: options)
    #expect(try cluster.keys(2) == ["shared", "before", "of the quorum"])
  }
}
