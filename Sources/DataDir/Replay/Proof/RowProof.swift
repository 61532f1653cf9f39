internal import DataDirCheck
internal import SchemaFormat

/// The results of comparing the rows of a bucket with the log.
package struct RowCounts: Equatable, Sendable {
  /// Number of rows that match the log.
  package var proven = 0
  /// Number of rows about which the log does not say enough.
  package var unproven = 0
  /// Number of rows that differ from the log, are missing, or should not exist.
  package var different = 0
  /// Number of missing rows; they are included in `different`.
  package var missing = 0

  /// Number of rows in the database.
  package var storedCount: Int { proven + unproven + different - missing }

  /// Creates counts of 0.
  package init() {}
}

/// A row of bucket `key` that differs from the log.
struct RowMismatch: Equatable, Sendable {
  /// How a row differs.
  enum Kind: Equatable, Sendable {
    /// Its contents differ.
    case changed
    /// Only the database has the row.
    case extra
    /// Only the replay has the row.
    case missing
  }

  /// Key of the row.
  var at: RevisionKey
  /// How the row differs.
  var kind: Kind
  /// Whether both have the row, with different sizes.
  var isResized = false
}

/// Compares the rows of bucket `key` with those of the replay.
///
/// The replay carries out every compaction that the database has finished. If the database has
/// begun a compaction and not finished it, some of the rows to remove may still exist. So a row
/// that only the replay has is no difference if that compaction removes it.
///
/// > Source: formats.md §7.4.
struct RowProof {
  /// Greatest number of differences that are listed.
  static let listedCountMax = 20

  /// Counts of proven, unproven and different rows.
  private(set) var counts = RowCounts()
  /// The first differences in revision order.
  private(set) var mismatches: [RowMismatch] = []
  /// Rows that only the replay has, which an unfinished compaction may have removed from the
  /// database.
  private(set) var pending: [RevisionKey] = []
  /// Number of rows that only the database or only the replay has, for which the rules of another
  /// release may be the reason.
  private(set) var unpairedCount = 0
  /// Highest main revision in the database; 0 without rows.
  private(set) var lastMain: Int64 = 0
  /// Whether all rows of the database could be read; if not, damage explains what is missing.
  private let isWhole: Bool

  /// Compares all rows.
  ///
  /// - Parameters:
  ///   - stored: Rows of the database, in the order it has them.
  ///   - rows: Rows of the replay.
  ///   - last: Last revision that the log covers; nil if it covers all. Later rows are unproven.
  ///   - scheduled: Revision of the last compaction, which may have removed rows up to there.
  /// - Complexity: O(*n*) in the rows of both
  init(of stored: StoredRowSums, against rows: ReplayedRows, last: Int64?, scheduled: Int64) {
    isWhole = stored.isWhole
    let records = rows.records
    // Which of the replay's rows the database has, a bit for each.
    var found = [UInt64](repeating: 0, count: (records.count + 63) / 64)
    var next = 0
    for sum in stored.sums {
      lastMain = max(lastMain, sum.main)
      if next >= records.count || !records[next].sum.isOfRow(sum) { next = rows.position(of: sum) }
      if next < records.count, records[next].sum.isOfRow(sum) {
        found[next / 64] |= 1 << UInt64(next % 64)
        if records[next].sum.isEqual(to: sum) {
          counts.proven += 1
        } else {
          let isResized = records[next].sum.byteCount != sum.byteCount
          add(RowMismatch(at: sum.at, kind: .changed, isResized: isResized))
        }
        next += 1
      } else if sum.main > last ?? .max {
        counts.unproven += 1
      } else {
        add(RowMismatch(at: sum.at, kind: .extra))
      }
    }
    for (position, record) in records.enumerated()
    where found[position / 64] >> UInt64(position % 64) & 1 == 0 {
      if record.sum.main <= scheduled {
        pending.append(record.sum.at)
      } else {
        add(RowMismatch(at: record.sum.at, kind: .missing))
      }
    }
  }

  /// Decides about the pending rows when it is known which rows the compaction keeps.
  mutating func settle(keeping isKept: (RevisionKey) -> Bool) {
    for row in pending where isKept(row) { add(RowMismatch(at: row, kind: .missing)) }
    pending = []
  }

  private mutating func add(_ mismatch: RowMismatch) {
    counts.different += 1
    if mismatch.kind == .missing { counts.missing += 1 }
    if mismatch.kind == .extra || mismatch.kind == .missing && isWhole { unpairedCount += 1 }
    let place = mismatches.lastIndex { $0.at < mismatch.at }.map { $0 + 1 } ?? 0
    guard place < Self.listedCountMax else { return }
    mismatches.insert(mismatch, at: place)
    if mismatches.count > Self.listedCountMax { mismatches.removeLast() }
  }
}

extension RevisionKey {
  /// Bolt's order: a tombstone comes after the same revision without its mark.
  static func < (left: RevisionKey, right: RevisionKey) -> Bool {
    left.revision != right.revision
      ? left.revision < right.revision : !left.isTombstone && right.isTombstone
  }
}
