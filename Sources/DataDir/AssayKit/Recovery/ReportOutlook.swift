internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import Findings

/// Makes a report agree with the planner: in its verdict, its first line, and why no repair helps.
struct ReportOutlook {
  let report: TargetReport

  /// Returns the report with errors for its warnings, if `repair` would name a loss.
  ///
  /// - Throws: `FileError` if a file cannot be read a second time.
  func agreeingWithRepair(_ setting: Recovery.Setting) throws -> TargetReport {
    // The repair of a torn tail is planned later anyway.
    let signs = report.findings.filter(\.isSignOfLoss).filter {
      report.needsNoRepair || $0.problem.layer != .wal
    }
    guard report.kind == .dataDir, report.origin == nil, !report.isRunning,
      report.verdict != .errors, !signs.isEmpty,
      let plan = try setting.plan?(
        report,
        [],
        RepairGoal { ($0.offersConsistent, $0.flags) = (false, setting.goal.flags) }
      )
    else { return report }
    var isLossy = plan.needsAcceptance
    if case .refused(.wouldDiffer(let loss)) = plan.verdict { isLossy = loss.isCertain }
    guard isLossy else { return report }
    var result = report
    result.revise { if $0.isSignOfLoss { $0.severity = .error } }
    return result
  }

  /// Returns the report with its first line, as a plan leaves it.
  ///
  /// - Throws: `FileError` if a file cannot be read a second time.
  func after(_ plan: RecoveryPlan, _ outage: Outage) throws -> TargetReport {
    let fate = report.parts?.layout.rootPath.map(plan.fate)
    let isChanged = fate == .repaired || fate == .replaced
    let refusal = outage.repairs.refusals[report.path].map {
      "not possible\(report.origin == nil ? "" : " on its host alone"), because \($0)"
    }
    let elsewhere =
      !plan.summary.isEmpty && report.kind == .dataDir ? "see the plan at the end" : nil
    var result = report
    result.revise { if $0.asksForRecovery { $0.refusal = refusal ?? elsewhere } }
    result.prospect = outage.repairs.prospects[report.path] ?? report.prospect
    let isPlanned = isChanged || plan.way == .prepare
    guard let offer = outage.repairs.offer(in: plan, for: report) else {
      result.impact =
        result.impact
        ?? ImpactSummary(report: result, isPlanned: isPlanned).impact(
          of: isChanged ? plan.steps : []
        )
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
    result.impact = ImpactSummary(report: result, isPlanned: isPlanned).impact(of: prospect)
    result.prospect = prospect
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
