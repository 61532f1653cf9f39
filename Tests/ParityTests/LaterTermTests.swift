import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// `m1` and `m2` were rolled back and have elected leaders since, but have written no key.
///
/// `m3` has received a snapshot with later writes, so its WAL has no index in common with theirs.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LaterTermTests {
  private static let options = [
    "--heartbeat-interval", "50", "--election-timeout", "500", "--snapshot-count", "10",
  ]

  private func restartQuorum(of cluster: PeerCluster) throws {
    cluster.kill()
    try cluster.start(0, 1, options: Self.options)
    // The read waits for a commit of the new term.
    for place in [0, 1] { try cluster.control(place, "get", "shared") }
  }

  private func term(_ place: Int, of cluster: PeerCluster) throws -> Int {
    let status = try cluster.control(place, "endpoint", "status", "-w", "json")
    return try #require(status.firstMatch(of: /"raftTerm":(\d+)/).flatMap { Int($0.1) })
  }

  @Test(arguments: Lab.releases(turn: 0))
  func `a member with a later term and an earlier index does not just lag`(release: Release) throws
  {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path)
    func assay(_ words: String) throws -> Run {
      try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" \(words)")
    }
    try cluster.start(0, 1, 2, options: Self.options)
    try cluster.putAndBackUp("shared")
    cluster.kill()
    try cluster.run("for m in m1 m2; do cp -a $m old-$m; done")
    try restartQuorum(of: cluster)
    try cluster.control(0, "put", "precious", "value")
    for number in 0..<60 { try cluster.control(0, "put", "other", "\(number)") }
    // A restarted leader has no entries before its snapshot, and so sends that.
    try restartQuorum(of: cluster)
    try cluster.start(2, options: Self.options)
    try cluster.waitForLeader(2)
    try cluster.putAndBackUp("last")
    let lastTerm = try term(2, of: cluster)
    cluster.kill()
    try cluster.run("for m in m1 m2; do rm -r $m && mv old-$m $m; done")
    let lagging = try assay("verify -v m2 m3")
    #expect(lagging.status == 0 && lagging.output.contains("Start m2 and m3"), "\(lagging)")

    repeat { try restartQuorum(of: cluster) } while try term(1, of: cluster) <= lastTerm
    try restartQuorum(of: cluster)
    cluster.kill()
    let report = try assay("verify -v m2 m3")
    #expect(report.status == 4 && report.output.contains("Decide which history"), "\(report)")
    #expect(report.output.contains("m2 and m3 have different histories"), "\(report)")
    #expect(report.output.contains("precious"), "\(report)")
    let plan = try assay("repair m2 m3 --alone")
    #expect(plan.output.hasPrefix("not repaired: m2 and m3 have different histories"), "\(plan)")

    // m2 would win an election against m3, without the acknowledged writes.
    try restartQuorum(of: cluster)
    #expect(try term(1, of: cluster) > lastTerm && cluster.keys(1) == ["shared"])
  }
}
