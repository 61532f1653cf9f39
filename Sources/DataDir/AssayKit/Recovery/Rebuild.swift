internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import Findings
internal import Histories
internal import RepairProof
internal import Replay
internal import SchemaFormat

/// The plan without a quorum: one member goes on with what all files have, and the others join it.
///
/// The planner is asked for each member, and the one whose result loses least is taken. Where that
/// loses something, each result that the planner offers is an option.
struct Rebuild {
  private let survey: ClusterSurvey
  private let givenUp: [DataLoss]
  private var outage: Outage { survey.outage }

  init(_ survey: ClusterSurvey, givingUp losses: [DataLoss] = []) {
    self.survey = survey
    givenUp = losses
  }

  /// Returns the plan; that of a restore if no member can go on.
  ///
  /// - Throws: `FileError` if a file cannot be read a second time.
  func plan() throws -> RecoveryPlan {
    let restore = Restore(survey, givingUp: givenUp)
    var best: (site: MemberSite, offer: RepairOffer)?
    for site in candidates where best?.offer.losesNothing != true {
      guard let offer = try offer(for: site), best.map({ offer.isBetter(than: $0.offer) }) ?? true
      else { continue }
      best = (site, offer)
    }
    // Only a repair that begins with a damaged database keeps the rows that no entry shows.
    if best?.offer.losesNothing != true,
      let later = survey.comparison?.laterMembers.filter(\.hasRows).max(by: { $0.index < $1.index }
      ),
      case let site = outage.sites[later.position], site.root != nil, site.path != best?.site.path,
      let offer = try offer(for: site), best?.offer.isBetter(than: offer) != true
    {
      best = (site, offer)
    }
    guard let (site, offer) = best else { return try restore.plan() }
    outage.repairs.take(offer)
    var options = try results(of: site, offer).map {
      option(site, $0.offer, $0.title, raisesRevision: $0.isRaised)
    }
    let isUnproven = survey.comparison?.laterBackup?.isProven == false
    if isUnproven || !offer.leftOut.isEmpty && givenUp.isEmpty
      || !options.contains(where: \.suitsKubernetes)
    {
      // A member that has started on an empty directory has nothing to keep.
      let isEmpty =
        offer.plan?.proof?.lastRevision ?? site.parts.backend?.revision ?? 1 <= 1
        || offer.grade == .unproven && areMembersUnused
      options.insert(contentsOf: try restore.options(), at: isEmpty ? 0 : options.count)
    }
    let others = joining(site, offer)
    let name = shown(site.path)
    let isAlone = RepairGoal(aim(of: site)).goesOnAlone
    guard outage.sites.count > 1 || !others.isEmpty || isAlone else {
      return RecoveryPlan(.rebuild, "", options: options)
    }
    let action =
      others.isEmpty
      ? isAlone ? "Let \(name) go on alone" : "Repair \(name), then start it"
      : "Let \(name) go on alone, then add \(others.titles) anew"
    let end = options.first?.losses.isEmpty == true ? "nothing is lost" : "that loses least"
    // The report on a damaged single member has said why it needs a repair.
    guard !others.isEmpty || !site.needsRepair || isAlone
    else {
      return RecoveryPlan(.rebuild, "\(action): \(end).", options: options)
    }

    return RecoveryPlan(
      .rebuild,
      "Start no member yet: \(cause). \(action): \(end). \(preview(of: site, offer))",
      options: options
    )
  }

  /// Whether no member has a key, or a request of a client.
  private var areMembersUnused: Bool {
    survey.directories.allSatisfy { site in
      outage.compared(site)?.member.isUnused == true
        || site.parts.backend?.revision == 1 && site.parts.wal?.lastValidIndex ?? 0 == 0
    }
  }

  /// Why the members must not simply be started.
  private var cause: String {
    if areMembersUnused,
      survey.directories.contains(where: {
        $0.report.findings.contains { $0.problem == .snapshotAhead }
      })
    {
      return
        "etcd has begun a new, empty cluster in these directories, so verify again with a backup"
    }
    return survey.isBehindOtherFiles
      ? "other files have later writes than the members" : "no quorum is left"
  }

  /// The command that shows what the newest member keeps, as a sentence; nil if there is none.
  var preview: String? { candidates.first.map { preview(of: $0, nil) } }

  private func preview(of site: MemberSite, _ offer: RepairOffer?) -> String {
    var goal = offer?.plan?.goal ?? RepairGoal(aim(of: site))
    goal.deploymentOptions = []
    goal.hostOptions = outage.setting.hostOptions
    let others = sources(beside: site).filter { other in
      offer.map { !$0.leftOut.contains(other.path) }
        ?? (outage.setting.histories?.conflict(site.path, other.path) != true)
    }.map(\.source)
    let owner =
      goal.goesOnAlone && goal.peerURLs.isEmpty && site.parts.wal?.metadata == nil && offer == nil
    let command = goal.command(for: [site.directory] + others, in: site.parts.layout)
    return
      "`\(command.text)\(owner ? " --peer-urls NAME=URL" : "")` shows what it keeps, and writes nothing yet."
  }

  /// The directories that may go on, the most promising first.
  private var candidates: [MemberSite] {
    func rank(_ site: MemberSite) -> (Int, UInt64, Int) {
      let member = outage.compared(site)?.member
      let isBare = site.parts.wal?.metadata == nil || member?.isFromBeforeRestore == true
      return (isBare ? 0 : 1, member?.reachedIndex ?? 0, site.report.verdict == .errors ? 0 : 1)
    }
    // The first path chooses the history, so a member with a foreign database is the last resort.
    let own = survey.directories.filter {
      !$0.report.hasOtherHistory && outage.compared($0)?.member.isFromBeforeRestore != true
    }
    let hasWAL = own.contains { $0.parts.wal?.metadata != nil }
    return (hasWAL ? own : survey.directories).ordered { rank($0) > rank($1) }
  }

  /// All other paths; the planner tells which have another history.
  private func sources(beside site: MemberSite) -> [MemberSite] {
    outage.sites.filter { $0.path != site.path }
  }

  private func seat(of site: MemberSite) -> Seat? {
    survey.seats.first { $0.site?.path == site.path }
  }

  /// Returns a function that sets `--alone`, `--index` and `--peer-urls` for this directory.
  private func aim(of site: MemberSite) -> (inout RepairGoal) -> Void {
    let seat = seat(of: site)
    let isAlone =
      survey.seats.count(where: \.isVoter) > 1 || !survey.canServe || site.needsOthers
      || seat?.isVoter == false
      || site.parts.removedOwner != nil
      || sources(beside: site).contains { $0.needsOthers && survey.comparison?.laterBackup != nil }
    let lacksID = site.parts.wal?.metadata == nil
    // Without an index, a repair takes the later entries from a member that has the same WAL.
    let last = survey.sites.compactMap(\.parts.wal?.lastValidIndex).max() ?? 0
    let findings = outage.comparison?.findings ?? []
    let goesBack =
      survey.sites.count < outage.sites.count && site.report.verdict != .errors
      && last < outage.comparison?.committedIndex ?? 0
      && findings.contains { $0.problem == .commitOnMinority }
      && !findings.contains { $0.isOne(of: [.logsDiffer, .secondHistory, .rowsDiffer]) }
    return { goal in
      goal.goesOnAlone = isAlone
      if goesBack { goal.moment = .index(last) }
      if isAlone, lacksID, var record = seat?.record {
        record.name = record.shownName
        goal.peerURLs = [record]
      }
    }
  }

  private func offer(for site: MemberSite, keeping part: HistoryPart? = nil) throws -> RepairOffer?
  {
    let aim = aim(of: site)
    if part == nil, survey.sites.count == outage.sites.count, !RepairGoal(aim).goesOnAlone,
      let known = outage.repairs.kept(for: site.path)
    {
      return known
    }
    guard let report = try outage.repairs.readable(site.report) else { return offerByDigest(site) }
    let others = try sources(beside: site).compactMap { other in
      other.report.givesRows ? other.report : try outage.repairs.readable(other.report)
    }
    func planned(keeping part: HistoryPart?) throws -> RepairOffer? {
      try outage.repairs.offer(report, with: others) { goal in
        aim(&goal)
        goal.keptHistory = part
      }
    }
    var offer = try planned(keeping: part)
    if offer == nil, part == nil, report.hasOtherHistory { offer = try planned(keeping: .database) }
    // No proof has seen what only a digest shows.
    let unseen = outage.compared(site)?.member.source?.losses ?? []
    if others.count < sources(beside: site).count, !unseen.isEmpty,
      offer?.losesNothing != true || unseen.contains(where: \.isCertain)
    {
      offer?.step.losses += unseen
      offer?.grade = .unproven
    }
    return offer
  }

  /// A digest has no data to plan with, so nothing is proven; its host plans with its own files.
  private func offerByDigest(_ site: MemberSite) -> RepairOffer? {
    guard site.report.verdict != .errors, let command = site.goOnAlone,
      let source = outage.compared(site)?.member.source, source.isUsable
    else { return nil }
    let others = survey.voters.filter { $0.site?.path != site.path }.map(\.name)
    let step = RecoveryStep(
      command.adding(["--in-place", "--accept-loss"]),
      .repair("makes this member the only voter of its cluster", isInPlace: true),
      loses: source.losses + [DataLoss(.mayBeLost, .writesOfOthers(others))]
    )
    return RepairOffer(
      path: site.path,
      prospect: RepairProspect(),
      plan: nil,
      step: step.on(site.directory),
      grade: .unproven
    )
  }

  /// Returns the repairs between which the operator chooses.
  private func results(of site: MemberSite, _ offer: RepairOffer) throws -> [(
    offer: RepairOffer, title: String, isRaised: Bool
  )] {
    guard !offer.losesNothing || !offer.leftOut.isEmpty else { return [(offer, "", false)] }
    var offers = [offer]
    if let kept = offer.plan?.keptHistory?.part {
      offers += try [self.offer(for: site, keeping: kept == .wal ? .database : .wal)].compactMap {
        $0
      }
    } else if !offer.leftOut.isEmpty, site.needsRepair,
      let ofLog = try self.offer(for: site, keeping: .wal),
      ofLog.leftOut.count < offer.leftOut.count
    {
      offers.append(ofLog)
    }
    var found = offers.ordered { $0.isBetter(than: $1) }.map { offer in
      let kept = offer.plan?.keptHistory.map { "keep the history of the \($0.part.noun)" }
      return (
        offer: offer, title: kept ?? (offer.losesNothing ? "" : "keep the most data"),
        isRaised: offer.isOneRaisedState
      )
    }
    if let consistent = offer.consistent, let revision = offer.plan?.consistent?.revision {
      let how = consistent.grade == .unproven ? "likely had" : "had"
      found.append(
        (consistent, "go back to revision \(revision), a state that the cluster \(how)", true)
      )
    }
    return found
  }

  /// The members that join after a repair; one whose directory was not named may have no host.
  private func joining(_ site: MemberSite, _ offer: RepairOffer) -> [Seat] {
    let others = survey.seats.filter { $0.site?.path != site.path && $0.isNamed }
    guard seat(of: site) != nil else { return [] }
    // The only voter keeps its learners, unless its repair says that it removes them.
    let dropsAll =
      RepairGoal(aim(of: site)).goesOnAlone
      || offer.step.losses.contains { $0.subject == .bucket(.members) }
    return others.filter { dropsAll || !$0.goesOn }
  }

  private func option(
    _ site: MemberSite,
    _ offer: RepairOffer,
    _ result: String,
    raisesRevision: Bool
  ) -> RecoveryOption {
    let (steps, others) = (ClusterSteps(survey), joining(site, offer))
    var first = seat(of: site).map { [$0] } ?? []
    for position in first.indices { first[position].record.isLearner = false }
    let staying = survey.seats.filter { seat in
      seat.goesOn && seat.site?.path != site.path
        && !others.contains { $0.record.id == seat.record.id }
    }
    var repair = offer.step
    repair.losses += givenUp.filter { loss in
      loss.keys.isEmpty
        ? !repair.losses.contains(loss)
        : !repair.losses.contains { Set(loss.keys).isSubset(of: $0.keys) }
    }
    if givenUp.isEmpty { repair.losses += offer.otherHistories }
    if outage.reports.allSatisfy({ $0.kind == .dataDir }), !offer.losesNothing {
      repair.hints.append(.nameBackups)
    }
    if first.isEmpty { repair.hints.insert(.thenStart, at: 0) }
    var all =
      [repair] + steps.setAside(others, loses: repair.losses)
      + steps.start(first + staying, changed: [site.directory])
    all += steps.join(
      others.map { ($0, []) },
      first + staying,
      aside: others.map(\.directory),
      areListed: false
    )
    let action =
      others.isEmpty
      ? offer.step.command.allWords.contains("--alone")
        ? "let \(shown(site.path)) go on alone" : "repair \(shown(site.path))"
      : "let \(shown(site.path)) go on alone, then add \(others.titles) anew"
    let grade = offer.losesNothing && !repair.losses.isEmpty ? .unproven : offer.grade
    return RecoveryOption(
      result.isEmpty ? action : "\(result): \(action)",
      grade,
      raisesRevision: raisesRevision,
      steps: all
    )
  }
}

extension HistoryPart {
  fileprivate var noun: String { self == .wal ? "WAL" : "database" }
}

extension RepairOffer {
  /// Whether its revision jumps, and its keys are of one moment.
  fileprivate var isOneRaisedState: Bool {
    plan.map { $0.raisesRevision && (grade != .unproven || $0.goal.moment != .end) } ?? false
  }
}
