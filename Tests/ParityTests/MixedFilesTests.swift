import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Sound files from different times, and what real etcd serves of them.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct MixedFilesTests {
  @Test(arguments: MixedOutage.all)
  func `etcd serves every acknowledged key after the repair`(outage: MixedOutage) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(.v3_5, in: scratch.path, names: ["m1"])
    try cluster.run(outage.setup)
    try cluster.run("assay repair \(outage.arguments) --output m1")
    try cluster.start(0)
    try cluster.waitForLeader(0)
    let ledger = try String(contentsOfFile: scratch.path(outage.ledger), encoding: .utf8)
    #expect(try cluster.control(0, "get", "/", "--prefix") == ledger.replacing("\t", with: "\n"))
  }

  @Test(arguments: Lab.releases(turn: 0))
  func `a member that stops before it installs a snapshot has the keys of that snapshot`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path)
    let keys = Set((1...12).map { "key\($0)" })
    try cluster.start(0, 1, 2)
    cluster.kill()
    try cluster.run("cp m3/member/snap/db old.db")
    try cluster.start(0, 1, options: ["--snapshot-count", "5"])
    for key in keys { try cluster.control(0, "put", key, "value") }
    // After a start, a leader has only the entries since its last snapshot.
    cluster.kill()
    try cluster.start(0, 1, 2)
    try #require(try cluster.keys(2) == keys)
    cluster.kill()
    try cluster.run(
      "cd m3/member/snap && name=$(ls *.snap) && mv db ${name#*-}.db && cp ../../../old.db db"
    )
    try cluster.run("assay verify m1 m2 m3")
    try cluster.run("assay repair m3 --alone --accept-loss --output alone")
    if release == .v3_5 {
      // 3.5.1 panics once, after it has installed the file (etcd#13501).
      try cluster.start(2)
      #expect(throws: PeerError.self) { try cluster.waitForLeader(2) }
    }
    try cluster.start(0, 1, 2)
    #expect(try cluster.keys(2) == keys)
    cluster.kill()
    try cluster.run("rm -r m3 && mv alone m3")
    try cluster.start(2)
    try cluster.waitForLeader(2)
    #expect(try cluster.keys(2) == keys)
  }
}
