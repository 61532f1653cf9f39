import Foundation
import TestRunning
import Testing
import ToolDriver

/// A disk that has lost the end of the log, and other late writes with it.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LostEndTests {
  @Test(arguments: Lab.releases(turn: 0))
  func `a lone member that serves a state before its snapshot has an error`(release: Release) throws
  {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path, names: ["m1"])
    try cluster.start(0, options: ["--snapshot-count", "5"])
    try cluster.waitForLeader(0)
    for number in 1...9 {
      if number == 3 { try cluster.run("sleep 1 && cp -a m1 earlier") }
      try cluster.control(0, "put", "key\(number)", "value")
    }
    cluster.kill()
    try cluster.run("cp -a earlier/member m1 && cp -a m1 found")
    let run = try Tool.assay("verify", "-v", scratch.path("found"))
    #expect(run.status == 4 && run.output.hasPrefix("the end of the WAL is missing"), "\(run)")
    // etcd itself says nothing.
    try cluster.start(0)
    #expect(try cluster.keys(0) == ["key1", "key2"])
    cluster.kill()
    // The entries of that start hide none of the lost ones.
    let losses = try ["found", "m1"].map {
      try Tool.assay("repair", scratch.path($0)).output.firstMatch(of: /LOSES entries.*/)?.output
    }
    #expect(losses[0] != nil && losses[0] == losses[1])
    try cluster.run("assay repair m1 --accept-loss --in-place")
    try cluster.start(0)
    #expect(try cluster.keys(0) == ["key1", "key2"])
  }

  @Test(arguments: Lab.releases(turn: 1))
  func `an empty and a stale member that went on lose the keys of the third by name`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path)
    try cluster.start(0, 1, 2)
    try cluster.control(0, "put", "early", "value")
    cluster.kill()
    try cluster.start(0, 1)
    try cluster.control(0, "put", "late", "value")
    Thread.sleep(forTimeInterval: 1)
    cluster.kill()
    // A running member would tell the empty one that it has been there before.
    try cluster.run("rm -r m1")
    try cluster.start(0)
    Thread.sleep(forTimeInterval: 2)
    try cluster.start(2)
    for place in [0, 2] { try cluster.waitForLeader(place) }
    try #require(try cluster.keys(0) == ["early"])
    // Lease grants make etcd sync its commit index to the WAL, without writing a key.
    for _ in 1...5 { try cluster.control(0, "lease", "grant", "999") }
    cluster.kill()
    let run = try Tool.shell(
      "cd '\(scratch.path)' && \"$ASSAY\" verify -v m1 m2 m3"
    )
    #expect(run.status == 4 && run.output.contains(/(?s)m2 \(1 key only there\).*late/), "\(run)")
  }

  /// An overflow page has no header, so one that was never written looks like part of a value.
  @Test(arguments: Lab.releases(turn: 1))
  func `a large value beyond the end of the log is named, and is in no consistent state`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path, names: ["m1"])
    try cluster.start(0)
    for number in 1...5 { try cluster.control(0, "put", "key\(number)", "small") }
    try cluster.run("cp -a m1/member/wal earlier")
    let half = String(repeating: "a", count: 6_000)
    try cluster.control(0, "put", "large", half + "written" + half)
    Thread.sleep(forTimeInterval: 1)
    cluster.kill()
    try cluster.run(
      "cp earlier/*.wal m1/member/wal && LC_ALL=C sed -i s/written/earlier/g m1/member/snap/db"
    )
    let plan = try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" repair m1")
    #expect(plan.output.contains(/(?s)LOSES.*only in part.*large/), "\(plan)")
    try cluster.run("assay repair m1 --consistent --accept-loss --in-place")
    try cluster.start(0)
    #expect(try cluster.keys(0) == ["key1", "key2", "key3", "key4", "key5"])
  }
}
