import Foundation
import TestRunning
import Testing
import ToolDriver

/// Three members under load and faults; ``Clients/finish()`` checks what they have promised.
@Suite(.deadline, .serialized)
struct ServerTests {
  /// Makes members that were away need a snapshot.
  static let shortLog = ["--snapshot-count=30", "--snapshot-catchup-entries=10"]

  @Test
  func `clients of members that are killed and paused see one history, and the files are sound`()
    throws
  {
    let cluster = try ServerCluster(3, options: Self.shortLog)
    try cluster.startAll()
    let clients = try Clients(cluster)
    try clients.write()
    for signal in [SIGKILL, SIGSTOP] {
      // The leader, then a follower.
      for distance in 0..<2 {
        let place = (try cluster.leader() + distance) % 3
        cluster.signal(place, signal)
        try clients.write(without: place)
        if signal == SIGKILL { try cluster.start(place) } else { cluster.signal(place, SIGCONT) }
        try clients.write()
      }
    }
    for place in 0..<3 { cluster.signal(place, SIGKILL) }
    try cluster.startAll()
    try clients.write()
    try clients.finish()
  }

  @Test func `members that are told to stop close their files, and come back`() throws {
    let cluster = try ServerCluster(3, options: Self.shortLog)
    try cluster.startAll()
    let clients = try Clients(cluster)
    try clients.write()
    for place in 0..<3 {
      cluster.signal(place, SIGTERM)
      #expect(try cluster.log(place).contains("closed etcd server"))
      try cluster.start(place)
      try clients.write()
    }
    try clients.finish()
  }

  @Test(.enabled(if: SmallDisk.isAvailable, "needs the right to mount a tmpfs in a namespace"))
  func `a member whose disk is full stops and says why, and goes on when there is room`() throws {
    let cluster = try ServerCluster(3, options: Self.shortLog)
    let disk = try SmallDisk()
    defer { withExtendedLifetime(disk) {} }
    cluster.members[0].directory = disk.path + "/m1"
    try cluster.startAll()
    let clients = try Clients(cluster)
    try clients.write()
    try disk.fill()
    #expect(try cluster.waitForExit(0) == 1)
    #expect(try cluster.log(0).contains("no space left on device"))
    try clients.write(without: 0)
    try disk.makeRoom()
    try cluster.start(0)
    try clients.write()
    try clients.finish()
  }
}

@Suite(
  .deadline,
  .enabled(if: PrivateNetwork.isAvailable, "needs network namespaces, iproute2 and nftables")
)
struct PartitionTests {
  @Test func `a member that is cut off confirms nothing, and clients see one history`() throws {
    let cluster = try ServerCluster(3, options: ServerTests.shortLog)
    let network = try PrivateNetwork(hostCount: 3)
    defer { withExtendedLifetime(network) {} }
    for place in 0..<3 {
      cluster.members[place].command.insert(contentsOf: network.hosts[place].command, at: 0)
      cluster.members[place].peerURL = "http://\(PrivateNetwork.address(place)):2380"
      // Clients reach a member even while it is cut off.
      cluster.members[place].clientURL = "unix://" + cluster.scratch.path("client:\(place)")
    }
    try cluster.startAll()
    let clients = try Clients(cluster)
    try clients.write()
    for distance in 0..<2 {
      let place = (try cluster.leader() + distance) % 3
      try network.cutOff(place)
      let before = clients.writeCounts[place]
      try clients.write(without: place)
      try cluster.wait("the member knows no leader") {
        try cluster.call(place, "maintenance/status").contains("no leader")
      }
      // The last write of each of its two clients may have been committed before the cut.
      #expect(clients.writeCounts[place] <= before + 2)
      try network.reconnect(place)
      try clients.write()
    }
    try clients.finish()
  }
}

/// Folders with the programs of real releases, which `Tools/check peers` names.
let realReleases = ["ASSAY_ETCD_3_4", "ASSAY_ETCD_3_5"].compactMap {
  ProcessInfo.processInfo.environment[$0]
}

@Suite(
  .deadline,
  .serialized,
  .enabled(if: !realReleases.isEmpty, "needs real etcd: run Tools/check peers")
)
struct MixedServerTests {
  @Test(arguments: realReleases)
  func `under load etcd's members are replaced by ours, and snapshots go both ways`(
    folder: String
  ) throws {
    let real = [folder + "/etcd", "--logger=zap", flagForKills]
    let version = try Tool.run(real[0], ["--version"]).output.firstMatch(of: /3\.\d+\.\d+/)?.output
    let ours = [Tool.path(of: "assayd"), "--etcd-version=\(try #require(version))"]
    let cluster = try ServerCluster(3, options: ["--snapshot-count=30"])
    for place in 0..<3 { cluster.members[place].command = real }
    for place in 0..<3 { try cluster.start(place) }
    let clients = try Clients(cluster)
    try clients.write()
    for (others, last) in [(real, ours), (ours, real)] {
      cluster.signal(2, SIGKILL)
      try clients.write(50, without: 2)
      // After a start, a member has no entries from before its last snapshot to send.
      for place in 0..<2 {
        cluster.signal(place, SIGKILL)
        cluster.members[place].command = others
        try cluster.start(place)
      }
      try clients.write(without: 2)
      cluster.members[2].command = last
      try cluster.start(2)
      try clients.write()
      #expect(try cluster.log(2).contains("received and saved database snapshot"))
    }
    try clients.finish()
  }
}
