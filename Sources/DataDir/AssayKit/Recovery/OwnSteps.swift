internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import Findings

/// The commands for findings that need neither a repair nor other members, such as an alarm.
struct OwnSteps {
  let outage: Outage

  /// Returns the reports with these commands in their findings.
  static func found(
    in reports: [TargetReport],
    _ comparison: MembersReport?,
    _ setting: Recovery.Setting
  ) -> [TargetReport] {
    reports.map { report in
      guard var site = MemberSite(report) else { return report }
      if let comparison { site.learn(from: comparison) }
      site.start = setting.supervision.starts[site.directory]
      // `etcdctl alarm disarm` and the compaction before it need a quorum.
      let skipsAlarm = site.lacksQuorum(emptyCount: setting.gaps.empty.count)
      var result = report
      result.revise { finding in
        guard finding.steps.isEmpty, !skipsAlarm || finding.problem != .noSpaceAlarm else { return }
        finding.steps = site.steps(for: finding)
      }
      return result
    }
  }

  /// Returns a plan with them.
  ///
  /// Those for a cluster that serves end each option. The others wait while a member needs more.
  func added(to plan: RecoveryPlan) -> RecoveryPlan {
    let (ofFiles, ofCluster) = (steps(freeingSpace: false), steps(freeingSpace: true))
    let isOnlyWork = plan.way == .keep || plan.options.isEmpty && outage.reports.count == 1
    var plan = plan
    if isOnlyWork, plan.options.isEmpty, ofFiles.isEmpty, let replacement {
      plan.options = [replacement]
    } else if isOnlyWork, !ofFiles.isEmpty || plan.options.isEmpty,
      let first = (ofFiles + ofCluster).first(where: { !$0.purpose.stopsServer })
    {
      let isMember = outage.reports.contains { $0.kind == .dataDir }
      let title = first.purpose.title ?? "mend the \(isMember ? "member" : "file")"
      plan.options = [RecoveryOption(title, nil, steps: ofFiles)]
    }
    for position in plan.options.indices
    where plan.way == .keep || plan.way == .mend || isOnlyWork && plan.way != .prepare {
      plan.options[position].steps += ofCluster
    }
    return plan
  }

  /// The replacement of a member whose files are beyond repair, and do not even show its cluster.
  private var replacement: RecoveryOption? {
    guard var site = outage.sites.first, site.parts.members.isEmpty, site.report.verdict == .errors,
      outage.repairs.refusals[site.path] != nil, !outage.setting.areOthersLost
    else { return nil }
    site.start = outage.setting.supervision.starts[site.directory]
    return site.joinAnew.map {
      RecoveryOption("replace \(shown(site.path))", nil, steps: outage.fitted($0, of: site.report))
    }
  }

  /// Returns the steps of the first path that has some; beside a member, a backup gets none.
  private func steps(freeingSpace: Bool) -> [RecoveryStep] {
    let members = outage.reports.filter { $0.kind == .dataDir }
    for report in members.isEmpty ? outage.reports : members {
      let groups = report.groups
      // While an error has no help, the step for a warning is not what comes next.
      let isStuck = groups.contains { $0.first.severity == .error && $0.first.steps.isEmpty }
      let own = groups.flatMap(\.causes).filter {
        freeingSpace || !isStuck || $0.severity == .error
      }
      .flatMap(\.steps).filter { $0.purpose.freesSpace == freeingSpace }
      .reduce(into: [RecoveryStep]()) { if !$0.contains($1) { $0.append($1) } }
      if !own.isEmpty { return outage.fitted(own, of: report) }
    }
    return []
  }
}

extension Purpose {
  /// What steps that begin with it do, as a clause in the imperative; nil if they only mend a file.
  fileprivate var title: String? {
    switch self {
    case .compact, .defragmentCluster: "make room, and allow writes again"
    case .findLargeKeys: "find out what fills the database"
    case .replaceMember(let name): "replace \(shown(name))"
    case .addRemovedMember(let name):
      "add \(shown(name)) again, but only if it is meant to be a member"
    case .dropAbsentVoters:
      "remove the other voters, but only if they never ran and are not going to"
    case .setEmptyAside: "start the member anew, but only if it has never had data"
    case .restoreBackup, .restoreCopy, .keepBackup: "make a new cluster from this copy"
    case _: nil
    }
  }
}
