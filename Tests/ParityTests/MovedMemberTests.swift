import ClusterState
import DataDirRepair
import Foundation
import SystemIO
import TestRunning
import Testing
import ToolDriver

/// Members that were told new peer URLs by `assay repair`, with real servers started on them.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct MovedMemberTests {
  @Test(arguments: Lab.releases(turn: 1))
  func `a cluster whose hosts have all moved starts again and keeps its keys`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let old = PeerCluster(release, in: scratch.path)
    try old.start(0, 1, 2)
    for number in 0..<20 { try old.control(number % 3, "put", "key\(number)", "value") }
    let keys = try old.keys(0)
    old.kill()

    // The same members, with other ports.
    let moved = PeerCluster(release, in: scratch.path)
    #expect(Set(moved.members.map(\.peerURL)).isDisjoint(with: old.members.map(\.peerURL)))
    let list = moved.members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ",")
    for member in moved.members {
      let disk = DiskFileSystem()
      let moved = try InitialCluster(parsing: list).members
      let plan = try RepairPlanner(disk, runner: ThreadRunner())
        .plan("\(scratch.path)/\(member.name)", goal: RepairGoal { $0.peerURLs = moved })
      guard case .repair = plan.verdict else {
        Issue.record("\(member.name): \(plan.verdict)")
        return
      }
      #expect(!plan.losesData && plan.mustMatchOthers)
      try Repair(plan, on: disk, runner: ThreadRunner()).replaceMember()
    }
    try moved.start(0, 1, 2)
    for place in 0..<3 {
      try moved.control(place, "put", "after/\(place)", "the move")
      #expect(try moved.keys(place).isSuperset(of: keys))
    }
    let members = try moved.control(0, "member", "list")
    #expect(moved.members.allSatisfy { members.contains($0.peerURL) })
  }
}
