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
  init(_ rows: [HashedRow], _ log: HashedLog, applied: UInt64, compacted: Int64) {
    let writes = log.writes.prefix { $0.index <= applied }
    let contents = Set(rows.lazy.map(\.content))
    let stored = writes.indices.filter {
      writes[$0].kind == .put && contents.contains(writes[$0].content)
    }
    // For each content of a row, the positions of the puts that write it.
    let writesOf = Dictionary(grouping: stored) { writes[$0].content }
    lastLoggedRow = rows.lastIndex { writesOf[$0.content] != nil }
    // A put that keeps the value or the lease does not show the content of its row.
    let updated = Set(writes.lazy.filter { $0.kind == .update }.map(\.content.key))
    let comparable = rows.reversed().lazy.filter {
      !$0.isTombstone && (writesOf[$0.content] != nil || !updated.contains($0.content.key))
    }
    hasUnloggedTail =
      lastLoggedRow != nil && comparable.first.flatMap { writesOf[$0.content] } == nil
    matchInOrder(comparable, writesOf, writes)
    if !isConvincing || log.runs.count != 1 { unloggedCount = 0 }
    let missing =
      if let run = log.runs.first(where: { $0.contains(applied) }) {
        Self.missingLastPuts(of: writes.drop { $0.index < run.lowerBound }, in: rows)
      } else {
        Self.missingPuts(
          of: writes.filter { writesOf[$0.content] == nil },
          in: rows,
          replacedIn: min(
            rows.first { writesOf[$0.content] != nil }?.sum.main ?? 0,
            compacted
          )..<compacted
        )
      }
    missingCount = Set(missing.lazy.filter { !log.hasAlarm(at: $0.index) }.map(\.content.key)).count
  }

  /// Matches the rows, the newest first, with ever earlier writes.
  private mutating func matchInOrder(
    _ rows: some Sequence<HashedRow>,
    _ writesOf: [WrittenContent: [Int]],
    _ writes: ArraySlice<HashedWrite>
  ) {
    let writesOfKey = Dictionary(grouping: writes.lazy.map(\.content), by: \.key).mapValues {
      (count: $0.count, areAllSame: Set($0).count == 1)
    }
    // The contents of the rows that match so far, and the write of the oldest of them.
    var (matched, earliestWrite) = (Set<WrittenContent>(), Int.max)
    for row in rows where !isConvincing {
      let candidates = writesOf[row.content] ?? []
      if candidates.isEmpty { unloggedCount += 1 }
      // Without an earlier write for this row, the sequence ends, and a new one may begin with it.
      if candidates.first ?? .max >= earliestWrite { (matched, earliestWrite) = ([], .max) }
      let earlier = candidates[..<candidates.partitioningIndex { $0 >= earliestWrite }]
      guard let write = earlier.last else { continue }
      matched.insert(row.content)
      (orderedCount, earliestWrite) = (max(orderedCount, matched.count), write)
      if let key = writesOfKey[row.content.key], !key.areAllSame || row.numbers.version == key.count
      {
        hasChange = true
      }
      if let expected = writes[write].expectedRevision, expected > 0, expected < row.sum.main {
        hasOwnComparison = true
      }
    }
  }

  /// Returns the missing puts if the database has applied no entry after some writes.
  private static func missingLastPuts(of writes: ArraySlice<HashedWrite>, in rows: [HashedRow])
    -> [HashedWrite]
  {
    let newest = Dictionary(rows.lazy.map { ($0.content.key, $0) }) { $1 }
    let hasRevocation = writes.contains { $0.kind == .revocation }
    let lastRange = writes.last { $0.kind == .range }?.index ?? 0
    var seen: Set<UInt64> = []
    return writes.reversed().filter { write in
      guard seen.insert(write.content.key).inserted, write.kind == .put else { return false }
      let row = newest[write.content.key]
      let revision = row.map { $0.isTombstone ? 0 : $0.sum.main } ?? 0
      if revision == 0, write.index <= lastRange { return false }
      // A key that a lease has deleted since may have existed when it was to be created.
      if revision == 0, write.expectedRevision != nil, hasRevocation { return false }
      return row?.content != write.content && write.succeeds(at: revision) == true
    }
  }

  /// Returns the missing puts if later entries, which the WAL lacks, may have changed any key.
  ///
  /// A put without a row is not missing if its key has a later row that a compaction kept instead.
  private static func missingPuts(
    of writes: [HashedWrite],
    in rows: [HashedRow],
    replacedIn compacted: Range<Int64>
  ) -> [HashedWrite] {
    let newest = Dictionary(rows.lazy.map { ($0.content.key, $0.sum.main) }) { $1 }
    let replaced = Set(rows.lazy.filter { compacted.contains($0.sum.main - 1) }.map(\.content.key))
    return writes.filter { write in
      write.kind == .put && !replaced.contains(write.content.key)
        && write.succeeds(at: newest[write.content.key] ?? 0) == true
    }
  }
}
