internal import ByteCoding
internal import DataDirCheck
internal import SchemaFormat

/// Tells whether the rows of a database were written by the entries of a WAL.
///
/// A row with the content of a put is not enough, because clients write the same value again: a
/// heartbeat, or a configuration that is applied twice. A backup from before a restore then has
/// such rows too. But a database that has applied the entries has their rows next to each other,
/// in the order of the WAL, and lacks only the puts that were refused:
///
///     WAL             put a=1   put b=7   put c=2
///     its database    … x=0     a=1  b=7  c=2        three rows in order
///     old backup      … a=1     x=0                  one row, and two puts are missing
struct LoggedRows {
  /// Position of the last row that has the content of a put; nil if there is none.
  let lastLoggedRow: Int?
  /// Whether a later row has a content that no entry writes.
  private(set) var hasUnloggedTail = false
  /// Number of rows without a matching entry, after the last run of rows that match the WAL.
  private(set) var unloggedCount = 0
  /// Number of keys that lack a put which neither a comparison nor a known alarm has refused.
  private(set) var missingCount = 0
  /// The highest number of different contents in adjacent rows that are in the order of the WAL.
  private var orderedCount = 0
  /// Whether the WAL may have created the key of a matching row, or writes different values to it.
  private var hasChange = false

  /// Whether a row matches a put whose transaction compares with a revision below that of the row.
  ///
  /// That put made the row: a client that only repeats its value has read it, and expects no older one.
  private var hasOwnComparison = false

  /// This number of rows in order is no coincidence, however many puts were refused.
  private static let convincingCount = 4

  /// Whether the rows show that the database has applied some of the entries.
  var isEvidence: Bool {
    orderedCount > missingCount && (hasChange || missingCount == 0) || isConvincing
  }
  /// Whether they show that even if writes are missing.
  var isConvincing: Bool { hasOwnComparison || hasChange && orderedCount >= Self.convincingCount }

  /// Compares the rows of a tree with the writes up to its consistent index.
  ///
  /// - Complexity: O(*n* log *n*) in the rows and writes
  init(_ rows: RowList, _ log: HashedLog, applied: UInt64, compacted: Int64) {
    let writes = log.writes.prefix { $0.index <= applied }
    let puts = ContentTable(writes, onlyPuts: true)
    lastLoggedRow = rows.lastIndex { puts.contains($0.content) }
    // A put that keeps the value or the lease does not show the content of its row.
    let updated = Set(writes.lazy.filter { $0.kind == .update }.map(\.content.key))
    let comparable = rows.reversed().lazy.filter {
      !$0.isTombstone && (puts.contains($0.content) || !updated.contains($0.content.key))
    }
    hasUnloggedTail =
      lastLoggedRow != nil && comparable.first.flatMap { puts[$0.content] } == nil
    matchInOrder(comparable, puts, writes)
    if !isConvincing || log.runs.count != 1 { unloggedCount = 0 }
    let missing =
      if let run = log.runs.first(where: { $0.contains(applied) }) {
        Self.missingLastPuts(of: writes.drop { $0.index < run.lowerBound }, in: rows)
      } else {
        Self.missingPuts(
          of: writes,
          in: rows,
          replacedIn: min(
            rows.first { puts.contains($0.content) }?.sum.main ?? 0,
            compacted
          )..<compacted
        )
      }
    missingCount = Set(missing.lazy.filter { !log.hasAlarm(at: $0.index) }.map(\.content.key)).count
  }

  /// Matches the rows, the newest first, with ever earlier writes.
  private mutating func matchInOrder(
    _ rows: some Sequence<HashedRow>,
    _ puts: ContentTable,
    _ writes: ArraySlice<HashedWrite>
  ) {
    // Groups the puts with equal key and value; a group's ID is the position of its first put.
    let positions = writes.indices.filter { writes[$0].kind == .put }
    let firsts = positions.map { Int32(puts[writes[$0].content] ?? $0) }
    let writesOf = Groups(positions, in: firsts, count: writes.count)
    // For each write: how many writes its key has had so far, and whether they are all equal.
    var keys = ContentTable(for: writes.indices, key: { writes[$0].content.key })
    var summaries: [(count: Int32, areAllSame: Bool)] = []
    for position in writes.indices {
      let earlier = keys.insert(position)
      let isSame = earlier.map {
        summaries[$0].areAllSame && writes[$0].content == writes[position].content
      }
      summaries.append((earlier.map { summaries[$0].count + 1 } ?? 1, isSame ?? true))
    }
    // The contents of the rows that match so far, and the write of the oldest of them.
    var (matched, earliestWrite) = (Set<WrittenContent>(), Int.max)
    for row in rows where !isConvincing {
      let candidates = puts[row.content].map { writesOf[Int32($0)] } ?? []
      if candidates.isEmpty { unloggedCount += 1 }
      // Without an earlier write for this row, the sequence ends, and a new one may begin with it.
      if candidates.first ?? .max >= earliestWrite { (matched, earliestWrite) = ([], .max) }
      let earlier = candidates[..<candidates.partitioningIndex { $0 >= earliestWrite }]
      guard let write = earlier.last else { continue }
      matched.insert(row.content)
      (orderedCount, earliestWrite) = (max(orderedCount, matched.count), write)
      if let key = keys[row.content.key].map({ summaries[$0] }),
        !key.areAllSame || row.numbers.version == key.count
      {
        hasChange = true
      }
      if let expected = writes[write].expectedRevision, expected > 0, expected < row.sum.main {
        hasOwnComparison = true
      }
    }
  }

  /// Returns the missing puts if the database has applied no entry after some writes.
  private static func missingLastPuts(of writes: ArraySlice<HashedWrite>, in rows: RowList)
    -> [HashedWrite]
  {
    let newest = NewestRows(rows)
    let hasRevocation = writes.contains { $0.kind == .revocation }
    let lastRange = writes.last { $0.kind == .range }?.index ?? 0
    var seen = ContentTable(for: writes.indices, key: { writes[$0].content.key })
    let missing = writes.indices.reversed().filter { position in
      let write = writes[position]
      guard seen.insert(position) == nil, write.kind == .put else { return false }
      let row = newest[write.content.key]
      let revision = row.map { $0.isTombstone ? 0 : $0.sum.main } ?? 0
      if revision == 0, write.index <= lastRange { return false }
      // A key that a lease has deleted since may have existed when it was to be created.
      if revision == 0, write.expectedRevision != nil, hasRevocation { return false }
      return row?.content != write.content && write.succeeds(at: revision) == true
    }
    return missing.map { writes[$0] }
  }

  /// Returns the missing puts if later entries, which the WAL lacks, may have changed any key.
  ///
  /// A put without a row is not missing if its key has a later row that a compaction kept instead.
  private static func missingPuts(
    of writes: ArraySlice<HashedWrite>,
    in rows: RowList,
    replacedIn compacted: Range<Int64>
  ) -> [HashedWrite] {
    let (newest, stored) = (NewestRows(rows), ContentTable(rows))
    let replaced = NewestRows(rows) { compacted.contains($0.sum.main - 1) }
    return writes.filter { write in
      write.kind == .put && !stored.contains(write.content) && replaced[write.content.key] == nil
        && write.succeeds(at: newest[write.content.key]?.sum.main ?? 0) == true
    }
  }
}
