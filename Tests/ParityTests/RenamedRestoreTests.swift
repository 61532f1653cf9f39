import Foundation
import TestRunning
import Testing
import ToolDriver

/// A restore with another peer URL leaves the old member (3.4) or its ConfState (3.5) in the database.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RenamedRestoreTests {
  @Test(arguments: [Release.v3_4, .v3_5])
  func `a repair from a later backup gives a lone member that needs no second repair`(
    release: Release
  ) throws {
    let desk = try OutageFolder(release)
    try desk.start("old").control("snapshot", "save", desk.path("origin.db"))
    let cluster = PeerCluster(release, in: desk.path(""), names: ["m"])
    let url = cluster.members[0].peerURL
    try cluster.control(
      0,
      "snapshot",
      "restore",
      desk.path("origin.db"),
      "--data-dir",
      desk.path("m"),
      "--name=m",
      "--initial-cluster=m=\(url)",
      "--initial-advertise-peer-urls=\(url)"
    )
    try cluster.start(0, options: ["--snapshot-count", "3"])
    try cluster.waitForLeader(0)
    for number in 1...12 {
      try cluster.control(0, "put", "key\(number)", "value")
      if number == 4 { try cluster.control(0, "snapshot", "save", desk.path("own.db")) }
    }
    cluster.kill()
    try cluster.run("rm m/member/snap/db")
    try #require(try desk.repair("m", "own.db").status == 1)
    #expect(try Tool.assay("repair", desk.path("new")).status == 0)
    try cluster.run("rm -r m && mv new m")
    try cluster.start(0)
    try cluster.waitForLeader(0)
    #expect(try cluster.keys(0).count == 12)
  }
}
