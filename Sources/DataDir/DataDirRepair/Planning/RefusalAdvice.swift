internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import SchemaFormat

/// Says what to do instead of a repair that is refused.
package struct RefusalAdvice {
  private let plan: RepairPlan

  private var path: String { plan.path }
  private var report: TargetReport { plan.report }
  private var otherReports: [TargetReport] { plan.otherReports }
  private var goal: RepairGoal { plan.goal }

  /// Takes the plan that was refused.
  package init(_ plan: RepairPlan) { self.plan = plan }

  /// Returns the advice; a repair in it has the sources and options of the refused one.
  package func text(for refusal: RepairRefusal) -> String {
    let log = report.parts?.layout.logOption ?? []
    let named = plan.otherReports.map(\.path)
    let alone = commandAlone
    let withoutMembers = commandWithoutMembers
    let (verify, others) = (verificationOfAll, adviceWithOthers)
    let further = "name a backup or another member, too: \(command(with: named + ["OTHER"]))"
    switch refusal {
    case .notWhole:
      return "name the directory that holds `member`, with --wal-dir if its WAL is elsewhere"
    case .conflict(let one, let other, let evidence):
      guard one == path else {
        return "leave out either \(shown(one)) or \(shown(other)); `assay diff` lists what differs"
      }
      return adviceOnConflict(mayBeInDatabase: !evidence.isOfEntries && report.verdict == .errors)
    case .databaseConflicts(_, _, let finding): return adviceOnHistories(finding)
    case .noDatabase, .indexUnreadable: return adviceWithoutDatabase(further: further)
    case .noData: return "if this was its first start, start it again; otherwise \(further)"
    case .noRightValue:
      return "\(further); or put the key again with etcdctl, and delete the digest"
    case .noStateProven:
      let doubted = plan.sources.filter { $0.reason != nil && !$0.isUntold }.map(\.path)
      let hasBackup = plan.otherReports.contains {
        $0.kind == .backup && $0.verdict != .errors && !doubted.contains($0.path)
      }
      return
        (hasBackup
        ? "restore a backup with `assay restore`" : "name a backup of this history, too")
        + "; or keep the most data, without --consistent: "
        + command(with: named) { $0.isConsistent = false }
    case .unprovenSource(let other): return advice(onUnproven: other, orElse: further)
    case .originUnproven:
      return "if you know it, name only that backup, and say so: "
        + "\(command(with: named) { $0.keptHistory = .wal }); or \(adviceWithOrWithoutOthers)"
    case .behindBackup:
      return "let it go on alone with these writes, and then add the others anew: \(alone)"
    case .newLog: return "do not start it; this says how to repair or replace it: \(verify)"
    case .historiesDiffer:
      return "give all of them to `assay verify`, which shows the keys that only each has. To keep "
        + "the history of this member, let it go on alone: \(withoutMembers)"
    case .undecided:
      return
        "`assay diff` lists what differs; leave out the source that is wrong, or name a third one"
    case .wouldDiffer, .wouldForget, .voteUnknown, .indexUnproven, .termUnknown, .othersJoined:
      return adviceWithOrWithoutOthers
    case .noLogToKeep: return "if etcd runs with --wal-dir, give that option; or leave out --keep"
    case .needsOwnLog:
      return "\(others). To make the database that of the whole cluster, let this member go on "
        + "alone, and add the others anew: \(withoutMembers)"
    case .othersMayServeRows:
      return "compare all members: \(verify). If all have "
        + "these writes, let one go on alone, and add the others anew: \(alone). If only this one "
        + "has them, give them up: \(command(with: named) { $0.keptHistory = .wal })"
    case .joinedLater: return others
    case .removed:
      let first = hasSoundMember ? "add it anew, with `assay member replace`; only " : ""
      return "\(first)if no other member is left, let it go on alone: \(withoutMembers)"
    case .unstarted:
      let aside = ShellCommand(["assay", "verify", path] + log).text
      return "start it as for the first time, on an empty directory; \(aside) has the steps"
    case .notAlone:
      return "give --alone, too, and add the others anew; or write all members with "
        + "`assay restore`, which takes the same options"
    case .membersUnknown, .ownerUnknown: return adviceWithoutMemberID
    case .noSuchMember(_, let known): return "name these: " + shown(known.joined(separator: ", "))
    case .urlTaken: return "give each member a URL of its own"
    case .membersChange(let index): return advice(onChangeOfMembersAt: index)
    }
  }

  /// The command that lets the member go on alone, with all that the named sources have.
  package var commandAlone: String {
    command(with: otherReports.map(\.path)) { $0.goesOnAlone = true }
  }

  /// The same with the named backups, but no other member.
  private var commandWithoutMembers: String {
    command(with: otherReports.filter { $0.kind != .dataDir }.map(\.path)) { $0.goesOnAlone = true }
  }

  /// Returns the choices if further sources have another history.
  private func adviceOnConflict(mayBeInDatabase: Bool) -> String {
    let named = otherReports.map(\.path)
    let all = ShellCommand(
      ["assay", "verify", path] + named + (report.parts?.layout.logOption ?? [])
    ).text
    let rest = command(with: named.filter { !plan.conflictingPaths.contains($0) })
    let keepsLog = mayBeInDatabase && goal.keptHistory == nil && report.parts?.wal != nil
    return
      "to keep the history of \(shown(path)), leave out \(listed(plan.conflictingPaths.map(shown))): \(rest). "
      + (keepsLog
        ? "If only its database is wrong: \(command(with: named) { $0.keptHistory = .wal }). " : "")
      + "For a plan with each history: \(all)"
  }

  /// Returns the choices if the database has another history than the WAL.
  private func adviceOnHistories(_ finding: Finding) -> String {
    let named = otherReports.map(\.path)
    let (wal, database) = (
      command(with: named) { $0.keptHistory = .wal },
      command(with: named) { $0.keptHistory = .database }
    )
    guard goal.goesOnAlone || report.parts?.needsOthers != true else {
      return "give up the database: \(wal)"
    }
    return finding.problem == .restoredDataMissing
      ? "to apply the WAL to the restored backup again, name that: \(wal). To keep only what etcd serves now: \(database)"
      : "if db was copied here by mistake: \(wal). If it was restored on purpose, or etcd has run on a "
        + "truncated WAL: \(database)"
  }

  /// Returns the advice if no database can be used; `further` asks for more sources.
  private func adviceWithoutDatabase(further: String) -> String {
    if hasSoundMember {
      return "follow the plan for all members: \(verificationOfAll); or \(further)"
    }
    guard showsNoData else {
      let isOneOfSeveral = report.parts?.needsOthers == true && !goal.goesOnAlone
      return isOneOfSeveral ? adviceWithOrWithoutOthers : further
    }
    let log = report.parts?.layout.logOption ?? []
    let aside = ShellCommand(["assay", "member", "set-aside", path] + log).text
    return "\(further); only if this was its first start, begin again: \(aside)"
  }

  /// The advice for a directory whose files do not show which member it is.
  private var adviceWithoutMemberID: String {
    let log = report.parts?.layout.logOption ?? []
    let alone = command(with: otherReports.map(\.path)) {
      ($0.goesOnAlone, $0.peerURLs) = (true, [])
    }
    let replace = commandToReplace(orElse: ["--name", "NAME", "--endpoints", "URL"])
    let mayHaveLog = report.parts?.wal == nil && log.isEmpty
    let first =
      hasSoundMember
      ? "follow the plan for all members: \(verificationOfAll); only if the others are lost"
      : "name the directories of all other members, too; or, while they have a quorum, replace "
        + "this member: \(replace). Only if there is no other member"
    return (mayHaveLog ? "if etcd runs with --wal-dir, give that option; otherwise " : "")
      + "\(first), let it go on alone, with its --name and its peer URL: \(alone) "
      + "--peer-urls NAME=URL"
  }

  /// The advice for a cluster member if it is unknown whether the other members have survived.
  private var adviceWithOrWithoutOthers: String {
    "\(adviceWithOthers). If the others are lost, let it go on alone: \(commandAlone)"
  }

  /// Says how to get past a change of the members that the database has not applied.
  private func advice(onChangeOfMembersAt index: UInt64) -> String {
    index <= report.parts?.wal?.hardState?.commit ?? 0
      ? "start etcd once, so that it applies the entry; it needs no other member for that"
      : "the entry is not known to be committed, so only a quorum can apply it; without one, "
        + "add --alone, and then add the other members anew"
  }

  /// Returns the advice for a source or a digest that has later writes than a sound member.
  private func advice(onUnproven other: String, orElse further: String) -> String {
    guard !report.digests.contains(where: { $0.path == other }) else {
      return "if the member was restored since, delete the digest; otherwise its files have gone "
        + "back in time, so \(further)"
    }
    let diff = ShellCommand(["assay", "diff", path, other]).text
    return "compare the keys: \(diff); then repair the one to keep, without the other"
  }

  /// Whether a further source is the directory of a member, and has no error.
  private var hasSoundMember: Bool {
    otherReports.contains { $0.kind == .dataDir && $0.verdict != .errors }
  }

  private var namedMembers: [String] { otherReports.filter { $0.kind == .dataDir }.map(\.path) }

  /// A placeholder for each other member that is not named.
  private var unnamedMembers: [String] {
    let voterCount = report.facts.members.count { !$0.isLearner }
    let count = namedMembers.isEmpty ? 2 : voterCount - 1 - namedMembers.count
    return Array(repeating: "OTHER", count: max(count, 0))
  }

  /// The `assay verify` command for all members.
  private var verificationOfAll: String {
    let log = report.parts?.layout.logOption ?? []
    return ShellCommand(["assay", "verify", path] + namedMembers + unnamedMembers + log)
      .adding(goal.carriedOptions).text
  }

  /// The advice for a member whose peers still have their data.
  private var adviceWithOthers: String {
    let replace = commandToReplace(orElse: [])
    let all = command(with: otherReports.map(\.path) + unnamedMembers) {
      // No member of several can keep its database without its WAL.
      if $0.keptHistory == .database { $0.keptHistory = nil }
    }
    return
      (unnamedMembers.isEmpty
      ? "follow the plan for all members: \(verificationOfAll)"
      : "name the directories of the other members, too: \(all)")
      + "; or, while they have a quorum, replace this member: \(replace)"
  }

  /// Returns the `member replace` command, with `--deployment` if known, or else with `options`.
  private func commandToReplace(orElse options: [String]) -> String {
    ShellCommand(["assay", "member", "replace", path] + (report.parts?.layout.logOption ?? []))
      .adding(goal.deploymentOptions.isEmpty ? options : goal.deploymentOptions)
      .adding(["--no-start"]).text
  }

  /// Returns the command that plans this repair again, with some sources and a changed goal.
  private func command(with sources: [String], _ change: (inout RepairGoal) -> Void = { _ in })
    -> String
  {
    var goal = goal
    change(&goal)
    let paths = [path] + report.digests.map(\.path) + sources
    return goal.command(for: paths, in: report.parts?.layout).text
  }

  /// Whether a data directory has no snapshot, no entry of a client and no row.
  private var showsNoData: Bool {
    guard report.kind == .dataDir, let parts = report.parts else { return false }
    return parts.snap?.files.contains { $0.name.contains(".snap") } != true
      && parts.backend?.rowCount ?? 0 == 0
      && parts.wal?.segments.allSatisfy { $0.sequence == 0 } == true
      && parts.wal?.hardState?.term ?? 0 <= 1
  }
}
