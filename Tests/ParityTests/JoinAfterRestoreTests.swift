import TestRunning
import TestSupport
import Testing
import ToolDriver

/// A restored member has lost its snapshot files, so it sends a new member only its WAL.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct JoinAfterRestoreTests {
  private static let options = [
    "--heartbeat-interval", "50", "--election-timeout", "500", "--strict-reconfig-check=false",
  ]

  /// Starts `m1`, adds `m2` as a new member, and returns the keys that `m2` serves.
  private func keysOfNewMember(in cluster: PeerCluster) throws -> Set<String> {
    try cluster.run("rm -rf m2")
    try cluster.start(0, options: Self.options)
    try cluster.waitForLeader(0)
    try cluster.control(0, "member", "add", "m2", "--peer-urls", cluster.members[1].peerURL)
    try cluster.start(1, options: Self.options + ["--initial-cluster-state", "existing"])
    try cluster.waitForLeader(1)
    defer { cluster.kill() }
    return try cluster.keys(1)
  }

  @Test(arguments: [
    (Release.v3_4, "rm m1/member/snap/*.snap"), (.v3_5, "rm m1/member/snap/*.snap"),
    (.v3_5, "truncate -s 0 m1/member/snap/*.snap"), (.v3_5, "rm -r m1/member/snap"),
  ])
  func `a member that joins after the repair gets the keys of the backup`(
    release: Release,
    damage: String
  ) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path, names: ["m1", "m2"])
    let alone = "m1=\(cluster.members[0].peerURL)"
    for key in ["restored", "later"] {
      try cluster.start(0, options: Self.options + ["--initial-cluster", alone])
      try cluster.waitForLeader(0)
      try cluster.control(0, "put", key, "value")
      try cluster.control(0, "snapshot", "save", scratch.path("\(key).db"))
      cluster.kill()
      guard key == "restored" else { continue }
      try cluster.run(
        "rm -r m1 && etcdctl snapshot restore restored.db --data-dir m1 --name m1 --initial-cluster"
          + " \(alone) --initial-advertise-peer-urls \(cluster.members[0].peerURL)"
      )
    }
    try cluster.run("assay verify m1 && \(damage) && cp -a m1 damaged")
    #expect(try Tool.assay("verify", scratch.path("m1")).status == 4)
    if !damage.hasPrefix("rm -r") {
      #expect(try keysOfNewMember(in: cluster) == ["later"])
      // Without a database, only the entries name the members.
      let report = try Tool.shell(
        "cd '\(scratch.path)'; rm m1/member/snap/db; \"$ASSAY\" verify m1 -v"
      )
      #expect(report.output.contains(/m1 .* this member/), "\(report)")
    }

    try cluster.run("rm -r m1 && assay repair damaged later.db --output m1 || test $? = 1")
    #expect(try keysOfNewMember(in: cluster) == ["restored", "later"])
  }
}
