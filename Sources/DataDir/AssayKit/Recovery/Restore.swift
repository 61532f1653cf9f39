internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import EtcdMessages
internal import Findings
internal import Histories
internal import SchemaFormat

/// The plan if no member can go on: a new cluster from a backup, or from a copy of a directory.
struct Restore {
  private let survey: ClusterSurvey
  private let givenUp: [DataLoss]
  /// The members of the new cluster.
  private var voters: [Seat]
  private var outage: Outage { survey.outage }

  init(_ survey: ClusterSurvey, givingUp losses: [DataLoss] = []) {
    self.survey = survey
    givenUp = losses
    voters = survey.seats.filter(\.isVoter)
  }

  /// Returns the plan that takes all named members back to one backup, whatever they have.
  ///
  /// - Throws: `FileError` if a file cannot be read a second time.
  static func plan(of outage: Outage, from backup: String) throws -> RecoveryPlan {
    guard let source = outage.sites.first(where: { $0.path == backup }),
      source.parts.backend != nil,
      source.report.verdict != .errors
    else { return RecoveryPlan(.restore, "\(shown(backup)) is no sound backup; verify it alone.") }
    // The first list counts, and a member that has gone on alone has a short one.
    let sites = outage.sites.ordered { $0.parts.members.count > $1.parts.members.count }
    let survey = try ClusterSurvey(outage, keeping: Side(paths: sites.map(\.path)))
    var restore = Restore(survey)
    restore.voters = survey.seats.filter(\.isNamed)
    for position in restore.voters.indices { restore.voters[position].record.isLearner = false }
    let named =
      outage.sites.filter { $0.path != backup }.compactMap(\.root) + outage.setting.gaps.empty
    let unplaced = named.filter { !restore.voters.map(\.directory).contains($0) }
    guard unplaced.isEmpty, !named.isEmpty else {
      let names =
        unplaced.isEmpty
        ? "Name the data directory of each member."
        : "No file shows which member has \(listed(unplaced.map(shown)))."
      return RecoveryPlan(.ask, "\(names) `assay restore` takes names and peer URLs.")
    }
    guard survey.unnamed.isEmpty else {
      return RecoveryPlan(
        .ask,
        "Name the directory of \(survey.unnamed.titles) too, or add --alone if that is lost for good: on its old files it would be a second cluster."
      )
    }
    let option = try restore.graded(source)
    return RecoveryPlan(.restore, "\(option.title.capitalized).", options: [option])
  }

  /// The newest undamaged source of each history, the newest first.
  private var sources: [MemberSite] {
    let live = survey.directories.map(\.path)
    let sound = survey.sites.filter {
      $0.report.verdict != .errors && $0.parts.backend != nil && !live.contains($0.path)
        && $0.report.origin?.isConnected != false
    }
    let ends = outage.setting.histories?.ends(among: sound.map(\.path))
    return ends.map { $0.compactMap { path in sound.first { $0.path == path } } } ?? sound
  }

  /// A copied data directory is restored as a whole: its WAL may have writes that its database lacks.
  private func path(of site: MemberSite) -> String {
    outage.setting.copies[site.path] ?? site.source
  }

  /// Returns the plan, or why there is none.
  func plan() throws -> RecoveryPlan {
    let options = try options()
    guard let preview else {
      let hasMembers =
        outage.sites.count > 1 || !outage.setting.gaps.empty.isEmpty && !outage.sites.isEmpty
      let advice = Rebuild(survey).preview.map { " " + $0 } ?? ""
      return RecoveryPlan(
        .restore,
        hasMembers ? "No directory can be used as it is. Name a backup, too.\(advice)" : ""
      )
    }
    let start =
      survey.directories.isEmpty
      ? "Start no member on an empty directory, and check that its disk is mounted."
      : "Start no member yet: no repair can use these files."
    return RecoveryPlan(.restore, "\(start) \(preview)", options: options)
  }

  /// The ways to restore; none if no file shows the members.
  func options() throws -> [RecoveryOption] {
    guard !survey.voters.isEmpty else { return [] }
    return try sources.flatMap { try [continued($0), graded($0)].compactMap { $0 } }
  }

  private func graded(_ site: MemberSite) throws -> RecoveryOption {
    var whole = option(site)
    // A directory has entries beyond its database, so only the restore finds its revision.
    if site.kind != .dataDir, path(of: site) == site.source, site.report.origin == nil,
      let proof = try outage.repairs.plan(site.report, with: [], { $0.isNewest = true })?
        .proof
    {
      whole.grade = Grade(proof, mayHaveGoneOn: true)
    }
    return whole
  }

  /// No proof has compared the source with the files that a restore replaces.
  private func replacedFiles(beside source: MemberSite) -> [DataLoss] {
    survey.seats.compactMap(\.site).filter { givenUp.isEmpty && $0.path != source.path }
      .map { DataLoss(.mayBeLost, .otherHistory($0.path)) }
  }

  private var v2Keys: [DataLoss] {
    outage.comparison?.usesV2 == true ? [DataLoss(.lost, .v2Keys)] : []
  }

  private func option(_ site: MemberSite) -> RecoveryOption {
    let revision = site.parts.backend?.revision ?? 1
    let isFile = path(of: site) == site.source && site.kind != .dataDir
    let later = DataLoss(
      .mayBeLost,
      .told(
        "all that was written after "
          + (isFile ? "revision \(revision)" : "the end of \(shown(path(of: site)))")
      )
    )
    let steps = ClusterSteps(survey).restore(
      path(of: site),
      as: voters,
      options: (isFile ? site.liesInMember : !v2Keys.isEmpty) ? ["--accept-loss"] : [],
      loses: givenUp + (isFile || survey.voters.count > 1 || givenUp.isEmpty ? [later] : [])
        + replacedFiles(beside: site)
        + v2Keys
    )
    return RecoveryOption(
      "restore \(shown(path(of: site))) as \(voters.titles)",
      .unproven,
      raisesRevision: true,
      steps: steps
    )
  }

  /// Returns the restore with archived segments that continue a backup; nil if there are none.
  private func continued(_ site: MemberSite) -> RecoveryOption? {
    guard site.kind != .dataDir, let index = site.parts.backend?.consistentIndex,
      let log = survey.sites.first(where: { log in
        log.kind == .walDir && log.parts.wal?.term(at: index &+ 1) != nil
          && outage.setting.histories?.conflict(site.path, log.path) == false
      }),
      let wal = log.parts.wal, case let last = min(wal.lastValidIndex, wal.hardState?.commit ?? 0),
      last > index
    else { return nil }
    let steps = ClusterSteps(survey).restore(
      site.source,
      as: voters,
      options: ["--source", log.source, "--index", "\(last)"],
      loses: givenUp + replacedFiles(beside: site)
        + [DataLoss(.mayBeLost, .told("all that was written after entry \(last)"))] + v2Keys
    )
    return RecoveryOption(
      "restore \(shown(site.path)) with the segments of \(shown(log.path)) up to entry \(last); a lower "
        + "--index, or --revision, gives an earlier point in time",
      .unproven,
      raisesRevision: true,
      steps: steps
    )
  }

  /// The restore of one member from each source, as a sentence; nil if there is no source.
  var preview: String? {
    let sources = sources
    guard let newest = sources.first?.parts.backend?.revision else { return nil }
    if sources.count == 1, sources[0].kind == .dataDir, survey.seats.count == 1,
      let step = option(sources[0]).steps.first(where: \.purpose.setsAside)
    {
      return "Once etcd is stopped, `\(step.command.text)` puts that history where etcd starts."
    }
    let commands = sources.map {
      "`\(ShellCommand.restore(path(of: $0), to: "NEW", above: newest).text)`"
    }
    let hasDamaged = survey.sites.contains { $0.kind != .dataDir && $0.report.verdict == .errors }
    let choice =
      sources.count > 1
      ? "Nothing proves that all backups are of one history. To restore the newest of one"
      : "To restore the newest\(hasDamaged ? " undamaged" : "") \(sources[0].kind == .dataDir ? "copy" : "backup")"
    return "\(choice) with other names or URLs, run this for each member, with its --name and the "
      + "--initial-cluster: \(commands.joined(separator: " or "))."
  }

  /// The same for backups that fork, if nothing else is named or wrong; otherwise nil.
  var adviceOnForks: String? {
    let isClean = outage.reports.allSatisfy {
      $0.verdict != .errors && $0.parts?.layout.isSealable == true
    }
    let hasFork = outage.setting.histories?.hasFork == true
    return isClean && hasFork && outage.comparison?.findings.isEmpty == true ? preview : nil
  }
}
