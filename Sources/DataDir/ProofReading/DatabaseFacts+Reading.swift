package import DataDirCheck
internal import DataDirReading
package import Findings
internal import Histories
package import RepairProof
internal import SchemaFormat
internal import WALStore

// What `verify` has found can only take evidence away: an error that is not known here to be
// confined to some pages, rows or one bucket counts against the whole database.
extension DatabaseFacts {
  /// Errors after which the rest of the tree is as good as before.
  private static let ofSingleRows: [Problem] = [
    .rowChanged, .rowChangedSinceDigest, .rowDecode, .revisionKeyFormat, .modRevision,
    .changeNumbers,
  ]
  /// Errors that say that rows are missing or too many, and not which.
  private static let ofUnknownRows: [Problem] = [
    .rowLost, .rowUnmade, .tornCopy, .indexMissing, .indexMalformed,
  ]
  /// Errors that say nothing against the state in the file.
  private static let ofOtherThings: [Problem] = [
    .databaseBehindSnapshot, .indexTerm, .termLeftover, .storageVersion, .clusterMalformed,
    .downgradeActive,
  ]

  /// Reads the database of a path that was verified; nil if nothing of it can be read.
  init?(_ source: SourceReader) throws {
    guard let report = source.report, let path = source.layout.database?.path else { return nil }
    let (found, backend, damage) = (try source.rows(), report.parts?.backend, source.damage)
    guard backend != nil || source.consistentIndex != nil || !found.rows.isEmpty else { return nil }
    self.init(path: path)
    (rows, revision) = (RowList(found.rows), try source.revision())
    index = source.consistentIndex.map { min($0, WALReport.indexBound) }
    let isOfOldRelease =
      report.release == .v3_4 || report.findings.contains { $0.problem == .termLeftover }
    term = isOfOldRelease ? nil : source.term
    compaction = (source.compactRevision, source.finishedCompactRevision)
    let faults = report.findings.filter { $0.severity == .error && $0.problem.layer == .bolt }
    isReadable =
      backend?.isWhole == true || !faults.isEmpty && faults.allSatisfy { $0.problem == .orphanRows }
    let isAhead = index ?? 0 > report.parts?.wal?.lastValidIndex ?? .max
    let isRestored = report.parts?.wal?.isRestored == true || isAfterRestore
    let hasLostPage =
      report.findings.contains { $0.problem == .metaStale }
      || isAhead && !isRestored && backend?.hasLaterRoot == true
    let mayBeMixed = hasLostPage && report.parts?.wal.map(mayHideOldPage) == true
    isWhole = backend?.isWhole == true && !mayBeMixed && !damage.isDamaged && !damage.hasWrongRows
    hasLostWrites = damage.isMixed || damage.mayBeUnwritten
    mayHaveOldLeaf = damage.mayBeUnwritten && report.parts?.wal.map(replaysCompaction) == false
    spans = damage.isMixed || mayBeMixed ? [] : found.shown
    neighbors = Self.joined(found.shown + found.spans.map(\.range))
    for bucket in EtcdBucket.allCases where bucket != .key {
      let (pairs, isWholeBucket) = try source.pairs(of: bucket)
      buckets[bucket] = pairs
      if !isWholeBucket, !isWhole || source.isFar { damagedBuckets.insert(bucket) }
    }
    if report.parts?.logsMembers(at: index ?? 0) == true { damagedBuckets.remove(.members) }
    hasMembersOfLog = !report.findings.contains { $0.has(.memberRows) }
    for finding in report.rootFindings { note(finding) }
    // At a restart, etcd may have applied entries to a well-formed tree that lacked these rows.
    let starts = report.parts?.wal?.termRuns.filter { $0.term > 1 }.dropFirst() ?? []
    let lacksRows = !faults.isEmpty || report.findings.contains { $0.problem == .missingRevisions }
    if isReadable, lacksRows, !damage.onlyShowsLaterWrites,
      starts.contains(where: { $0.firstIndex <= index ?? 0 })
    {
      contradiction = contradiction ?? .writeLost
    }
    changedRows = rows(with: .rowChangedSinceDigest, .error, in: report)
    zeroedRows = rows(with: .valueZeroed, .warning, in: report)
    // A summary of many zeroed values names only one row, so it puts all rows in doubt.
    warning =
      report.findings.first { $0.doubtsRows && ($0.problem != .valueZeroed || $0.count > 1) }?
      .problem
    if report.findings.contains(where: { $0.problem == .databaseRestored }) {
      contradiction = .databaseRestored
    }
    // The free pages of a backup were copied while its member went on writing.
    guard report.kind != .backup, let backend else { return }
    (freeRoots, looseRevision) = (
      try marks(among: backend.freeRoots, of: source), try LooseRevisions(source).all().max() ?? 0
    )
    guard !damage.isDamaged else { return }
    laterRows = RowList(try source.rows(on: backend.newerOrphans.map(\.page)))
      .keeping { [revision] in $0.sum.main > revision }.inOrder { $0.revision < $1.revision }
  }

  /// Returns the rows of the tree that have some finding.
  private func rows(with problem: Problem, _ severity: Severity, in report: TargetReport) -> RowList
  {
    let found = report.findings.filter { $0.problem == problem && $0.severity == severity }
    let revisions = Set(found.compactMap(\.place.revision?.key?.revision))
    return revisions.isEmpty ? [] : rows.keeping { $0.isReached && revisions.contains($0.revision) }
  }

  /// Returns the free root pages that are marks.
  ///
  /// In a restored member, one may be the backup's; it is not if it has a row that this WAL has
  /// written.
  private func marks(among roots: [RootMarks], of source: SourceReader) throws -> [RootMarks] {
    let log = try source.log()
    guard log.restoreIndex != nil || isAfterRestore else { return roots }
    let last = rows.last { $0.isReached && $0.isPut }
    let isWritten = log.writes.contains { $0.content == last?.content }
    return roots.filter { $0.hasPresentRows && isWritten || $0.isBeyondEnd && $0.term == term }
  }

  /// Whether a WAL cannot show an old page, on a disk that is known to have lost writes.
  ///
  /// It ends before the database. Or it cannot be replayed, and a compaction explains any gap.
  private func mayHideOldPage(_ wal: WALReport) -> Bool {
    index ?? 0 > wal.lastValidIndex || compaction.scheduled > 0 && !wal.beginsWithoutDatabase
  }

  /// Whether a replay of a WAL checks all compacted rows; true if nothing was compacted.
  private func replaysCompaction(_ wal: WALReport) -> Bool {
    compaction.scheduled == 0
      || wal.beginsWithoutDatabase
        && wal.compactions.contains { $0.revision == compaction.scheduled }
  }

  /// Marks the pages as possibly from different commits, unless the WAL rules that out.
  package mutating func noteLostWrites(beside wal: WALReport) {
    if mayHideOldPage(wal) { (isWhole, spans) = (false, []) }
  }

  /// Takes away what a finding about this database speaks against.
  mutating func note(_ finding: Finding) {
    let isOfDatabase = finding.concernsDatabase || finding.problem == .backupDigest
    guard finding.severity == .error, isOfDatabase, !finding.isOne(of: Self.ofOtherThings) else {
      return
    }
    // etcd may have skipped entries, as it does on a database that was copied under its WAL.
    if finding.problem == .writeLost {
      (isWhole, spans, contradiction) = (false, [], contradiction ?? .writeLost)
    }
    if let bucket = finding.place.bucket.flatMap(EtcdBucket.init), bucket != .key, bucket != .meta {
      if finding.problem.layer != .bolt { damagedBuckets.insert(bucket) }
      if finding.has(.foundByReplay) { refutedBuckets.insert(bucket) }
      return
    }
    isWhole = false
    if finding.problem.layer == .bolt { return }
    // A finding that stands for many rows names only the first.
    if finding.isOne(of: Self.ofSingleRows), finding.count == 1 { return }
    let isOfRows =
      finding.isOne(of: Self.ofUnknownRows)
      || finding.problem.layer == .mvcc && !finding.has(.rowsBeyondLog)
    if isOfRows { spans = [] } else { contradiction = contradiction ?? finding.problem }
  }

  private static func joined(_ spans: [ClosedRange<Revision>]) -> [ClosedRange<Revision>] {
    spans.sorted { $0.lowerBound < $1.lowerBound }.reduce(into: []) { all, next in
      guard let last = all.last, next.lowerBound <= last.upperBound else { return all.append(next) }
      all[all.count - 1] = last.lowerBound...max(last.upperBound, next.upperBound)
    }
  }
}

extension Finding {
  /// Whether this finding is a warning that rows may be wrong or missing.
  package var doubtsRows: Bool {
    severity == .warning && (problem.layer == .mvcc || problem == .outcomesUnknown)
  }
}
