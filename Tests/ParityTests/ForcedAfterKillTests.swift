import Foundation
import TestRunning
import Testing
import ToolDriver

/// All members are killed after a write, and `m1` goes on with `--force-new-cluster`.
///
/// That drops the entry of the write from the WAL, and the database keeps its effect.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct ForcedAfterKillTests {
  private static let quick = ["--heartbeat-interval", "50", "--election-timeout", "500"]
  private let scratch: Scratch

  init() throws { scratch = try Scratch() }

  private func forced(_ release: Release, writesLater: Bool = true) throws -> PeerCluster {
    let cluster = PeerCluster(release, in: scratch.path, names: ["m1", "m2"])
    try cluster.start(0, 1)
    // The cluster version is the last entry that the members write by themselves.
    try waitForDatabase(with: "clusterVersion\(release == .v3_4 ? "3.4" : "3.5")")
    try cluster.control(0, "put", "dropped", "acknowledged")
    try waitForDatabase(with: "acknowledged")
    cluster.kill()
    try start(cluster, ["--force-new-cluster"])
    if writesLater { try cluster.control(0, "put", "later", "value") }
    try cluster.control(0, "snapshot", "save", scratch.path("later.db"))
    return cluster
  }

  private func waitForDatabase(with text: String) throws {
    let file = URL(filePath: scratch.path("m1/member/snap/db"))
    for _ in 0..<300 where try Data(contentsOf: file).range(of: Data(text.utf8)) == nil {
      Thread.sleep(forTimeInterval: 0.1)
    }
    // The meta page follows.
    Thread.sleep(forTimeInterval: 1)
  }

  private func start(_ cluster: PeerCluster, _ options: [String] = []) throws {
    try cluster.start(0, options: Self.quick + options)
    try cluster.waitForLeader(0)
  }

  @Test(arguments: [Release.v3_4, .v3_5])
  func `the member has no error, and a repair keeps the write or names it`(release: Release) throws
  {
    let cluster = try forced(release)
    cluster.kill()
    try cluster.run("assay verify m1 && mv m1 sound")
    let outages = [
      ("LC_ALL=C sed -i s/value/walue/g broken/member/snap/db", ""),
      ("dd if=/dev/zero of=$(ls broken/member/wal/*.wal) bs=8 seek=16 count=1 conv=notrunc", ""),
      ("rm broken/member/snap/db", "later.db"),
    ]
    for (damage, sources) in outages {
      try cluster.run("rm -rf m1 broken && cp -a sound broken && \(damage)")
      try cluster.run("assay repair broken \(sources) --output m1")
      try start(cluster)
      #expect(
        try cluster.control(0, "get", "", "--prefix") == "dropped\nacknowledged\nlater\nvalue\n"
      )
      cluster.kill()
    }
    let earlier = try Tool.assay(
      "repair",
      scratch.path("sound"),
      "--revision",
      "2",
      "--accept-loss",
      "--output",
      scratch.path("earlier")
    )
    try #require(earlier.status == 1, "\(earlier)")
    try cluster.run("rm -r m1 && mv earlier m1")
    try start(cluster)
    #expect(try cluster.keys(0) == ["dropped"])
    let export = try Tool.assay("export", scratch.path("broken"), "--revision", "2")
    #expect(export.status == 4 && export.errors.contains("--force-new-cluster"), "\(export)")
    let plan = try Tool.assay("repair", scratch.path("broken"))
    #expect(plan.status == 4 && plan.output.contains(/LOSES.*\n +dropped\n/), "\(plan)")
  }

  /// With the long batch interval, the new member's database still has consistent index 0.
  @Test(arguments: [(false, "100ms"), (false, "1h"), (true, "100ms")])
  func `a member that joins gets the write only after a restore`(restores: Bool, interval: String)
    throws
  {
    let cluster = try forced(.v3_5, writesLater: false)
    if restores {
      cluster.kill()
      let url = cluster.members[0].peerURL
      try cluster.run(
        "mv m1 old && assay restore old --data-dir m1 --name m1 --initial-cluster m1=\(url)"
          + " --initial-advertise-peer-urls \(url)"
      )
      try start(cluster)
    }
    try cluster.run("rm -r m2")
    try cluster.control(0, "member", "add", "m2", "--peer-urls", cluster.members[1].peerURL)
    try cluster.start(
      1,
      options: Self.quick + [
        "--initial-cluster-state", "existing", "--backend-batch-interval", interval,
      ]
    )
    try cluster.waitForLeader(1)
    #expect(try cluster.keys(1) == (restores ? ["dropped"] : []))
    try cluster.control(1, "defrag")
    cluster.kill()
    let run = try Tool.assay("verify", scratch.path("m1"), scratch.path("m2"))
    #expect(run.status == (restores ? 0 : 4), "\(run)")
  }
}
