import Foundation
import TestRunning
import Testing
import ToolDriver

/// `m1` went on alone, and `m2` was added anew; `old` has the files of all three from before.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RegrownClusterTests {
  private let scratch: Scratch
  private let cluster: PeerCluster

  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path)
    try cluster.start(0, 1, 2)
    try cluster.putAndBackUp("early")
    cluster.kill()
    try cluster.run("mkdir old && mv m? old")
    try cluster.run("assay repair old/m1 old/m2 old/m3 --alone --output m1")
    try cluster.start(0)
    try cluster.waitForLeader(0)
    let (first, second) = (cluster.members[0].peerURL, cluster.members[1].peerURL)
    try cluster.control(0, "member", "add", "m2", "--peer-urls", second)
    let peers = "m1=\(first),m2=\(second)"
    try cluster.start(1, options: ["--initial-cluster-state=existing", "--initial-cluster", peers])
    try cluster.waitForLeader(1)
    try cluster.control(1, "put", "late", "value")
    cluster.kill()
  }

  @Test func `a member with its old snap folder is repaired with the members of its WAL`() throws {
    try cluster.run("rm -r m1/member/snap && cp -a old/m1/member/snap m1/member")
    let plan = try Comparison.of("m1 m2", in: cluster.folder).recovery
    #expect(!plan.summary.contains("no quorum"), "\(plan.summary)")
    try cluster.run("assay repair m1 --in-place")
    try cluster.start(0, 1)
    for place in 0..<2 { #expect(try cluster.keys(place) == ["early", "late"]) }
  }

  @Test func `a backup from the time of the founders is not called one of another cluster`() throws
  {
    try cluster.start(0, 1)
    try cluster.run(
      """
      E='etcdctl --endpoints \(cluster.members[1].clientURL)'
      until $E member remove $($E member list | grep ', m1,' | cut -d, -f1); do
        $E member list | grep -q ', m1,' || break; sleep 0.5
      done
      until $E put early again; do :; done; $E compact --physical 4 && $E snapshot save commit.db
      """
    )
    cluster.kill()
    let report = try Tool.assay("verify", scratch.path("m2"), scratch.path("early0.db"))
    #expect(report.status == 0 && !report.output.contains("different clusters"), "\(report)")
  }

  @Test func `a removed member in the place of a needed voter is an error`() throws {
    try cluster.run("rm -r m2 && mv old/m2 .")
    #expect(try Tool.assay("verify", scratch.path("m1"), scratch.path("m2")).status == 4)
    #expect(try Tool.assay("verify", scratch.path("m1"), scratch.path("old/m3")).status == 0)
  }
}
