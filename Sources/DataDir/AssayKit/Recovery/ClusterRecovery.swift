internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import Deployments
internal import Findings
internal import RemoteFiles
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
  /// The repairs that the planner has found, by position.
  let repairs: [Int: RecoveryStep]
  /// Whether the planner was asked.
  let isPlanned: Bool
  /// The named directories that are empty, as on a new disk.
  let emptyPaths: [String]

  private var members: [MembersReport.Member] { comparison.members }
  private var voters: [MemberRecord] { comparison.roster.filter { !$0.isLearner } }
  /// The voters whose directories are not named.
  private var absent: [MemberRecord] { voters.filter { place(of: $0) == nil } }
  private var quorumCount: Int { voters.count / 2 + 1 }

  /// Returns the plan, with what becomes of each directory.
  func plan() -> RecoveryPlan {
    var plan = comparison.isUndecided ? choice : decided()
    if !comparison.isUndecided { plan.summary += backupClause + staleClause }
    plan.fates = sites.map { site in
      let own = plan.steps.filter { $0.directory == site.directory }
      if comparison.isUndecided { return .undecided }
      if own.contains(where: \.purpose.setsAside) { return .replaced }
      return own.contains(where: \.isRepair) ? .repaired : .kept
    }
    return plan
  }

  /// The instructions for an operator who must choose one of several histories.
  private var choice: RecoveryPlan {
    let commands = comparison.histories.compactMap { history -> String? in
      let own = history.paths.compactMap { path in sites.first { $0.report.path == path } }
      guard let first = own.first(where: { $0.root != nil }) else {
        return own.first.map { ShellCommand.restore($0.source, to: "NEW").text }
      }
      // A repair would take the later entries from a member that has the same WAL.
      let isRollback =
        history.lastIndex < comparison.committedIndex
        && comparison.findings.contains { $0.problem == .commitOnMinority }
      return repairCommand(of: first, alone: true, among: isRollback ? own : sites).text
    }
    return RecoveryPlan(
      summary: "Decide which history to keep, and start no member before. The directory that is "
        + "named first in `assay repair ... --alone` chooses: "
        + commands.map { "`\($0)`" }.joined(separator: " or ")
        + ". A repair writes nothing yet; a restore also needs your --name and peer URLs. Then add the other members anew, with `assay member replace`."
    )
  }

  /// Returns the command that plans the repair of a member with some paths; by default with all.
  private func repairCommand(of site: MemberSite, alone: Bool, among some: [MemberSite]? = nil)
    -> ShellCommand
  {
    let others = (some ?? sites).filter {
      $0.report.path != site.report.path && $0.report.origin?.isConnected != false
    }
    return ShellCommand(["assay", "repair", site.directory] + others.map(\.source))
      .adding(alone ? ["--alone"] : []).adding(site.parts.layout.logOption)
  }

  /// The instructions for sound members that are older than a backup.
  private func planToCatchUp(with backup: LaterBackup) -> RecoveryPlan {
    let voter = comparison.sources.first { $0.isUsable && members[$0.place].standing == .voter }
    guard backup.isProven, let voter else { return RecoveryPlan(summary: "Start no member yet.") }
    let command = repairCommand(of: sites[voter.place], alone: voters.count > 1)
    return RecoveryPlan(
      summary: "Start no member yet: \(names([voter.place])) \(voter.lossClause), which "
        + "\(names([backup.place])) has. `\(command.text)` shows how it goes on with them, and "
        + "writes nothing yet."
        + (voters.count > 1 ? " Then add the other members anew, with `assay member replace`." : "")
    )
  }

  /// What to do about a later backup that may be of another history; empty if there is none.
  private var backupClause: String {
    guard let backup = comparison.laterBackup, !backup.isProven else { return "" }
    let restore = ShellCommand.restore(sites[backup.place].source, to: "NEW")
    return " Nothing proves that \(names([backup.place])) is of this history, but it is newer than "
      + "the members; `assay diff` lists the keys. If it is, restore it instead, with your "
      + "--name and peer URLs: `\(restore.text)`. If it is not, verify again without it."
  }

  /// The warning against removed members that can serve by themselves; empty if there are none.
  private var staleClause: String {
    comparison.staleQuorum.isEmpty
      ? ""
      : " Never start etcd on \(names(comparison.staleQuorum)) again: that can give a second "
        + "cluster with old data. `assay member replace` adds such a member anew."
  }

  private func decided() -> RecoveryPlan {
    if let backup = comparison.laterBackup, backup.isAheadOfQuorum {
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
    let complete = usable.filter { members[$0].source?.keptIndex ?? 0 >= comparison.committedIndex }
    let isSafe = voters.count <= 1 || usable.count - complete.count < quorumCount
    if !damaged.isEmpty, repairs.count == damaged.count, !hasStranger, isSafe {
      return planToRepair
    }
    // Members that lack committed entries must not be able to elect a leader among themselves. A
    // new member has no vote before the leader has committed that it was added.
    if usable.count >= quorumCount, usable.count - complete.count + absent.count < quorumCount {
      return planToKeep(usable)
    }
    if damaged.isEmpty, !hasStranger, usable.count >= quorumCount, isSafe {
      return planToKeep(usable, before: absent)
    }
    if !isPlanned, damaged.contains(where: { sites[$0].report.isLogSound }) {
      let command = ShellCommand(["assay", "verify"] + members.map(\.path)).text
      return RecoveryPlan(summary: "Verify with the replay, which plans the repairs: \(command)")
    }
    let best = comparison.sources.first { $0.isUsable }
    if !absent.isEmpty, voters.count - complete.count - absent.count < quorumCount {
      return planToFindQuorum
    }
    // The steps would wipe a member that may have what all named ones lack.
    let unnamed = comparison.roster.filter { place(of: $0) == nil }
    if let best, best.lostEntryCount > 0, sites[best.place].root != nil,
      unnamed.count > emptyPaths.count + damaged.count(where: { members[$0].seat == nil })
    {
      return RecoveryPlan(
        summary: "Before you change anything, verify the directory of \(names(unnamed)) too: "
          + "\(names([best.place])) \(best.lossClause). If it is lost, let one member go on alone: "
          + "`\(repairCommand(of: sites[best.place], alone: true).text)`."
      )
    }
    if usable.isEmpty, let plan = planForUnloggedRows { return plan }
    guard let best else {
      return RecoveryPlan(
        summary: "No directory can be used as it is. Name a backup, too; or see what one member "
          + "keeps alone: `assay repair DIR OTHER... --alone`."
      )
    }
    return best.method == .database ? planToRestore(from: best) : planToFill(from: best, complete)
  }

  /// The advice to verify the remaining members first, because they may restore the quorum.
  private var planToFindQuorum: RecoveryPlan {
    let names = listed(absent.map { "\($0.shownName) (\($0.idText))" })
    let voter = comparison.sources.first { $0.isUsable && members[$0.place].standing == .voter }
    let unseated = damaged.filter { members[$0].seat == nil }
    if unseated.count >= absent.count, let voter {
      return RecoveryPlan(
        summary:
          "Without the WAL of \(self.names(unseated)) there is no quorum. If it is lost, and not "
          + "under a --wal-dir, let one member go on alone: "
          + "`\(repairCommand(of: sites[voter.place], alone: true).text)`."
      )
    }
    let alone = voter.map { sites[$0.place] }.flatMap { site in
      comparison.laterBackup == nil ? site.goOnAlone : repairCommand(of: site, alone: true)
    }
    return RecoveryPlan(
      summary: "Before you change anything, verify the directory of \(names) too: with it the "
        + "cluster may still have a quorum."
        + (alone.map { " If it is lost, let one member go on alone: `\($0.text)`." } ?? "")
    )
  }

  /// The instructions for members whose databases have writes that their WALs lack; otherwise nil.
  private var planForUnloggedRows: RecoveryPlan? {
    let places = damaged.filter {
      sites[$0].report.hasUnloggedRows && sites[$0].parts.backend?.isWhole == true
    }
    guard
      let newest = places.ordered(by: { members[$0].revision ?? 0 > members[$1].revision ?? 0 })
        .first
    else { return nil }
    return RecoveryPlan(
      summary: "The WAL lacks writes that the database has in \(names(places)). Let "
        + "\(names([newest])) go on alone, which can keep them: "
        + "`\(repairCommand(of: sites[newest], alone: true).text)` shows what it loses, and writes "
        + "nothing yet. Then add the other members anew, with `assay member replace`."
    )
  }

  /// The instructions for a directory without a WAL that is named beside only a WAL; otherwise nil.
  private var planForSeparateLog: RecoveryPlan? {
    guard sites.count == 2, let log = sites.first(where: { $0.report.kind == .walDir }),
      let bare = sites.first(where: { $0.root != nil && $0.parts.wal == nil })
    else { return nil }
    let command = ShellCommand(["assay", "verify", bare.directory, "--wal-dir", log.report.path])
    return RecoveryPlan(summary: "These may be the two parts of one member: `\(command.text)`.")
  }

  private var planToRepair: RecoveryPlan {
    let steps = damaged.compactMap { repairs[$0] }
    let end = steps.allSatisfy(\.losses.isEmpty) ? "nothing is lost" : "that loses least"
    let others = members.indices.filter { members[$0].seat != nil && !damaged.contains($0) }
    // If each member has a directory already, one without a WAL is a second copy.
    let hasCopy =
      !others.isEmpty && damaged.contains { members[$0].seat == nil }
      && comparison.roster.allSatisfy { place(of: $0) != nil }
    let warning =
      hasCopy
      ? " Never start the other directory of that member again."
      : ""
    let rest = others.isEmpty || hasCopy ? "" : ", and \(names(others)) if stopped"
    return RecoveryPlan(
      summary: "Repair \(names(damaged)), then start \(steps.count > 1 ? "them" : "it")\(rest): "
        + "\(end).\(warning)\(absentClause)",
      steps: steps
    )
  }

  /// What to do about a member that is not named; empty unless the others are a quorum without it.
  private var absentClause: String {
    guard absent.count == 1, !absent[0].name.isEmpty, voters.count > quorumCount else { return "" }
    // A directory without a WAL that is repaired becomes that member.
    guard let site = sites.first(where: { $0.root != nil }),
      repairs.keys.allSatisfy({ members[$0].seat != nil })
    else { return "" }
    let unnamed =
      emptyPaths + damaged.filter { members[$0].seat == nil }.map { sites[$0].directory }
    let directory = unnamed.count == 1 ? RemotePath(unnamed[0])?.path ?? unnamed[0] : nil
    let control = site.control(of: voters.filter { place(of: $0) != nil }, hasPlaceholder: true)
    let command = ShellCommand([
      "assay", "member", "replace", directory ?? "DIR", "--name", absent[0].name,
    ])
    .adding(control.options + ["--no-start", "--yes"])
    return " If \(names(absent)) has lost its files, run this on its host once the others serve, "
      + (directory == nil ? "with its --data-dir as DIR, " : "")
      + "and follow what it prints: `\(command.text)`."
  }

  private func isUsable(_ place: Int) -> Bool {
    members[place].standing.isMember && members[place].isSound || repairs[place] != nil
  }

  /// Position of the directory that has the place of a member; nil if none was named.
  private func place(of member: MemberRecord) -> Int? {
    members.firstIndex { $0.seat == member.id }
  }

  private func names(_ places: [Int]) -> String { listed(places.map { shown(members[$0].path) }) }

  private func names(_ members: [MemberRecord]) -> String {
    listed(members.map(\.shownName))
  }

  /// Starts the usable members before `later`, which might form a quorum with a lagging member.
  private func planToKeep(_ usable: [Int], before later: [MemberRecord] = []) -> RecoveryPlan {
    let lost = comparison.roster.filter { place(of: $0).map { !isUsable($0) } ?? false }
    let (first, steps) = repair(repairs.keys.sorted(), thenStart: usable)
    guard !lost.isEmpty else {
      let order = later.isEmpty ? "" : " Start \(names(later)) only when they serve."
      let summary =
        "\(first) \(names(usable)): no committed entry is missing.\(order)\(absentClause)"
      return RecoveryPlan(summary: summary, steps: steps)
    }
    let running = comparison.roster.filter { place(of: $0).map(usable.contains) ?? false }
    let control = sites[usable[0]].control(of: running, hasPlaceholder: true)
    // etcd adds no member while another one is down, so the later ones are removed first.
    let removals = lost.dropFirst().map { newMember($0, from: usable).removing(control) }
    let replacements = lost.indices.flatMap { number in
      var new = newMember(lost[number], from: usable)
      new.cluster.removeAll(where: lost[(number + 1)...].contains)
      return new.replacing(control)
    }
    return RecoveryPlan(
      summary: "\(first) \(names(usable)), which have every committed entry,"
        + " then replace \(names(lost)).",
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
    let lost = voters.filter { !(place(of: $0).map(kept.contains) ?? false) }
    let later = others.isEmpty ? "" : " Start \(names(others)) when that is done."
    let (first, steps) = repair(kept, thenStart: [best.place])
    return RecoveryPlan(
      summary: "\(first) \(names([best.place])) alone, which \(best.lossClause);"
        + " then fill \(names(lost)) from it.\(later)\(best.watchClause)",
      steps: steps + lost.flatMap { newMember($0, from: kept, lacking: best.losses).filling }
    )
  }

  private func planToRestore(from best: RecoverySource) -> RecoveryPlan {
    let database = sites[best.place].parts.layout.database?.path ?? members[best.place].path
    // A restore in place moves the database that the others are made from.
    let inOrder = voters.ordered { place(of: $0) != best.place && place(of: $1) == best.place }
    let longest = members.indices.filter {
      members[$0].standing == .voter && sites[$0].report.isLogSound
    }
    .max { members[$0].lastIndex < members[$1].lastIndex }
    if let longest, members[longest].lastIndex > best.keptIndex, !best.hasIndexes,
      sites[longest].parts.wal?.isRestored == true
    {
      return RecoveryPlan(
        summary: "Let \(names([longest])) go on alone, which can keep the writes of its WAL: "
          + "`\(repairCommand(of: sites[longest], alone: true).text)` shows what it loses, and "
          + "writes nothing yet. Then add the other members anew, with `assay member replace`."
      )
    }
    return RecoveryPlan(
      summary: "Restore a new cluster from \(names([best.place])),"
        + " which \(best.lossClause).\(best.watchClause)",
      steps: inOrder.map { voter in
        var new = newMember(voter, from: [], lacking: best.losses)
        new.cluster = voters
        return new.restoring(database, token: "restored-at-\(best.keptIndex)")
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
