import TestRunning
import Testing
import ToolDriver

/// `m1` and `m2` are rolled back, and only the damaged database of `m3` has the key `later`.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct DamagedNewestMemberTests {
  private let scratch: Scratch
  private let cluster: PeerCluster

  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path, names: ["m1", "m2", "m3"])
    try put("first")
    try cluster.run("mkdir old && cp -a m1 m2 m3 old")
    try put("later")
    try cluster.run(
      "rm -r m1 m2 m3/member/wal && mv old/m1 old/m2 ."
        + " && dd if=/dev/zero of=m3/member/snap/db bs=4096 count=2 conv=notrunc"
    )
  }

  /// Starts the members, puts a key, lets each commit its database, and kills them.
  private func put(_ key: String) throws {
    try cluster.start(0, 1, 2)
    for _ in 1...2 { try cluster.control(0, "put", key, "value") }
    for place in 0..<3 {
      try cluster.control(place, "get", key)
      try cluster.control(place, "snapshot", "save", scratch.path("commit.db"))
    }
    cluster.kill()
  }

  @Test(arguments: ["true", "mv old/m3/member/wal m3/member"])
  func `the plan keeps the later keys, and does not start the old quorum`(change: String) throws {
    try cluster.run(change)
    let summary = try Comparison.of("m1 m2 m3", in: cluster.folder).recovery.summary
    try #require(summary.hasPrefix("Start no member yet"), "\(summary)")
    let alone = try #require(summary.firstMatch(of: /`(assay repair m(\d) [^`]*)`/))
    try cluster.run(alone.1 + " --in-place --accept-loss")
    let place = try #require(Int(alone.2)) - 1
    try cluster.start(place)
    try cluster.waitForLeader(place)
    #expect(try cluster.keys(place) == ["first", "later"])
  }

  @Test func `an export does not leave the later keys out with status 0`() throws {
    try cluster.run("mv old/m3/member/wal m3/member")
    let run = try Tool.assay("export", scratch.path("m3"))
    #expect(run.status == 4 && run.errors.contains("has rows up to revision 5"), "\(run)")
  }

  @Test func `a WAL that is torn beside a lost database proves no end of the writes`() throws {
    try cluster.run(
      "rm -r m3 && mv old/m3 . && rm m3/member/snap/db && truncate -s 700 m3/member/wal/*.wal"
    )
    let run = try Tool.assay("repair", scratch.path("m1"), scratch.path("m3"), "--alone")
    #expect(run.output.contains("LOSES perhaps the last writes"), "\(run)")
  }
}
