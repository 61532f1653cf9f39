import Foundation
import TestRunning
import Testing
import ToolDriver

/// An operator pastes the plan of `assay verify`, and nothing else.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct WholePlanTests {
  private static let quick = ["--heartbeat-interval", "50", "--election-timeout", "500"]
  private let scratch: Scratch

  init() throws { scratch = try Scratch() }

  private func shell(_ line: String, _ cluster: PeerCluster) throws -> Run {
    let own = URL(fileURLWithPath: Tool.path).deletingLastPathComponent().path
    return try Tool.run(
      "/bin/bash",
      ["-c", "cd '\(scratch.path)' || exit\n\(line)"],
      environment: ["PATH": own + ":" + cluster.searchPath, "ETCDCTL_API": "3"]
    )
  }

  /// Pastes the first option whose heading has a text, and returns the keys that each member serves.
  private func follow(_ report: String, _ text: String, _ cluster: PeerCluster) throws -> [Set<
    String
  >] {
    let option = try #require(
      PrintedPlan.options(in: report).first { $0.heading.contains(text) },
      "\(report)"
    )
    let reads = cluster.members.map {
      "echo ===; etcdctl --endpoints \($0.clientURL) get '' --prefix --keys-only"
    }
    let script =
      "trap 'kill -9 $(jobs -p); wait' EXIT; set -e\n" + option.shell
      + reads.joined(separator: "\n")
    let run = try shell(script, cluster)
    try #require(run.status == 0, "\(report)\n\(run)")
    return run.output.components(separatedBy: "===").dropFirst().map {
      Set($0.split(separator: "\n").map(String.init))
    }
  }

  private func lone(_ release: Release = .v3_5, keys: [String]) throws -> PeerCluster {
    let cluster = PeerCluster(release, in: scratch.path, names: ["m1"])
    try cluster.start(0, options: Self.quick)
    try cluster.waitForLeader(0)
    for key in keys { try cluster.control(0, "put", key, "value of \(key)") }
    try cluster.control(0, "snapshot", "save", scratch.path("backup.db"))
    return cluster
  }

  @Test(arguments: ["mv m1 m1-old-1720424170", "mv m1 deep && mkdir m1 && mv deep m1/default.etcd"])
  func `data beside or below a nearly empty member ends where etcd starts`(move: String) throws {
    let cluster = try lone(keys: (1...9).map { "old\($0)" })
    cluster.kill()
    try cluster.run(move)
    try cluster.start(0, options: Self.quick)
    try cluster.waitForLeader(0)
    try cluster.control(0, "put", "new", "value")
    try cluster.commitAndKill(0)
    let first = try shell("assay verify -v m1", cluster).output
    let lead = try #require(PrintedPlan.options(in: first).first, "\(first)")
    let report = try shell(lead.shell.replacing("assay verify ", with: "assay verify -v "), cluster)
      .output
    let old = move.contains("old") ? "m1-old-1720424170" : "m1/default.etcd"
    #expect(try follow(report, "history of \(old);", cluster) == [Set((1...9).map { "old\($0)" })])
  }

  @Test func `the database of a deleted directory is saved before etcd is stopped`() throws {
    let cluster = try lone(keys: ["a", "b"])
    try cluster.run("rm -r m1/member backup.db")
    let first = try shell("assay verify -v m1", cluster).output
    let lead = try #require(PrintedPlan.options(in: first).first, "\(first)")
    #expect(!lead.shell.contains("member wait"))
    let report = try shell(lead.shell.replacing("assay verify ", with: "assay verify -v "), cluster)
      .output
    cluster.kill()
    #expect(try follow(report, "restore", cluster) == [["a", "b"]])
  }

  @Test func `a running member gets the plan of a stopped one`() throws {
    let cluster = try lone(keys: ["a", "b"])
    cluster.kill()
    try cluster.run("LC_ALL=C sed -i 's/value of a/VALUE of a/g' m1/member/snap/db")
    let stopped = PrintedPlan.options(in: try shell("assay verify -v m1", cluster).output)
    try cluster.start(0, options: Self.quick)
    try cluster.waitForLeader(0)
    let report = try shell("assay verify -v m1", cluster).output
    cluster.kill()
    #expect(PrintedPlan.options(in: report).map(\.heading) == stopped.map(\.heading), "\(report)")
    #expect(try follow(report, "(whole)", cluster) == [["a", "b"]])
    #expect(try shell("assay export m1", cluster).output.contains("VALUE") == false)
  }

  @Test func `a backup and the archived segments that continue it give the later point in time`()
    throws
  {
    let cluster = try lone(keys: ["a"])
    for key in ["b", "c"] { try cluster.control(0, "put", key, "later") }
    try cluster.commitAndKill(0)
    try cluster.run("mkdir archive && cp m1/member/wal/*.wal archive && rm -r m1/member")
    let report = try shell("assay verify -v m1 backup.db archive", cluster).output
    let keys = try follow(report, "segments", cluster)
    // The WAL may not show yet that its last entry is committed.
    #expect(keys.count == 1 && keys[0].isSuperset(of: ["a", "b"]))
  }

  @Test(arguments: [("history of m1;", "alone"), ("history of m2 and m3;", "together")])
  func `each side of a split cluster has a block that ends with three members on its history`(
    heading: String,
    key: String
  ) throws {
    let cluster = PeerCluster(.v3_5, in: scratch.path)
    try cluster.start(0, 1, 2, options: Self.quick)
    try cluster.putAndBackUp("shared")
    cluster.kill(0)
    try cluster.run(
      "until etcdctl --endpoints \(cluster.members[1].clientURL) put together v; do :; done"
    )
    try cluster.commitAndKill(1, 2)
    try cluster.start(0, options: Self.quick + ["--force-new-cluster"])
    try cluster.waitForLeader(0)
    try cluster.control(0, "put", "alone", "value")
    try cluster.commitAndKill(0)
    let report = try shell("assay verify -v m1 m2 m3", cluster).output
    #expect(report.hasPrefix("the cluster has split after revision 2: "), "\(report)")
    #expect(try follow(report, heading, cluster) == Array(repeating: ["shared", key], count: 3))
  }

  @Test func `a deletion on one side of a split is a loss of the option that keeps the other`()
    throws
  {
    let cluster = PeerCluster(.v3_5, in: scratch.path)
    try cluster.start(0, 1, 2, options: Self.quick)
    try cluster.putAndBackUp("shared")
    try cluster.putAndBackUp("deleted")
    cluster.kill(0)
    try cluster.run(
      "until etcdctl --endpoints \(cluster.members[1].clientURL) put together v; do :; done"
    )
    try cluster.commitAndKill(1, 2)
    try cluster.start(0, options: Self.quick + ["--force-new-cluster"])
    try cluster.waitForLeader(0)
    try cluster.control(0, "del", "deleted")
    try cluster.commitAndKill(0)
    let report = try shell("assay verify -v m1 m2 m3", cluster).output
    #expect(
      report.contains(#/it has deleted 1 key that the others still have:\s+deleted\n/#),
      "\(report)"
    )
    #expect(report.contains("LOSES the deletions that m1 has made (1 key)"), "\(report)")
    #expect(!report.contains("older files of a member"), "\(report)")
    let served = try follow(report, "history of m2 and m3;", cluster)
    #expect(served == Array(repeating: ["shared", "deleted", "together"], count: 3))
  }

  @Test func `an entry that only one of three members has is kept by the order of the starts`()
    throws
  {
    let cluster = PeerCluster(.v3_5, in: scratch.path)
    // A leader takes entries for as long as this after its followers are gone.
    try cluster.start(0, 1, 2, options: ["--election-timeout", "5000"])
    try cluster.putAndBackUp("shared")
    let leader = try #require(
      try (0...2).first { try cluster.control($0, "endpoint", "status").contains(", true, false,") }
    )
    cluster.kill((leader + 1) % 3, (leader + 2) % 3)
    try cluster.run(
      "! etcdctl --endpoints \(cluster.members[leader].clientURL) --command-timeout 2s put last v"
    )
    cluster.kill()
    let report = try shell("assay verify -v m1 m2 m3", cluster).output
    #expect(report.contains("Start no other member"), "\(report)")
    #expect(try follow(report, "start", cluster) == Array(repeating: ["shared", "last"], count: 3))
  }

  @Test func `the last check fails if the members do not have the same keys`() throws {
    let cluster = PeerCluster(.v3_5, in: scratch.path)
    try cluster.start(0, 1, 2, options: Self.quick)
    try cluster.putAndBackUp("a")
    let check = "assay member wait --endpoints=\(cluster.members[0].clientURL)"
    #expect(try shell(check, cluster).output.contains("have the same hash"))
    cluster.kill(2)
    try cluster.run("LC_ALL=C sed -i 's/value of a/VALUE of a/g' m3/member/snap/db")
    try cluster.start(2, options: Self.quick)
    try cluster.waitForLeader(2)
    let run = try shell(check, cluster)
    #expect(run.status == 4 && run.errors.contains("m3"), "\(run)")
  }
}
