internal import ByteCoding
internal import DataDirAdvice
package import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
internal import Findings
package import Histories
internal import SchemaFormat

/// All checks of a directory, and whether its rows match the entries of its log.
package struct ReplayAudit<Runner: WorkRunner> {
  private let verifier: Verifier<Runner>
  let replayer: Replayer
  private let runner: Runner
  private let showsContents: Bool
  let files: any FileSystem
  let progress: any ProgressSink

  /// Creates the audit.
  ///
  /// - Parameters:
  ///   - files: File system of the directories.
  ///   - runner: Runs the reading, on as many threads as it has.
  ///   - showsContents: Whether the findings have the contents of rows that differ, which may take
  ///     another replay.
  ///   - progress: Receives the number of bytes read.
  package init(
    _ files: any FileSystem,
    runner: Runner = SerialRunner(),
    showsContents: Bool = true,
    progress: any ProgressSink = SilentProgress()
  ) {
    (self.showsContents, self.files, self.progress) = (showsContents, files, progress)
    self.runner = runner
    verifier = Verifier(files, runner: runner, progress: progress)
    replayer = Replayer(files, runner: runner, progress: progress)
  }

  /// Verifies a directory, and compares its rows with its log, as far as the log reaches.
  ///
  /// - Parameters:
  ///   - path: A data directory, a part of one, a database or a backup.
  ///   - walDirectory: Directory of the log if the server runs with `--wal-dir`.
  ///   - need: When the hashes of rows and entries are handed on with the report.
  /// - Returns: The report, and the replay with which a repair can continue; nil if the log cannot
  ///   give the whole database.
  /// - Throws: `FileError` if a file cannot be read, or `NotEtcd`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows
  package func verify(
    _ path: String,
    walDirectory: String? = nil,
    keepingFacts need: FactNeed = .never
  ) throws -> (report: TargetReport, replay: FinishedReplay?) {
    let early = EarlyReplay(replayer)
    var report = try verifier.verify(
      path,
      walDirectory: walDirectory,
      follower: early,
      keepingFacts: need
    )
    var replay = try run(on: &report, early)
    Truncation.explainDifferences(in: &report)
    if let parts = report.parts, parts.wal?.skippedIndexes != nil {
      report.start = TargetReport.forecasts(
        parts,
        report.findings,
        writer: report.facts.forecastVersion
      )
    }
    if report.verdict == .errors { try replay?.keepOnlyRebuild() }
    // They are only for the replay, and large.
    report.parts?.rowSums = []
    return (report, replay)
  }

  /// Splits a source into its WAL and its database if they have different histories.
  ///
  /// Without the split, a matching WAL would make us trust the rows of a foreign database.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func parts(of whole: SourceReader, beside own: SourceReader) throws -> [SourceReader] {

    // Do not split if both members have such rows: the whole cluster may be serving them.
    guard !whole.isFar, !(whole.damage.hasOtherHistory && own.damage.hasOtherHistory),
      try EarlierRestore(whole).hasForeignDatabase() || whole.damage.lacksRestoredData
        || whole.damage.hasOtherHistory && own.report?.verdict != .errors,
      let log = whole.layout.wal?.path, let database = whole.layout.database?.path
    else { return [whole] }
    return try parts(at: [log, database], of: whole)
  }

  private func parts(at paths: [String], of whole: SourceReader) throws -> [SourceReader] {
    try paths.compactMap { path in
      var part = try verify(path).report
      part.facts.memberID = whole.report?.facts.memberID
      return try SourceReader(part, on: files, runner: whole.runner, progress: progress)
    }
  }

  /// Opens the rows and entries of a path that was verified.
  func reader(of report: TargetReport) throws -> SourceReader? {
    try SourceReader(report, on: files, runner: runner, progress: progress)
  }

  private func run(on report: inout TargetReport, _ early: EarlyReplay) throws -> FinishedReplay? {
    if let finding = report.parts?.findingOfUnappliedDrop { report.addReplayed([finding]) }
    guard let parts = report.parts, parts.wal?.segments.isEmpty == false else { return nil }
    guard !report.findings.contains(where: { $0.problem == .entryUnread }) else {
      report.unproven.removeAll { $0 == TargetReport.unreplayed }
      report.addUnproven("whether the rows match the WAL: an entry cannot be read (C2)")
      return nil
    }
    guard parts.backend != nil else {
      if case .unreadable = parts.database {
        report.addReplayed(try otherHistory(of: report).findings)
      }
      return nil
    }
    report.addReplayed(try findingsOfFreePages(report))
    let isLogDamaged = report.findings.contains {
      $0.problem.layer == .wal && $0.severity > .notice
    }
    var replay: ReplayReport
    let finished: FinishedReplay?
    do {
      (replay, finished) = try replayer.replay(
        parts,
        path: report.path,
        // The entry of a difference tells where the WAL was cut, and whether it is committed.
        showsContents: showsContents || isLogDamaged || report.logEnd?.isTruncated == true,
        early
      )
    } catch let error as ReplayError {
      report.unproven.removeAll { $0 == TargetReport.unreplayed }
      report.addUnproven("whether the rows match the WAL: \(error.reason) (C2)")
      if report.verdict == .errors { report.addReplayed(try otherHistory(of: report).findings) }
      return nil
    }
    report.unproven.removeAll { $0 == TargetReport.unreplayed }
    report.parts?.hasRareOutcomes = finished?.assumptions ?? Assumptions() != Assumptions()
    var found = replay.findings(in: parts.layout.database?.name)
    // An uncommitted entry may have been overwritten in the damaged part of the WAL.
    let commit = parts.wal?.hardState?.commit ?? 0
    if isLogDamaged {
      found.removeAll { $0.problem == .rowChanged && $0.place.index ?? .max > commit }
    }
    if replay.hasUnmadeTail, found.isEmpty { found = try findingsOfLaterRows(report) }
    report.addReplayed(try findingsOfHistory(report, replay, beside: found))
    report.addReplayed(try findingsOfEmptyStart(report))
    if let index = replay.droppedIndex {
      report.addReplayed([parts.findingOfAppliedDrop(at: index)])
    }
    if let text = replay.unprovenText { report.addUnproven(text) }
    if replay.rows.proven > 0 { report.summaries.append((.cross, replay.provenText)) }
    return finished
  }

  /// Adds what the differences from the log say about the database as a whole.
  private func findingsOfHistory(
    _ report: TargetReport,
    _ replay: ReplayReport,
    beside found: [Finding]
  )
    throws -> [Finding]
  {
    let hasError = (report.findings + found).contains { $0.severity == .error }
    // M10 also fails if the database has extra rows whose WAL entries were lost.
    let mayHaveSurplus = report.findings.contains { $0.problem == .lastWritesMissing }
    let isSuspect =
      hasError
      ? replay.mayShowOtherHistory || mayHaveSurplus
      : replay.rows.proven == 0 && replay.hasUntracedEnd
    let other = isSuspect ? try otherHistory(of: report, replay) : (proof: nil, findings: [])
    // Only comparisons tell a foreign database from a copied backup, or from refused puts.
    if other.proof == .comparedRevisions { return other.findings + found }
    // A copied backup explains all differences from the WAL, so report only that.
    if let copied = try findingOfUnrestored(report, beside: found) { return [copied] }
    return (hasError ? other.findings : []) + found
  }

  /// C2: the database and the WAL have one history.
  private func otherHistory(of report: TargetReport, _ replay: ReplayReport? = nil) throws
    -> (proof: Divergence.Proof?, findings: [Finding])
  {
    var known = Divergence.Replay()
    if let replay {
      if replay.logFirstIndex == nil {
        known.end = replay.provenIndex.map { ($0, replay.provenRevision) }
      }
      known.hasSurplus = replay.drift > 0
      known.unmade = Set(
        replay.differences.filter { $0.kind == .extra }.compactMap(\.revision?.revision)
      )
    }
    guard let member = try reader(of: report),
      let found = try Divergence(of: member, known)
    else { return (nil, []) }
    return (found.proof, [found.finding(in: member.layout.database?.name)])
  }

  /// C2: after a row that an entry of the log has made, all rows are from that log.
  private func findingsOfLaterRows(_ report: TargetReport) throws -> [Finding] {
    guard report.verdict != .errors,
      let rows = try reader(of: report).map(EarlierRestore.init)?
        .rowsAfterLog(),
      rows.count > 1, let first = rows.first
    else { return [] }
    return [
      Finding(
        .surplusRevisions,
        at: Place(
          file: report.parts?.backend?.file,
          bucket: EtcdBucket.key.rawValue,
          revision: .at(first.sum.at)
        ),
        observed: "\(grouped(rows.count)) rows that no entry writes, from here on",
        expected: "only rows of the WAL after those that it has made",
        consequence: "etcd applies entries of another history; the WAL may be one from before a "
          + "restore, so check --wal-dir first"
      )
    ]
  }

  /// C8: the database of a restored member has applied the entries since the restore.
  private func findingOfUnrestored(_ report: TargetReport, beside replayed: [Finding]) throws
    -> Finding?
  {
    guard let start = report.parts?.wal?.restorePoint, let backend = report.parts?.backend,
      let index = backend.consistentIndex, index > start,
      backend.hasTrailer
        || (report.findings + replayed).contains(where: {
          $0.severity == .error || $0.problem == .databaseForeign
        }),
      try reader(of: report).map(EarlierRestore.init)?
        .isOlderThanRestore(
          lacksWrites: replayed.contains { $0.problem == .writeLost }
        ) == true
    else { return nil }
    return Finding(
      .databaseUnrestored,
      at: Place(file: backend.file, bucket: EtcdBucket.meta.rawValue, index: index),
      observed: "consistent index \(index), without the writes of the entries before it",
      expected: "the database that the restore at entry \(start) has made"
    )
  }

  /// C8: reports a restored member whose database started empty, without the data of the backup.
  private func findingsOfEmptyStart(_ report: TargetReport) throws -> [Finding] {
    // An entry makes at most one revision, so most restored members need no second look.
    guard let start = report.parts?.wal?.restorePoint, let backend = report.parts?.backend,
      let index = backend.consistentIndex, index > start, backend.revision - 1 <= index - start,
      try reader(of: report).map(EarlierRestore.init)?
        .lacksRestoredData() == true
    else { return [] }
    return [
      Finding(
        .restoredDataMissing,
        at: Place(file: backend.file, bucket: EtcdBucket.key.rawValue, index: start),
        observed: "only keys and revisions that the WAL has made since the restore",
        expected: "those of the backup, too"
      )
    ]
  }

  /// B8: the entries after the consistent index have made the later rows on free pages.
  private func findingsOfFreePages(_ report: TargetReport) throws -> [Finding] {
    let errors = report.findings.filter {
      $0.severity == .error && [.bolt, .mvcc].contains($0.problem.layer)
    }
    guard let backend = report.parts?.backend, let first = backend.newerOrphans.first,
      let wal = report.parts?.wal, wal.isRestored || !backend.mayHaveRowsOfSender(wal),
      errors.allSatisfy({ $0.problem == .orphanRows }),
      let member = try reader(of: report)
    else { return [] }
    var pages = backend.newerOrphans.map(\.page)
    if backend.mayHaveRowsOfSender(wal) {
      pages = try member.pagesWrittenSinceRestore(among: pages)
    }
    let rows = try member.unexplainedRows(on: pages)
    let index = rows.compactMap(\.index).min()
    guard let last = rows.map(\.revision).max(), errors.isEmpty || index != nil else { return [] }
    let bucket = EtcdBucket.key.rawValue
    return [
      Finding(
        .orphanRows,
        at: Place(file: backend.file, page: first.page, bucket: bucket, index: index),
        observed: "rows up to revision \(last) on free pages",
        expected: "only rows that the WAL's entries after the consistent index make"
      )
    ]
  }
}
