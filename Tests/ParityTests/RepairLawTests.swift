import Environment
import Foundation
import PropertyTesting
import RepairLaws
import SchemaFormat
import TestRunning
import Testing
import ToolDriver

@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RepairLawTests {
  private struct Answer: Decodable {
    struct Pair: Decodable {
      var key: Data
      var value: Data
      var lease: Int64?
      var modRevision: Int64
    }

    var kvs: [Pair]?
  }

  @Test func `real etcd serves every write whose loss a repair has not named`() throws {
    let etcd = LedgerServer([.key]) { disk in
      let scratch = try Scratch()
      _ = try scratch.write(disk.files.filter { $0.key.hasPrefix("new/") }, below: "disk")
      let directory = scratch.path("disk/new")
      try FileManager.default
        .createDirectory(atPath: directory + "/member/snap", withIntermediateDirectories: true)
      let quick = ["--heartbeat-interval", "20", "--election-timeout", "200"]
      let server = try Peer(.v3_5, data: directory, options: quick)
      defer { server.kill() }
      let text = try server.control("get", "/", "--prefix", "-w", "json")
      let decoder = JSONDecoder()
      decoder.keyDecodingStrategy = .convertFromSnakeCase
      var state = Ledger.State()
      for pair in try decoder.decode(Answer.self, from: Data(text.utf8)).kvs ?? [] {
        state[Ledger.Item(.key, pair.key)] =
          Ledger.Value(pair.value, lease: pair.lease ?? 0, revision: pair.modRevision)
      }
      return state
    }
    try RepairLaws.alone(cases: Lab.isWhole ? 300 : 15, server: etcd).checkSeeded()
  }

  @Test(arguments: Lab.releases(turn: 0), [false, true])
  func `the keys of a removed member make a new cluster`(release: Release, isForced: Bool) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path, names: ["m1", "m2"])
    try cluster.start(0, 1, options: ["--strict-reconfig-check=false"])
    try cluster.waitForLeader(0)
    for number in 1...20 { try cluster.control(0, "put", "key\(number)", "value") }
    let list = try cluster.control(0, "member", "list").split(separator: "\n")
    let line = try #require(list.first { $0.contains(" m2,") })
    // The leader applies its own removal for certain; a follower may never hear of the commit.
    try cluster.makeLeader(1, id: String(line.prefix { $0 != "," }))
    _ = try? cluster.control(1, "member", "remove", String(line.prefix { $0 != "," }))
    Thread.sleep(forTimeInterval: 3)
    cluster.kill(0, 1)
    let directory = cluster.folder + "/m2"
    if isForced {
      #expect(throws: PeerError.self) {
        let server = try Peer(release, data: directory, options: ["--force-new-cluster"])
        try server.control("put", "key", "value")
      }
    }
    #expect(try Tool.assay("repair", directory).output.contains(" --alone"))
    let options = ["--alone", "--accept-loss", "--output", directory + ".alone"]
    let repair = try Tool.assay(["repair", directory] + options)
    try #require(repair.status == 1, "\(repair.output)\(repair.errors)")
    let purposes = try Verdict.steps(for: directory).map(
      \.purpose
    )
    let offer = try #require(purposes.joined(separator: "\n").firstMatch(of: /new ids: assay(.*)/))
    let restore = try Tool.shell("\"$ASSAY\"" + offer.output.1)
    try #require(restore.status == 0, "\(restore.output)\(restore.errors)")
    for result in [".alone", ".restored"] {
      let keys = try Peer(release, data: directory + result).control("get", "key", "--prefix")
      #expect(keys.split(separator: "\n").count == 40, "\(result)")
    }
  }
}

extension PeerCluster {
  /// Moves the leadership to a member, which only the leader can be asked for.
  fileprivate func makeLeader(_ place: Int, id: String) throws {
    if (try? control(1 - place, "move-leader", id)) == nil { try control(place, "move-leader", id) }
  }
}
