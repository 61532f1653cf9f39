internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import Findings
internal import SchemaFormat

/// The warnings before and after the summary of a plan: what no command of the plan sees to.
struct PlanNotes {
  private let survey: ClusterSurvey
  private let plan: RecoveryPlan
  private var outage: Outage { survey.outage }
  private var isLossy: Bool { plan.options.first?.losses.isEmpty == false }
  private var startsMembers: Bool { plan.way == .keep || plan.way == .mend }

  init(_ survey: ClusterSurvey, _ plan: RecoveryPlan) {
    self.survey = survey
    self.plan = plan
  }

  /// Adds the warnings to the summary.
  ///
  /// - Throws: `FileError` if a data directory cannot be listed.
  func add(to result: inout RecoveryPlan) throws {
    guard !plan.summary.isEmpty else { return }
    let before = [deleted, subfolders, separateLog, lostCommits ?? laterCommits]
    let after = [
      learners, gone, unnamed, rolledBack, laterBackup, staleQuorum, removed, leftovers,
      secondDirectories, copies,
      digests,
      misplaced,
      fullDisks,
      try setAside(),
    ]
    result.warnings = (before + after).compactMap { $0 }
    result.summary = (before + [plan.summary] + after).compactMap { $0 }.joined(separator: " ")
  }

  private func names(_ sites: some Sequence<MemberSite>) -> String? {
    let paths = sites.map { shown($0.path) }
    return paths.isEmpty ? nil : listed(paths)
  }

  /// Asks to stop etcd, because `member wait` cannot see the lock on a deleted database.
  private var deleted: String? {
    outage.setting.gaps.deleted.first.map {
      "First stop the etcd that still runs on \(shown($0.directory))."
    }
  }

  // MARK: Files that were not read

  private var subfolders: String? {
    let paths = outage.reports.compactMap { outage.setting.copies[$0.path] }.map(shown)
    guard !paths.isEmpty, plan.way != .restore, isLossy || !survey.unnamed.isEmpty else {
      return nil
    }
    return
      "First verify with \(listed(paths)) too: a WAL in a subfolder is read only if you name its "
      + "directory, and may have later writes. Without that:"
  }

  private func setAside() throws -> String? {
    guard isLossy || plan.way == .rebuild else { return nil }
    let roots =
      outage.sites.filter { $0.report.origin == nil }.compactMap(\.root)
      + outage.setting.gaps.setAside
    let paths = try roots.flatMap(outage.setting.setAsidePaths).filter {
      !outage.paths.contains($0)
    }
    guard !paths.isEmpty else { return nil }
    return
      "But first verify with \(listed(paths.map(shown))) too: files that were set aside may have what is lost."
  }

  private var separateLog: String? {
    guard outage.sites.first?.parts.layout.outerLogPath != nil,
      let bare = names(outage.sites.dropFirst().filter { $0.root != nil && $0.parts.wal == nil })
    else { return nil }
    return
      "--wal-dir is only for the first path. If etcd runs with it on \(bare) too, first write a digest of "
      + "each, and verify these files instead: `assay digest --with-errors DIR FILE --wal-dir WAL`. Otherwise:"
  }

  private var digests: String? {
    guard !startsMembers,
      let names = names(outage.sites.filter { $0.report.origin?.isConnected == false })
    else { return nil }
    return
      "A digest has no data: for a repair without ssh, copy the files of \(names) to this host, and "
      + "verify these copies instead."
  }

  // MARK: Members that were not named

  /// Warns that a leader without some committed entries would overwrite their last copy.
  private var lostCommits: String? {
    guard startsMembers, survey.comparison?.hasLostCommits == true, !survey.unnamed.isEmpty else {
      return nil
    }
    return
      "Before you start or change any member, verify with the directory of \(survey.unnamed.titles) too, "
      + "which may still have the missing entries. To give them up instead:"
  }

  private var laterCommits: String? {
    guard startsMembers,
      let later = survey.comparison?.laterMembers.max(by: { $0.index < $1.index })
    else { return nil }
    let further = survey.unnamed.isEmpty ? "a later backup" : "the other members"
    return
      "\(shown(outage.sites[later.position].path)) shows acknowledged writes that none of these files has, so "
      + "first verify with \(further) too. To go on without them:"
  }

  /// A cluster that goes on alone forgets who was a learner.
  private var learners: String? {
    let learners = survey.seats.filter { !$0.isVoter && plan.fate(of: $0.directory) == .replaced }
    guard plan.way == .rebuild, !learners.isEmpty else { return nil }
    return "Then add \(learners.titles) anew with `etcdctl member add --learner`."
  }

  private var gone: String? {
    let gone = survey.voters.filter { !$0.isNamed }
    guard plan.way == .rebuild, !gone.isEmpty, gone.count < survey.voters.count else { return nil }
    return
      "Add \(gone.titles) anew when you have hosts for them, with `assay member replace`; never start etcd on their old files."
  }

  private var unnamed: String? {
    let unnamed = survey.unnamed
    guard startsMembers, let first = unnamed.first, survey.seats.contains(where: \.isNamed) else {
      return nil
    }
    let alone = "`\(outage.verify(outage.paths, adding: ["--alone"]).text)` prints the steps."
    let they = unnamed.count > 1 ? "they are" : "it is"
    guard survey.situation.quorum != .kept else {
      if unnamed.count == 1, first.record.name.isEmpty {
        return
          "The voter \(first.record.idText) was added, and has no name yet. If it has never run, start it "
          + "on an empty directory with the flags that `member add` printed, or remove it."
      }
      let lags = survey.seats.contains { $0.goesOn && !survey.isComplete($0) }
      return (lags ? "Do not start \(unnamed.titles) before they serve. " : "")
        + "Nothing is known of \(unnamed.titles). To replace a member with a new disk, name its empty directory too."
    }
    let joins =
      plan.way != .rebuild
      && plan.options.first?.steps.contains(where: \.purpose.replacesMember) == true
    let need =
      joins
      ? "This needs a quorum of \(unnamed.titles). Without it,"
      : "There is no quorum without \(unnamed.titles), which may have later writes:"
    return
      "\(need) verify all members together, also as ssh://HOST/DIR. Only if \(they) lost for good, \(alone)"
      + (Rebuild(survey).preview.map { " " + $0 } ?? "")
  }

  // MARK: Directories on which etcd must not start

  private var rolledBack: String? {
    let stopped = survey.seats.filter { $0.goesOn && !$0.isRunning && !survey.isComplete($0) }
    guard plan.way == .keep, survey.seats.contains(where: \.isRunning), !stopped.isEmpty else {
      return nil
    }
    return
      "If etcd panics on \(stopped.titles) with \"tocommit(…) is out of range\", these files were rolled "
      + "back: use `assay member replace`."
  }

  private var laterBackup: String? {
    guard let backup = survey.comparison?.laterBackup, !backup.isProven else { return nil }
    let site = outage.sites[backup.position]
    return
      "Nothing proves that \(shown(site.path)) is of this history, but it is newer than the members; "
      + "`assay diff` lists the keys. If it is, restore it instead, with your --name and peer URLs: "
      + "`\(ShellCommand.restore(site.source, to: "NEW").text)`. If it is not, verify again without it."
  }

  private var staleQuorum: String? {
    names((survey.comparison?.staleQuorum ?? []).map { outage.sites[$0] }).map {
      "Never start etcd on \($0) again: that can give a second cluster with old data. `assay member replace` "
        + "adds such a member anew."
    }
  }

  /// Whether a removed member is to come back is for the operator to say.
  private var removed: String? {
    guard let comparison = survey.comparison, startsMembers, survey.situation.quorum == .kept
    else { return nil }
    let taken = comparison.roster.flatMap { $0.peerURLs ?? [] }
    let control = ClusterSteps(survey).control(of: survey.voters.filter(\.goesOn))
    let notes = zip(outage.sites, comparison.members).enumerated().compactMap {
      position,
      pair -> String? in
      let (site, name) = (pair.0, shown(pair.0.path))
      guard pair.1.standing == .removed else { return nil }
      if let successor = comparison.successor(of: site.parts) {
        return
          "Never start etcd on \(name): \(shown(outage.sites[successor].path)) has replaced it."
      }
      guard !comparison.staleQuorum.contains(position), let root = site.root,
        let urls = (site.parts.owner ?? site.parts.removedOwner)?.peerURLs,
        !urls.contains(where: taken.contains)
      else { return nil }
      let command = ShellCommand(
        ["assay", "member", "replace", root] + site.parts.layout.logOption
      )
      .adding(control.options + ["--no-start", "--yes"])
      return
        "\(name) was removed, and etcd does not start on it. To add it again, run this on its host once "
        + "the others serve, and follow what it prints: `\(command.text)`."
    }
    return notes.isEmpty ? nil : notes.joined(separator: " ")
  }

  private var leftovers: String? {
    let old = survey.leftovers.filter { outage.compared($0)?.member.standing != .removed }
    return names(old).map { "Never start etcd on \($0): it has older files of a member." }
  }

  private var secondDirectories: String? {
    let known =
      survey.seats.compactMap(\.site?.path) + survey.unplaced + survey.leftovers.map(\.path)
    let bare = survey.sites.filter {
      $0.root != nil && $0.parts.wal?.metadata == nil && !known.contains($0.path)
    }
    guard plan.way == .mend || plan.way == .rebuild else { return nil }
    return names(bare).map { "Never start the other directory of that member again: \($0)." }
  }

  private var copies: String? {
    let sites = outage.sites.filter { $0.root != nil && $0.report.facts.memberID != nil }
    let same = sites.filter { site in
      sites.count { $0.report.facts.memberID == site.report.facts.memberID } > 1
    }
    guard outage.comparison?.voterCount ?? 0 > 1, !survey.unnamed.isEmpty || plan.way == .choose,
      let names = names(same)
    else { return nil }
    return
      "\(names) have the files of the same member. Start only the original. Where a copy stands in the "
      + "place of another member, run `assay member set-aside DIR` on it, and verify again."
  }

  private var misplaced: String? {
    guard startsMembers else { return nil }
    return names(survey.seats.filter(\.goesOn).compactMap(\.site).filter { $0.root == nil }).map {
      "Before a start, move \($0) to `member` in the data directory: etcd looks nowhere else, and would start "
        + "without this data. Rename any other `member` first."
    }
  }

  private var fullDisks: String? {
    names(outage.sites.filter(\.report.isDiskFull)).map {
      "First free space on the disk of \($0): etcd stops when it cannot write."
    }
  }
}
