import Foundation
import TestRunning
import Testing
import ToolDriver

/// `m2` is rolled back, `m1` and `m3` are damaged, and a backup has the later key.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct DamagedQuorumTests {
  private let scratch: Scratch
  private let cluster: PeerCluster

  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path, names: ["m1", "m2", "m3"])
    try put("first")
    try cluster.run("cp -a m2 old && rm backup.db")
    try put("later")
    try cluster.run("rm -r m2 && mv old m2")
  }

  /// Starts the members, puts a key, saves the database of each as `backup.db`, and kills them.
  private func put(_ key: String) throws {
    try cluster.start(0, 1, 2)
    for _ in 1...2 { try cluster.control(0, "put", key, key + "-value") }
    for place in 0..<3 {
      try cluster.control(place, "get", key)
      try cluster.control(place, "snapshot", "save", scratch.path("backup.db"))
    }
    cluster.kill()
  }

  /// Ends the WALs of some members inside the first entry that has the later key.
  private func tear(_ names: String...) throws {
    for name in names {
      try cluster.run(
        "f=$(ls \(name)/member/wal/*.wal)"
          + " && truncate -s $(grep -abo -m1 later-value $f | head -n 1 | cut -d: -f1) $f"
      )
    }
  }

  private func verify(_ paths: String) throws -> String {
    try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" verify -v \(paths)").output
  }

  @Test func `the plan keeps the writes that only the backup has`() throws {
    try tear("m1", "m3")
    try cluster.run("rm m[13]/member/snap/db")
    let plan = try Comparison.of("m1 m2 m3 backup.db", in: cluster.folder).recovery
    try cluster.carryOut(plan.steps.map(\.command))
    try cluster.waitForLeader(0)
    #expect(try cluster.keys(0) == ["first", "later"], "\(plan.summary)")
  }

  @Test func `torn WALs beside other damage on a quorum are named as a loss`() throws {
    try tear("m1", "m3")
    try cluster.run("rm m[13]/member/snap/db")
    let report = try verify("m1 m2 m3")
    #expect(report.contains("LOSES") && !report.contains("nothing is lost"), "\(report)")
  }

  @Test func `no member gets its own steps while the plan says to start none`() throws {
    // The WAL of m2 is cut inside a record.
    let log = URL(filePath: scratch.path("m2/member/wal/0000000000000000-0000000000000000.wal"))
    let bytes = try Data(contentsOf: log).prefix(1 << 20)
    let end = try #require(bytes.lastIndex { $0 != 0 }) / 8 * 8 + 8
    try (bytes.prefix(end) + [64, 0, 0, 0, 0, 0, 0, 0, 8]).write(to: log)
    try cluster.run(
      "rm -r m3/member/wal && dd if=/dev/zero of=m3/member/snap/db bs=4096 count=2 conv=notrunc"
    )
    let report = try verify("m2 m3")
    #expect(report.contains("is truncated") && !report.contains("(set -e"), "\(report)")
  }

  @Test func `the only member with files is not to be replaced`() throws {
    try tear("m3")
    try cluster.run("rm -r m[12]/member")
    let report = try verify("m1 m2 m3")
    #expect(report.contains("repair m3 --alone") && !report.contains("replace m3"), "\(report)")
  }
}
