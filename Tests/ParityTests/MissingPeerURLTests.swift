import ByteCoding
import EtcdMessages
import ProtoWire
import SnapFormat
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// The snapshot of a member lists another one without a peer URL, as an earlier repair could write it.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct MissingPeerURLTests {
  @Test func `the panic is forecast, and the member joins again after a repair`() throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(.v3_5, in: scratch.path, names: ["m1", "m2"])
    let options = ["--heartbeat-interval", "50", "--election-timeout", "500"]
    try cluster.start(0, 1, options: options + ["--snapshot-count", "5"])
    for number in 0..<12 { try cluster.control(0, "put", "key", "\(number)") }
    try cluster.putAndBackUp("last")
    cluster.kill()
    let member = DamagedMember(path: scratch.path("m1"))
    try member.edit(try member.newestSnapshot()) { bytes in
      var file = try SnapFile(decoding: bytes.rawSpan)
      file.snapshot.data?.replace(#"\"\#(cluster.members[1].peerURL)\""#.utf8, with: [])
      bytes = file.encoded(as: .gogo)
    }
    let report = try Tool.assay(["verify", "-v", member.path])
    #expect(report.status == 4 && report.output.contains("failed NewURLs"), "\(report)")
    try cluster.start(0, options: options)
    #expect(throws: PeerError.self) { try cluster.waitForLeader(0) }

    try cluster.run("assay repair m1 m2 --in-place")
    try cluster.start(0, 1, options: options)
    #expect(try cluster.keys(0) == ["key", "last"])
  }
}
