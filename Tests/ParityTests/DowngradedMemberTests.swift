import EtcdMessages
import Foundation
import ProtoWire
import TestRunning
import Testing
import ToolDriver

/// A member was downgraded from 3.6 to 3.5 and has lost its database; the backup is from before.
///
/// `assayd` stands for 3.6, which no registry has. The server of 3.5 is real.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct DowngradedMemberTests {
  private let folder: OutageFolder

  init() throws {
    folder = try OutageFolder(.newest)
    let cluster = try startLaterRelease(on: "m")
    for key in ["early", "saved"] { try cluster.control(0, "put", key, "value of \(key)") }
    try cluster.control(0, "snapshot", "save", folder.path("before.db"))
    try downgrade(cluster)
    let quick = ["--experimental-downgrade-check-time", "100ms", "--log-level", "info"]
    let server = try folder.start("m", options: quick + ["--snapshot-count", "5"])
    try folder.run(
      "timeout 60 sh -c 'until grep -q \"has been downgraded\" m.log; do sleep 0.1; done'"
    )
    for number in 0..<7 { try server.control("put", "late", "\(number)") }
    server.kill()
    try folder.run("rm m/member/snap/db")
  }

  private func startLaterRelease(on name: String) throws -> PeerCluster {
    let cluster = PeerCluster(.newest, in: folder.path(""), names: [name])
    let (client, peer) = (cluster.members[0].clientURL, cluster.members[0].peerURL)
    try cluster.run(
      server: "'\(Tool.path(of: "assayd"))' --etcd-version 3.6.14 --data-dir \(name) "
        + "--snapshot-count 5 --listen-client-urls \(client) --advertise-client-urls \(client) "
        + "--listen-peer-urls \(peer)",
      for: 0
    )
    try waitForVersion("3.6.0", of: cluster)
    return cluster
  }

  private func waitForVersion(_ version: String, of cluster: PeerCluster) throws {
    let url = cluster.members[0].clientURL
    try cluster.run(
      "for n in $(seq 300); do curl -s --noproxy '*' \(url)/version | "
        + #"grep -q '"etcdcluster":"\#(version)"' && exit; sleep 0.1; done; exit 1"#
    )
    try cluster.waitForLeader(0)
  }

  /// Downgrades the cluster to 3.5, triggers a raft snapshot, and stops the server.
  private func downgrade(_ cluster: PeerCluster) throws {
    let request = DowngradeRequest.with { ($0.action, $0.version) = (.enable, "3.5") }
    _ = try GRPCClient(cluster.members[0].clientURL)
      .call("etcdserverpb.Maintenance/Downgrade", request, as: DowngradeResponse.self)
    try waitForVersion("3.5.0", of: cluster)
    for number in 0..<7 { try cluster.control(0, "put", "early", "\(number)") }
    try cluster.control(0, "snapshot", "save", folder.path("commit.db"))
    cluster.kill()
  }

  @Test func `the backup is not used if the WAL gives a database on which 3.5 starts`() throws {
    try #require(try folder.repair("m", "before.db").status == 1)
    #expect(try folder.start("new").keys() == ["early", "late", "saved"])
  }

  @Test func `a plan that needs the backup says to downgrade again`() throws {
    try folder.flipByteOfLog(of: "m", in: "value of early")
    let repair = try folder.repair("m", "before.db")
    try #require(repair.status == 1 && repair.output.contains("downgrade it again"), "\(repair)")
    try folder.run("cp -a new tried")
    #expect(throws: PeerError.self) { try folder.start("tried") }
    try downgrade(try startLaterRelease(on: "new"))
    #expect(try folder.start("new").keys() == ["early", "late", "saved"])
  }
}
