import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// A power cut has torn one write that no client was told of; the cluster has lost nothing.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct TornWriteTests {
  private static let options = [
    "--heartbeat-interval", "50", "--election-timeout", "500", "--strict-reconfig-check=false",
  ]

  /// Returns a line that zeroes a sector inside the value that begins with `start`.
  private func zeroSector(of name: String) -> String {
    "set -- \(name)/member/wal/*.wal; at=$(head -c 99999 $1 | grep -abo startxxx | cut -d: -f1);"
      + " dd if=/dev/zero of=$1 bs=512 seek=$((at / 512 + 1)) count=1 conv=notrunc"
  }

  @Test func `a hole in the entries that replace those of an old leader is no fork`() throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(.v3_5, in: scratch.path)
    // With the shortest election timeout, the first member leads.
    try cluster.start(0, options: ["--heartbeat-interval", "50", "--election-timeout", "1500"])
    try cluster.start(1, 2, options: ["--heartbeat-interval", "50", "--election-timeout", "20000"])
    try cluster.waitForLeader(0)
    try cluster.putAndBackUp("shared")
    cluster.kill(1, 2)
    try cluster.run(
      "for n in 1 2 3; do etcdctl --endpoints \(cluster.members[0].clientURL) --command-timeout 400ms"
        + " put never$n value; done; grep -q never m1/member/wal/*.wal"
    )
    cluster.kill()
    try cluster.start(1, 2, options: Self.options)
    try cluster.waitForLeader(1)
    try cluster.control(1, "put", "hit", "start" + String(repeating: "x", count: 1_500))
    for number in 0..<8 { try cluster.control(1, "put", "later", "\(number)") }
    try cluster.run("cp m1/member/snap/db old.db")
    try cluster.start(0, options: Self.options)
    try cluster.waitForLeader(0)
    try cluster.control(0, "put", "later", "last")
    cluster.kill()
    // The hole begins with the first entry of the new leader.
    try cluster.run(
      "cp old.db m1/member/snap/db; set -- m1/member/wal/*.wal;"
        + " from=$(head -c 99999 $1 | grep -abo never | tail -n 1 | cut -d: -f1);"
        + " to=$(head -c 99999 $1 | grep -abo startxxx | cut -d: -f1);"
        + " dd if=/dev/zero of=$1 bs=1 seek=$from count=$((to + 900 - from)) conv=notrunc"
    )
    let comparison = try Comparison.of("m1", "m2", "m3", in: cluster.folder)
    #expect(!comparison.findings.map(\.id).contains("N1"))
    #expect(
      comparison.recovery.summary.hasPrefix("Repair m1, then"),
      "\(comparison.recovery.summary)"
    )
    try cluster.carryOut(comparison.recovery.steps.map(\.command))
    try cluster.start(0, 1, options: Self.options)
    #expect(try cluster.keys(0) == ["shared", "hit", "later"])
  }

  @Test func `what etcd has cut off a single voter is no error once it has a second member`() throws
  {
    let scratch = try Scratch()
    let cluster = PeerCluster(.v3_5, in: scratch.path, names: ["m1", "m2"])
    let (first, second) = (cluster.members[0], cluster.members[1])
    let alone =
      Self.options + ["--initial-cluster", "m1=\(first.peerURL)", "--snapshot-count", "10"]
    try cluster.start(0, options: alone)
    try cluster.waitForLeader(0)
    try cluster.control(0, "snapshot", "save", scratch.path("commit.db"))
    try cluster.run("cp m1/member/snap/db old.db")
    try cluster.control(0, "put", "torn", "start" + String(repeating: "x", count: 1_500))
    cluster.kill()
    try cluster.run("cp old.db m1/member/snap/db; \(zeroSector(of: "m1"))")
    try cluster.start(0, options: alone)
    try cluster.waitForLeader(0)
    try cluster.run(
      "etcdctl --endpoints \(first.clientURL) member add m2 --peer-urls \(second.peerURL)"
    )
    try cluster.start(1, options: Self.options + ["--initial-cluster-state", "existing"])
    try cluster.waitForLeader(1)
    for number in 0..<12 { try cluster.control(0, "put", "other", "\(number)") }
    try cluster.putAndBackUp("later")
    cluster.kill()
    let report = try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" verify -v m1 m2")
    #expect(report.status == 0 && report.output.contains("may be lost"), "\(report)")
  }
}
