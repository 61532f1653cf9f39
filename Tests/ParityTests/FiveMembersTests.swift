import Foundation
import TestRunning
import Testing
import ToolDriver

/// A cluster of five, of which several members lose their files.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct FiveMembersTests {
  private let scratch: Scratch
  private let cluster: PeerCluster

  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path, names: ["m1", "m2", "m3", "m4", "m5"])
    try cluster.start(0, 1, 2, 3, 4)
    try cluster.control(0, "put", "first", "value")
    // The reads wait until each member has applied the puts; a backup forces a backend commit.
    for place in 0..<5 { try cluster.control(place, "get", "first") }
    try cluster.control(0, "put", "later", "value")
    for place in 0..<5 {
      try cluster.control(place, "get", "later")
      try cluster.control(place, "snapshot", "save", scratch.path("commit.db"))
    }
    cluster.kill()
  }

  private func summary(_ paths: String) throws -> String {
    try Comparison.of(paths, in: cluster.folder).recovery.summary
  }

  @Test func `two members without a WAL are replaced one after the other`() throws {
    try cluster.run("rm -r m1/member/wal m2/member/wal")
    let plan = try Comparison.of("m1 m2 m3 m4 m5", in: cluster.folder).recovery
    try #require(plan.summary.hasPrefix("Start m3, m4 and m5, then replace m1 and m2"), "\(plan)")
    try cluster.start(2, 3, 4)
    try cluster.carryOut(plan.steps.map(\.command))
    for place in 0...1 { #expect(try cluster.keys(place) == ["first", "later"]) }
  }

  @Test func `a repair of a minority does not promise that nothing is lost`() throws {
    try cluster.run("rm m4/member/snap/db; head -c 32768 /dev/zero >m4/member/snap/db")
    let summary = try summary("m4 m5")
    #expect(summary.contains("no quorum without m1, m2 and m3"), "\(summary)")
    #expect(!summary.contains("nothing is lost"), "\(summary)")
    let alone = try #require(
      summary.firstMatch(of: /`(assay repair m(\d) .*--alone)`/),
      "\(summary)"
    )
    try cluster.run(alone.1 + " --in-place --accept-loss")
    let place = try #require(Int(alone.2)) - 1
    try cluster.start(place)
    try cluster.waitForLeader(place)
    #expect(try cluster.keys(place) == ["first", "later"])
  }
}
