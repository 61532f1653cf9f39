internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import Deployments
internal import Findings
internal import SchemaFormat

/// The part of a ``Recovery`` that brings the members of one cluster back together.
///
/// If sound and repaired members are a quorum that has every committed entry, the plan starts them
/// and replaces the others. Without a quorum, it starts the best member alone and then fills the
/// others. These begin with empty directories, so that no other log can conflict with that of the
/// best member. If only a database is usable, the plan restores a new cluster from it. It never
/// chooses between histories.
///
/// > Source: etcd's operations guide, "Runtime reconfiguration" and "Disaster recovery".
struct ClusterRecovery {
  /// The comparison; positions are those of its members.
  let comparison: MembersReport
  /// The directories.
  let sites: [MemberSite]
  /// Members that cannot go on as they are.
  let damaged: [Int]
  /// Those of them whose files cannot be judged before the steps of their own reports.
  let waiting: [Int]
  /// Directories without a WAL that are earlier copies of a named member.
  let leftovers: [Int]
  /// The repairs that the planner has found, by position.
  let repairs: [Int: RecoveryStep]
  /// Whether the planner was asked.
  let isPlanned: Bool
  /// The named directories that are empty, as on a new disk.
  let emptyPaths: [String]
  /// The named paths that could not be read, such as those on a host that does not answer.
  let unreadPaths: [String]
  /// The options that reach the other hosts.
  let hostOptions: [String]

  var members: [MembersReport.Member] { comparison.members }
  var voters: [MemberRecord] { comparison.roster.filter { !$0.isLearner } }
  /// The voters whose directories are not named.
  var absent: [MemberRecord] { voters.filter { place(of: $0) == nil } }
  /// The given directories without a member id: they are empty, or have no WAL.
  var unseatedPaths: [String] {
    damaged.filter { members[$0].seat == nil }.map { sites[$0].directory } + emptyPaths
  }
  var quorumCount: Int { voters.count / 2 + 1 }
  var electorate: Electorate { comparison.electorate }

  /// Returns the plan, with what becomes of each directory.
  func plan() -> RecoveryPlan {
    var plan = comparison.isUndecided ? choice : decided()
    if !comparison.isUndecided { plan.summary += backupClause + staleClause + leftoverClause }
    plan.fates = sites.map { site in
      let own = plan.steps.filter { $0.directory == site.directory }
      if comparison.isUndecided { return .undecided }
      if own.contains(where: \.purpose.setsAside) { return .replaced }
      return own.contains(where: \.isRepair) ? .repaired : .kept
    }
    plan.summary += copyClause + misplacedClause(plan.fates) + fullDiskClause
    return plan
  }

  private func decided() -> RecoveryPlan {
    if let backup = comparison.laterBackup, backup.isAheadOfQuorum || !backup.isProven && isEmpty {
      return planToCatchUp(with: backup)
    }
    guard waiting.isEmpty else {
      return RecoveryPlan(
        summary: "First do what is said for \(names(waiting)); then verify again."
      )
    }
    if let plan = planForSeparateLog { return plan }
    let hasStranger = members.contains { $0.seat != nil && !$0.standing.isMember }
    let usable = members.indices.filter { members[$0].standing == .voter && isUsable($0) }
    let complete = usable.filter(isComplete)
    let absentIDs = Set(absent.map(\.id))
    if !damaged.isEmpty, repairs.count == damaged.count, !hasStranger, isSafe {
      guard electorate.canElect(among: behind, and: absentIDs) else {
        return planToRepair(before: [])
      }
      return planToReadAll ?? planToRepair(before: absent)
    }
    if let plan = planAfterRemoval(complete) { return plan }
    // Members that lack committed entries must not be able to elect a leader among themselves. A
    // new member has no vote before the leader has committed that it was added.
    let hasQuorum = usable.count >= quorumCount && electorate.canServe(among: usable + learners)
    if hasQuorum, !electorate.canElect(among: usable.filter { !isComplete($0) }, and: absentIDs) {
      return planToKeep(usable)
    }
    if let plan = planToReadAll { return plan }
    // Treat a directory without a WAL like a member that was not named.
    let isWhole = damaged.allSatisfy {
      members[$0].seat == nil && repairs[$0] == nil
        && members[$0].lastIndex <= comparison.committedIndex
    }
    if isWhole, !hasStranger, hasQuorum, isSafe {
      return planToKeep(usable, before: absent)
    }
    if !isPlanned, damaged.contains(where: { sites[$0].report.isLogSound }) {
      let command = ShellCommand(["assay", "verify"] + members.map(\.path)).text
      return RecoveryPlan(summary: "Verify with the replay, which plans the repairs: \(command)")
    }
    let best = comparison.sources.first { $0.isUsable }
    if !absent.isEmpty, voters.count - complete.count - absent.count < quorumCount {
      return RecoveryPlan(summary: adviceWithoutQuorum)
    }
    // The steps would wipe a member that may have what all named ones lack.
    let unnamed = comparison.roster.filter { place(of: $0) == nil }
    if let best, best.lostEntryCount > 0, sites[best.place].root != nil,
      unnamed.count > unseatedPaths.count, let goingOnAlone
    {
      return RecoveryPlan(
        summary: "Before you change anything, verify the directory of \(names(unnamed)) too: "
          + "\(names([best.place])) \(best.lossClause). If it is lost, \(goingOnAlone)"
      )
    }
    if usable.isEmpty, let plan = planForUnloggedRows { return plan }
    let salvage = planToSalvage(beyond: best) ?? planToRepairRemote(beyond: best)
    if let plan = salvage ?? planForLearner(beyond: best) { return plan }
    guard let best else {
      return RecoveryPlan(
        summary: "No directory can be used as it is. Name a backup, too; or see what one member "
          + "keeps alone: `assay repair DIR OTHER... --alone`."
      )
    }
    var plan =
      best.method == .database ? planToRestore(from: best) : planToFill(from: best, complete)
    if !plan.steps.isEmpty { plan.summary += salvageClause(beyond: best) }
    return plan
  }

  /// Whether the cluster is empty: a member is healthy, and no database has a write.
  private var isEmpty: Bool {
    let seated = members.filter { $0.seat != nil }
    return seated.contains(where: \.isSound) && seated.allSatisfy { $0.revision ?? 1 <= 1 }
  }

  /// The voters that may be started although they lack committed entries.
  private var behind: [Int] {
    members.indices.filter { place in
      members[place].standing == .voter
        && (isUsable(place) ? !isComplete(place) : !damaged.contains(place))
    }
  }

  /// Whether members that lack committed entries cannot elect a leader among themselves.
  private var isSafe: Bool {
    // A single voter cannot lose an election, and its repair already uses the backups.
    voters.count == 1 && !repairs.isEmpty
      || !electorate.canElect(among: behind) && !members.indices.contains(where: isOutdated)
  }

  /// Repairs and starts the members before `later`, which might form a quorum with a lagging one.
  private func planToRepair(before later: [MemberRecord]) -> RecoveryPlan {
    // One repaired directory is enough for a single voter; the others are its copies.
    let isSingle = comparison.roster.count == 1 && damaged.count > 1
    let cost = { (place: Int) in
      let sizes = DataLoss.sizes(of: repairs[place]?.losses ?? [])
      return (sizes.certain, sizes.possible, members[place].seat == nil ? 1 : 0)
    }
    let damaged = isSingle ? Array(damaged.ordered { cost($0) < cost($1) }.prefix(1)) : damaged
    let steps = damaged.compactMap { repairs[$0] }
    let hasQuorum =
      voters.count - absent.count + damaged.count { members[$0].seat == nil } >= quorumCount
    let kept =
      comparison.hasLostCommits
      ? "nothing more is lost" : hasQuorum ? "nothing is lost" : "nothing of these files is lost"
    let end = steps.allSatisfy(\.losses.isEmpty) ? kept : "that loses least"
    let others = members.indices.filter { members[$0].seat != nil && !damaged.contains($0) }
    // If each member has a directory already, one without a WAL is a second copy.
    let hasCopy =
      isSingle
      || !others.isEmpty && damaged.contains { members[$0].seat == nil }
        && comparison.roster.allSatisfy { place(of: $0) != nil }
    let warning =
      hasCopy
      ? " Never start the other directory of that member again."
      : ""
    let isWaiting = hasQuorum && damaged.allSatisfy { members[$0].seat != nil }
    let rest = others.isEmpty || hasCopy ? "" : ", and \(names(others)) if stopped"
    return RecoveryPlan(
      summary: "Repair \(names(damaged)), then start \(steps.count > 1 ? "them" : "it")\(rest): "
        + "\(end).\(warning)\(orderClause(isWaiting ? later : []))"
        + (hasQuorum ? absentClause : minorityClause),
      steps: steps
    )
  }

  private func orderClause(_ later: [MemberRecord]) -> String {
    later.isEmpty ? "" : " Do not start \(names(later)) before they serve."
  }

  /// Returns the client options for these members; the newest database shows if auth is on.
  func control(of running: [MemberRecord]) -> Control {
    let own = sites.indices.filter { members[$0].standing == .voter }
    let newest = own.max {
      sites[$0].parts.backend?.consistentIndex ?? 0 < sites[$1].parts.backend?.consistentIndex ?? 0
    }
    return sites[newest ?? 0].control(of: running, hasPlaceholder: true)
  }

  /// The learners that can be started.
  var learners: [Int] {
    members.indices.filter { members[$0].standing == .learner && isUsable($0) }
  }

  private func isUsable(_ place: Int) -> Bool {
    !isOutdated(place)
      && (members[place].standing.isMember && members[place].isSound || repairs[place] != nil)
  }

  /// Whether a member has no fault but a torn tail, on which some patch releases do not start.
  ///
  /// False if it could elect a leader with other members that lack committed entries.
  private func isOnlyTorn(_ place: Int) -> Bool {
    members[place].standing.isMember && !isOutdated(place) && !damaged.contains(place)
      && sites[place].report.verdict != .errors && sites[place].lossOfTornTail != nil
      && !electorate.canElect(among: behind, and: Set(absent.map(\.id)))
  }

  /// Whether a member must not start, because its old member list would let it lead a second cluster.
  private func isOutdated(_ place: Int) -> Bool {
    let behind = members.indices.filter {
      (members[$0].standing.isMember || members[$0].standing == .removed) && !isComplete($0)
    }
    return members[place].standing.isMember && behind.contains(place)
      && electorate.hasOldList(place) && electorate.votes(for: place, among: behind) != nil
  }

  /// Whether a directory has every committed entry, once it is repaired.
  private func isComplete(_ place: Int) -> Bool {
    // A damaged member may have lost entries that only a backup still shows.
    let backup = comparison.laterBackup.flatMap { $0.isProven && !damaged.isEmpty ? $0.place : nil }
    let needed = max(comparison.committedIndex, backup.map { members[$0].lastIndex } ?? 0)
    return members[place].source?.keptIndex ?? 0 >= needed
  }

  /// Position of the directory that has the place of a member; nil if none was named.
  func place(of member: MemberRecord) -> Int? {
    members.firstIndex { $0.seat == member.id }
  }

  func names(_ places: [Int]) -> String { listed(places.map { shown(members[$0].path) }) }

  func names(_ members: [MemberRecord]) -> String {
    listed(
      members.map { member in
        // A directory with that name may have the files of another member.
        let isTaken = self.members.contains {
          $0.path == member.name && $0.memberID ?? member.idText != member.idText
        }
        return (isTaken ? "member " : "") + member.shownName
      }
    )
  }

  /// Starts the usable members before `later`, which might form a quorum with a lagging member.
  private func planToKeep(_ usable: [Int], before later: [MemberRecord] = []) -> RecoveryPlan {
    let lost = comparison.roster.filter { place(of: $0).map { !isUsable($0) } ?? false }
    let started = (usable + learners).sorted()
    let (first, steps) = repair(repairs.keys.sorted().filter(isUsable), thenStart: started)
    // A member with only a torn tail is not replaced; its own report has the repair step.
    guard !lost.compactMap(place).allSatisfy(isOnlyTorn) else {
      let end = lesserEnd.map { "they have \($0)" } ?? "no committed entry is missing"
      let summary = "\(first) \(names(started)): \(end)."
      return RecoveryPlan(summary: summary + orderClause(later + lost) + absentClause, steps: steps)
    }
    let together = started.allSatisfy(isComplete) ? "" : "together "
    let running = comparison.roster.filter { place(of: $0).map(usable.contains) ?? false }
    let control = control(of: running)
    // etcd adds no member while another one is down, so the later ones are removed first.
    let removals = lost.dropFirst().map { newMember($0, from: usable).removing(control) }
    let replacements = lost.indices.flatMap { number in
      var new = newMember(lost[number], from: usable)
      new.cluster.removeAll(where: lost[(number + 1)...].contains)
      return new.replacing(control)
    }
    return RecoveryPlan(
      summary: "\(first) \(names(started)), which \(together)have "
        + (lesserEnd ?? "every committed entry") + ", then replace \(names(lost)).",
      steps: steps + removals + replacements
    )
  }

  private func planToFill(from best: RecoverySource, _ complete: [Int]) -> RecoveryPlan {
    if let product = sites[best.place].product, let alone = sites[best.place].goOnAlone {
      return RecoveryPlan(
        summary:
          "\(product.title) fills no member without a quorum. Let \(names([best.place])) go on "
          + "alone, which \(best.lossClause): \(alone.text). Then let each other server join it: "
          + "assay member replace DIR.\(best.watchClause)"
      )
    }
    let others = complete.filter { $0 != best.place }
    let kept = [best.place] + others
    // The repair gives a directory without a WAL the id of the only voter that has none.
    let owner = members[best.place].seat == nil && absent.count == 1 ? absent : []
    let lost = voters.filter { !(place(of: $0).map(kept.contains) ?? owner.contains($0)) }
    let later = others.isEmpty ? "" : " Start \(names(others)) when that is done."
    let (first, steps) = repair(kept, thenStart: [best.place])
    var filling = lost.flatMap { newMember($0, from: kept, lacking: best.losses).filling }
    if steps.isEmpty, !filling.isEmpty {
      filling[0].hints.append(.firstStart(members[best.place].path))
    }
    let fill = lost.isEmpty ? "" : "; then fill \(names(lost)) from it"
    return RecoveryPlan(
      summary: "\(first) \(names([best.place])) alone, which \(best.lossClause)\(fill)."
        + later + best.watchClause,
      steps: steps + filling
    )
  }

  private func planToRestore(from best: RecoverySource) -> RecoveryPlan {
    let database = sites[best.place].parts.layout.database?.path ?? members[best.place].path
    // A restore in place moves the database that the others are made from.
    let inOrder = voters.ordered { place(of: $0) != best.place && place(of: $1) == best.place }
    let longest = members.indices.filter {
      members[$0].standing == .voter && sites[$0].report.isLogSound
    }
    .ordered { !sites[$0].isDatabaseAhead && sites[$1].isDatabaseAhead }
    .max { members[$0].lastIndex < members[$1].lastIndex }
    if let longest, members[longest].lastIndex > best.keptIndex, !best.hasIndexes,
      sites[longest].parts.wal?.isRestored == true
    {
      return RecoveryPlan(summary: adviceToGoOnAlone(longest, keeping: "the writes of its WAL"))
    }
    if comparison.usesV2, let goingOnAlone {
      return RecoveryPlan(
        summary: "A restore would lose the keys of the v2 API, which no database has. So "
          + "\(goingOnAlone) That writes nothing yet. Then add the other members anew, with "
          + "`assay member replace`."
      )
    }
    return RecoveryPlan(
      summary: "Restore a new cluster from \(names([best.place])),"
        + " which \(best.lossClause).\(best.watchClause)"
        + (absent.isEmpty ? "" : " Start \(names(absent)) on the new --data-dir of its step."),
      steps: inOrder.map { voter in
        let v2Keys = comparison.usesV2 ? [DataLoss(.lost, .v2Keys)] : []
        var new = newMember(voter, from: [], lacking: best.losses + v2Keys)
        new.cluster = voters
        return new.restoring(
          database,
          token: "restored-at-\(best.keptIndex)",
          above: members.compactMap(\.revision).max() ?? 0
        )
      }
    )
  }

  /// Returns the beginning of a plan's sentence, and the repairs that some members need first.
  private func repair(_ places: [Int], thenStart started: [Int]) -> (String, [RecoveryStep]) {
    let repaired = places.filter { repairs[$0] != nil }
    var steps = repaired.compactMap { repairs[$0] }
    guard !steps.isEmpty else { return ("Start", []) }
    steps[steps.count - 1].hints.append(.thenStart(started.map { members[$0].path }))
    return ("Repair \(names(repaired)), then start", steps)
  }

  /// Describes a member that begins anew, with all that it then no longer has.
  ///
  /// - Parameters:
  ///   - member: The member.
  ///   - donors: The members from whose logs it gets its data.
  ///   - lacking: What these lack.
  /// - Returns: The new member.
  private func newMember(_ member: MemberRecord, from donors: [Int], lacking: [DataLoss] = [])
    -> NewMember
  {
    let own = place(of: member)
    var losses = lacking
    if let own, !members[own].ownKeys.isEmpty {
      losses.append(DataLoss(.changed, .rows(of: members[own].path), keys: members[own].ownKeys))
    }
    if !donors.isEmpty {
      let all = [own].compactMap { $0 } + donors
      losses += all.flatMap { sites[$0].lossOfUnloggedRows }.prefix(1)
    }
    let layout = own.map { sites[$0].parts.layout }
    var new = NewMember(member: member, cluster: comparison.roster, old: layout, losses: losses)
    new.lastEntry = own.flatMap { sites[$0].lastEntry }
    new.needsName = !member.name.isEmpty && own.flatMap { sites[$0].parts.owner } == nil
    return new
  }
}

extension RecoverySource {
  /// What to do with clients after entries were lost; empty if none were.
  fileprivate var watchClause: String {
    lostEntryCount == 0
      ? ""
      : " Restart the API servers and all other clients that watch: they may have seen revisions "
        + "that are lost."
  }
}
