internal import DataDirAdvice
package import DataDirCheck
internal import DataDirReading
package import Environment
internal import Findings
internal import Histories
internal import ProofReading
package import Replay
internal import SnapFormat

/// Plans the repair of a data directory, or of a single database.
///
/// A ``PlanSearch`` proposes results, those that change least first. A `Proof` holds each to
/// all sources. The first one that loses nothing is the plan, or else the one that loses least.
package struct RepairPlanner<Runner: WorkRunner> {
  private let fileSystem: SectorSkippingFileSystem
  private let runner: Runner
  private let progress: any ProgressSink

  /// Creates a planner.
  ///
  /// - Parameters:
  ///   - fileSystem: File system with the directory; only read.
  ///   - runner: Runs the checks, possibly in parallel.
  ///   - progress: Receives the number of bytes read.
  package init(
    _ fileSystem: any FileSystem,
    runner: Runner,
    progress: any ProgressSink = SilentProgress()
  ) {
    self.fileSystem = SectorSkippingFileSystem(fileSystem)
    self.runner = runner
    self.progress = progress
  }

  /// Verifies a directory and plans its repair.
  ///
  /// - Parameters:
  ///   - path: The data directory, or a single database or backup.
  ///   - walDirectory: Directory of the log, if the server runs with `--wal-dir`.
  ///   - others: Directories of other members of the cluster, backups and digests.
  ///   - goal: What the repair is to reach.
  ///   - reading: Returns the report on one of the others, given the check that makes it here.
  /// - Returns: The plan, or why there is none.
  /// - Throws: `FileError` or `NotEtcd` if a directory cannot be read; `LogMomentError` or
  ///   `RangeError` if no file leads to the moment of the goal.
  package func plan(
    _ path: String,
    walDirectory: String? = nil,
    others: [String] = [],
    goal: RepairGoal = RepairGoal(),
    reading: (String, _ check: () throws -> TargetReport) throws -> TargetReport = { try $1() }
  ) throws -> RepairPlan {
    var others = others
    let digests = try Digest.take(from: &others, on: fileSystem)
    let layout = try DataDirLayout(path, walDirectory: walDirectory, on: fileSystem)
    let files = layout.kind == .dataDir ? try DirectoryState(layout, on: fileSystem) : nil
    var (report, replay) = try fileSystem.verify(
      path,
      walDirectory: walDirectory,
      keepingFacts: others.isEmpty && digests.isEmpty ? .ifDamaged : .always,
      runner,
      progress
    )
    report.addUnreadableSectors(of: fileSystem)
    try report.prove(by: digests, on: fileSystem, runner: runner, progress: progress)
    let reports = try others.map { other in
      var found = try reading(other) {
        try fileSystem.verify(other, keepingFacts: .always, runner, progress).report
      }
      found.addUnreadableSectors(of: fileSystem)
      try found.prove(by: digests, on: fileSystem, runner: runner, progress: progress)
      return found
    }
    var found = try plan(report, continuing: &replay, others: reports, goal: goal)
    found.files = files
    // The repaired file would go on without the writes that only the WAL beside it has.
    if case .repair(_, let promise) = found.verdict,
      try UnnamedLog(beside: layout, on: fileSystem)?.changes(after: promise.consistentIndex) != nil
    {
      return RepairPlan(report, on: fileSystem, .refused(.notWhole))
    }
    return found
  }

  /// Plans the repair of a directory that was verified, with the reports on further sources.
  ///
  /// - Parameters:
  ///   - report: The report on the directory.
  ///   - finished: The replay that was part of that check; the plan uses it up. Nil if there is none.
  ///   - others: The reports on the further sources.
  ///   - goal: What the repair is to reach.
  /// - Returns: The plan, or why there is none.
  /// - Throws: `FileError` if a file cannot be read.
  package func plan(
    _ report: TargetReport,
    continuing finished: inout FinishedReplay?,
    others: [TargetReport],
    goal: RepairGoal
  ) throws -> RepairPlan {
    var report = report
    // With `--keep`, the operator says that these are two histories, and not one with a cut.
    if goal.keptHistory != nil { report.parts?.wal?.skippedIndexes = nil }
    let kinds: [TargetKind] = [.dataDir, .database, .backup, .snapDir]
    guard kinds.contains(report.kind),
      var own = try SourceReader(report, on: fileSystem, runner: runner, progress: progress)
    else { return RepairPlan(report, on: fileSystem, .refused(.notWhole)) }
    let (named, others) = (others, others + (try leftovers(of: report, beside: others, goal)))
    let audit = ReplayAudit(fileSystem, runner: runner, showsContents: false, progress: progress)
    let sources = try others.map { other in
      try SourceReader(other, on: fileSystem, runner: runner, progress: progress)
        .map { $0.layout == own.layout ? [] : try audit.parts(of: $0, beside: own) } ?? []
    }
    let relatives = Array(sources.joined())
    var related = try RelatedSources(own, relatives)
    let backup = try BaseBackup(related)
    own = try audit.compare(own, with: backup).member
    if own !== related.own { related = try RelatedSources(own, relatives) }
    let loose = others.filter { $0.kind == .segment }.map(\.path)
    let mending = try StraySegments(related, named: loose, on: fileSystem)
    func view(_ changes: FileChanges) throws -> HistoryChoice.View {
      var all = mending.changes
      all.add(changes)
      return try self.view(of: own, with: all, beside: relatives, backup)
    }
    var files: any FileSystem = fileSystem
    if !mending.changes.isEmpty {
      let mended = try view(FileChanges())
      (files, related, finished) = (mended.files, mended.related, mended.replay)
    }
    let isMended = !mending.changes.isEmpty
    var input = try input(related, backup, loose, isMended: isMended, on: files, &finished, goal)
    var plan: RepairPlan
    do {
      if case (let choice, var kept)? = try HistoryChooser(input).historyChoice(view) {
        input = try self.input(
          kept.related,
          backup,
          loose,
          isMended: isMended,
          on: kept.files,
          &kept.replay,
          goal
        )
        input.choice = choice
      }
      try input.related.requireNoConflict(among: named.map(\.path))
      var search = PlanSearch(input)
      plan = try search.result()
      plan.add(mending)
      try RevisionJump.add(to: &plan, input)
    } catch let reason as RepairRefusal {
      plan = input.refused(reason)
    }
    (plan.goal, plan.otherReports) = (goal, others)
    let uses = SourceUses(plan: plan, related: input.related, mending: mending)
    plan.conflictingPaths = try uses.conflictingPaths(among: named, sources)
    plan.sources = zip(others, sources).map(uses.use)
    plan.sources += report.digests.map { digest in
      SourceUse(path: digest.path, isUsed: digest.rowCount > 0, reason: digest.doubt)
    }
    return plan
  }

  /// Verifies the databases that etcd ignores, in all directories of this host.
  private func leftovers(of own: TargetReport, beside others: [TargetReport], _ goal: RepairGoal)
    throws -> [TargetReport]
  {
    guard goal.goesOnAlone || !own.needsNoRepair else { return [] }
    let paths = ([own] + others).filter { $0.origin == nil }.compactMap(\.parts).flatMap {
      parts -> [String] in
      let folder = parts.layout.snap?.path ?? parts.layout.path
      return (parts.snap?.files ?? []).filter { file in
        if case .databaseSnapshot = file.kind { return true }
        return file.kind == .defragmentation || file.kind == .reception
      }.map { "\(folder)/\($0.name)" }.filter { $0 != parts.layout.database?.path }
    }
    return try Set(paths).subtracting(others.map(\.path)).sorted().compactMap { path in
      do {
        return try fileSystem.verify(path, runner, progress).report
      } catch is NotEtcd {
        // It has no page of a database, as when a crash came right after it was created.
        return nil
      }
    }
  }

  /// Verifies a directory again, as it would be after some changes.
  private func view(
    of own: SourceReader,
    with changes: FileChanges,
    beside others: [SourceReader],
    _ backup: BaseBackup?
  ) throws
    -> HistoryChoice.View
  {
    let files = ChangedView(base: fileSystem, changes: changes)
    var (report, replay) = try files.verify(
      own.path,
      walDirectory: own.layout.outerLogPath,
      from: backup,
      keepingFacts: .always,
      runner,
      progress
    )
    report.addUnreadableSectors(of: fileSystem)
    var paths = own.report?.digests.map(\.path) ?? []
    let digests = try Digest.take(from: &paths, on: fileSystem)
    try report.prove(by: digests, on: files, runner: runner, progress: progress)
    let changed = try SourceReader(report, on: files, runner: runner, progress: progress) ?? own
    return HistoryChoice.View(
      files: files,
      related: try RelatedSources(changed, others),
      replay: replay.take()
    )
  }

  private func input(
    _ related: RelatedSources,
    _ backup: BaseBackup?,
    _ segments: [String],
    isMended: Bool,
    on fileSystem: any FileSystem,
    _ finished: inout FinishedReplay?,
    _ goal: RepairGoal
  ) throws -> RepairInput {
    var replay = finished.take()
    let (path, layout) = (related.own.path, related.own.layout)
    let walDirectory = layout.outerLogPath
    var last: (changes: FileChanges, report: TargetReport)?
    let checks = RepairInput.Checks { changes in
      if let last, last.changes == changes { return last.report }
      // Two replays at the same time would need too much memory.
      try replay?.keepOnlyRebuild()
      let view = ChangedView(base: fileSystem, changes: changes)
      let result = try view.verify(path, walDirectory: walDirectory, from: backup, runner, progress)
        .report
      last = (changes, result)
      return result
    } isDatabaseSound: { changes in
      try isDatabaseSound(layout, ChangedView(base: fileSystem, changes: changes), replay)
    } rebuild: { source, endsAtHole in
      defer { replay = nil }
      let finished = source.path == path ? replay.take() : nil
      func rebuild() throws -> DatabaseRebuild {
        try Replayer(fileSystem, runner: runner, progress: progress).rebuild(
          source.layout,
          path: source.path,
          checked: source.checkedLog,
          continuing: finished,
          flags: goal.flags,
          endsAtHole: endsAtHole
        )
      }
      // A new replay keeps one core busy, and the proof will need the entries.
      return try finished == nil ? source.readingLog(during: rebuild) : rebuild()
    } endReplay: {
      replay = nil
    } open: { file in
      let report = try fileSystem.verify(file, runner, progress).report
      return try SourceReader(report, on: fileSystem, runner: runner, progress: progress)
    }
    return try RepairInput(
      related,
      goal,
      segments: segments,
      isMended: isMended,
      on: fileSystem,
      checks,
      progress: progress
    )
  }

  /// Checks a database alone, as it would be after some changes.
  ///
  /// Most candidates fail here, before the whole directory is verified with them.
  private func isDatabaseSound(
    _ layout: DataDirLayout,
    _ view: ChangedView,
    _ replay: FinishedReplay?
  ) throws -> Bool {
    guard let path = layout.database?.path else { return false }
    if !view.changes.isEmpty, let replay,
      try replay.hasSameDamage(as: try view.open(path), path: path)
    {
      return false
    }
    return try !Verifier(view, runner: runner, progress: progress).verify(path).rootFindings
      .contains { $0.severity == .error && !$0.has(.deletable) && !$0.has(.memberRows) }
  }
}

extension RelatedSources {
  /// Throws if one of some paths has a conflict; only the operator can choose between two histories.
  fileprivate func requireNoConflict(among paths: [String]) throws(RepairRefusal) {
    for relative in relatives
    where relative.relation.isConflict && paths.contains(relative.source.path) {
      throw .conflict(
        relative.rivalPath ?? own.path,
        relative.source.path,
        relative.relation.evidence
      )
    }
  }
}

extension RepairPlan {
  /// Puts the mending of the log before all other steps.
  fileprivate mutating func add(_ mending: StraySegments) {
    guard !mending.paths.isEmpty else { return }
    mendedPaths = Set(mending.changes.substitutes.keys)
    let step = RepairStep.mendLog(from: mending.paths)
    switch verdict {
    case .sound: verdict = .repair([step], RepairPromise(report))
    case .repair(let steps, let promise): verdict = .repair([step] + steps, promise)
    case .refused: break
    }
  }

}

extension FileSystem {
  /// Verifies a directory, and compares its rows with its log, applied to a backup if there is one.
  ///
  /// - Returns: The report, and the replay if the log can give the whole database.
  func verify(
    _ path: String,
    walDirectory: String? = nil,
    from backup: BaseBackup? = nil,
    keepingFacts need: FactNeed = .never,
    _ runner: some WorkRunner,
    _ progress: any ProgressSink
  ) throws -> (report: TargetReport, replay: FinishedReplay?) {
    let audit = ReplayAudit(self, runner: runner, showsContents: false, progress: progress)
    var (report, replay) = try audit.verify(path, walDirectory: walDirectory, keepingFacts: need)
    try audit.compare(&report, with: backup)
    return (report, replay)
  }
}
