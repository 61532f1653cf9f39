internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import Findings
internal import Histories

/// All that is known of the named paths, before anything is decided.
struct Outage {
  /// The report on each path that could be read.
  let reports: [TargetReport]
  /// Their comparison; nil with fewer than two.
  let comparison: MembersReport?
  let setting: Recovery.Setting
  /// The directories and databases, in the order of the comparison.
  let sites: [MemberSite]
  /// Asks the planner, and keeps its answers.
  let repairs: RepairOffers

  init(_ reports: [TargetReport], _ comparison: MembersReport?, _ setting: Recovery.Setting) {
    self.reports = reports
    self.comparison = comparison
    self.setting = setting
    sites = reports.compactMap(MemberSite.init)
    repairs = RepairOffers(reports, setting)
  }

  /// The paths as they were named, also the empty ones.
  var paths: [String] {
    setting.gaps.missing + reports.map(\.path)
      + setting.gaps.empty.filter { !setting.gaps.missing.contains($0) }
  }

  /// The histories between which the operator must choose; empty if there is only one.
  ///
  /// The comparison needs a WAL to tell them. Without any, the rows of the directories do.
  var sides: [Side] {
    guard let comparison, comparison.clusterID == nil, !comparison.isUndecided,
      let pairs = setting.histories
    else {
      return (comparison?.histories ?? []).map(Side.init)
    }
    var groups: [[String]] = []
    for site in comparison.newestFirst(sites.filter { $0.root != nil }) {
      if let position = groups.firstIndex(where: { !pairs.conflict($0[0], site.path) }) {
        groups[position].append(site.path)
      } else {
        groups.append([site.path])
      }
    }
    let backups = sites.filter { $0.root == nil }.map(\.path)
    return groups.count < 2
      ? []
      : groups.map { group in Side(paths: group + backups.filter { !pairs.conflict(group[0], $0) })
      }
  }

  /// Returns what the comparison says of a path; nil without one.
  func compared(_ site: MemberSite) -> (position: Int, member: MembersReport.Member)? {
    guard let comparison, let position = sites.firstIndex(where: { $0.path == site.path }) else {
      return nil
    }
    return (position, comparison.members[position])
  }

  /// Returns the command that verifies some paths with the options of this run.
  func verify(_ paths: [String], adding options: [String] = []) -> ShellCommand {
    let isFirstKept = paths.first == reports.first?.path
    let deployment = setting.goal.deploymentOptions
    let log = isFirstKept && deployment.isEmpty ? sites.first?.parts.layout.logOption ?? [] : []
    return ShellCommand(["assay", "verify"] + paths + log + deployment + setting.hostOptions)
      .adding(options.isEmpty && setting.areOthersLost ? ["--alone"] : options)
  }

  /// Returns steps as they are typed here, with those that stop and start the members.
  ///
  /// `report` is the one that steps without a directory are about.
  func fitted(_ steps: [RecoveryStep], of report: TargetReport? = nil) -> [RecoveryStep] {
    let root = report?.parts?.layout.rootPath
    let used = steps.filter(\.purpose.needsPlainFiles).compactMap {
      $0.directory ?? root ?? report?.path
    }
    return used.lazy.compactMap(setting.unpacking).first
      ?? setting.supervision.steps(steps, in: root).flatMap { setting.hosts.fitted($0, of: root) }
  }

  /// Returns a plan with the same for each option; no step can change an archive.
  func fitted(_ generic: RecoveryPlan) -> RecoveryPlan {
    let changed = generic.options.flatMap(\.steps).filter(\.purpose.needsPlainFiles)
    guard !changed.compactMap(\.directory).contains(where: setting.isPacked) else {
      let steps = reports.filter { $0.kind == .dataDir }.compactMap { setting.unpacking($0.path) }
        .joined().reduce(into: [RecoveryStep]()) { if !$0.contains($1) { $0.append($1) } }
      return RecoveryPlan(
        .prepare,
        "The plan needs plain directories: unpack all members, then verify them together, with the "
          + "backups, for its steps.",
        options: steps.isEmpty ? [] : [RecoveryOption("unpack the members", nil, steps: steps)]
      )
    }
    var plan = generic
    // A `prepare` plan already has its stop and start commands and its hosts.
    for position in plan.options.indices where plan.way != .prepare {
      let steps = generic.options[position].steps
      plan.options[position].steps = fitted(steps).map { step in
        var step = step
        step.host = steps.first { $0.directory == step.directory }?.host
        return step
      }
    }
    return plan
  }
}

/// The paths that have one of several histories.
struct Side {
  let paths: [String]
  /// The keys that no other history has in this state; nil if they are not known.
  var ownKeys: [[UInt8]]?
  /// Its deletions, and the leases, users and the like that only it has changed.
  var ownChanges: [DataLoss] = []
  /// Whether no client has written a key in it.
  var isEmpty = false
}

extension Side {
  fileprivate init(_ history: MembersReport.History) {
    let deletions = DataLoss(
      .lost,
      .told("the deletions that \(shown(history.paths[0])) has made"),
      keys: history.deletedKeys
    )
    self.init(
      paths: history.paths,
      ownKeys: history.ownKeys,
      ownChanges: (history.deletedKeys.isEmpty ? [] : [deletions])
        + history.ownBuckets.map { DataLoss(.changed, .bucket($0)) },
      isEmpty: history.revision == 1 && history.ownKeys?.isEmpty == true
    )
  }
}
