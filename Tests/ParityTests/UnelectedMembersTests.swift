import TestRunning
import Testing
import ToolDriver

/// Members of etcd 3.4, which has no pre-vote, campaign on a new directory and never get a leader.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct UnelectedMembersTests {
  private static let options = ["--heartbeat-interval", "50", "--election-timeout", "500"]
  private let folder: OutageFolder

  init() throws { folder = try OutageFolder() }

  /// Starts a minority of the members, waits until each has voted, and kills them.
  private func campaign(_ places: [Int], in cluster: PeerCluster) throws {
    for place in places { try cluster.start(place, options: Self.options) }
    for name in places.map({ cluster.members[$0].name }) {
      try cluster.run(
        "for i in $(seq 300); do assay wal dump \(name) | grep -q 'vote [1-9a-f]' && exit; "
          + "sleep 0.1; done; exit 2"
      )
    }
    cluster.kill()
  }

  /// Puts a key, and commits the databases of some members.
  private func put(_ key: String, on places: [Int], of cluster: PeerCluster) throws {
    let endpoint = cluster.members[places[0]].clientURL
    try cluster.run("until etcdctl --endpoints \(endpoint) put \(key) 1; do :; done")
    for place in places {
      try cluster.control(place, "get", key)
      try cluster.control(place, "snapshot", "save", folder.path("commit.db"))
    }
  }

  @Test func `wiped members that have voted for each other do not complete a quorum`() throws {
    let cluster = PeerCluster(.v3_4, in: folder.path(""), names: (1...5).map { "m\($0)" })
    try cluster.start(0, 1, 2, 3, 4, options: Self.options)
    try put("shared", on: [0, 1, 2, 3, 4], of: cluster)
    cluster.kill(3, 4)
    try put("late", on: [0, 1, 2], of: cluster)
    cluster.kill()
    try cluster.run("rm -r m1 m2")
    try campaign([0, 1], in: cluster)
    for wiped in ["m1", "m2", "m1 m2"] {
      let report = try folder.run("assay verify -v \(wiped) m4 m5")
      #expect(report.status == 4 && report.output.contains("\nN5  error"), "\(report)")
      let summary = report.output.split(separator: "\n").last ?? ""
      #expect(
        summary.hasPrefix("Before you start or change any member, verify") && summary.contains("m3")
      )
    }
    try cluster.start(2, 3, 4, options: Self.options)
    #expect(try cluster.keys(3) == ["shared", "late"])
  }

  @Test func `a member whose first start was alone is started with the others`() throws {
    let cluster = PeerCluster(.v3_4, in: folder.path(""))
    try cluster.start(0, 1, options: Self.options)
    try put("shared", on: [0, 1], of: cluster)
    cluster.kill()
    try campaign([2], in: cluster)
    let recovery = try Comparison.of("m1", "m2", "m3", in: cluster.folder).recovery
    try #require(recovery.summary.hasPrefix("Start m1, m2 and m3:"), "\(recovery.summary)")
    try cluster.start(0, 1, 2, options: Self.options)
    #expect(try cluster.keys(2) == ["shared"])
  }
}
