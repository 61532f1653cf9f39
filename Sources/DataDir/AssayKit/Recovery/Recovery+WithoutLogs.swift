internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import Findings
internal import Histories
internal import SchemaFormat

/// Recovery plans for directories whose member ids are unknown, because their WALs are lost.
extension Recovery {
  /// The recovery plan if every named member has lost its WAL; otherwise nil.
  var planWithoutLogs: RecoveryPlan? {
    let sites = reports.compactMap(MemberSite.init).filter { $0.root != nil }
    let bare = comparison?.newestFirst(sites) ?? sites
    if let comparison, let backup = comparison.laterBackup, comparison.sources.isEmpty {
      let restore = ShellCommand.restore(comparison.members[backup.place].path, to: "NEW")
      var plan = RecoveryPlan(
        summary: "Start no member: none has any data. If its disk is mounted and the backup is of "
          + "this cluster, restore it, with your --name and peer URLs: `\(restore.text)`."
      )
      plan.fates = comparison.members.map { _ in .undecided }
      return plan
    }
    if comparison?.findings.isEmpty == true, bare.count == 1, bare[0].report.verdict == .errors {
      var plan = RecoveryPlan(
        summary: "\(shown(bare[0].directory)) has errors: its report above says what to do."
      )
      plan.fates = comparison?.members.map { _ in .undecided } ?? []
      return plan
    }
    guard bare.count > 1, bare[0].needsOthers || bare[0].parts.members.isEmpty else { return nil }
    let goal = RepairGoal { ($0.goesOnAlone, $0.hostOptions) = (true, setting.hostOptions) }
    // The newest directory of each history.
    let heads = bare.reduce(into: [MemberSite]()) { heads, site in
      let paths = heads.map(\.report.path)
      if paths.allSatisfy({ setting.histories?.conflict($0, site.report.path) == true }) {
        heads.append(site)
      }
    }
    let commands = heads.map { head in
      let others = reports.map(\.path).filter { $0 != head.report.path }
      return "`\(goal.command(for: [head.directory] + others, in: nil).text) --peer-urls NAME=URL`"
    }
    let choice =
      heads.count > 1
      ? "decide which history to keep, and let its member" : "let \(shown(bare[0].directory))"
    var plan = RecoveryPlan(
      summary: "Start no member: none has a WAL. If etcd runs with --wal-dir, verify each with it. "
        + "Otherwise \(choice) go on alone, with its --name and its peer URL: "
        + "\(commands.joined(separator: " or ")) shows what it loses, and writes nothing yet. Then "
        + "add the other members anew, with `assay member replace`."
    )
    plan.fates = comparison?.members.map { _ in .undecided } ?? []
    return plan
  }

  /// The advice to restore a backup, if all readable paths are backups; otherwise nil.
  ///
  /// It is given only if a named directory is empty or missing, or if the backups fork.
  var adviceToRestore: String? {
    let sound = reports.filter { $0.verdict != .errors }
    let ends =
      setting.histories?.ends(among: sound.map(\.path)).map { ($0.path, $0.revision) }
      ?? sound.map { ($0.path, $0.facts.revision) }
    let lacksMember = setting.isFirstMissing || !setting.emptyPaths.isEmpty
    let hasFork =
      sound.count == reports.count && comparison?.findings.isEmpty == true
      && setting.histories?.histories.contains { !$0.branches.isEmpty } == true
    guard setting.unreadPaths.isEmpty, reports.allSatisfy({ $0.parts?.layout.isSealable == true }),
      let newest = ends.first?.1, lacksMember || hasFork
    else { return nil }
    // Restore a copied data directory as a whole: its WAL may have writes that its database lacks.
    let commands = ends.map { path, _ in
      "`\(ShellCommand.restore(setting.copies[path] ?? path, to: "NEW", above: newest).text)`"
    }
    let start =
      lacksMember
      ? "Start no member on an empty directory, and check that its disk is mounted. " : ""
    let choice =
      ends.count > 1
      ? "Nothing proves that all backups are of one history. To restore the newest of one"
      : "To restore the newest\(sound.count < reports.count ? " undamaged" : "") backup"
    return "\(start)\(choice), run this for each member, with its --name and the "
      + "--initial-cluster: \(commands.joined(separator: " or "))."
  }

  /// ``adviceToRestore`` as a recovery plan; nil if there is no advice or no comparison.
  var planForBackups: RecoveryPlan? {
    guard let comparison, let adviceToRestore else { return nil }
    var plan = RecoveryPlan(summary: adviceToRestore)
    plan.fates = comparison.members.map { _ in .undecided }
    return plan
  }

  /// Keeps one repair if several directories without a member id would all become the only voter.
  mutating func chooseOneVoter() -> RecoveryPlan? {
    let bare = reports.indices.filter { place in
      reports[place].parts?.wal?.metadata == nil && MemberSite(reports[place])?.needsOthers == false
        && reports[place].findings.contains { $0.steps.contains(where: \.isRepair) }
    }
    let cost = { [reports] (place: Int) in
      let sizes = DataLoss.sizes(of: reports[place].prospect?.losses ?? [])
      return (-(reports[place].parts?.backend?.revision ?? 0), sizes.certain, sizes.possible)
    }
    guard let comparison, let best = bare.min(by: { cost($0) < cost($1) }),
      let voter = reports[best].parts?.members.first(where: { !$0.isLearner }),
      case let others = bare.filter({
        $0 != best && reports[$0].parts?.members.contains { $0.id == voter.id } == true
      }), !others.isEmpty
    else { return nil }
    let names = listed(others.map { shown(reports[$0].path) })
    var plan = RecoveryPlan(
      summary: "Repair only \(shown(reports[best].path)), as its report says, and start it as the "
        + "voter \(voter.shownName), on that member's host. A repair would give \(names) the same "
        + "member id: do not repair or start \(others.count > 1 ? "them" : "it"). Add a learner "
        + "anew, with `assay member replace`."
    )
    plan.fates = comparison.members.map { _ in .undecided }
    for place in others { reports[place].follow(plan, fate: .replaced, mustChoose: false) }
    return plan
  }
}
