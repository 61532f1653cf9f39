internal import EtcdMessages
internal import EtcdSimulation
internal import Foundation
import TestRunning
internal import Testing
internal import ToolDriver

/// Real servers take over the disks of a simulated cluster.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct SimulatedClusterTests {
  @Test(arguments: 0..<(Lab.isWhole ? 60 : 6))
  func `etcd serves all that a simulated cluster had acknowledged when its power failed`(seed: Int)
    throws
  {
    let scratch = try Scratch()
    // Member ids follow from the URLs, so only fixed ports let a seed repeat its run.
    let servers = PeerCluster(.v3_5, in: scratch.path, firstPort: 24_680)
    defer { servers.kill() }
    let focus: ClusterFocus = [.crashes, .snapshots, .survival][seed % 3]
    let crashed = try ClusterSimulation(seconds: 8, focus: focus)
      .crash(seed: UInt64(seed), peerURLs: servers.members.map(\.peerURL))
    for (member, files) in zip(servers.members, crashed.directories) {
      _ = try scratch.write(files, below: member.name)
    }
    do {
      try servers.start(0, 1, 2, options: ["--log-outputs", scratch.path("log")])
    } catch {
      throw PeerError(description: "\(error): \(try scratch.text("log").prefix(1_000))")
    }
    let expected = crashed.pairs.map {
      [
        Data($0.key).base64EncodedString(), Data($0.value).base64EncodedString(),
        "\($0.modRevision)",
      ]
    }
    for place in 0..<3 {
      let json = try servers.control(
        place,
        "get",
        "",
        "--prefix",
        "--rev=\(crashed.revision)",
        "--command-timeout=30s",
        "-w",
        "json"
      )
      let object = try JSONSerialization.jsonObject(with: Data(json.utf8)) as? [String: Any]
      let found = (object?["kvs"] as? [[String: Any]] ?? []).map { pair in
        ["key", "value", "mod_revision"].map { "\(pair[$0] ?? "")" }
      }
      #expect(found == expected, "member \(place + 1) at revision \(crashed.revision)")
    }
  }
}
