internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import EtcdMessages
internal import Findings
internal import RemoteFiles
internal import Replay
internal import SchemaFormat

/// Plans without commands, for cases in which the operator must decide first.
extension ClusterRecovery {
  /// The instructions for an operator who must choose one of several histories.
  var choice: RecoveryPlan {
    let groups = comparison.histories.map { history in
      history.paths.compactMap { path in sites.first { $0.report.path == path } }
    }
    let ofBackups = groups.filter { $0.allSatisfy { $0.root == nil } }
    let others = ofBackups.joined().map(\.report.path)
    let paths = sites.map(\.report.path).filter { !others.contains($0) }
    let verify = ShellCommand(
      ["assay", "verify"] + paths + sites[0].parts.layout.logOption + hostOptions
    )
    let areMembersEqual = ofBackups.count == groups.count - 1
    // Do not suggest a restore: it would lose all later writes to fix one row.
    if comparison.isOneHistory, areMembersEqual, let member = sites.first(where: { $0.root != nil })
    {
      let repair = repairCommand(of: member, alone: false).text
      return RecoveryPlan(
        summary: "\(corruptCopyClause) Restore no backup for this: `\(repair)` shows whether the "
          + "member can be mended, and writes nothing yet. If the backup is the corrupt one, take "
          + "a new one, and verify without it: `\(verify.text)`."
      )
    }
    let decide =
      comparison.isOneHistory
      ? "\(corruptCopyClause) Without that, decide which copy to keep, and start no member before."
      : "Decide which history to keep, and start no member before."
    // Members that agree with each other must not be told to give up their cluster.
    if voters.count > 1, areMembersEqual {
      return RecoveryPlan(
        summary: "\(decide) For that of the members, verify them without the other backups: "
          + "`\(verify.text)`. For that of a backup, "
          + "restore it, with your --name and peer URLs: "
          + ofBackups.map { "`\(restoreCommand(of: $0).text)`" }.joined(separator: " or ") + "."
      )
    }
    // Members that were wiped and started again are a cluster too, but rarely the one to keep.
    let choices = Array(zip(comparison.histories, groups)).ordered { !$0.0.isEmpty && $1.0.isEmpty }
      .map(
        command
      )
    let commands = choices.ordered { !$0.goesBack && $1.goesBack }.map(\.command)
    // Mention the quorum first only if its history has the highest revision.
    let (quorum, isNewest) = quorumClause(groups) ?? ("", false)
    return RecoveryPlan(
      summary: "\(decide)\(isNewest ? quorum : "") The directory that is named first in "
        + "`assay repair ... --alone` chooses: "
        + commands.map { "`\($0.text)`" }.joined(separator: " or ")
        + ". A repair writes nothing yet; a restore also needs your --name and peer URLs. Then add "
        + "the other members anew, with `assay member replace`.\(isNewest ? "" : quorum)"
    )
  }

  /// Returns the command that keeps one history; it names all paths, so that it shows what is lost.
  private func command(keeping history: MembersReport.History, of own: [MemberSite])
    -> (command: ShellCommand, goesBack: Bool)
  {
    var roots = own.filter { $0.root != nil }
    if roots.allSatisfy({ $0.parts.wal?.metadata == nil }) { roots = comparison.newestFirst(roots) }
    guard let first = roots.first(where: { $0.report.verdict != .errors }) ?? roots.first else {
      return (restoreCommand(of: own), false)
    }
    // Without an index, a repair takes the later entries from a member that has the same WAL.
    let goesBack =
      history.lastIndex < comparison.committedIndex && first.report.verdict != .errors
      && comparison.findings.contains { $0.problem == .commitOnMinority }
      && !comparison.findings.contains { $0.isOne(of: [.logsDiffer, .secondHistory, .rowsDiffer]) }
    let moment: LogMoment = goesBack ? .index(history.lastIndex) : .end
    return (repairCommand(of: first, alone: true, at: moment).adding(ownerOption(first)), goesBack)
  }

  /// Returns `--peer-urls` for a directory without a WAL, so that a repair knows its member.
  ///
  /// The repair cannot infer the member from the directories of another history.
  private func ownerOption(_ site: MemberSite) -> [String] {
    guard site.parts.wal?.metadata == nil,
      site.needsOthers || site.parts.members.isEmpty && voters.count > 1
    else { return [] }
    let known = RepairGoal { $0.peerURLs = absent.filter { !$0.name.isEmpty } }.options
    return absent.count == 1 && !known.isEmpty ? known : ["--peer-urls", "NAME=URL"]
  }

  /// How to keep the history of members that are a quorum without a repair; nil if none are.
  private func quorumClause(_ groups: [[MemberSite]]) -> (text: String, isNewest: Bool)? {
    func voterIDs(_ site: MemberSite) -> Set<UInt64> {
      Set(site.parts.members.filter { !$0.isLearner }.map(\.id))
    }
    // The first path may be a member that has begun anew, and lists only itself.
    let ids =
      voters.count > 1
      ? Set(voters.map(\.id)) : sites.map(voterIDs).max { $0.count < $1.count } ?? []
    let sound = groups.map { group in
      group.filter { site in
        site.root != nil && site.report.verdict != .errors && site.parts.owner?.isLearner == false
          && voterIDs(site) == ids
      }
    }.filter { Set($0.map(\.parts.owner?.id)).count > ids.count / 2 }
    guard ids.count > 1, sound.count == 1, case let paths = sound[0].map(\.report.path),
      let history = comparison.histories.first(where: { $0.paths.contains(paths[0]) }),
      !history.isEmpty
    else { return nil }
    let text =
      " \(listed(paths.map(shown))) are a quorum, so their history needs no repair: "
      + "`\(ShellCommand(["assay", "verify"] + paths + hostOptions).text)` says how to replace the rest."
    return (text, history.revision == comparison.histories.compactMap(\.revision).max())
  }

  /// The advice if copies of one history differ in a row: verify with a third source.
  private var corruptCopyClause: String {
    let third = absent.isEmpty ? "another backup" : "the directory of \(names(absent))"
    return "These files are of one history, so one of them is corrupt in the keys above; verify "
      + "with \(third) too, which may show which."
  }

  /// Returns the command that restores the newest of some backups.
  private func restoreCommand(of backups: [MemberSite]) -> ShellCommand {
    let newest = backups.max { $0.parts.backend?.revision ?? 0 < $1.parts.backend?.revision ?? 0 }
    return ShellCommand.restore(newest?.source ?? "BACKUP", to: "NEW")
  }

  /// Returns the command that plans the repair of a member with all paths.
  func repairCommand(of site: MemberSite, alone: Bool, at moment: LogMoment = .end) -> ShellCommand
  {
    let others = sites.filter { $0.report.path != site.report.path }
    return RepairGoal {
      ($0.goesOnAlone, $0.moment, $0.hostOptions) = (alone, moment, hostOptions)
    }
    .command(for: [site.directory] + others.map(\.source), in: site.parts.layout)
  }

  /// A plan to wait if an unreadable path may belong to a missing voter; otherwise nil.
  var planToReadAll: RecoveryPlan? {
    guard !unreadPaths.isEmpty, !absent.isEmpty else { return nil }
    return RecoveryPlan(
      summary: "Change nothing before \(listed(unreadPaths.map(shown))) can be read: "
        + "\(names(absent)) may have writes that the others lack. If that is lost for good, "
        + "verify again without it."
    )
  }

  /// A plan without steps if a remote member's WAL has entries that `best` lacks; otherwise nil.
  ///
  /// A remote host plans without the other members' files, so it may miss a lossless repair.
  func planToRepairRemote(beyond best: RecoverySource?) -> RecoveryPlan? {
    guard let best, best.lostEntryCount > 0, sites[best.place].parts.backend != nil,
      let later = damaged.first(where: {
        sites[$0].report.origin != nil && repairs[$0] == nil && sites[$0].report.isLogSound
          && members[$0].lastIndex > best.keptIndex
          && sites[$0].parts.wal?.firstIndex ?? .max <= best.keptIndex + 1
      })
    else { return nil }
    return RecoveryPlan(
      summary: "Change nothing yet: \(names([best.place])) \(best.lossClause), and the WAL of "
        + "\(names([later])) has later ones. A repair with other members' files is planned only "
        + "for a local directory: run `assay verify` on that member's host, with its own path first "
        + "and the others as ssh://HOST/PATH, or copy all directories to one host."
    )
  }

  /// The instructions for sound members that are older than a backup.
  func planToCatchUp(with backup: LaterBackup) -> RecoveryPlan {
    guard backup.isProven else { return RecoveryPlan(summary: "Start no member yet.") }
    guard let voter = bestVoter else {
      let source = sites[backup.place]
      let advice =
        source.root == nil
        ? "Restore \(names([backup.place])), with your --name and peer URLs: "
          + "`\(restoreCommand(of: [source]).text)`."
        : adviceToGoOnAlone(backup.place, keeping: "its database")
      return RecoveryPlan(summary: "Start no member yet: none can be used as it is. \(advice)")
    }
    // The cluster may have grown since the members' last entry.
    let hasOthers = voters.count > 1 || sites[backup.place].needsOthers
    let command = repairCommand(of: sites[voter.place], alone: hasOthers)
    return RecoveryPlan(
      summary: "Start no member yet: \(names([voter.place])) \(voter.lossClause), which "
        + "\(names([backup.place])) has. `\(command.text)` shows how it goes on with them, and "
        + "writes nothing yet."
        + (hasOthers ? " Then add the other members anew, with `assay member replace`." : "")
    )
  }

  /// The advice if etcd has bootstrapped an empty cluster next to old `.snap` files; otherwise nil.
  var planForEmptyCluster: RecoveryPlan? {
    let seated = members.indices.filter { members[$0].seat != nil }
    guard absent.isEmpty, repairs.isEmpty, let goingOnAlone,
      seated.allSatisfy({ members[$0].isUnused }),
      sites.contains(where: { $0.report.findings.contains { $0.problem == .snapshotAhead } })
    else { return nil }
    if let backup = comparison.laterBackup { return planToCatchUp(with: backup) }
    guard seated.count == members.count else { return nil }
    return RecoveryPlan(
      summary: "Start no member yet: etcd has begun a new, empty cluster in these directories, and "
        + "none has the earlier keys. Verify again with a backup. To stay without these keys, "
        + goingOnAlone
    )
  }

  /// The undamaged or repairable voter with the most entries; nil if there is none.
  private var bestVoter: RecoverySource? {
    comparison.sources.first { $0.isUsable && members[$0.place].standing == .voter }
  }

  /// The damaged member that shows later entries than a source; nil if there is none.
  private func damagedMember(beyond source: RecoverySource?) -> Int? {
    // A former leader may have later entries, which were never committed.
    guard source?.lostEntryCount != 0 else { return nil }
    return unsound.filter { repairs[$0] == nil || members[$0].seat == nil }
      .filter { members[$0].reachedIndex > source?.keptIndex ?? 0 }
      .max { members[$0].reachedIndex < members[$1].reachedIndex }
  }

  /// The `repair --alone` command for the newest member; nil if no member id is known.
  private var aloneCommand: ShellCommand? {
    // The first path chooses the history, and the others still give their later entries.
    let later = damagedMember(beyond: bestVoter).flatMap {
      (members[$0].seat != nil || repairs[$0] != nil) && !members[$0].isFromBeforeRestore ? $0 : nil
    }
    let first =
      later ?? bestVoter?.place ?? damaged.first { members[$0].seat != nil } ?? learners.first
    return first.map { repairCommand(of: sites[$0], alone: true) }
  }

  /// The advice to run ``aloneCommand``, as the end of a sentence; nil without that command.
  var goingOnAlone: String? {
    aloneCommand.map { "let one member go on alone: `\($0.text)`." }
  }

  /// Suggests `repair --alone` if a damaged member has later entries; otherwise empty.
  func salvageClause(beyond best: RecoverySource) -> String {
    // Damage in a WAL may lie before the entries that a restore loses.
    let hidden = damaged.first {
      best.lostEntryCount > 0
        && sites[$0].parts.wal?.entries.laterIndexes?.upperBound ?? 0 > best.keptIndex
    }
    guard let later = damagedMember(beyond: best) ?? hidden, let command = aloneCommand else {
      return ""
    }
    return " \(names([later])) shows later entries; first see whether `\(command.text)` keeps more."
  }

  /// The instructions if a damaged database has later rows than the best source; otherwise nil.
  func planToSalvage(beyond best: RecoverySource?) -> RecoveryPlan? {
    guard let best, let later = damagedMember(beyond: best), let command = aloneCommand else {
      return nil
    }
    // If the index of a backup may be of another WAL, only the revisions can be compared.
    let hasLaterWrites =
      best.hasIndexes
      ? unsound.contains { hasWrites($0, after: best.keptIndex) }
      : sites[later].parts.backend?.isWhole == true && !members[later].isFromBeforeRestore
        && members[later].revision ?? 0 > members[best.place].revision ?? .max
    guard hasLaterWrites else { return nil }
    return RecoveryPlan(
      summary: "Start no member yet: \(names([later])) is damaged, but has later writes than "
        + "\(names([best.place])). `\(command.text)` shows what one member can keep of all these "
        + "files, and writes nothing yet. Then add the other members anew, with "
        + "`assay member replace`."
    )
  }

  /// Whether a damaged member has writes after `index`.
  ///
  /// The writes can be in its database or in its WAL. An undamaged WAL must have the entries
  /// `index` and `index + 1`. In a damaged WAL, the first damage must come after a later entry.
  private func hasWrites(_ place: Int, after index: UInt64) -> Bool {
    let (report, wal) = (sites[place].report, sites[place].parts.wal)
    let goesOn =
      report.isLogSound
      ? [index, index &+ 1].allSatisfy { wal?.term(at: $0) != nil }
      : wal?.soundPart?.lastIndex ?? 0 > index
    return members[place].salvagedIndex ?? 0 > index || goesOn
  }

  /// The warning that the named members are too few to serve.
  var minorityClause: String {
    " There is no quorum without \(names(absent)), which may have later writes."
      + (goingOnAlone.map { " Only if no quorum is left, \($0)" } ?? "")
  }

  /// The advice to verify the remaining members first, because they may restore the quorum.
  var adviceWithoutQuorum: String {
    let (voter, alone) = (bestVoter, goingOnAlone)
    let unstarted = voter.map { sites[$0.place].parts.absentVoters.map(\.id) } ?? []
    let started = absent.filter { !unstarted.contains($0.id) }
    if let alone, started.isEmpty {
      return "There is no quorum without \(names(absent)), which was added and has not joined yet: "
        + "start it with the flags that `member add` printed. If it is not to join, \(alone)"
    }
    if unseatedPaths.count >= started.count, let alone {
      let undamaged = damaged.contains { members[$0].seat != nil } ? " of undamaged members" : ""
      return
        "Without the WAL of \(listed(unseatedPaths.map(shown))) there is no quorum\(undamaged). If it is "
        + "lost, and not under a --wal-dir, \(alone)"
    }
    let names = listed(
      (started.isEmpty ? absent : started).map {
        $0.name.isEmpty ? $0.idText : "\($0.name) (\($0.idText))"
      }
    )
    let unknown =
      unseatedPaths.isEmpty
      ? "" : " Without a WAL, \(listed(unseatedPaths.map(shown))) cannot count as a member."
    return "Before you change anything, verify the directory of \(names) too: with it the cluster "
      + "may still have a quorum." + (alone.map { " If it is lost, \($0)" } ?? "") + unknown
  }

  /// The instructions if the complete members wait for the vote of a removed one; otherwise nil.
  ///
  /// After a kill, their WALs may have the removal without its commit.
  func planAfterRemoval(_ complete: [Int]) -> RecoveryPlan? {
    let ids = Set(voters.map(\.id))
    guard let place = complete.first,
      complete.allSatisfy({ electorate.votes(for: $0, among: [], and: ids) == nil })
    else { return nil }
    return RecoveryPlan(
      summary: "\(names([place])) does not know yet that a member was removed, and waits for "
        + "its vote. `\(repairCommand(of: sites[place], alone: true).text)` shows how it goes "
        + "on, and writes nothing yet."
    )
  }

  /// The instructions for members whose databases have writes that their WALs lack; otherwise nil.
  var planForUnloggedRows: RecoveryPlan? {
    let places = damaged.filter {
      sites[$0].report.hasUnloggedRows && sites[$0].parts.backend?.isWhole == true
    }
    guard
      let newest = places.ordered(by: { members[$0].revision ?? 0 > members[$1].revision ?? 0 })
        .first
    else { return nil }
    if sites[newest].report.findings.contains(where: { $0.problem == .restoredDataMissing }) {
      return RecoveryPlan(
        summary: "The restored keys are missing in \(names(places)). "
          + adviceToGoOnAlone(newest, keeping: "them if you name the backup that was restored")
      )
    }
    let other = damaged.first { members[$0].seat != nil && !sites[$0].report.hasUnloggedRows }
      .map { repairCommand(of: sites[$0], alone: true) }
    return RecoveryPlan(
      summary: "The WAL lacks writes that the database has in \(names(places)). "
        + adviceToGoOnAlone(newest, keeping: "them")
        + (other.map { " If they are of another cluster, use `\($0.text)` instead." } ?? "")
    )
  }

  /// The instructions if the WAL of a learner has entries that `best` lacks; otherwise nil.
  func planForLearner(beyond best: RecoverySource?) -> RecoveryPlan? {
    guard let best, best.lostEntryCount > 0,
      let newest = learners.max(by: { members[$0].lastIndex < members[$1].lastIndex }),
      members[newest].lastIndex > best.keptIndex,
      members[newest].lastTerm >= members[best.place].lastTerm
    else { return nil }
    return RecoveryPlan(summary: adviceToGoOnAlone(newest, keeping: "the writes of its WAL"))
  }

  /// Returns the command that plans to make a member the only one, with all paths.
  func commandToGoOnAlone(_ place: Int) -> ShellCommand {
    repairCommand(of: sites[place], alone: true).adding(ownerOption(sites[place]))
  }

  /// Returns the advice to make a member the only one, and to add the others again.
  func adviceToGoOnAlone(_ place: Int, keeping what: String) -> String {
    let command = commandToGoOnAlone(place)
    return
      "Let \(names([place])) go on alone, which can keep \(what): `\(command.text)` shows what "
      + "it loses, and writes nothing yet. Then add the other members anew, with "
      + "`assay member replace`."
  }

  /// Suggests `--wal-dir` if the two paths are a data directory without a WAL and a WAL directory.
  var planForSeparateLog: RecoveryPlan? {
    guard sites.count == 2, let log = sites.first(where: { $0.report.kind == .walDir }),
      let bare = sites.first(where: { $0.root != nil && $0.parts.wal == nil })
    else { return nil }
    let command = ShellCommand(["assay", "verify", bare.directory, "--wal-dir", log.report.path])
    return RecoveryPlan(summary: "These may be the two parts of one member: `\(command.text)`.")
  }
}

extension MembersReport.History {
  /// Whether no client has written a key in it.
  fileprivate var isEmpty: Bool { revision == 1 && ownKeys?.isEmpty == true }
}
