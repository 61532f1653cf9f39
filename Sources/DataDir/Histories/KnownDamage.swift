internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// What `verify` has found wrong with a database.
package struct KnownDamage: Equatable, Sendable {
  /// Whether it has an error in its pages or rows.
  package private(set) var isDamaged = false
  /// Whether it was not verified.
  private(set) var isUnknown = false
  /// Whether its tree is sound, and only free pages show writes beyond the end of the log.
  package private(set) var onlyShowsLaterWrites = false
  /// Whether the last meta page leads to no root, so that only an older one can be followed.
  private(set) var isRootLost = false
  /// Whether the tree may be an old one, so that it does not show where the rows begin and end.
  private(set) var hidesEnds = false
  /// Whether it has pages of other commits, so that a leaf without an error may be an old one.
  package private(set) var isMixed = false
  /// Whether a well-formed leaf is known to be an old one, which the commit before may have, too.
  package private(set) var hasOldLeaf = false
  /// Whether the disk has lost the last writes of the WAL, and so perhaps some of the database.
  package private(set) var mayBeUnwritten = false
  /// Whether its rows as a whole are not what the log beside it makes.
  package private(set) var contradictsLog = false
  /// Whether it is proven to have another history than the log: other rows, or more revisions.
  package private(set) var hasOtherHistory = false
  /// Whether etcd has made it from the log of a restore alone, so that its revisions mean nothing.
  package private(set) var lacksRestoredData = false
  /// The entry at which a restore began the log, if the database is from before it; otherwise nil.
  package private(set) var skippedRestore: UInt64?
  /// Whether it has no error in itself, and no sign of a write that the disk has lost.
  package private(set) var hasWholeTree = false
  /// The first WAL index with a higher term than the database; nil if above the consistent index.
  ///
  /// Terms never fall, so etcd was started on a truncated WAL, and has skipped the new entries.
  package private(set) var firstSkippedIndex: UInt64?
  /// Whether a tool has put pairs among the rows, which hide none of them.
  private(set) var hasStrays = false
  /// Rows that are wrong in themselves.
  private(set) var revisions: Set<Revision> = []
  /// Whether `verify` has found any row to be wrong.
  package var hasWrongRows: Bool { !revisions.isEmpty }
  private var hasDatabaseError = false
  /// The compact revision of a database without damage that no replay has checked; otherwise nil.
  private(set) var uncheckedCompactRevision: Int64?
  /// After a lost write, a missing revision above this one is not blamed on a pending compaction.
  private(set) var gaplessAfter = Int64.max
  /// The highest consistent index that is not suspect.
  ///
  /// Indexes begin again after a restore, and free pages still have the roots of the old cluster.
  private(set) var trustedIndexMax = UInt64.max
  /// The lower compaction mark if the other one is damaged.
  package private(set) var compactRevisionMax = Int64.max

  /// Signs of a page that lies in the place of another.
  private static let misplaced: [Problem] = [
    .keyOrder, .keyBounds, .freeAndReachable, .doubleReference, .cycle,
  ]

  /// Signs of a row that is wrong in itself.
  private static let wrongRow: [Problem] = [
    .changeNumbers, .rowChain, .rowChanged, .rowUnmade, .indexRebuild, .rowChangedSinceDigest,
  ]

  /// Knows of nothing.
  package init() { isUnknown = true }

  /// Sorts the findings of a report.
  init(_ report: TargetReport) {
    let backend = report.parts?.backend
    let errors = report.findings.filter { $0.severity == .error && !$0.has(.deletable) }
    let ofRows = errors.filter { finding in
      [.bolt, .mvcc].contains(finding.problem.layer) && !finding.has(.rowsBeyondLog)
        || finding.isOne(of: [.tornCopy, .indexMissing, .rowLost, .rowChangedSinceDigest])
        || finding.problem == .unreadableSectors && finding.place.file?.hasSuffix(".wal") != true
    }
    let meta = Array(EtcdBucket.meta.rawValue.utf8)
    // An old root page in the place of another looks like stray buckets, and an old leaf in the
    // place of a root like a database with few rows.
    let hasStrayRoot =
      backend?.nestedBuckets.contains { $0.name == meta } == true
      || backend?.isRootALeafOfRows == true
      || report.findings.contains { $0.problem == .uncommittedRows && $0.severity == .warning }
    let hasStrayLeaf = errors.contains {
      $0.isOne(of: [.leaseMalformed, .authMalformed])
        || $0.problem == .authReference && $0.place.key?.bytes == Array(AuthKey.rootName.utf8)
    }
    isDamaged = !ofRows.isEmpty || hasStrayRoot || hasStrayLeaf
    hasStrays = !isDamaged && report.findings.contains { $0.has(.deletable) }
    let compacted = backend?.scheduledCompactRevision ?? 0
    let showsLaterWrites = { (finding: Finding) in
      finding.problem == .orphanRows && finding.place.page == backend?.newerOrphans.first?.page
        && finding.place.index == nil
        && backend?.lastRowRevision ?? 0 > compacted
        && report.parts?.wal?.term(at: backend?.consistentIndex ?? 0) != nil
    }
    // The rows after a lost page do not fit those before it either; that is no sign of an old leaf.
    let causes = report.groups.flatMap(\.causes).filter { $0.severity == .error }
    let ends: [Problem] = [.orphanRows, .revisionBelowLog, .lastWritesMissing, .tornCopy]
    hidesEnds =
      hasStrayRoot
      || ofRows.contains {
        $0.isOne(of: ends) && !showsLaterWrites($0) && !$0.isCopyOfLostRow(causes)
      }
    isRootLost = isDamaged && backend?.consistentIndex == nil
    isMixed =
      hidesEnds || isRootLost || causes.contains { $0.problem == .rowChain }
      || errors.contains { $0.isOne(of: Self.misplaced + [.writeLost]) }
    isDamaged = isDamaged || isMixed
    hasOldLeaf = errors.contains { $0.problem == .writeLost }
    onlyShowsLaterWrites =
      isDamaged && !hasStrayRoot && errors.filter(\.concernsDatabase).allSatisfy(showsLaterWrites)
      && ofRows.allSatisfy(showsLaterWrites) && !hasStrayLeaf
    contradictsLog = errors.contains {
      $0.has(.rowsBeyondLog)
        || $0.isOne(of: [
          .writesSkipped, .databaseForeign, .databaseUnrestored, .receivedDatabaseUnused,
        ])
    }
    if errors.contains(where: { $0.problem == .databaseUnrestored }) {
      skippedRestore = report.parts?.wal?.restorePoint
    } else {
      noteLostWrites(in: report, hasErrors: !errors.isEmpty)
    }
    hasDatabaseError = errors.contains(where: \.concernsDatabase)
    lacksRestoredData = errors.contains { $0.problem == .restoredDataMissing }
    hasWholeTree = report.hasWholeTree
    hasOtherHistory = report.hasOtherHistory
    firstSkippedIndex = hasWholeTree ? report.firstSkippedIndex : nil
    if let wal = report.parts?.wal, wal.isRestored { trustedIndexMax = wal.lastKnownIndex }
    if errors.contains(where: { $0.problem == .compactionBeyondRows }) {
      compactRevisionMax = min(compacted, backend?.finishedCompactRevision ?? 0)
    }
    revisions = Set(
      causes.filter { $0.isOne(of: Self.wrongRow) }.compactMap(\.place.revision?.key?.revision)
    )
  }

  /// Notes the signs of writes that the disk has lost, in a tree that looks whole.
  private mutating func noteLostWrites(in report: TargetReport, hasErrors: Bool) {
    let backend = report.parts?.backend
    let compacted = backend?.scheduledCompactRevision ?? 0
    let isApart =
      report.logEnd == .lost
      || report.findings.contains { $0.isOne(of: [.databaseBehindSnapshot, .metaStale]) }
    mayBeUnwritten = report.logEnd == .lost
    // A file that was only rolled back has no pages of later commits.
    if report.findings.contains(where: { $0.problem == .databaseBehindSnapshot }),
      backend?.hasLaterRoot == true
    {
      noteOldLeaf()
    }
    let hasLeftover = report.findings.contains { $0.problem == .compactionRest }
    let startsLate = report.findings.contains {
      $0.problem == .keyBounds && $0.severity == .warning
    }
    if hasLeftover && hasErrors || startsLate && !isDamaged { noteOldLeaf() }
    if report.findings.contains(where: { $0.problem == .metaStale }) {
      gaplessAfter = backend?.finishedCompactRevision ?? 0
    }
    if isApart, !isDamaged, compacted > 0 { uncheckedCompactRevision = compacted }
  }

  /// Writes what a report does not show.
  func pack(into packer: inout Packer) {
    packer.flags(
      isDamaged,
      onlyShowsLaterWrites,
      isRootLost,
      hidesEnds,
      isMixed,
      hasOldLeaf,
      hasStrays
    )
  }

  /// Reads that back.
  mutating func unpack(from bytes: inout PackedBytes) throws(PackedBytes.Fault) {
    let flags = try bytes.flags()
    (isDamaged, onlyShowsLaterWrites, isRootLost, hidesEnds) = (
      flags[0], flags[1], flags[2], flags[3]
    )
    (isMixed, hasOldLeaf, hasStrays) = (flags[4], flags[5], flags[6])
  }

  /// Notes that the tree has a well-formed leaf of an earlier commit.
  mutating func noteOldLeaf() {
    (isDamaged, isMixed, hidesEnds, hasOldLeaf) = (true, true, true, true)
  }
}

extension Finding {
  /// Whether it reports a row on a free page only because the row in the tree is damaged.
  fileprivate func isCopyOfLostRow(_ causes: [Finding]) -> Bool {
    problem == .orphanRows && place.revision != nil
      && !causes.contains { $0.problem == problem && $0.place == place }
  }
}

extension TargetReport {
  /// Whether the database is proven to have another history than the WAL.
  package var hasOtherHistory: Bool {
    let errors = findings.filter { $0.severity == .error }
    // A compaction removes the rows of entries that the WAL has lost, but not their revisions.
    let hasSurplus =
      errors.contains { $0.isOne(of: [.revisionAboveLog, .surplusRevisions]) } && hasWholeTree
      && !mayHideDroppedEntry
      && !findings.contains { $0.isOne(of: [.indexBehindRows, .termLeftover, .databaseRestored]) }
    return hasSurplus || errors.contains { $0.isOne(of: [.rowsUnlogged, .restoredDataMissing]) }
  }

  /// Whether damage in the WAL may hide an applied entry that `--force-new-cluster` has replaced.
  private var mayHideDroppedEntry: Bool {
    guard let wal = parts?.wal, let end = wal.soundPart?.lastIndex else { return false }
    return wal.keptEntries.contains { $0.index == end &+ 1 && $0.payload.kind == .confChange }
  }

  fileprivate var firstSkippedIndex: UInt64? {
    guard let runs = parts?.wal?.termRuns, let term = parts?.backend?.term,
      runs.contains(where: { $0.term == term }),
      let first = runs.first(where: { $0.term > term })?.firstIndex
    else { return nil }
    return first <= parts?.backend?.consistentIndex ?? 0 ? first : nil
  }

  /// Whether a free root page and a snapshot file both show commits after the end of the WAL.
  ///
  /// The root in use is then an old one, and later commits may have used its pages again.
  private var hasOutdatedRoot: Bool {
    parts?.backend?.hasLaterRoot == true
      && [Problem.commitBeyondLog, .snapshotAhead].allSatisfy(findings.map(\.problem).contains)
  }

  fileprivate var hasWholeTree: Bool {
    let ofLog: [Problem] = [.revisionAboveLog, .revisionBelowLog, .lastWritesMissing, .tornCopy]
    return parts?.backend?.isWhole == true && parts?.backend?.consistentIndex != nil
      && !hasOutdatedRoot
      && !findings.contains { finding in
        finding.isOne(of: [.metaStale, .keyBounds, .compactionRest])
          || finding.severity == .error && [.bolt, .mvcc].contains(finding.problem.layer)
            && !finding.isOne(of: ofLog) && !finding.has(.deletable)
      }
  }
}
