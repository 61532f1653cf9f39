internal import EtcdSimulation
internal import PropertyTesting
import TestRunning
internal import Testing

@Suite(.deadline)
struct `cluster under faults` {
  @Test(arguments: ClusterFocus.allCases)
  func `a cluster under faults keeps its promises to clients, and recovers`(focus: ClusterFocus)
    throws
  {
    try EtcdClusterLaws.survival(focus).sample(function: "\(#function) \(focus)")
  }

  @Test func `the same seed leaves the same bytes on all disks`() throws {
    let simulation = ClusterSimulation(seconds: 6, focus: .snapshots)
    let urls = ["http://a:1", "http://b:1", "http://c:1"]
    let disks = try [1, 1, 2].map { try simulation.crash(seed: $0, peerURLs: urls).directories }
    #expect(disks[0] == disks[1] && disks[0] != disks[2])
  }
}
