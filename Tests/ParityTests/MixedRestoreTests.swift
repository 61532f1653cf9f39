import TestRunning
import Testing
import ToolDriver

/// The members of a restored cluster do not all have the database of the same backup.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct MixedRestoreTests {
  private static let options = ["--heartbeat-interval", "50", "--election-timeout", "500"]
  private let folder: OutageFolder
  private let cluster: PeerCluster

  /// Saves `old.db`, `next.db` one write later, and `new.db` after 40 further writes and a compaction.
  init() throws {
    folder = try OutageFolder()
    cluster = PeerCluster(.v3_5, in: folder.path(""))
    let server = try folder.start("first")
    try server.control("put", "shared", "value")
    try server.control("snapshot", "save", folder.path("old.db"))
    try server.control("put", "next", "value")
    try server.control("snapshot", "save", folder.path("next.db"))
    // The compaction then leaves no row at a revision that a restore of `old.db` writes again.
    try server.control("del", "next")
    for number in 1...40 { try server.control("put", "abandoned", "value \(number)") }
    try server.control("compact", "44", "--physical")
    try server.control("snapshot", "save", folder.path("new.db"))
    server.kill()
  }

  /// Restores each member from a backup, and starts them.
  private func restore(_ backups: String...) throws {
    let all = cluster.members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ",")
    for (member, backup) in zip(cluster.members, backups) {
      try cluster.run(
        "etcdutl snapshot restore \(backup) --name \(member.name) --data-dir \(member.name)"
          + " --initial-cluster \(all) --initial-advertise-peer-urls \(member.peerURL)"
      )
    }
    try cluster.start(0, 1, 2, options: Self.options)
  }

  @Test func `the member that is named first keeps its keys, also if the others share its WAL`()
    throws
  {
    try restore("new.db", "old.db", "new.db")
    try cluster.putAndBackUp("later")
    cluster.kill()
    let plan = try folder.run("assay repair m2 m1 m3 --alone --in-place")
    #expect(plan.status == 4 && plan.output.contains("leave out m1 and m3"), "\(plan)")
    try cluster.run("assay repair m2 --alone --in-place --accept-loss")
    try cluster.start(1, options: Self.options)
    try cluster.waitForLeader(1)
    #expect(try cluster.keys(1) == ["shared", "later"])
  }

  @Test(arguments: [false, true])
  func `backups that are one revision apart are two histories`(hasWrite: Bool) throws {
    try restore("old.db", "next.db", "next.db")
    if hasWrite { try cluster.putAndBackUp("later") }
    for place in 0...2 { try cluster.control(place, "get", "shared") }
    #expect(try cluster.keys(0) != cluster.keys(1))
    cluster.kill()
    let report = try folder.verify("m1", "m2", "m3")
    #expect(report.status == 4 && report.output.contains(/\n +next\n/), "\(report)")
    let plan = try Comparison.of("m1", "m2", "m3", in: cluster.folder).recovery
    #expect(plan.steps.isEmpty && plan.summary.hasPrefix("Decide which"), "\(plan.summary)")
  }

  @Test func `a database from before the restore does not count as complete on a member that lags`()
    throws
  {
    try restore("old.db", "old.db", "old.db")
    try cluster.control(0, "get", "shared")
    cluster.kill(0)
    let put = "etcdctl --endpoints \(cluster.members[1].clientURL) put"
    try cluster.run("for n in $(seq 9); do until \(put) later$n value$n; do :; done; done")
    try cluster.control(2, "get", "later9")
    try cluster.control(2, "snapshot", "save", folder.path("later.db"))
    try cluster.control(1, "put", "last", "value")
    cluster.kill()
    try folder.cutLog(of: "m3", before: "last")
    // As if m2 had sent m1 the database that was copied over its own.
    try cluster.run(
      "cp new.db m2/member/snap/db && head -c -32 new.db > m1/member/snap/db && rm m3/member/snap/db"
    )
    let plan = try Comparison.of("m1", "m2", "m3", "later.db", in: cluster.folder).recovery
    #expect(!plan.steps.contains { $0.command.contains("restore m1/") }, "\(plan.summary)")
    let command = try #require(
      plan.summary.firstMatch(of: /`(assay repair m3 [^`]*)`/),
      "\(plan.summary)"
    )
    let repair = try folder.run(command.1 + " --in-place --accept-loss")
    try cluster.start(2, options: Self.options)
    try cluster.waitForLeader(2)
    let keys = try cluster.keys(2)
    #expect(keys == Set((1...9).map { "later\($0)" } + ["shared", "last"]), "\(repair)")
  }
}
