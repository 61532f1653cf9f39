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
  /// Damaged directories that are earlier copies of a named member.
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
    var plan = comparison.isUndecided ? choice : withLaterCommits(decided())
    if !comparison.isUndecided {
      plan.summary =
        separateLogClause + holderClause + summaryBesideRunning(plan) + backupClause + staleClause
        + removedClause(plan) + leftoverClause
    }
    plan.fates = sites.map { site in
      let own = plan.steps.filter { $0.directory == site.directory }
      if comparison.isUndecided { return .undecided }
      if own.contains(where: \.purpose.setsAside) { return .replaced }
      return own.contains(where: \.isRepair) ? .repaired : .kept
    }
    if !comparison.isUndecided { plan.summary += learnerClause(plan.fates) }
    // If the plan starts no member, mention duplicate directories first: they may be the cause.
    let isCause = !plan.allowsStart && !comparison.isUndecided && !copyClause.isEmpty
    plan.summary = isCause ? "\(copyClause.dropFirst()) \(plan.summary)" : plan.summary + copyClause
    plan.summary += digestClause(plan) + misplacedClause(plan.fates) + fullDiskClause
    return plan
  }

  private func decided() -> RecoveryPlan {
    if let backup = backupToCatchUpWith { return planToCatchUp(with: backup) }
    guard waiting.isEmpty else {
      return RecoveryPlan(
        summary: "First do what is said for \(names(waiting)); then verify again."
      )
    }
    if let plan = planForSeparateLog ?? planForEmptyCluster { return plan }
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
    if let best, !best.losses.isEmpty, best.hasIndexes || best.lostEntryCount > 0,
      sites[best.place].root != nil,
      unnamed.count > unseatedPaths.count, let goingOnAlone
    {
      return RecoveryPlan(
        summary: "Before you change anything, verify the directory of \(names(unnamed)) too: "
          + "\(names([best.place])) \(best.lossClause). If it is lost, \(goingOnAlone)"
      )
    }
    if usable.isEmpty, let plan = planForUnloggedRows { return plan }
    let salvage = planToRepairRemote(beyond: best) ?? planToSalvage(beyond: best)
    if let plan = salvage ?? planForLearner(beyond: best) { return plan }
    guard let best else {
      return RecoveryPlan(
        summary: "No directory can be used as it is. Name a backup, too; or "
          + (goingOnAlone ?? "see what one member keeps alone: `assay repair DIR OTHER... --alone`.")
      )
    }
    var plan =
      best.method == .database ? planToRestore(from: best) : planToFill(from: best, complete)
    if !plan.steps.isEmpty { plan.summary += salvageClause(beyond: best) }
    return plan
  }

  /// A backup or database that is newer than the members, so they must not start yet; or nil.
  private var backupToCatchUpWith: LaterBackup? {
    guard let backup = comparison.laterBackup else { return nil }
    // If a lone member has lost its WAL, the directory that is behind it is only an old copy.
    let isMember = voters.count == 1 && backup.place == 0 && repairs[0] != nil
    return !isMember && (backup.isAheadOfQuorum || !backup.isProven && isEmpty) ? backup : nil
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
    var kept = hasQuorum ? "nothing is lost" : "nothing of these files is lost"
    if comparison.hasLostCommits || !comparison.laterMembers.isEmpty
      || comparison.forkedBackup != nil
    {
      kept = "nothing more is lost"
    } else if voters.count > 1, comparison.isEndUnknown, absent.count <= unseatedPaths.count {
      kept = "nothing of these files is lost, but all WALs may lack the last writes"
    }
    let end = steps.allSatisfy(\.losses.isEmpty) ? kept : "that loses least"
    // A lossy repair of the only voter removes its learners.
    let losesMembers = steps.flatMap(\.losses).contains {
      $0.kind == .lost && $0.subject == .bucket(.members)
    }
    let removed = losesMembers ? comparison.roster.filter(\.isLearner) : []
    let others = members.indices.filter { place in
      members[place].seat != nil && !damaged.contains(place)
        && !removed.contains { $0.id == members[place].seat }
    }
    let addition =
      removed.isEmpty ? "" : " Then add \(names(removed)) anew, with `assay member replace`."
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
        + "\(end).\(addition)\(warning)\(orderClause(isWaiting ? later : []))"
        + (hasQuorum ? absentClause : minorityClause),
      steps: steps
    )
  }

  func orderClause(_ later: [MemberRecord]) -> String {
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

  /// The damaged members, and the voters that only have a torn tail.
  var unsound: [Int] {
    members.indices.filter { place in
      damaged.contains(place)
        || members[place].standing == .voter && !isUsable(place)
          && sites[place].lossOfTornTail != nil
    }
  }

  /// The learners that can be started.
  var learners: [Int] {
    members.indices.filter { members[$0].standing == .learner && isUsable($0) }
  }

  func isUsable(_ place: Int) -> Bool {
    !isOutdated(place)
      && (members[place].standing.isMember && members[place].isSound || repairs[place] != nil)
  }

  /// Whether a member has no fault but a torn tail, on which some patch releases do not start.
  ///
  /// False if it could elect a leader with other members that lack committed entries.
  func isOnlyTorn(_ place: Int) -> Bool {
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
  func isComplete(_ place: Int) -> Bool {
    // A damaged member may have lost entries that only a backup still shows.
    let backup = comparison.laterBackup.flatMap { $0.isProven && !damaged.isEmpty ? $0.place : nil }
    // Running members are read one after the other, so under load the first always seems to lag.
    let commit =
      sites[place].report.isRunning ? comparison.committedIndexAtRest : comparison.committedIndex
    let needed = max(commit, backup.map { members[$0].lastIndex } ?? 0)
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
}
