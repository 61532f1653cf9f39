import Foundation
import TestRunning
import Testing
import ToolDriver

/// `m1` and `m2` lose committed writes, then form a quorum while `m3` is down.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LostCommitTests {
  private static let options = ["--heartbeat-interval", "50", "--election-timeout", "500"]
  private let scratch: Scratch
  private let cluster: PeerCluster

  /// The entry of `hit` in the WAL of `m3` has a sector of zeros, and that of `lost` follows it.
  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path)
    try cluster.start(0, 1, 2, options: Self.options)
    try cluster.putAndBackUp("shared")
    try cluster.run("for m in m?; do cp -a $m old-$m; done")
    try cluster.control(0, "put", "hit", "start" + String(repeating: "x", count: 1_500))
    for key in ["lost", "last", "end"] { try cluster.putAndBackUp(key) }
    cluster.kill()
    try cluster.run(
      "for m in m1 m2; do rm -r $m && mv old-$m $m; done; f=$(ls m3/member/wal/*.wal);"
        + " at=$(head -c 99999 $f | grep -abo startxxx | cut -d: -f1);"
        + " dd if=/dev/zero of=$f bs=1 seek=$((at + 5)) count=1400 conv=notrunc"
    )
    try cluster.start(0, 1, options: Self.options)
    for number in 0..<12 { try cluster.control(0, "put", "other", "value \(number)") }
  }

  private func verify() throws -> Run {
    try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" verify -v m1 m2 m3")
  }

  @Test func `committed entries behind damage are a history that the operator must give up`() throws
  {
    try cluster.commitAndKill(0, 1)
    let report = try verify()
    #expect(report.status == 4 && report.output.contains("Decide which history"), "\(report)")
    #expect(
      report.output.contains(/\n +lost\n/) && !report.output.contains("\nPlan "),
      "\(report)"
    )
    #expect(report.output.contains("history of m1 and m2; start m1 and m2"), "\(report)")
    try cluster.start(0, 1, options: Self.options)
    #expect(try cluster.keys(0) == ["other", "shared"])
  }

  @Test func `writes that only a broken file has are named although all members agree`() throws {
    try cluster.run("cp old-m3/member/snap/db m3/member/snap/db")
    // etcd cuts the WAL at the zeros, and keeps the entries before them.
    try cluster.start(2, options: Self.options)
    try cluster.waitForLeader(2)
    #expect(try cluster.keys(2) == ["other", "shared"])
    cluster.kill()
    let report = try verify()
    #expect(report.status == 4 && report.output.contains(/\n +lost\n/), "\(report)")
    #expect(!report.output.contains("no committed entry is missing"), "\(report)")
    // The manual's way to end this error.
    try cluster.start(0, 1, 2, options: Self.options)
    for place in 0..<3 { try cluster.waitForLeader(place) }
    try cluster.putAndBackUp("lost")
    cluster.kill()
    try cluster.run("mv m3/member/wal/*.broken . && truncate -s 64000000 m3/member/wal/*.wal")
    let later = try verify()
    #expect(later.status == 0, "\(later)")
  }
}
