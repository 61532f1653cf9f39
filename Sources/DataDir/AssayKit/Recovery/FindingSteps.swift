internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import Findings

/// Attaches to each finding the commands that fix it: its own, or those of the recovery plan.
struct FindingSteps {
  let report: TargetReport

  /// Returns the report with errors for its warnings, if `repair` would ask for `--accept-loss`.
  ///
  /// - Throws: `FileError` if a file cannot be read a second time.
  func agreeingWithRepair(_ setting: Recovery.Setting) throws -> TargetReport {
    let isOfFiles = { (finding: Finding) in
      finding.isSignOfLoss && [.wal, .bolt, .cross].contains(finding.problem.layer)
    }
    guard report.kind == .dataDir, report.origin == nil, !report.isRunning, report.needsNoRepair,
      report.findings.contains(where: isOfFiles),
      try setting.plan?(
        report,
        [],
        RepairGoal { ($0.offersConsistent, $0.flags) = (false, setting.goal.flags) }
      ).losesData == true
    else { return report }
    var result = report
    result.revise { if isOfFiles($0) { $0.severity = .error } }
    return result
  }

  /// Returns the report with the steps of those findings that need neither a repair nor other members.
  func own(_ comparison: MembersReport?, _ all: [TargetReport], _ setting: Recovery.Setting)
    -> TargetReport
  {
    guard var site = MemberSite(report) else { return report }
    if let comparison { site.learn(from: comparison) }
    // Beside a member, the alarm of a backup says nothing about the running cluster.
    let isPast = report.kind != .dataDir && all.contains { $0.kind == .dataDir }
    // `etcdctl alarm disarm` and the compaction before it need a quorum.
    let skipsAlarm = isPast || site.lacksQuorum(emptyCount: setting.gaps.empty.count)
    var result = report
    result.revise { finding in
      guard finding.steps.isEmpty, !skipsAlarm || finding.problem != .noSpaceAlarm else { return }
      finding.steps = site.steps(for: finding)
    }
    return result
  }

  /// Returns the report with its first line, and with the steps of a plan that take each finding away.
  ///
  /// - Throws: `FileError` if a file cannot be read a second time.
  func following(_ plan: RecoveryPlan, _ outage: Outage) throws -> TargetReport {
    var result = withSteps(of: plan, outage)
    result.prospect = outage.repairs.prospects[report.path] ?? report.prospect
    guard let offer = outage.repairs.offer(in: plan, for: report) else {
      result.impact = result.impact ?? ImpactSummary(report: result).withoutRepair
      return result
    }
    // `repair` asks for `--accept-loss`, so `verify` does not end with 0.
    if !offer.prospect.losses.isEmpty, report.verdict != .errors {
      result.revise { if $0.asksForRecovery { $0.severity = .error } }
    }
    var prospect = offer.prospect
    if let plan = offer.plan {
      prospect.keys = try plan.concernedKeys(progress: outage.setting.progress)
    }
    (result.impact, result.prospect) = (
      ImpactSummary(report: result).impact(of: prospect), prospect
    )
    return result
  }

  private func withSteps(of plan: RecoveryPlan, _ outage: Outage) -> TargetReport {
    let (root, isMember) = (report.parts?.layout.rootPath, report.kind == .dataDir)
    let isChanged = root.map { [.repaired, .replaced].contains(plan.fate(of: $0)) } ?? false
    let isFollowed =
      isChanged || plan.way == .prepare && report.firstThings.isEmpty
      || outage.setting.isPacked(report.path) && isMember
    let refusal = outage.repairs.refusals[report.path].map {
      "not possible\(report.origin == nil ? "" : " on its host alone"), because \($0)"
    }
    let isOfPlan = !plan.summary.isEmpty && isMember
    var result = report
    result.revise { finding in
      if finding.asksForRecovery { finding.refusal = refusal }
      if finding.asksForRecovery && isFollowed
        || finding.severity == .error && isChanged && plan.way != .keep
      {
        finding.steps = plan.steps
      } else if isOfPlan,
        finding.asksForRecovery
          || plan.way == .choose && finding.steps.contains(where: \.purpose.setsAside)
      {
        finding.steps = []
        finding.refusal = finding.refusal ?? "see the plan at the end"
      } else {
        finding.steps = outage.fitted(finding.steps, of: report)
      }
    }
    // A consequence has the steps of its cause.
    let findings = result.findings
    var steps = zip(findings, findings.causes).map { own, cause in
      cause.map { findings[$0].steps } ?? own.steps
    }[...]
    result.revise { $0.steps = steps.removeFirst() }
    return result
  }
}

extension Finding {
  /// Whether the files of the member must change, and no step of its own does that.
  ///
  /// The steps for a torn copy and for a leftover term are the second best.
  var asksForRecovery: Bool {
    (isRepairable || severity == .error && has(.spoilsDatabase)
      || problem == .laterDatabase && severity == .error)
      && (steps.isEmpty || isOne(of: [.tornCopy, .termLeftover]))
  }
}

extension TargetReport {
  /// Findings that ask for something first that no repair does, such as a change of the owner.
  var firstThings: [Finding] {
    findings.filter { finding in
      finding.isOne(of: [.changing, .brokenLogLink])
        || finding.severity == .error && finding.has(.hasOwnSteps) && !finding.asksForRecovery
    }
  }

  var isDiskFull: Bool { findings.contains { $0.problem == .diskFull } }

  /// Whether a repair of another path can take rows from it, without fetching all of its files.
  var givesRows: Bool { origin.map { $0.isConnected && verdict != .errors } ?? true }

}
