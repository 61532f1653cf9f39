internal import Applying
internal import ByteCoding
internal import ClusterState
package import DataDirCheck
package import DataDirReading
package import Environment
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

/// Applies the log of a directory again and compares the result with the database.
///
/// The directory is only read. The replay uses the storage engine on files in memory. The database
/// on disk is read by the code of the checks, which shares nothing with that engine.
package struct Replayer {
  private let files: any FileSystem
  private let runner: any WorkRunner
  private let progress: any ProgressSink

  /// Creates a replayer.
  package init(
    _ files: any FileSystem,
    runner: any WorkRunner = SerialRunner(),
    progress: any ProgressSink = SilentProgress()
  ) {
    self.files = files
    self.runner = runner
    self.progress = progress
  }

  /// Replays the WAL of a verified directory up to the database's consistent index.
  ///
  /// The directory does not say which patch releases wrote the database, or with which flags. Where
  /// that decides the outcome of an entry, the replay follows the database: see `OutcomeSearch`.
  ///
  /// - Parameters:
  ///   - verified: The parts of the directory.
  ///   - path: Path of the directory, for errors.
  ///   - showsContents: Whether the report has the contents of rows that differ, which may take
  ///     another replay.
  ///   - early: What was done while the check read the log; nil for nothing.
  /// - Returns: The comparison, and the replay if it can proceed from there.
  /// - Throws: ``ReplayError`` or `FileError`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows
  package func replay(
    _ verified: DirectoryParts,
    path: String,
    showsContents: Bool = true,
    _ early: EarlyReplay? = nil
  ) throws -> (report: ReplayReport, replay: FinishedReplay?) {
    do {
      return try attempt(verified, path: path, showsContents: showsContents, early)
    } catch is UnexpectedEntries {
      var parts = verified
      parts.wal = nil
      return try attempt(parts, path: path, showsContents: showsContents, nil)
    }
  }

  private func attempt(
    _ verified: DirectoryParts,
    path: String,
    showsContents: Bool,
    _ early: EarlyReplay?
  ) throws -> (report: ReplayReport, replay: FinishedReplay?) {
    let layout = verified.layout
    let log = try openLog(layout, path: path)
    let survey = try log.survey(checked: verified.wal, progress: progress)
    let stored = try layout.database?.database(in: files).database
    let search = BaseSearch(files: files, layout: layout, survey: survey)
    var context = try ReplayContext(
      path: path,
      log,
      search,
      stored: stored,
      runner: runner,
      progress: progress
    )
    context.verified = verified
    context.showsContents = showsContents
    let dropped = try context.followDroppedEntries()
    if case .database = context.base, let database = stored {
      var report = try context.replayLater(than: database, early)
      report.droppedIndex = dropped
      return (report, nil)
    }
    var replay = try context.replayFollowingDatabase(early)
    if let untraced = replay.report.untraced, let database = stored {
      // No difference from this replay is a proof, but a row that no entry writes still is.
      try replay.giveUpRun()
      var report = try context.replayLater(than: database)
      report.untraced = untraced
      return (report, nil)
    }
    var report = replay.report
    report.droppedIndex = dropped
    report.differences = try context.differences(of: &replay)
    return (report, replay)
  }

  /// Replays the WAL of a verified directory on a backup, and compares the result with its database.
  ///
  /// - Parameters:
  ///   - verified: The parts of the directory.
  ///   - backup: The database to begin with.
  ///   - index: The last entry that the backup has applied.
  ///   - assumptions: The outcomes of the entries in doubt; nil to search for those that fit.
  /// - Returns: The comparison; nil if the WAL does not lead from the one to the other, or if too
  ///   many outcomes are in doubt.
  /// - Throws: `FileError` if a file cannot be read.
  func replay(
    _ verified: DirectoryParts,
    on backup: DataDirLayout.Part,
    after index: UInt64,
    _ assumptions: Assumptions? = nil
  ) throws -> ReplayReport? {
    let layout = verified.layout
    do {
      let log = try openLog(layout, path: layout.path)
      let survey = try log.survey(checked: verified.wal, progress: progress)
      guard let stored = try layout.database?.database(in: files).database,
        survey.baseIndex <= index, index < stored.consistentIndex,
        stored.consistentIndex <= survey.lastIndex
      else { return nil }
      var search = BaseSearch(files: files, layout: layout, survey: survey)
      search.backup = .backup(backup, index: index)
      var context = try ReplayContext(
        path: layout.path,
        log,
        search,
        stored: stored,
        runner: runner,
        progress: progress
      )
      (context.verified, context.knownAssumptions) = (verified, assumptions)
      try context.followDroppedEntries()
      let report = try context.replayFollowingDatabase().report
      return report.untraced == nil && !report.isStopped ? report : nil
    } catch let error where error is ReplayError || error is UnexpectedEntries {
      return nil
    }
  }

  /// Returns a provisional context, based on the first records of the WAL.
  ///
  /// - Returns: The context; nil without a log or a database.
  /// - Throws: ``ReplayError`` or `FileError`.
  func earlyContext(_ layout: DataDirLayout) throws -> ReplayContext? {
    let log = try openLog(layout, path: layout.path)
    guard let survey = try log.opening(),
      let stored = try layout.database?.database(in: files).database
    else { return nil }
    return ReplayContext(
      path: layout.path,
      log: log,
      survey: survey,
      stored: stored,
      base: .nothing,
      snapshot: nil,
      files: files,
      runner: runner,
      progress: progress
    )
  }

  /// Prepares to make the database of a directory anew from its log.
  ///
  /// The log is applied once, to tell what the new database will hold, unless the check of the
  /// directory has done that already. If that replay was given up, it still tells the outcomes
  /// of the entries in doubt.
  ///
  /// - Parameters:
  ///   - layout: The parts of the directory; its database may be damaged or missing.
  ///   - path: Path of the directory, for errors.
  ///   - wal: The report on its WAL; nil if there is none.
  ///   - replay: The replay that was part of the check; nil if there was none.
  ///   - flags: Decide the outcomes that no database shows.
  ///   - endsAtHole: Whether to take the entries before the first hole in the log. A server skips
  ///     them if a snapshot follows the hole.
  /// - Returns: The rebuild, which ends with the last entry that is known to be committed.
  /// - Throws: ``ReplayError`` if the log has not every entry since the first one, or since a
  ///   database that was received as a snapshot; `FileError`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows
  package func rebuild(
    _ layout: DataDirLayout,
    path: String,
    checked wal: WALReport? = nil,
    continuing replay: FinishedReplay? = nil,
    flags: ApplyFlags = ApplyFlags(),
    endsAtHole: Bool = false
  ) throws -> DatabaseRebuild {
    if let rebuild = try replay?.rebuild() { return rebuild }
    let log = try openLog(layout, path: path)
    var survey = try log.survey(checked: wal, progress: progress)
    if endsAtHole { survey = survey.runs.first ?? survey }
    let stored = try layout.database?.database(in: files).database
    let search = BaseSearch(files: files, layout: layout, survey: survey, usesOwnDatabase: false)
    var context = try ReplayContext(
      path: path,
      log,
      search,
      stored: stored,
      runner: runner,
      progress: progress
    )
    context.lastIndex = max(survey.commit, min(stored?.consistentIndex ?? 0, survey.lastIndex))
    if stored == nil { context.flags = flags }
    try context.followDroppedEntries()
    context.knownAssumptions = replay?.assumptions.withoutDroppedRanges
    var found = try context.replayFollowingDatabase()
    if !found.report.refusedWrites.isEmpty {
      // The client was told that these transactions have failed.
      try found.giveUpRun()
      found = try context.replay(found.assumptions.withoutDroppedRanges)
    }
    return try DatabaseRebuild(found)
  }

  /// Opens the log; throws if it has no segment, or is too large to replay.
  private func openLog(_ layout: DataDirLayout, path: String) throws -> EntryLog {
    guard let part = layout.wal else { throw ReplayError.noLog(path: path) }
    do {
      let directory = try WALDirectory(fileSystem: files, path: part.path)
      guard !directory.segments.isEmpty else { throw ReplayError.noLog(path: part.path) }
      guard EntryPlace.canHold(directory) else { throw ReplayError.logTooLarge(path: part.path) }
      return EntryLog(directory, in: files)
    } catch FileError.notFound {
      throw ReplayError.noLog(path: part.path)
    }
  }
}
