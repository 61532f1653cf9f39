package import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// Signs in a member's files that the cluster has committed entries after the end of a history.
///
/// A member stores rows and takes snapshots only for committed entries. So these outlast its WAL, and
/// can be all that shows that the healthy-looking members were rolled back:
///
///     m1, m2    WAL     1 ... 50
///     m3        .snap              80      entries 51 to 80 were acknowledged
package struct LaterCommits: Sendable {
  /// Where a history ends: a database, and the entries that are still to be applied to it.
  package struct End {
    fileprivate let revision: Int64
    fileprivate let applied: UInt64
    fileprivate let last: UInt64
    /// The entries that continue the database.
    fileprivate let pending: EntrySequence?
    /// The sources with its entries, the most up to date first.
    fileprivate let logs: [(entries: HashedLog, report: WALReport)]

    /// Describes a database by its revision and consistent index, and the last entry in `sources`.
    ///
    /// - Throws: `FileError` if a WAL cannot be read.
    package init(
      revision: Int64,
      applied: UInt64,
      last: UInt64,
      in sources: [SourceReader],
      _ log: ClusterLog
    ) throws {
      pending = log.entries(after: applied, endingIn: sources.compactMap(\.layout.wal?.path))
      (self.revision, self.applied, self.last) = (revision, applied, max(last, applied))
      func rank(_ log: HashedLog) -> (UInt64, UInt64) {
        (log.entries.last?.term ?? 0, log.entries.last?.index ?? 0)
      }
      logs = try sources.compactMap { source in
        try source.report?.parts?.wal.map { (try source.log(), $0) }
      }.sorted { rank($0.0) > rank($1.0) }
    }

    fileprivate var restorePoint: UInt64? { logs.compactMap(\.report.restorePoint).max() }
  }

  /// The cluster has committed at least the entries up to this index.
  package let index: UInt64
  /// The rows of the later entries that the pages of the database still have, in order.
  package let rows: [HashedRow]

  /// Hashes of the keys of ``rows``.
  package var keys: Set<UInt64> { Set(rows.map(\.content.key)) }

  /// Searches the snapshot files and the pages of a member; nil if they show nothing after `end`.
  ///
  /// The caller must rule out that the member has another history. An undamaged tree is not searched:
  /// its consistent index tells how far it has come.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n* log *n*) in the rows and writes
  package init?(in member: SourceReader, after end: End) throws {
    guard let report = member.report, let parts = report.parts, end.last < WALReport.indexBound
    else { return nil }
    var marks = [Self.snapshotIndex(of: parts, hasErrors: report.verdict == .errors, end)]
    if report.verdict == .errors, try !EarlierRestore(member).hasForeignDatabase() {
      rows = try Self.rows(of: member, after: end)
      // An entry makes at most one revision.
      marks.append(end.last + UInt64(Set(rows.map(\.sum.main)).count))
      marks.append(try Self.rootIndex(of: member, end))
    } else {
      rows = []
    }
    guard let index = marks.max(), index > end.last, try !Self.isFromBeforeRestore(member, end)
    else { return nil }
    self.index = index
  }

  /// Whether the files may be those of the cluster before a restore, whose indexes are of another log.
  private static func isFromBeforeRestore(_ member: SourceReader, _ end: End) throws -> Bool {
    let parts = member.report?.parts
    guard parts?.wal?.metadata == nil else { return false }
    let ids = end.logs.compactMap(\.report.metadata?.nodeID)
    let states = (parts?.snap?.candidates ?? []).compactMap(\.metadata?.confState)
    let listed = Set(states.flatMap { $0.voters + $0.learners })
    if !ids.isEmpty, !listed.isEmpty, listed.isDisjoint(with: ids) { return true }
    if try member.isSound(), member.consistentIndex ?? 0 > end.last,
      try member.revision() < end.revision
    {
      return true
    }
    guard end.restorePoint != nil, case let rows = try member.rows().rows, !rows.isEmpty else {
      return false
    }
    let written = Set(end.logs.flatMap(\.entries.writes).map(\.content))
    return !rows.contains { !$0.isTombstone && written.contains($0.content) }
  }

  /// Returns the index of the newest snapshot file; 0 if it may be left from an earlier cluster.
  private static func snapshotIndex(of parts: DirectoryParts, hasErrors: Bool, _ end: End) -> UInt64
  {
    let index = parts.snap?.lastUsedIndex ?? 0
    guard index > end.last else { return 0 }
    let term = parts.snap?.candidates.compactMap(\.metadata).first { $0.index == index }?.term
    // Terms never fall along a log.
    guard term ?? .max >= end.logs.flatMap(\.report.commits).map(\.term).max() ?? 0 else {
      return 0
    }
    let isNear = end.restorePoint == nil && index - end.last < SnapReport.usualDistanceBound
    return hasErrors && parts.wal?.isWhole != true || isNear ? index : 0
  }

  /// Returns the consistent index of a root page that is unreachable or has lost its rows; else 0.
  private static func rootIndex(of member: SourceReader, _ end: End) throws -> UInt64 {
    // After a restore, free pages may still have consistent indexes of the old cluster.
    guard end.restorePoint == nil, end.revision - 1 <= end.applied else { return 0 }
    let backend = member.report?.parts?.backend
    let free = end.logs.first.flatMap { backend?.laterIndex(than: $0.report) }
    let isBare =
      try backend?.consistentIndex == nil || backend?.isWhole == false && member.rows().rows.isEmpty
    let index = max(free ?? 0, isBare ? member.consistentIndex ?? 0 : 0)
    // The index has no checksum. Trust it only near the end of the WALs.
    let margin: UInt64 = member.report?.logEnd?.isKnown == true ? 16 : 1_000
    return index <= end.last + margin ? index : 0
  }

  /// Returns the rows that neither the database of `end` has, nor its entries can make.
  private static func rows(of member: SourceReader, after end: End) throws -> [HashedRow] {
    let orphans = member.report?.parts?.backend?.newerOrphans.map(\.page) ?? []
    let all = try member.isDamaged ? member.rows().rows : member.rows(on: orphans)
    let revisions = Set(all.lazy.map(\.sum.main).filter { $0 >= end.revision })
    let later = all.filter { row in
      guard row.isIntact, row.sum.main > end.revision else { return false }
      // A tombstone has no `mod_revision`, so only the row before it confirms its revision.
      if row.isTombstone, !revisions.contains(row.sum.main - 1) { return false }
      // The free pages of a backup can have writes that the old cluster took during the download.
      return row.isReached
        || end.restorePoint.map { $0 &+ UInt64(row.sum.main - end.revision) <= end.last } ?? true
    }.sorted { $0.revision < $1.revision }
    guard !later.isEmpty, end.applied < end.last, case let range = end.applied + 1...end.last,
      let log = end.pending, log.entry(at: end.last) != nil
    else { return later.filter { $0.sum.main - end.revision > end.last - end.applied } }
    let writes = Array(log.writes[range])
    let pending = PendingWrites(writes, after: end.revision, rows: later)
    // One mismatch may be a flipped bit, so only the rows after the last match count.
    let tail = later.reversed().prefix { !pending.canMake($0, isExact: true) }
    let values = Set(writes.lazy.map(\.content.value))
    let isProven =
      Set(tail.map(\.revision)).count > 1
      || tail.contains {
        $0.sum.main > pending.lastRevision
          || !$0.isTombstone && !pending.canMake($0, isExact: false)
            && !values.contains($0.content.value)
      }
    return isProven ? tail.reversed() : []
  }
}
