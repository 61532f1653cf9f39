internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import RemoteFiles
internal import SchemaFormat

/// The sentences that a plan gets before or after its own.
extension ClusterRecovery {
  /// The warning that a member which is not named may have the lost entries; otherwise empty.
  ///
  /// A quorum had stored these entries. A new leader that lacks them would overwrite that copy.
  var holderClause: String {
    guard comparison.hasLostCommits, !absent.isEmpty else { return "" }
    return "Before you start or change any member, verify with the directory of \(names(absent)) "
      + "too, which may still have the missing entries. To give them up instead: "
  }

  /// Returns the plan's summary; if a voter is running, it may add a hint on `member replace`.
  func summaryBesideRunning(_ plan: RecoveryPlan) -> String {
    let present = members.indices.filter {
      members[$0].standing == .voter && members[$0].isSound
        && sites[$0].report.origin?.isConnected != false
    }
    let running = present.filter { sites[$0].report.isRunning }
    guard !running.isEmpty, plan.steps.isEmpty else { return plan.summary }
    let stopped = present.filter { !running.contains($0) && !isComplete($0) }
    if plan.allowsStart, !stopped.isEmpty {
      return "\(plan.summary) If etcd panics on \(names(stopped)) with \"tocommit(…) is out of "
        + "range\", these files were rolled back: use `assay member replace`."
    }
    guard !plan.allowsStart, !damaged.isEmpty, absent.count > unseatedPaths.count,
      comparison.laterBackup == nil, waiting.isEmpty
    else { return plan.summary }
    return
      "\(plan.summary) But etcd runs on \(names(running)). If it still takes writes, there is a "
      + "quorum: then only replace \(names(damaged)), with `assay member replace`."
  }

  /// The advice if `--wal-dir` is given, and other members have no WAL; otherwise empty.
  var separateLogClause: String {
    let bare = sites.indices.filter { sites[$0].root != nil && sites[$0].parts.wal == nil }
    guard sites[0].parts.layout.outerLogPath != nil, !bare.isEmpty else { return "" }
    return
      "--wal-dir is only for the first path. If etcd runs with it on \(names(bare)) too, first "
      + "write a digest of each, and verify these files instead: "
      + "`assay digest --with-errors DIR FILE --wal-dir WAL`. Otherwise: "
  }

  /// What to do about a later backup that may be of another history; empty if there is none.
  var backupClause: String {
    guard let backup = comparison.laterBackup, !backup.isProven else { return "" }
    let restore = ShellCommand.restore(sites[backup.place].source, to: "NEW")
    return " Nothing proves that \(names([backup.place])) is of this history, but it is newer than "
      + "the members; `assay diff` lists the keys. If it is, restore it instead, with your "
      + "--name and peer URLs: `\(restore.text)`. If it is not, verify again without it."
  }

  /// The text to print instead of "every committed entry" if some may be lost; otherwise nil.
  var lesserEnd: String? {
    if comparison.hasLostCommits || !comparison.laterMembers.isEmpty {
      return "all but the lost entries above"
    }
    if let place = comparison.forkedBackup {
      return "all of their own history, but not the later writes of \(names([place]))"
    }
    let best = comparison.sources.first
    guard comparison.isEndUnknown || best?.keptIndex ?? .max < comparison.snapshotIndex else {
      return nil
    }
    guard let best, best.lostEntryCount > 0 else {
      return "all that the files show"
    }
    return "all that can be read, but even \(names([best.place])) \(best.lossClause)"
  }

  /// Returns how to get the files that a repair needs; empty if there are steps, or no digest.
  func digestClause(_ plan: RecoveryPlan) -> String {
    let places = sites.indices.filter { sites[$0].report.origin?.isConnected == false }
    return plan.allowsStart || places.isEmpty
      ? ""
      : " A digest has no data: for a repair without ssh, copy the files of \(names(places)) to "
        + "this host, and verify these copies instead."
  }

  /// The warning against removed members that can serve by themselves; empty if there are none.
  var staleClause: String {
    comparison.staleQuorum.isEmpty
      ? ""
      : " Never start etcd on \(names(comparison.staleQuorum)) again: that can give a second "
        + "cluster with old data. `assay member replace` adds such a member anew."
  }

  /// Returns the advice to add each removed member again, unless its peer URL is in use.
  func removedClause(_ plan: RecoveryPlan) -> String {
    guard plan.allowsStart, plan.steps.isEmpty, voters.count - absent.count >= quorumCount else {
      return ""
    }
    let taken = comparison.roster.flatMap { $0.peerURLs ?? [] }
    let control = control(of: voters.filter { place(of: $0) != nil })
    return members.indices.compactMap { place in
      let parts = sites[place].parts
      if members[place].standing == .removed, let successor = comparison.successor(of: parts) {
        return " Never start etcd on \(names([place])): \(names([successor])) has replaced it."
      }
      guard members[place].standing == .removed, !comparison.staleQuorum.contains(place),
        let root = sites[place].root, let urls = (parts.owner ?? parts.removedOwner)?.peerURLs,
        !urls.contains(where: taken.contains)
      else { return nil }
      let command = ShellCommand(["assay", "member", "replace", root] + parts.layout.logOption)
        .adding(control.options + ["--no-start", "--yes"])
      return " \(names([place])) was removed, and etcd does not start on it. To add it again, run "
        + "this on its host once the others serve, and follow what it prints: `\(command.text)`."
    }.joined()
  }

  /// The warning not to start etcd on a stale copy of a member; empty if there is no such copy.
  var leftoverClause: String {
    leftovers.isEmpty
      ? "" : " Never start etcd on \(names(leftovers)): it has older files of a member."
  }

  /// Returns a warning for member directories not named `member`; empty if there are none.
  func misplacedClause(_ fates: [RecoveryPlan.Fate]) -> String {
    let places = sites.indices.filter {
      sites[$0].report.kind == .dataDir && sites[$0].root == nil && !leftovers.contains($0)
        && fates[$0] != .undecided && (members[$0].seat != nil || fates[$0] != .kept)
    }
    return places.isEmpty
      ? ""
      : " Before a start, move \(names(places)) to `member` in the data directory: etcd looks "
        + "nowhere else, and would start without this data. Rename any other `member` first."
  }

  /// The warning about data directories with the files of one member, if another member has none.
  var copyClause: String {
    let places = members.indices.filter { sites[$0].root != nil && members[$0].memberID != nil }
    let groups = Dictionary(grouping: places) { members[$0].memberID }.values
      .filter { $0.count > 1 }.sorted { $0[0] < $1[0] }
    guard !groups.isEmpty, voters.count > 1, !absent.isEmpty || comparison.isUndecided else {
      return ""
    }
    return groups.map { " \(names($0)) have the files of the same member." }.joined()
      + " Start only the original. Where a copy stands in the place of another member, run "
      + "`assay member set-aside DIR` before `assay member replace`, and give that the --name, and "
      + "for a removed member the --peer-urls."
  }

  /// The warning about members whose disks are full; empty if there are none.
  var fullDiskClause: String {
    let places = sites.indices.filter { sites[$0].report.isDiskFull }
    return places.isEmpty
      ? "" : " First free space on the disk of \(names(places)): etcd stops when it cannot write."
  }

  /// Learners that have started at least once, and match none of the given directories.
  private var absentLearners: [MemberRecord] {
    comparison.roster.filter { $0.isLearner && !$0.name.isEmpty && place(of: $0) == nil }
  }

  /// The advice to replace a learner that may have lost its WAL; empty if there is no such learner.
  func learnerClause(_ fates: [RecoveryPlan.Fate]) -> String {
    let unmended = damaged.filter { members[$0].seat == nil && fates[$0] == .kept }
    guard let learner = absentLearners.first, !(unmended.isEmpty && emptyPaths.isEmpty),
      voters.count - absent.count >= quorumCount
    else { return "" }
    let words = ["assay", "member", "replace", "DIR", "--name", learner.name]
    let control = control(of: voters.filter { place(of: $0) != nil })
    return " If the learner \(names([learner])) has lost its files, run this on its host once all "
      + "voters serve, with its --data-dir as DIR, and follow what it prints: "
      + "`\(ShellCommand(words + control.options + ["--no-start", "--yes"]).text)`."
  }

  /// The advice to replace voters that have no directory; empty if the rest has no quorum.
  var absentClause: String {
    if absent.count == 1, absent[0].name.isEmpty, voters.count - 1 >= quorumCount {
      return " The voter \(absent[0].idText) was added, and has no name yet. If it has never run, "
        + "start it on an empty directory with the flags that `member add` printed, or remove it."
    }
    // If a directory without a WAL is repaired, it gets the id of one of these voters.
    guard let first = absent.first, absent.allSatisfy({ !$0.name.isEmpty }),
      voters.count - absent.count >= quorumCount, sites.contains(where: { $0.root != nil }),
      repairs.keys.allSatisfy({ members[$0].seat != nil })
    else { return "" }
    let isOnlyOne = absent.count == 1 && absentLearners.isEmpty && unseatedPaths.count == 1
    let path = isOnlyOne ? unseatedPaths.first : nil
    let directory = path.map { RemotePath($0)?.path ?? $0 }
    let control = control(of: voters.filter { place(of: $0) != nil })
    func replacement(of member: MemberRecord) -> String {
      let words = ["assay", "member", "replace", directory ?? "DIR", "--name", member.name]
      let urls =
        member == first ? [] : ["--peer-urls", (member.peerURLs ?? []).joined(separator: ",")]
      return "`\(ShellCommand(words + urls + control.options + ["--no-start", "--yes"]).text)`"
        + (control.hints.contains(.addCertificates)
          ? " (add its --deployment, or --cacert, --cert and --key)" : "")
    }
    guard absent.count > 1 else {
      return
        " If \(names(absent)) has lost its files or cannot use them, run this on its host once "
        + "the others serve, "
        + (directory == nil ? "with its --data-dir as DIR, " : "")
        + "and follow what it prints: \(replacement(of: first))."
    }
    // etcd adds no member while another one is down.
    let removals = absent.dropFirst().map {
      "`\(control.command.adding(["member", "remove", $0.idText]).text)`"
    }
    return " If \(names(absent)) have lost their files, run \(listed(removals)) once the others "
      + "serve. Then replace one after the other, each on its host with its --data-dir as DIR, and "
      + "follow what that prints: \(absent.map(replacement).joined(separator: ", then "))."
  }
}
