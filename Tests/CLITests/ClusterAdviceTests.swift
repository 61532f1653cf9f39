import Foundation
import PropertyTesting
import RepairLaws
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Follows the plan that `assay verify` prints for three members.
@Suite(.deadline)
struct ClusterAdviceTests {
  /// The parts of the report that tell an operator what to do.
  private struct Report: Decodable {
    struct Target: Decodable { let path, verdict: String }
    struct Step: Decodable { let command: String }
    struct Fate: Decodable { let path, fate: String }
    struct Comparison: Decodable { let recovery: Plan }
    struct Plan: Decodable {
      let summary: String
      let fates: [Fate]
      let steps: [Step]
    }

    let targets: [Target]
    let comparison: Comparison
  }

  private static func follow(_ choices: Choices) throws {
    let desk = try Desk("true")
    let outage = try PartialOutage(in: desk.scratch.path("c"), choices)
    func run(_ command: String, status: Set<Int32>) throws -> Run {
      let run = try desk.run("cd c && " + command)
      try choices.hold(status.contains(run.status), "\(command): \(run)")
      return run
    }
    let paths = choices.element(of: ["m1 m2 m3", "m2 m3 m1", "m3 m1 m2", "m3 m2 m1"])
    _ = try run("mkdir -p \(paths)", status: [0])
    let output = try run("assay verify \(paths) -w json", status: [0, 4, 8]).output
    let report = try JSONDecoder().decode(Report.self, from: Data(output.utf8))
    let plan = report.comparison.recovery
    choices.note("verify \(paths): \(plan.summary)")
    for name in outage.undamaged {
      let verdict = report.targets.first { $0.path == name }?.verdict
      try choices.hold(verdict != "errors", "\(name) is undamaged, and has an error")
    }
    // If the plan offers several `--alone` commands, choose the member that has all writes.
    let alone = plan.summary.matches(of: /`(assay repair (m\d) [^`]*--alone)`/).map(\.output)
    if let command = alone.first(where: { $0.2 == outage.complete }) ?? alone.first {
      choices.tally("goes on alone")
      try choices.hold(!outage.hasMajority, "an undamaged majority is dissolved")
      _ = try run(command.1 + " --output new --accept-loss", status: [1])
      return try outage.checkLoneMember(in: "new")
    }
    for step in plan.steps where step.command.hasPrefix("assay repair") {
      _ = try run(step.command, status: [1])
    }
    // Do not start a member of which the plan says "If ... has lost its files".
    let started = plan.fates.filter { ["kept", "repaired"].contains($0.fate) }.map(\.path)
      .filter { !plan.summary.contains("If \($0) has lost its files") }
    choices.tally("\(started.count) start")
    try choices.hold(
      Set(outage.undamaged).isSubset(of: started) || !outage.hasMajority,
      "a member of an undamaged majority is replaced"
    )
    try outage.checkCluster(of: started)
  }

  @Test func `no plan starts a member whose files are not where etcd looks`() throws {
    let members = Repository.path("Fixtures/etcd-3.5-three-members")
    let desk = try Desk("cp -R '\(members)'/m? . && mv m1/member m1/member.before-repair")
    let gone = try desk.run("assay verify m1 m2 m3")
    #expect(gone.status == 8 && gone.output.contains("Start m2 and m3"), "\(gone)")
    let named = try desk.run("assay verify m1/member.before-repair m2 m3")
    #expect(named.output.contains("move m1/member.before-repair to `member`"), "\(named)")
  }

  @Test func `the plan loses no write that one member has, and keeps a majority`() throws {
    try Law("the plan for three members can be followed", cases: triesAllCases ? 12 : 3) {
      try Self.follow($0)
    }.check()
  }
}
