internal import ByteCoding
internal import DataDirAdvice
package import DataDirCheck
package import DataDirComparison
internal import DataDirReading
package import DataDirRepair
package import Environment
internal import Findings
internal import Histories
package import Replay
internal import SchemaFormat

/// What to do about all paths that were named: the one place that gives steps.
///
/// Whether and how files are repaired is only the planner's answer, so a printed `assay repair`
/// does what it is said to. ``MemberSite`` has the steps that no repair takes.
package struct Recovery {
  /// What is known besides the reports.
  package struct Setting {
    /// Plans a repair with further sources; nil to only lead to the command that does.
    package var plan: ((TargetReport, [TargetReport], RepairGoal) throws -> RepairPlan)?
    /// The goal for the first path, whose flags may be known.
    var goal = RepairGoal()
    /// Whether it is known what starts the first path's member, so that steps can be complete.
    var isDeployed = false
    /// The options that reach the other hosts; empty if no path is on one.
    var hostOptions: [String] = []
    /// Whether only one part of each path was checked.
    var isPartial = false
    /// The named directories that are empty, and so have no report.
    var emptyPaths: [String] = []
    /// Whether the first path does not exist, and may be meant as a data directory.
    var isFirstMissing = false
    /// Maps the database of each data directory in a subfolder to that directory; its WAL is not read.
    var copies: [String: String] = [:]
    /// The named paths that may exist, but could not be read.
    var unreadPaths: [String] = []
    /// Which path lies on which branch; nil with fewer than two.
    var histories: HistoryTree?
    /// Whether a path was unpacked, and cannot be changed.
    var isPacked: (String) -> Bool = { _ in false }
    /// Returns the earlier `member.*` directories in a data directory.
    var setAsidePaths: (String) throws -> [String] = { _ in [] }
    /// Receives the number of bytes read.
    var progress: any ProgressSink = SilentProgress()

    /// Knows no planner.
    package init() {}

    /// Knows a planner, and perhaps the replay from the check of the only path.
    package init(_ planner: RepairPlanner<some WorkRunner>, replay: FinishedReplay? = nil) {
      var replay = replay
      plan = { report, others, goal in
        var goal = goal
        // Only `repair` shows the second result.
        goal.offersConsistent = false
        return try planner.plan(report, continuing: &replay, others: others, goal: goal)
      }
    }
  }

  /// The reports, with the steps of their findings.
  package internal(set) var reports: [TargetReport]
  /// The comparison, with the plan for its cluster.
  package private(set) var comparison: MembersReport?
  let setting: Setting

  /// Chooses the recovery steps for the verified paths.
  ///
  /// - Throws: `FileError` if a file cannot be read a second time.
  package init(of reports: [TargetReport], comparison: MembersReport? = nil, _ setting: Setting)
    throws
  {
    (self.reports, self.comparison, self.setting) = (reports, comparison, setting)
    for place in reports.indices {
      guard var site = MemberSite(reports[place]) else { continue }
      if let comparison { site.learn(from: comparison) }
      // Beside a member, the alarm of a backup says nothing about the running cluster.
      let isPast = reports[place].kind != .dataDir && reports.contains { $0.kind == .dataDir }
      // The steps that end an alarm need a quorum.
      let skipsAlarm = isPast || site.lacksQuorum(emptyCount: setting.emptyPaths.count)
      self.reports[place].revise { finding in
        guard finding.steps.isEmpty, !skipsAlarm || finding.problem != .noSpaceAlarm else { return }
        finding.steps = site.steps(for: finding)
      }
    }
    if let plan = planForLaterDatabases() {
      self.comparison?.plan = plan
      for place in reports.indices { self.reports[place].passStepsToConsequences() }
      return
    }
    let decided = try decideForCluster()
    for place in reports.indices {
      if !decided.contains(place) { try decideAlone(place) }
      self.reports[place].passStepsToConsequences()
    }
    if self.comparison?.plan == nil,
      let plan = planWithoutLogs ?? planForBackups ?? chooseOneVoter()
    {
      self.comparison?.plan = plan
    }
  }

  /// What a repair would do.
  private struct Offer {
    var prospect: RepairProspect
    /// The plan; nil if another host has made it.
    var plan: RepairPlan?
    var losesData: Bool { !prospect.losses.isEmpty }
  }

  /// Plans the repair of a path with some others; nil without a planner.
  ///
  /// For a path on another host there is only the plan that this host has made, without any others.
  private func offer(_ place: Int, with others: [Int], goal: RepairGoal? = nil) throws -> Offer? {
    let report = reports[place]
    guard let planner = setting.plan else { return nil }
    guard report.origin == nil else {
      guard let digest = report.digests.first(where: \.isError) else {
        return report.prospect.map { Offer(prospect: $0) }
      }
      var prospect = RepairProspect()
      prospect.refusal =
        "only \(shown(digest.path)) shows the error; copy it there, and verify with it"
      return Offer(prospect: prospect)
    }
    var usual = place == 0 ? setting.goal : RepairGoal()
    usual.hostOptions = setting.hostOptions
    // In a multi-member cluster, matching a stray segment needs the member id from the WAL.
    let takesSegments = report.parts?.wal?.metadata != nil || report.parts?.needsOthers == false
    let segments = reports.filter { takesSegments && $0.kind == .segment && $0.origin == nil }
    let plan = try planner(report, others.map { reports[$0] } + segments, goal ?? usual)
    return Offer(prospect: plan.prospect, plan: plan)
  }

  /// Returns the command that carries out an offer; nil if it is no repair.
  ///
  /// `old` lists extra sources: the directories that earlier steps set aside.
  private func step(for offer: Offer, of report: TargetReport, old: [String] = []) -> RecoveryStep?
  {
    guard !offer.prospect.actions.isEmpty, let layout = report.parts?.layout else { return nil }
    let (root, isInPlace) = (layout.rootPath ?? report.path, !setting.isPacked(report.path))
    let digests = report.digests.filter { $0.isError && report.origin == nil }.map(\.path)
    var goal = offer.plan?.goal ?? RepairGoal()
    // `Supervision` and `OtherHosts` fit a step to the deployment and to its host.
    (goal.deploymentOptions, goal.hostOptions) = ([], [])
    goal.keptHistory = offer.plan?.keptHistory?.part
    let command = goal.command(
      for: [root] + digests + (offer.plan?.neededPaths ?? []) + old,
      in: layout
    )
    .adding(isInPlace ? ["--in-place"] : ["--output", outputName(for: report)])
    .adding(offer.losesData ? ["--accept-loss"] : [])
    let text = offer.prospect.actions.reduce(into: [String]()) {
      if !$0.contains($1) { $0.append($1) }
    }
    let purpose = Purpose.repair(text.joined(separator: "; "), isInPlace: isInPlace)
    let mayMix = offer.plan?.keptHistory == nil && !offer.prospect.losses.allSatisfy(\.isOfEntries)
    let hints: [RecoveryStep.Hint] =
      (report.isDiskFull && isInPlace ? [.needsRoom] : []) + (mayMix ? [.orConsistent] : [])
    return RecoveryStep(
      command,
      purpose,
      hints: (offer.plan.map { $0.unnamedSources + $0.choiceOfHistory } ?? []) + hints,
      loses: offer.prospect.losses
    ).on(root)
  }

  /// Returns the output directory for the repair of an archive; numbered if there are several.
  private func outputName(for report: TargetReport) -> String {
    let packed = reports.filter { $0.kind == .dataDir && setting.isPacked($0.path) }.map(\.path)
    guard packed.count > 1, let place = packed.firstIndex(of: report.path) else {
      return "repaired.etcd"
    }
    return "repaired-\(place + 1).etcd"
  }

  /// Sets the first line of a report from the repair that it offers.
  private mutating func describe(_ place: Int, by offer: Offer) throws {
    var prospect = offer.prospect
    if let plan = offer.plan { prospect.keys = try plan.concernedKeys(progress: setting.progress) }
    reports[place].describe(prospect)
  }
}

extension RepairPlan {
  fileprivate var prospect: RepairProspect {
    var found = RepairProspect()
    found.losses = losses
    switch verdict {
    case .sound: break
    case .refused(let refusal): found.refusal = "\(refusal.reason); \(refusal.advice(for: self))"
    case .repair(let steps, let promise):
      // The usual text of a delete step has the key, which `--redact` must hide.
      found.actions = steps.map { step in
        if case .delete = step { "takes out what no server writes" } else { step.action }
      }
      found.lastIndex = promise.lastIndex
    }
    return found
  }
}

// MARK: Members together

extension Recovery {
  /// Makes the plan of the comparison, and returns the positions of the paths that it is for.
  private mutating func decideForCluster() throws -> [Int] {
    guard var found = comparison, found.isUndecided || found.voterCount > 0 else { return [] }
    let compared = reports.indices.filter { reports[$0].parts != nil }
    let own = compared.indices.filter { found.members[$0].belongs(to: reports[compared[$0]]) }
    var (repairs, oldLogs) = ([Int: RecoveryStep](), ReplacedLogs())
    let copies = compared.indices.filter { found.isDamagedCopy($0, reports[compared[$0]]) }
    var leftovers = own.filter(found.isLeftover) + copies
    var damaged = own.filter {
      found.isDamaged($0, reports[compared[$0]]) && !leftovers.contains($0)
    }
    for number in damaged where !found.isUndecided {
      let place = compared[number]
      // A database in another format can be made anew like any other.
      guard reports[place].firstThings.allSatisfy({ $0.has(.spoilsDatabase) }) else { continue }
      let others = compared.indices.filter { other in
        other != number && found.members[other].isOfCluster && reports[place].origin == nil
          && reports[compared[other]].givesRows
      }
      guard let offer = try offer(place, with: others.map { compared[$0] }) else { continue }
      reports[place].explainRefusal(of: offer.prospect)
      guard !offer.prospect.actions.isEmpty else { continue }
      // A member of several can be replaced instead, which loses nothing.
      let last = offer.prospect.lastIndex
      let isWhole = !offer.losesData && found.keepsConfirmedEntries(number, upTo: last)
      guard found.voterCount <= 1 || isWhole else { continue }
      repairs[number] = step(for: offer, of: reports[place], old: oldLogs.needed(by: offer.plan))
      // Of the copies of a single member, only one is repaired.
      if found.roster.count > 1 { try oldLogs.note(offer.plan, setting) }
      // On a damaged member, a torn tail may hide acknowledged entries that no other WAL has.
      if !found.provesEnd, found.voterCount > 1 || found.members.allSatisfy({ $0.seat == nil }),
        let torn = MemberSite(reports[place])?.lossOfTornTail(refilledTo: last)
      {
        repairs[number]?.losses.append(torn)
      }
      if !offer.losesData { found.noteRepair(of: number, upTo: last) }
      try describe(place, by: offer)
    }
    leftovers += found.spares(among: damaged, repaired: Set(repairs.keys))
    damaged.removeAll(where: leftovers.contains)
    var plan = ClusterRecovery(
      comparison: found,
      sites: compared.compactMap { MemberSite(reports[$0]) },
      damaged: damaged,
      waiting: damaged.filter { repairs[$0] == nil && !reports[compared[$0]].firstThings.isEmpty },
      leftovers: leftovers,
      repairs: repairs,
      isPlanned: setting.plan != nil,
      emptyPaths: setting.emptyPaths,
      unreadPaths: setting.unreadPaths,
      hostOptions: setting.hostOptions
    ).plan()
    plan.summary = try summaryWithUnreadFiles(plan, of: found)
    found.plan = plan
    comparison = found
    // A member gets its own steps for a torn tail, unless it must not be started yet.
    let decided = compared.indices.filter {
      (damaged + leftovers).contains($0) || plan.fates[$0] != .kept
        || !plan.allowsStart && !damaged.isEmpty && own.contains($0)
    }
    for number in decided {
      reports[compared[number]].follow(
        plan,
        fate: plan.fates[number],
        mustChoose: found.isUndecided
      )
    }
    return decided.map { compared[$0] }
  }
}

// MARK: One path

extension Recovery {
  /// Gives steps to the findings of a path that ask for them, by what that path alone shows.
  private mutating func decideAlone(_ place: Int) throws {
    let report = reports[place]
    guard report.firstThings.isEmpty else { return }
    let asking = report.groups.flatMap(\.causes).filter(\.asksForRecovery)
    guard report.kind == .dataDir, let site = MemberSite(report), let root = site.root else {
      guard setting.isPartial else { return }
      return reports[place].offer([RecoveryStep(["assay", "verify", report.path], .verifyAll)])
    }
    if asking.isEmpty { return try addWayOut(to: place, site) }
    let replacement = site.replacement(emptyCount: setting.emptyPaths.count)
    if replacement != nil,
      asking.contains(where: { $0.isOne(of: [.rowsUnlogged, .databaseRestored]) })
    {
      let text =
        "verify the directories of all members together; if the others have the same rows, "
        + "neither a repair nor a new member keeps them, but a restore of all does"
      return reports[place].revise { if $0.asksForRecovery { $0.refusal = text } }
    }
    // Without any WAL there is no plan for a cluster, but backups may still help.
    let backups = reports.indices.filter {
      comparison?.plan == nil && reports[$0].parts?.layout.isSealable == true
        && reports[$0].givesRows
    }
    guard let offer = try offer(place, with: backups) else {
      let command = RepairGoal().command(for: [root], in: site.parts.layout)
      return reports[place].offer([RecoveryStep(command, .planRepair)])
    }
    reports[place].prospect = offer.prospect
    var isDamaged = asking.contains { $0.severity == .error }
    // A power cut leaves a torn tail, but so does a copy that was cut short. Beside other damage
    // that is likely, and a voter must not come back without entries that it has acknowledged.
    let torn = site.lossOfTornTail
    if torn != nil, offer.prospect.actions.count > 1 { isDamaged = true }
    let mayLose = offer.losesData || isDamaged && torn != nil
    guard var step = step(for: offer, of: report), !mayLose || replacement == nil else {
      reports[place].explainRefusal(of: offer.prospect)
      // Among members that were compared, only the plan for their cluster replaces one.
      if isDamaged, let replacement, comparison?.plan == nil { reports[place].offer(replacement) }
      return
    }
    if offer.losesData, reports.count == 1 { step.hints.append(.nameBackups) }
    if reports.count == 1, isDamaged, site.needsOthers { step.hints.append(.needsQuorum) }
    // The leader sends the torn entries again, and the cluster plan lists any real loss.
    let isRefilled =
      comparison?.provesEnd == true && comparison?.plan?.allowsStart == true
      && comparison?.members.first { $0.path == report.path }?.seat != nil
    if !offer.losesData, !isRefilled, let torn { step.losses = [torn] }
    reports[place].offer([step])
    try describe(place, by: offer)
    if !offer.losesData, torn != nil {
      reports[place].impact?.outlook = isDamaged ? .mayLose : .mendedAfterPowerCut
    }
  }

  /// Adds the steps that turn a healthy voter into a single-member cluster after quorum loss.
  private mutating func addWayOut(to place: Int, _ site: MemberSite) throws {
    let report = reports[place]
    guard comparison == nil, setting.plan != nil, site.parts.owner != nil,
      site.needsOthers, report.verdict != .errors,
      report.findings.allSatisfy(\.steps.isEmpty), let command = site.goOnAlone
    else { return }
    reports[place].wayOut = [RecoveryStep(command, .goOnAlone)]
    guard setting.isDeployed, report.origin == nil,
      let alone = try offer(place, with: [], goal: RepairGoal { $0.goesOnAlone = true }),
      let step = step(for: alone, of: report)
    else { return }
    reports[place].wayOut = [step]
  }
}
