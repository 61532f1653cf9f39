internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import Environment
internal import Findings
internal import SchemaFormat
internal import SystemIO

/// Chooses the one recovery that `verify` recommends: the one that loses least.
///
/// A finding proposes steps from what its own directory shows. Here the repair is really planned
/// and audited, with all paths that were named, so a printed `assay repair` does what it is said to.
struct Recommendation {
  let planner: RepairPlanner<ThreadRunner>
  /// The goal for the first path, whose flags may be known.
  let goal: RepairGoal
  /// Whether it is known what starts the first path's member, so that steps can be complete.
  let isDeployed: Bool
  /// Whether a path was unpacked, and cannot be changed.
  let isPacked: (String) -> Bool
  let progress: any ProgressSink

  /// Replaces the steps of the findings, and the plan of the comparison, where a repair is better.
  func revise(_ result: inout Verification) throws {
    guard let comparison = result.comparison else {
      for place in result.reports.indices { try reviseAlone(&result.reports[place]) }
      return
    }
    let isOneCluster = comparison.members.allSatisfy { member in
      if case .olderCopy = member.standing { return true }
      return [.voter, .learner, .database].contains(member.standing)
    }
    let damaged = result.reports.indices.filter { isDamaged(result.reports[$0], comparison) }
    guard isOneCluster, !comparison.isUndecided, !damaged.isEmpty,
      !damaged.contains(where: { result.reports[$0].needsOwnSteps })
    else { return }
    var plans: [RepairPlan] = []
    for place in damaged {
      var others = result.reports
      let own = others.remove(at: place)
      let plan = try planner.plan(own, others: others, goal: place == 0 ? goal : RepairGoal())
      // A member of several can be replaced, which loses nothing.
      guard case .repair = plan.verdict, !plan.losesData || comparison.voterCount <= 1 else {
        return
      }
      plans.append(plan)
    }
    let steps = plans.map { step(for: $0, among: result.reports.map(\.path)) }
    let paths = listed(plans.map { shown($0.path) })
    let end = plans.contains(where: \.losesData) ? "that loses least" : "nothing is lost"
    result.comparison?.plan = RecoveryPlan(
      summary: "Repair \(paths) with the other paths, then start \(plans.count > 1 ? "them" : "it")"
        + ": \(end).",
      steps: steps
    )
    for (place, plan) in zip(damaged, plans) {
      try result.reports[place].describe(plan, progress: progress)
    }
  }

  /// Whether a directory is that of a member which cannot go on as it is.
  private func isDamaged(_ report: TargetReport, _ comparison: MembersReport) -> Bool {
    guard report.kind == .dataDir,
      let member = comparison.members.first(where: { $0.path == report.path }),
      [.voter, .learner, .database].contains(member.standing)
    else { return false }
    let isRefuted = member.source.map { !$0.isUsable || $0.method == .repairedDirectory } ?? false
    return isRefuted || report.findings.contains { $0.asksForRecovery && $0.severity == .error }
  }

  private func reviseAlone(_ report: inout TargetReport) throws {
    let asking = report.findings.filter(\.asksForRecovery)
    guard report.kind == .dataDir, let parts = report.parts, !report.needsOwnSteps else { return }
    if asking.isEmpty { return try addWayOut(to: &report, parts) }
    let plan = try planner.plan(report, others: [], goal: goal)
    let replacement = RecoveryFacts(parts, findings: report.findings).replaceMember
    var isDamaged = asking.contains { $0.severity == .error }
    // A power cut leaves a torn tail, but so does a copy that was cut short. Beside other damage
    // that is likely, and a voter must not come back without entries that it has acknowledged.
    let torn = asking.flatMap(\.steps).flatMap(\.losses).filter(\.isOfTornTail).prefix(1)
    if case .repair(let steps, _) = plan.verdict, !torn.isEmpty, steps.count > 1 {
      isDamaged = true
    }
    let mayLose = plan.losesData || isDamaged && !torn.isEmpty
    guard case .repair = plan.verdict, !mayLose || replacement == nil else {
      let others = isDamaged ? replacement ?? [] : []
      report.replaceSteps(
        where: { $0.isRepairable || $0.asksForRecovery && $0.steps.isEmpty },
        by: others
      )
      return
    }
    var step = step(for: plan, among: [])
    if !plan.losesData { step.losses = Array(torn) }
    report.replaceSteps(where: \.asksForRecovery, by: [step])
    try report.describe(plan, progress: progress)
    if !plan.losesData, !torn.isEmpty {
      report.impact?.outlook = isDamaged ? .mayLose : .mendedAfterPowerCut
    }
  }

  /// Adds the steps that turn a healthy voter into a single-member cluster after quorum loss.
  private func addWayOut(to report: inout TargetReport, _ parts: DirectoryParts) throws {
    guard parts.owner != nil, parts.members.count(where: { !$0.isLearner }) > 1,
      report.verdict != .errors, report.findings.allSatisfy(\.steps.isEmpty),
      let command = RecoveryFacts(parts, findings: report.findings).goOnAlone
    else { return }
    report.wayOut = [RecoveryStep(command, .goOnAlone)]
    guard isDeployed else { return }
    let plan = try planner.plan(report, others: [], goal: RepairGoal { $0.goesOnAlone = true })
    guard case .repair = plan.verdict else { return }
    report.wayOut = [step(for: plan, among: [], options: ["--alone"])]
  }

  /// Returns the command that carries out a plan.
  private func step(for plan: RepairPlan, among paths: [String], options: [String] = [])
    -> RecoveryStep
  {
    guard case .repair(let steps, _) = plan.verdict, let layout = plan.report.parts?.layout else {
      preconditionFailure("\(plan.path) has no repair")
    }
    let (root, isInPlace) = (layout.rootPath ?? plan.path, !isPacked(plan.path))
    let others = paths.filter { $0 != plan.path && !plan.unusedPaths.contains($0) }
    let command = ShellCommand(["assay", "repair", root] + others + options + layout.logOption)
      .adding(isInPlace ? ["--in-place"] : ["--output", "repaired.etcd"])
      .adding(plan.losesData ? ["--accept-loss"] : [])
    // The action of a deletion names its key, which a redacted report must not have.
    let actions = steps.map { step in
      if case .delete = step { Purpose.Repair.deleteStray.text } else { step.action }
    }
    let text = actions.reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }
    var step = RecoveryStep(
      command,
      .repair(.planned(text.joined(separator: "; ")), isInPlace: isInPlace)
    )
    step.losses = plan.losses.map { .audited($0.clause, keyCount: $0.isOfKeys ? $0.keys.count : 0) }
    return step.on(root)
  }
}

extension Loss {
  fileprivate var isOfTornTail: Bool { if case .tornWrites = self { true } else { false } }
}

extension Finding {
  /// Whether the files of the member must change, in a way that `repair` knows.
  var asksForRecovery: Bool {
    guard !has(.hasOwnSteps) || problem == .tornCopy else { return false }
    return isRepairable
      || severity == .error
        && steps.allSatisfy { step in
          switch step.purpose {
          case .dropAbsentVoters, .setEmptyAside, .setRemovedAside, .startCopy, .restoreCopy,
            .disarm:
            false
          case _: true
          }
        }
  }
}

extension TargetReport {
  /// Whether something must be done first that no repair does, such as to stop a running server.
  fileprivate var needsOwnSteps: Bool {
    findings.contains { finding in
      finding.isOne(of: [.inUse, .changing])
        || finding.severity == .error && finding.has(.hasOwnSteps) && finding.problem != .tornCopy
    }
  }

  /// Gives other steps to some findings.
  mutating func replaceSteps(where isChosen: (Finding) -> Bool, by steps: [RecoveryStep]) {
    revise { finding in
      guard isChosen(finding), finding.steps != steps else { return }
      finding.steps = steps
      let isSafe = !steps.isEmpty && steps.allSatisfy(\.losses.isEmpty)
      let usual = finding.needsNothing && steps.isEmpty ? .none : finding.problem.repair
      finding.repair = isSafe ? .safe : usual
    }
  }
}
