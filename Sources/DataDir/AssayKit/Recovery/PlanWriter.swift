internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import Deployments
internal import Findings
internal import Histories
internal import SchemaFormat

/// Writes the plan of the kind that the table of situations has chosen.
struct PlanWriter {
  private let survey: ClusterSurvey
  private let steps: ClusterSteps
  /// What is lost by giving up the other histories; empty if there is only one.
  private let givenUp: [DataLoss]
  private var outage: Outage { survey.outage }

  init(_ survey: ClusterSurvey, givingUp losses: [DataLoss] = []) {
    self.survey = survey
    steps = ClusterSteps(survey)
    givenUp = losses
  }

  /// The comparison, with what each repaired member then has.
  var comparison: MembersReport? { survey.comparison }

  /// Returns the plan, with steps that are not yet fitted to a supervisor or a host.
  ///
  /// - Throws: `FileError` if a file cannot be read a second time.
  func plan() throws -> RecoveryPlan {
    var plan: RecoveryPlan
    switch survey.situation.way {
    case .prepare: return survey.preparation ?? RecoveryPlan(.prepare, "")
    case .choose: plan = try SplitCluster(outage).plan()
    case .keep: plan = try keep()
    case .mend: plan = try mend()
    case .ask: plan = ask()
    case .rebuild: plan = try Rebuild(survey, givingUp: givenUp).plan()
    case .restore: plan = try Restore(survey, givingUp: givenUp).plan()
    }
    for position in plan.options.indices {
      plan.options[position].steps = plan.options[position].steps.map(withHost)
    }
    // Nothing tells whether a directory without a WAL has it elsewhere.
    if outage.sites.count == 1, outage.sites[0].root != nil, outage.sites[0].parts.wal == nil,
      !outage.setting.supervision.knowsLog(of: outage.sites[0].directory)
    {
      for position in plan.options.indices {
        plan.options[position].steps[0].hints.append(.unlessLogIsElsewhere)
      }
    }
    try PlanNotes(survey, plan).add(to: &plan)
    return plan
  }

  private func withHost(_ step: RecoveryStep) -> RecoveryStep {
    var step = step
    step.host = step.host ?? survey.seats.first { $0.directory == step.directory }?.host
    return step
  }

  // MARK: A quorum goes on

  /// Members that need no work are only started; one member alone gets no plan for that.
  private func keep() throws -> RecoveryPlan {
    let going = survey.seats.filter(\.goesOn)
    let parked = going.filter {
      outage.setting.supervision.starts[$0.directory]?.parkedPaths.isEmpty == false
    }
    guard outage.comparison != nil || !parked.isEmpty, !going.isEmpty else {
      guard let comparison = outage.comparison else { return RecoveryPlan(.keep, "") }
      let advice =
        comparison.voterCount > 0 ? "Name the data directories of the members for a plan." : ""
      return RecoveryPlan(.keep, Restore(survey).adviceOnForks ?? advice)
    }
    let hasQuorum = survey.situation.quorum == .kept
    let action = going.allSatisfy(\.isRunning) ? "etcd runs on" : "Start"
    let summary =
      "\(action) \(going.titles): \(hasQuorum ? reach.text : "nothing of these files is lost")."
    guard hasQuorum && going.count > 1 && !going.allSatisfy(\.isRunning) || !parked.isEmpty,
      going.allSatisfy({ $0.site?.report.verdict != .errors })
    else { return RecoveryPlan(.keep, summary) }
    var start = steps.startInOrder(going, changed: [])
    if !start.isEmpty { start[0].losses = reach.losses }
    let option = RecoveryOption(
      "start \(going.titles)",
      !reach.losses.isEmpty
        ? .unproven : try plan(ofNewestIn: going)?.plan.proof.map { Grade($0) },
      steps: start
    )
    return RecoveryPlan(.keep, summary, options: start.isEmpty ? [] : [option])
  }

  /// The committed entries that the usable members lack, as a sentence and as losses.
  private var reach: (text: String, losses: [DataLoss]) {
    let all = "no committed entry is missing"
    guard let comparison = survey.comparison else { return (all, []) }
    if comparison.hasLostCommits {
      return (
        "they have all but the lost entries above",
        [DataLoss(.lost, .told("the entries that the comparison names"))]
      )
    }
    if let later = comparison.laterMembers.max(by: { $0.index < $1.index }),
      let kept = comparison.sources.first?.keptIndex, kept < later.index
    {
      return (
        "they have all but the lost entries above",
        [DataLoss(.lost, .entries(kept + 1...later.index))]
      )
    }
    if let position = comparison.forkedBackup {
      let path = comparison.members[position].path
      return (
        "they have all of their own history, but not the later writes of \(shown(path))",
        [DataLoss(.lost, .rows(of: path))]
      )
    }
    guard let best = comparison.sources.first,
      comparison.isEndUnknown || best.keptIndex < comparison.snapshotIndex,
      survey.voters.count > 1, survey.unnamed.isEmpty
    else { return (all, []) }
    return ("they have all that the files show, but all WALs may lack the last writes", best.losses)
  }

  private func mend() throws -> RecoveryPlan {
    var going = survey.seats.filter(\.goesOn)
    let lost = survey.seats.filter(\.isLost)
    let (doubts, proof) = try checkNewest(of: &going)
    let repaired = going.filter { $0.repair != nil }
    for offer in repaired.compactMap(\.repair) { outage.repairs.take(offer) }
    // Files of another history or cluster could vote, and `member replace` does not take them.
    let foreign = lost.filter { seat in
      seat.site.map { site in
        !survey.sites.contains { $0.path == site.path }
          || site.parts.wal?.metadata != nil && !seat.isIdentified
      } ?? false
    }
    var all = repaired.compactMap(\.repair?.step) + steps.setAside(foreign, loses: givenUp)
    all += steps.startInOrder(going, changed: repaired.map(\.directory))
    let donors = going.compactMap(\.site).flatMap(\.lossOfUnloggedRows).prefix(1)
    all += steps.join(
      lost.map { ($0, losses(of: $0) + donors + ($0.site == nil ? [] : doubts)) },
      going + survey.seats.filter(\.isUnnamed),
      aside: foreign.map(\.directory),
      areListed: true
    )
    if !all.isEmpty {
      let known = all[0].losses
      let leftOut = givenUp.isEmpty ? repaired.compactMap(\.repair).first?.otherHistories ?? [] : []
      all[0].losses += (givenUp + leftOut + reach.losses + doubts).filter { !known.contains($0) }
    }
    let parts = [
      ("repair", repaired), ("start", going.filter { !$0.isRunning || $0.repair != nil }),
      ("replace", lost),
    ]
    .filter { !$0.1.isEmpty }.map { "\($0) \($1.titles)" }
    let title = parts.joined(separator: ", then ")
    let isWhole = all.allSatisfy(\.losses.isEmpty)
    let hasQuorum = survey.situation.quorum == .kept
    let end =
      !isWhole
      ? "see what that loses" : hasQuorum ? "nothing is lost" : "nothing of these files is lost"
    let isAlone = survey.seats.count == 1 && outage.comparison == nil
    let grade = isWhole ? proof ?? repaired.compactMap(\.repair?.grade).first : .unproven
    return RecoveryPlan(
      .mend,
      isAlone ? "" : parts.isEmpty ? "The members run." : "\(title.capitalized): \(end).",
      options: parts.isEmpty
        ? [] : [RecoveryOption(title, grade, steps: all)]
    )
  }

  /// Returns the data that is lost if this member is replaced.
  private func losses(of seat: Seat) -> [DataLoss] {
    guard let site = seat.site, survey.sites.contains(where: { $0.path == site.path }) else {
      return []
    }
    let keys = survey.comparison == nil ? [] : outage.compared(site)?.member.ownKeys ?? []
    return (keys.isEmpty ? [] : [DataLoss(.changed, .rows(of: site.path), keys: keys)])
      + site.lossOfUnloggedRows
  }

  /// Checks with the proof that the most up-to-date kept member has all data of the other files.
  ///
  /// If a repair gives it the rest, that becomes a step.
  ///
  /// - Returns: What the proof doubts, and its grade; nil if it cannot be asked.
  private func checkNewest(of going: inout [Seat]) throws -> (doubts: [DataLoss], grade: Grade?) {
    guard let (position, others, plan) = try plan(ofNewestIn: going) else { return ([], nil) }
    switch plan.verdict {
    case .sound: return (plan.losses, plan.proof.map { Grade($0) })
    case .refused(let refusal):
      let loss = refusal.loss ?? DataLoss(.mayBeLost, .told("data, because \(refusal.reason)"))
      return ([loss], .unproven)
    case .repair:
      guard !plan.losesData,
        let offer = try going[position].repair ?? outage.repairs.offer(plan.report, with: others)
      else { return (plan.losses, .unproven) }
      going[position].condition = .repairable(offer)
      return ([], offer.grade)
    }
  }

  /// Returns what the planner says of the newest voter that goes on, beside all other files.
  ///
  /// - Returns: nil if the named members are no quorum, or it lies on another host. Also if a member
  ///   runs: it is ahead of any files, so there `member replace` asks the proof.
  private func plan(ofNewestIn going: [Seat]) throws -> (
    position: Int, others: [TargetReport], plan: RepairPlan
  )? {
    func lastIndex(_ position: Int) -> UInt64 {
      going[position].repair?.prospect.lastIndex ?? going[position].site?.parts.wal?.lastValidIndex
        ?? 0
    }
    guard survey.situation.quorum == .kept, !going.contains(where: \.isRunning),
      let newest = going.indices.filter({ going[$0].isVoter }).max(by: {
        lastIndex($0) < lastIndex($1)
      }),
      let site = going[newest].site, site.report.origin == nil
    else { return nil }
    // Each repair is proven to reach the rows of its own member, so only other members have more.
    if let known = going[newest].repair?.plan,
      survey.seats.allSatisfy({ $0.site == nil || $0.repair != nil })
    {
      return (newest, [], known)
    }
    // The comparison tells of a backup of another history.
    let others = survey.sites.filter { other in
      other.path != site.path && other.report.givesRows
        && (other.root != nil || outage.setting.histories?.conflict(site.path, other.path) != true)
    }.map(\.report)
    let plan = try outage.repairs.plan(site.report, with: others) {
      ($0.offersConsistent, $0.isNewest) = (false, true)
    }
    return plan.map { (newest, others, $0) }
  }

  // MARK: It depends on the others

  private func ask() -> RecoveryPlan {
    let (names, unread) = (survey.unnamed.titles, outage.setting.gaps.unread)
    guard unread.isEmpty else {
      return RecoveryPlan(
        .ask,
        "Change nothing before \(listed(unread.map(shown))) can be read: \(names) may have writes that "
          + "the others lack. If that is lost for good, verify again without it."
      )
    }
    let unplaced = survey.unplaced.map(shown)
    let owner =
      unplaced.isEmpty
      ? ""
      : "No file shows which member had \(listed(unplaced)). If the others serve, replace it: `assay member replace "
        + "\(shellWord(survey.unplaced[0])) --name NAME`. Otherwise: "
    let running = survey.seats.filter { $0.goesOn && $0.isRunning }
    let lost = survey.seats.filter(\.isLost)
    let ifServing =
      running.isEmpty || lost.isEmpty
      ? ""
      : " But etcd runs on \(running.titles). If it still takes writes, there is a quorum: then only "
        + "replace \(lost.titles), with `assay member replace`."
    let first = Rebuild(survey).preview ?? Restore(survey).preview
    return RecoveryPlan(
      .ask,
      "\(owner)Before you start or change any member, verify with the directory of \(names) too, which may "
        + "have later writes. If \(survey.unnamed.count > 1 ? "they are" : "it is") lost for good, "
        + "`\(outage.verify(outage.paths, adding: ["--alone"]).text)` prints the steps."
        + (first.map { " " + $0 } ?? "") + ifServing
    )
  }
}

extension String {
  /// The text with a capital letter at its start.
  var capitalized: String { prefix(1).uppercased() + dropFirst() }
}
