internal import ByteCoding
internal import DataDirCheck
internal import SchemaFormat

/// How well the transactions of a restored member fit a database that it may have begun with.
///
/// Kubernetes changes a key only if its `mod_revision` is the one that it has read. So the first
/// change of a key names a row of the backup, and the second one the revision that the first has got:
///
///     backup at revision 200     a at 180, b at 195
///     WAL                        put a if 180     put b if 195     put a if 201
///
/// An earlier or later backup has some of these rows too, but would not have given 201 to `a`.
package struct OriginFit: Sendable {
  /// Number of transactions that expect a row of the database.
  private(set) var storedCount = 0
  /// Number of those that expect a row which an earlier entry makes on top of it.
  private var madeCount = 0
  private var failedCount = 0
  /// Number of the failed ones whose key no earlier entry has written.
  private var failedFirstCount = 0
  /// Whether auth may have refused a write, so that all later ones get other revisions.
  private var mayBeDenied = false
  /// Number of the failed ones that expect a later revision, which no conflict of clients explains.
  private var aheadCount = 0
  /// Number of failed transactions that expect a revision that the database has used otherwise.
  private var behindCount = 0
  /// Whether an entry writes the last put of the database, as in a backup from after the restore.
  private var endsInLog = false
  /// Index of the first entry that changes a row of the database.
  private(set) var firstIndex = UInt64.max
  /// The `--bump-revision` of the restore; 0 for none.
  package private(set) var bump: Int64 = 0
  /// The bump that would explain the first revision which no entry can have reached without one.
  private var neededBump: Int64?

  /// The higher, the more likely the database is the one.
  package var score: Int { storedCount + madeCount - failedCount }

  /// Whether the database has the rows and the revision with which the WAL began.
  ///
  /// A twin cluster may have written a few keys at the same revisions, and any revision fits some bump.
  package var isProven: Bool {
    let count = storedCount + madeCount
    return bump == 0 && min(storedCount, madeCount) >= 2 && count >= 16
      && count > max(failedCount, 8 * aheadCount) && !endsInLog
  }

  /// Whether most transactions expect other rows than the database leads to.
  package var isRefuted: Bool {
    (mayBeDenied ? failedFirstCount : failedCount) >= max(8, 2 * (storedCount + madeCount))
  }

  /// Whether the WAL has used revisions that the database already has.
  ///
  /// Such a database is a later backup of the history that the restore has abandoned.
  var isTooLate: Bool { behindCount >= 4 && madeCount == 0 }

  /// Compares a database with a WAL; nil unless the first is sound and a restore began the second.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the rows and writes
  package init?(_ database: SourceReader, under member: SourceReader) throws {
    let log = try member.log()
    guard let start = log.restoreIndex, let run = log.runs.first, run.lowerBound <= start + 1,
      try database.isSound(), case let revision = try database.revision(), revision < .max / 2
    else { return nil }
    let (rows, logged) = (
      try database.rows().rows, log.writes.prefix { $0.index <= run.upperBound }
    )
    // During an alarm, etcd refuses every request with a put.
    let puts = logged.lazy.filter { $0.kind == .put || $0.kind == .update }
    let refused = Set(puts.map(\.index).filter(log.hasAlarm))
    let writes = logged.filter { !refused.contains($0.index) }
    self.init(writes, on: rows, at: revision, bump: 0)
    if let neededBump, case let bumped = Self(writes, on: rows, at: revision, bump: neededBump),
      bumped.madeCount > max(madeCount, 1)
    {
      self = bumped
    } else if !isProven, let mark = member.markOfRestore, mark > revision {
      self = Self(writes, on: rows, at: revision, bump: mark - revision)
    } else if let bump = Self.roundBump(of: writes, after: revision) {
      self = Self(writes, on: rows, at: revision, bump: bump)
    }
    mayBeDenied = try log.firstAuthRevision != nil || database.mayRefuse()
  }

  /// Returns the round number that explains the first revision which the writes cannot have made.
  ///
  /// After a write whose outcome is open, the bump cannot be calculated. Operators choose round ones.
  private static func roundBump(of writes: [HashedWrite], after revision: Int64)
    -> Int64?
  {
    let (count, unit) = (Int64(writes.count), Int64(1_000_000))
    guard
      let expected = writes.lazy.compactMap(\.expectedRevision).first(where: {
        $0 > revision + count && $0 < .max / 2
      })
    else { return nil }
    let (units, made) = (expected - revision).quotientAndRemainder(dividingBy: unit)
    return units > 0 && (1...count).contains(made) ? units * unit : nil
  }

  private init(
    _ writes: [HashedWrite],
    on rows: [HashedRow],
    at start: Int64,
    bump: Int64
  ) {
    self.bump = bump
    let last = rows.last { $0.isReached && !$0.isTombstone }
    endsInLog = writes.contains { $0.content == last?.content }
    var keys = ModRevisions(rows, at: start + bump)
    var lastExpected: [UInt64: Int64] = [:]
    for write in writes {
      let before = lastExpected.updateValue(
        write.expectedRevision ?? .max,
        forKey: write.content.key
      )
      guard let expected = write.expectedRevision, let own = keys[write.content.key] else {
        keys.apply(write, isCertain: write.condition == .always)
        continue
      }
      guard own == expected else {
        failedCount += 1
        if before == nil { failedFirstCount += 1 }
        if expected > before ?? .max, expected <= start {
          // A client with a lagging cache expects revisions that the key really had.
          let there = rows[rows.partitioningIndex { $0.sum.main >= expected }...].prefix {
            $0.sum.main == expected
          }
          if !there.contains(where: { $0.content.key == write.content.key }) { behindCount += 1 }
        }
        if expected > own { aheadCount += 1 }
        if own > start, expected > start + Int64(writes.count), expected < .max / 2 {
          neededBump = neededBump ?? expected - own
        }
        continue
      }
      if own > start {
        madeCount += 1
      } else if own > 0 {
        (storedCount, firstIndex) = (storedCount + 1, min(firstIndex, write.index))
      }
      keys.apply(write, isCertain: true)
    }
  }
}

extension SourceReader {
  /// The compact revision of a damaged database whose WAL has no compaction; otherwise nil.
  ///
  /// That revision comes from the restore: either from the backup, or from `--mark-compacted`.
  fileprivate var markOfRestore: Int64? {
    guard isDamaged, damage.skippedRestore == nil, let wal = report?.parts?.wal,
      wal.compactions.isEmpty, consistentIndex ?? .max <= wal.lastValidIndex,
      compactRevision < .max / 2
    else { return nil }
    return compactRevision
  }
}
