internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import Findings
internal import RepairProof

/// A repair that the planner has found, with its command.
struct RepairOffer {
  /// The path that it repairs.
  let path: String
  /// What it does and loses.
  let prospect: RepairProspect
  /// The plan; nil if another host has made it.
  let plan: RepairPlan?
  /// The command that carries it out.
  var step: RecoveryStep
  /// What the proof says of its result; nil if the plan of another host loses nothing.
  var grade: Grade?
  /// The paths that it leaves out, because they have another history.
  var leftOut: [String] = []

  /// Whether its plan has found nothing that the result lacks.
  var losesNothing: Bool { step.losses.isEmpty }

  /// What the paths may have that it leaves out.
  var otherHistories: [DataLoss] { leftOut.map { DataLoss(.mayBeLost, .otherHistory($0)) } }

  /// The same repair with `--consistent`; nil if the files prove no such state.
  var consistent: RepairOffer? {
    guard let found = plan?.consistent else { return nil }
    var step = step
    step.command = step.command.adding(["--consistent"])
    step.purpose = .repair(
      "writes the state of revision \(found.revision), with a far higher revision",
      isInPlace: step.purpose.changesMember
    )
    step.losses = found.losses
    return RepairOffer(
      path: path,
      prospect: prospect,
      plan: plan,
      step: step,
      grade: found.grade,
      leftOut: leftOut
    )
  }

  /// Returns whether it leaves out or lists less than another, or as much with a better grade.
  func isBetter(than other: RepairOffer) -> Bool { weights < other.weights }

  private var weights: (Int, Int, Int) {
    (leftOut.count, step.losses.unservedKeys.count, grade?.kind.rank ?? 0)
  }
}

/// Asks the planner for repairs, and remembers what it has said about each path.
final class RepairOffers {
  private let reports: [TargetReport]
  private let setting: Recovery.Setting
  private var offers: [RepairOffer] = []
  private var staying: [String: RepairOffer] = [:]
  private var fetched: [String: TargetReport] = [:]
  /// Why the first repair of a path was refused.
  private(set) var refusals: [String: String] = [:]
  /// The paths of which the planner cannot tell the member.
  private(set) var ownerless: Set<String> = []
  /// What the first repair of a path would do; a digest carries it to other hosts.
  private(set) var prospects: [String: RepairProspect] = [:]

  init(_ reports: [TargetReport], _ setting: Recovery.Setting) {
    self.reports = reports
    self.setting = setting
  }

  /// Returns the planner's answer for a path of this host; nil without a planner.
  func plan(
    _ report: TargetReport,
    with others: [TargetReport],
    _ change: (inout RepairGoal) -> Void
  )
    throws -> RepairPlan?
  {
    var goal = report.path == reports.first?.path ? setting.goal : RepairGoal()
    goal.hostOptions = setting.hostOptions
    change(&goal)
    // In a cluster of several, a stray segment fits only by the member id in the WAL.
    let takesSegments = report.parts?.wal?.metadata != nil || report.parts?.needsOthers == false
    let segments = reports.filter { takesSegments && $0.kind == .segment && $0.origin == nil }
    return try setting.plan?(report, others + segments, goal)
  }

  /// Plans again with the choice that a conflict asks for: the WAL, and no path of another history.
  private func planWithoutConflict(
    _ report: TargetReport,
    with others: [TargetReport],
    _ change: (inout RepairGoal) -> Void
  )
    throws -> (plan: RepairPlan?, leftOut: [String])
  {
    var (leftOut, keepsLog) = ([String](), false)
    while true {
      let found = try plan(report, with: others.filter { !leftOut.contains($0.path) }) { goal in
        change(&goal)
        if keepsLog { goal.keptHistory = .wal }
      }
      guard let found, case .refused(let refusal) = found.verdict else { return (found, leftOut) }
      if case .databaseConflicts = refusal, !keepsLog {
        keepsLog = true
      } else if case let more = found.conflictingPaths.filter({ !leftOut.contains($0) }),
        !more.isEmpty
      {
        leftOut += more
      } else {
        return (found, leftOut)
      }
    }
  }

  /// Returns a report whose files can be read from here; nil for a digest.
  func readable(_ report: TargetReport) throws -> TargetReport? {
    guard let origin = report.origin else { return report }
    guard origin.isConnected else { return nil }
    fetched[report.path] = try fetched[report.path] ?? setting.fetch?(report)
    return fetched[report.path]
  }

  /// Returns the repair of a path with some others; nil if it needs none, or none is possible.
  ///
  /// For a path on another host there is only the plan that this host has made, without any others.
  func offer(
    _ report: TargetReport,
    with others: [TargetReport],
    oldLogs: ReplacedLogs = ReplacedLogs(),
    _ change: (inout RepairGoal) -> Void = { _ in }
  ) throws -> RepairOffer? {
    guard setting.plan != nil, let layout = report.parts?.layout else { return nil }
    let (plan, leftOut) =
      report.origin == nil ? try planWithoutConflict(report, with: others, change) : (nil, [])
    if case .refused(.ownerUnknown)? = plan?.verdict { ownerless.insert(report.path) }
    guard var prospect = plan?.prospect ?? report.prospect else { return nil }
    if report.origin != nil, let digest = report.digests.first(where: \.isError) {
      prospect = RepairProspect()
      prospect.refusal =
        "only \(shown(digest.path)) shows the error; copy it there, and verify with it"
    }
    if prospects[report.path] == nil {
      prospects[report.path] = prospect
      refusals[report.path] = prospect.refusal
    }
    guard !prospect.actions.isEmpty else { return nil }
    let (root, isInPlace) = (layout.rootPath ?? report.path, !setting.isPacked(report.path))
    let digests = report.digests.filter { $0.isError && report.origin == nil }.map(\.path)
    var goal = plan?.goal ?? RepairGoal()
    // `Supervision` and `OtherHosts` fit a step to the deployment and to its host.
    goal.deploymentOptions = []
    goal.hostOptions = []

    // The WAL of a member that is dropped proves what it lacks, also if it gives no row.
    let sources = goal.goesOnAlone ? others.map(\.path).filter { !leftOut.contains($0) } : []
    let needed = sources + (plan?.neededPaths ?? []).filter { !sources.contains($0) }
    let isLossy = plan?.losesData ?? !prospect.losses.isEmpty
    let command = goal.command(
      for: [root] + digests + needed + oldLogs.needed(by: plan),
      in: layout
    )
    .adding(isInPlace ? ["--in-place"] : ["--output", outputName(for: report)])
    .adding(isLossy ? ["--accept-loss"] : [])
    let actions = prospect.actions.reduce(into: [String]()) {
      if !$0.contains($1) { $0.append($1) }
    }
    let step = RecoveryStep(
      command,
      .repair(actions.joined(separator: "; "), isInPlace: isInPlace),
      hints: (plan.map(RepairHints.init).map { $0.unnamedSources + $0.choiceOfHistory } ?? [])
        + (report.isDiskFull && isInPlace ? [.needsRoom] : []),
      loses: prospect.losses
    )
    let grade = plan?.proof.map { Grade($0) } ?? (isLossy ? .unproven : nil)
    return RepairOffer(
      path: report.path,
      prospect: prospect,
      plan: plan,
      step: step.on(root),
      grade: grade,
      leftOut: leftOut
    )
  }

  /// Notes the repair of a member that stays in its cluster, so that it is planned only once.
  func keep(_ offer: RepairOffer) { staying[offer.path] = offer }

  /// Returns that repair; nil if none was found.
  func kept(for path: String) -> RepairOffer? { staying[path] }

  /// Notes that a plan makes use of an offer.
  func take(_ offer: RepairOffer) { offers.append(offer) }

  /// Returns the repair of a path that the first option of a plan has; nil if it has none.
  func offer(in plan: RecoveryPlan, for report: TargetReport) -> RepairOffer? {
    offers.first { offer in
      offer.path == report.path
        && (report.verdict == .errors || offer.plan?.goal.goesOnAlone != true)
        && plan.steps.contains {
          $0.purpose == offer.step.purpose && $0.directory == offer.step.directory
        }
    }
  }

  /// Returns the output directory for the repair of an archive; numbered if there are several.
  private func outputName(for report: TargetReport) -> String {
    let packed = reports.filter { $0.kind == .dataDir && setting.isPacked($0.path) }.map(\.path)
    guard packed.count > 1, let position = packed.firstIndex(of: report.path) else {
      return "repaired.etcd"
    }
    return "repaired-\(position + 1).etcd"
  }
}

extension RepairPlan {
  fileprivate var prospect: RepairProspect {
    var found = RepairProspect()
    switch verdict {
    case .sound: break
    case .refused(let refusal):
      found.refusal = "\(refusal.reason); \(RefusalAdvice(self).text(for: refusal))"
    case .repair(let steps, let promise):
      // The usual text of a delete step has the key, which `--redact` must hide.
      found.actions = steps.map { step in
        if case .delete = step { "takes out what no server writes" } else { step.action }
      }
      (found.lastIndex, found.losses) = (promise.lastIndex, losses)
    }
    return found
  }
}
