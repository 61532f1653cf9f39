internal import DataDirCheck

/// Picks the first rows of a replay that the database lacks or has with other bytes.
///
/// A report shows the contents of such rows. If the replay keeps them as it writes them, the log
/// need not be applied again. A wrong pick only costs that second replay.
struct SuspectRows {
  private let stored: [RowSum]
  /// Up to this revision, a compaction may have removed a row from the database.
  private let compacted: Int64
  private var position = 0
  private var room = RowProof.listedCountMax

  /// Begins before the first of the rows that a database has.
  init(stored: [RowSum], compacted: Int64) { (self.stored, self.compacted) = (stored, compacted) }

  /// Takes the next row of the replay, and returns whether it is picked.
  ///
  /// - Complexity: O(1), amortized
  mutating func take(_ row: RowSum) -> Bool {
    guard room > 0 else { return false }
    while position < stored.count, stored[position].isBelow(row) { position += 1 }
    let isThere = position < stored.count && stored[position].isOfRow(row)
    let differs = isThere ? !stored[position].isEqual(to: row) : row.main > compacted
    if differs { room -= 1 }
    return differs
  }
}
