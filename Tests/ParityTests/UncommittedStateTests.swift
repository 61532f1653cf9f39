import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// A leader without a quorum has an uncommitted entry in its WAL, and is repaired with `--alone`.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct UncommittedStateTests {
  private struct Plan: Decodable {
    struct Loss: Decodable {
      struct Key: Decodable { let text: String }
      let doubt: String?
      let keys: [Key]
    }
    let losses: [Loss]
  }

  // With the shortest election timeout, the first member leads.
  private let leading = [
    "--heartbeat-interval", "50", "--election-timeout", "1500", "--strict-reconfig-check=false",
  ]
  private let scratch: Scratch
  private let cluster: PeerCluster

  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path)
    try cluster.start(0, options: leading)
    try cluster.start(1, 2, options: ["--heartbeat-interval", "50", "--election-timeout", "20000"])
    try cluster.waitForLeader(0)
    try cluster.putAndBackUp("acknowledged")
  }

  /// Sends a request with the text `never` to the leader, which logs it and cannot commit it.
  private func logWithoutQuorum(_ request: String) throws {
    cluster.kill(1, 2)
    try cluster.run(
      "! etcdctl --endpoints \(cluster.members[0].clientURL) --command-timeout 400ms \(request)"
        + " && grep -q never m1/member/wal/*.wal"
    )
    cluster.kill()
  }

  @Test func `a change of the members that is not committed leads to a repair that works`() throws {
    let members = try cluster.control(0, "member", "list")
    let id = try #require(members.firstMatch(of: /(\w+), started, m2/)).1
    try logWithoutQuorum("member update \(id) --peer-urls http://never:1")
    let line = "assay repair m1 --peer-urls m1=\(cluster.members[0].peerURL)"
    try cluster.run("\(line) | grep 'add --alone'")
    try cluster.run("\(line) --alone --in-place --accept-loss")
    try cluster.start(0, options: leading)
    try cluster.waitForLeader(0)
    #expect(try cluster.keys(0) == ["acknowledged"])
  }

  @Test func `a consistent state names the writes that no quorum has stored, and no others`() throws
  {
    try logWithoutQuorum("put never value")
    let run = try Tool.shell(
      "cd '\(scratch.path)' && \"$ASSAY\" repair m1 --alone --consistent --in-place --accept-loss -w json"
    )
    try #require(run.status == 1, "\(run)")
    let losses = try JSONDecoder().decode(Plan.self, from: Data(run.output.utf8)).losses
    #expect(losses.filter { $0.doubt == "uncommitted" }.flatMap(\.keys).map(\.text) == ["never"])
    try cluster.start(0, options: leading)
    try cluster.waitForLeader(0)
    #expect(try cluster.keys(0) == ["acknowledged", "never"])
  }
}
