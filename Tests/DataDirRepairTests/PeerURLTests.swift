import DamageRecipes
import DataDirCheck
import DataDirRepair
import Environment
import SchemaFormat
import TestRunning
import Testing

/// New peer URLs for members whose hosts have moved; `MovedMemberTests` starts real servers on them.
@Suite(.deadline)
struct PeerURLTests {
  private static let url = "http://10.1.0.1:2380"

  private func plan(_ disk: InMemoryFileSystem, _ path: String, _ name: String) throws -> RepairPlan
  {
    let members = [MemberRecord(id: 0, peerURLs: [Self.url], name: name)]
    return try RepairPlanner(disk, runner: SerialRunner()).plan(
      path,
      goal: RepairGoal { $0.peerURLs = members }
    )
  }

  @Test(arguments: [false, true])
  func `only the URLs of the named member change, and all parts agree`(isByID: Bool) throws {
    let disk = InMemoryFileSystem(MemberImage().files())
    let member = try #require(MemberImage.members.first)
    let plan = try plan(disk, "/", isByID ? member.idText : member.name)
    #expect(plan.mustMatchOthers)
    try Repair(plan, on: disk, runner: SerialRunner()).write(to: "repaired")
    let result = try RepairPlanner(disk, runner: SerialRunner()).plan("repaired")
    guard case .sound = result.verdict else {
      Issue.record("\(result.verdict)")
      return
    }
    var expected = MemberImage.members
    expected[0].peerURLs = [Self.url]
    #expect(result.report.parts?.members.map(\.peerURLs) == expected.map(\.peerURLs))
    #expect(result.report.facts.hashKV == plan.report.facts.hashKV)
  }

  @Test func `a member that the cluster does not have is refused`() throws {
    let plan = try plan(InMemoryFileSystem(MemberImage().files()), "/", "nobody")
    guard case .refused(let refusal) = plan.verdict else {
      Issue.record("\(plan.verdict)")
      return
    }
    #expect(refusal.reason.contains("nobody"))
    for member in MemberImage.members {
      #expect(RefusalAdvice(plan).text(for: refusal).contains(member.name))
    }
  }

  @Test func `a URL of another member is refused`() throws {
    let members = MemberImage.members
    let taken = MemberRecord(id: 0, peerURLs: members[1].peerURLs, name: members[0].name)
    let disk = InMemoryFileSystem(MemberImage().files())
    let plan = try RepairPlanner(disk, runner: SerialRunner()).plan(
      "/",
      goal: RepairGoal { $0.peerURLs = [taken] }
    )
    guard case .refused = plan.verdict else {
      Issue.record("\(plan.verdict)")
      return
    }
  }
}
