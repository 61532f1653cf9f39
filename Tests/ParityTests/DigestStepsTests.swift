import Foundation
import TestRunning
import Testing
import ToolDriver

/// Digests of a real member, and the steps that `verify` prints with them.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct DigestStepsTests {
  /// Starts a lone member whose first twenty values are older than its log, and takes `old.db`.
  private func restoredMember(_ release: Release, _ scratch: Scratch) throws -> PeerCluster {
    let cluster = PeerCluster(release, in: scratch.path, names: ["m1"])
    try cluster.start(0)
    for number in 1...20 { try cluster.control(0, "put", "key\(number)", "value-\(number)-end") }
    try cluster.control(0, "snapshot", "save", scratch.path("old.db"))
    try restore(cluster)
    return cluster
  }

  private func restore(_ cluster: PeerCluster) throws {
    let url = cluster.members[0].peerURL
    cluster.kill(0)
    try cluster.run(
      "rm -r m1 && assay restore old.db --data-dir m1 --name m1 --initial-cluster m1=\(url) "
        + "--initial-advertise-peer-urls \(url)"
    )
    try cluster.start(0)
  }

  /// Writes some keys, and waits until the database has them.
  private func write(_ numbers: ClosedRange<Int>, to cluster: PeerCluster) throws {
    for number in numbers { try cluster.control(0, "put", "key\(number)", "value-\(number)-end") }
    Thread.sleep(forTimeInterval: 1)
  }

  private func assay(_ words: String, in scratch: Scratch) throws -> Run {
    try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" \(words)")
  }

  /// Runs the repair that `verify` prints for some paths, and returns the report.
  private func repair(_ paths: String, _ cluster: PeerCluster, _ scratch: Scratch) throws -> String
  {
    let report = try assay("verify -v \(paths)", in: scratch)
    let command = try #require(report.output.firstMatch(of: /\n  (assay repair .*)/), "\(report)")
    #expect(report.status == 4)
    try cluster.run(String(command.output.1))
    try cluster.start(0)
    return report.output
  }

  @Test(arguments: Lab.releases(turn: 0))
  func `a digest outlasts a compaction, and a backup mends the value that it refutes`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let cluster = try restoredMember(release, scratch)
    try write(15...25, to: cluster)
    #expect(try assay("digest m1 x", in: scratch).status == 0)
    try write(18...30, to: cluster)
    let status = try cluster.control(0, "get", "key1", "-w", "fields")
    let revision = try #require(status.firstMatch(of: /"Revision" : (\d+)/)).output.1
    try cluster.control(0, "compact", "--physical", String(revision))
    try cluster.control(0, "defrag")
    try write(31...32, to: cluster)
    #expect(try assay("digest m1 x", in: scratch).output.contains("x proves 17 versions"))
    try cluster.control(0, "snapshot", "save", scratch.path("new.db"))
    cluster.kill(0)
    try cluster.run("LC_ALL=C sed -i 's/value-7-end/value-7-END/g' m1/member/snap/db")
    #expect(try assay("verify m1", in: scratch).status == 0)
    #expect(try !repair("m1 x new.db", cluster, scratch).contains("--accept-loss"))
    #expect(try cluster.control(0, "get", "key7") == "key7\nvalue-7-end\n")
    #expect(try cluster.keys(0).count == 32)
  }

  @Test(arguments: Lab.releases(turn: 1))
  func `a digest names the writes that a rolled-back disk has lost`(release: Release) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path, names: ["m1"])
    try cluster.start(0)
    try write(1...5, to: cluster)
    cluster.kill(0)
    try cluster.run("cp -a m1 earlier")
    try cluster.start(0)
    try write(6...10, to: cluster)
    #expect(try assay("digest m1 x", in: scratch).status == 0)
    cluster.kill(0)
    try cluster.run("rm -r m1 && mv earlier m1")
    #expect(try assay("verify m1", in: scratch).status == 0)
    #expect(try repair("m1 x", cluster, scratch).contains("--accept-loss"))
    #expect(try cluster.keys(0).count == 5)
  }

  @Test(arguments: Lab.releases(turn: 1))
  func `a member that was restored since its digest is accused of no damage`(release: Release)
    throws
  {
    let scratch = try Scratch()
    let cluster = try restoredMember(release, scratch)
    try write(21...26, to: cluster)
    #expect(try assay("digest m1 x", in: scratch).status == 0)
    try restore(cluster)
    // First it is behind the digest, and then it has other rows of the same size.
    for numbers in [nil, 31...38] {
      if let numbers { try write(numbers, to: cluster) }
      let run = try assay("verify -v m1 x", in: scratch)
      #expect(run.status == 8 && run.errors.contains("after a restore"), "\(run)")
      #expect(!run.output.contains("C10 "))
    }
  }
}
