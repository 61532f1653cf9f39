internal import ByteCoding
internal import DataDirCheck
internal import SchemaFormat

/// Finds the rows whose value differs from their put in a damaged WAL, where no replay can begin.
///
/// If entries without a gap have written two rows, they have also written each row between them:
///
///     entries     put a=1   put b=2   put c=3
///     rows          a=1       b=9       c=3
///
/// Next to a hole or an end of the WAL, only a put that cannot have failed tells.
struct ChangedValues {
  /// The position of a put among the WAL's writes, and the revision of its row.
  private typealias Match = (position: Int, revision: Int64)

  private let pool: Pool
  private let log: LogFacts
  private let stored: ContentTable

  init(_ pool: Pool, _ log: LogFacts) {
    (self.pool, self.log) = (pool, log)
    stored = ContentTable(pool.claim.start.rows, where: \.isPut)
  }

  /// Returns the keys whose value in the base differs from their put in the WAL.
  ///
  /// - Complexity: O(*n*) in the rows and writes
  func keys() -> Set<UInt64> {
    let (rows, written) = (pool.claim.start.rows, ContentTable(log.writes[...], onlyPuts: true))
    var (found, unwritten, last) = (Set<UInt64>(), Set<UInt64>(), Match?.none)
    for (position, row) in rows.enumerated() where row.isPut {
      guard let put = written[row.content] else {
        unwritten.insert(row.content.key)
        continue
      }
      // An equal value that was put again tells nothing about the order.
      guard stored[row.content] == position, put > last?.position ?? -1 else { continue }
      found.formUnion(keys(among: unwritten, after: last, before: put))
      (unwritten, last) = ([], (put, row.sum.main))
    }
    return found.union(keys(among: unwritten, after: last, before: nil))
  }

  /// Returns those of some keys that have a put without a row between two matches.
  private func keys(among unwritten: Set<UInt64>, after first: Match?, before next: Int?)
    -> Set<UInt64>
  {
    guard !unwritten.isEmpty else { return [] }
    let start = pool.claim.start
    let between = log.writes[(first?.position ?? -1) + 1..<(next ?? log.writes.count)].filter {
      unwritten.contains($0.content.key)
    }
    let run = next.flatMap { log.run(at: log.writes[$0].index) }
    let isInRun = { (write: HashedWrite) in run?.contains(write.index) == true }
    let hasNoGap = first.map { isInRun(log.writes[$0.position]) } ?? false
    let isAfterCompaction = first?.revision ?? 1 >= start.compaction
    let puts = between.filter { put in
      let hasSucceeded =
        put.isUnconditional && !pool.overlap.mayBeRefused(put) && put.index <= start.index
        && log.committed.holds(put.index)
      // Otherwise an entry in a hole may have made the row, and a compaction removed that of the put.
      let isSure = hasSucceeded && (isAfterCompaction || isInRun(put))
      return put.kind == .put && !stored.contains(put.content) && (hasNoGap || isSure)
    }
    // A put that keeps its value or lease makes a row that no entry shows.
    return Set(puts.map(\.content.key))
      .subtracting(between.filter { $0.kind == .update }.map(\.content.key))
  }
}
