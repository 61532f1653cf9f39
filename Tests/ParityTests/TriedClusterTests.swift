import Foundation
import TestRunning
import Testing
import ToolDriver

/// An operator has forced, restored or emptied members of a cluster before asking for help.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct TriedClusterTests {
  private static let options = [
    "--enable-v2", "--heartbeat-interval", "50", "--election-timeout", "500",
  ]
  private let scratch: Scratch
  private let cluster: PeerCluster

  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path)
    try cluster.start(0, 1, 2, options: Self.options)
    try cluster.putAndBackUp("shared")
  }

  private func run(_ line: String) throws -> Run {
    try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" \(line)")
  }

  /// Starts a member with `--force-new-cluster`, and writes to it.
  private func force(_ place: Int, _ write: () throws -> Void) throws {
    try cluster.start(place, options: Self.options + ["--force-new-cluster"])
    try cluster.waitForLeader(place)
    try write()
    try cluster.control(place, "snapshot", "save", scratch.path("commit.db"))
    cluster.kill()
  }

  @Test func `a forced member with a role of its own is named if another one is to go on alone`()
    throws
  {
    cluster.kill()
    try force(1) { try cluster.control(1, "role", "add", "forked") }
    try cluster.start(0, 2, options: Self.options)
    try cluster.control(0, "put", "later", "value")
    cluster.kill()
    let plan = try run("repair m1 m2 m3 --alone --output new --accept-loss")
    #expect(
      plan.status == 4 && plan.output.contains("m1 and m2 have different histories"),
      "\(plan)"
    )
    #expect(try run("repair m1 m3 --alone --output new --accept-loss").status == 1)
    #expect(try Peer(.v3_5, data: scratch.path("new")).control("role", "list").isEmpty)
  }

  @Test func `among three histories, each says how many keys of the others it lacks`() throws {
    cluster.kill()
    try force(0) { for key in ["a", "b"] { try cluster.control(0, "put", key, "value") } }
    try cluster.run("mv m2 unused && cp -a m1 m2")
    try force(0) { try cluster.control(0, "put", "only-first", "value") }
    try force(1) { try cluster.control(1, "put", "only-second", "value") }
    try force(2) { try cluster.control(2, "put", "only-third", "value") }
    let report = try run("verify -v m1 m2 m3").output
    let counts = report.matches(of: /it lacks (\d+) keys? of the others/).map { Int($0.1) }
    #expect(counts == [2, 2, 4], "\(report)")
  }

  @Test func `no plan restores a cluster from a database if it has v2 keys`() throws {
    cluster.kill(2)
    try cluster.run(
      "ETCDCTL_API=2 etcdctl --endpoints \(cluster.members[0].clientURL) set /v2 value"
    )
    for key in ["middle", "last"] { try cluster.control(0, "put", key, "value") }
    for place in [0, 1] {
      try cluster.control(place, "get", "last")
      try cluster.control(place, "snapshot", "save", scratch.path("commit.db"))
    }
    cluster.kill()
    try cluster.run("LC_ALL=C sed -i s/middle/muddle/ m[12]/member/wal/*.wal")
    let plan = try Comparison.of("m3 m1 m2", in: cluster.folder).recovery
    let repair = try #require(plan.summary.firstMatch(of: /`(assay repair [^`]*)`/), "\(plan)").1
    try cluster.run("\(repair) --output new --accept-loss")
    let server = try Peer(.v3_5, data: scratch.path("new"), options: ["--enable-v2"])
    #expect(try server.keys() == ["last", "middle", "shared"])
    try cluster.run("ETCDCTL_API=2 etcdctl --endpoints \(server.endpoint) --no-sync get /v2")
  }

  @Test func `no plan goes on with an empty cluster if a backup has keys`() throws {
    for number in 10..<22 { try cluster.control(0, "put", "filler", "value \(number)") }
    try cluster.putAndBackUp("full")
    cluster.kill()
    try cluster.run("for m in m?; do mv $m/member $m/member.old; done")
    try cluster.start(0, 1, 2, options: Self.options)
    cluster.kill()
    try cluster.run(
      "rm -r m1/member/wal/* && : >m2/member/wal/0000000000000000-0000000000000000.wal"
    )
    let plan = try Comparison.of("m3 m1 m2 full0.db", in: cluster.folder).recovery
    // If the kill came before the first commit of m1, its old directory is named, too.
    #expect(plan.summary.contains("more data than etcd serves in m3/member.old"), "\(plan)")
    try cluster.run("rm -r m?/member.old")
    let next = try Comparison.of("m3 m1 m2 full0.db", in: cluster.folder).recovery
    let first = next.steps.first { $0.command.contains(/assay (repair|restore)/) }
    #expect(first?.command.hasPrefix("assay restore full0.db") == true, "\(next)")
    #expect(next.summary.hasPrefix("Start no member"), "\(next)")
  }

  @Test func `a member without a WAL does not get the segment of another one`() throws {
    cluster.kill()
    try cluster.run("rm m1/member/wal/* && cp m2/member/wal/*.wal stray")
    let repair = try run("repair m1 m2 m3 stray --in-place")
    try #require(repair.status == 1 && repair.errors.contains("stray: not used"), "\(repair)")
    try cluster.start(0, 2, options: Self.options)
    #expect(try cluster.keys(0) == ["shared"])
  }

  @Test func `a member that was put back to an old copy is an error beside its newer files`() throws
  {
    cluster.kill()
    try cluster.run("cp -a m1/member yesterday")
    try cluster.start(0, 1, 2, options: Self.options)
    try cluster.putAndBackUp("today")
    cluster.kill()
    try cluster.run("mv m1/member m1/member.bak && cp -a yesterday m1/member")
    let report = try run("verify -v m1 m2 m3 m1/member.bak")
    #expect(report.status == 4 && report.output.contains("N4  error   m1:"), "\(report)")
    #expect(try run("verify m1/member.bak m2 m3 yesterday").status == 0)
  }
}
