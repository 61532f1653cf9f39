internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import Findings

// What findings ask of a plan, and which of its steps they list afterwards.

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

  /// Returns the report with the steps of those findings that need neither a repair nor other members.
  func withOwnSteps(
    _ comparison: MembersReport?,
    _ all: [TargetReport],
    _ setting: Recovery.Setting
  )
    -> TargetReport
  {
    guard var site = MemberSite(self) else { return self }
    if let comparison { site.learn(from: comparison) }
    // Beside a member, the alarm of a backup says nothing about the running cluster.
    let isPast = kind != .dataDir && all.contains { $0.kind == .dataDir }
    // `etcdctl alarm disarm` and the compaction before it need a quorum.
    let skipsAlarm = isPast || site.lacksQuorum(emptyCount: setting.gaps.empty.count)
    var report = self
    report.revise { finding in
      guard finding.steps.isEmpty, !skipsAlarm || finding.problem != .noSpaceAlarm else { return }
      finding.steps = site.steps(for: finding)
    }
    return report
  }

  /// Lets each finding list the steps of the plan that take it away, and sets the first line.
  ///
  /// - Throws: `FileError` if a file cannot be read a second time.
  mutating func follow(_ plan: RecoveryPlan, _ outage: Outage) throws {
    let (report, root) = (self, parts?.layout.rootPath)
    let isChanged = root.map { [.repaired, .replaced].contains(plan.fate(of: $0)) } ?? false
    let isFollowed =
      isChanged || plan.way == .prepare && firstThings.isEmpty
      || outage.setting.isPacked(path) && kind == .dataDir
    let offer = outage.repairs.offer(in: plan, for: self)
    let refusal = outage.repairs.refusals[path].map {
      "not possible\(origin == nil ? "" : " on its host alone"), because \($0)"
    }
    let isOfPlan = !plan.summary.isEmpty && kind == .dataDir
    revise { finding in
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
    var steps = zip(findings, findings.causes).map { own, cause in
      cause.map { findings[$0].steps } ?? own.steps
    }[...]
    revise { $0.steps = steps.removeFirst() }
    prospect = outage.repairs.prospects[path] ?? prospect
    guard let offer else { return impact = impact ?? ImpactSummary(report: self).withoutRepair }
    var prospect = offer.prospect
    if let plan = offer.plan {
      prospect.keys = try plan.concernedKeys(progress: outage.setting.progress)
    }
    (impact, self.prospect) = (ImpactSummary(report: self).impact(of: prospect), prospect)
    if offer.grade == .whole, offer.step.losses.contains(where: \.isOfTornTail) {
      let isOnlyTorn = verdict != .errors && prospect.actions.count == 1
      impact?.outlook = isOnlyTorn ? .mendedAfterPowerCut : .mayLose
    }
  }
}
