internal import ByteCoding
internal import DataDirCheck
internal import SchemaFormat

/// Finds the ties in a damaged database, where no tie is known to be right.
///
/// If a client writes a value again, a row from before or after the WAL can be the only one left
/// with the content of a put. Such false ties do not fit the true ones, and seldom fit each other.
extension Ties {
  /// Fewer ties than this may fit each other by chance.
  private static let chainCountMin = 4

  /// Ties each row whose content only one put writes, and no row of another revision has.
  ///
  /// - Parameters:
  ///   - rows: The rows, in any order.
  ///   - writes: The writes of the WAL.
  ///   - number: Returns the number of an entry by its index.
  /// - Complexity: O(*n* log *n*) in the rows and writes
  init(_ rows: some Sequence<HashedRow>, _ writes: [HashedWrite], number: (UInt64) -> Int64) {
    let (unseen, ambiguous) = (0 as Int64, -1 as Int64)
    var positions = ContentTable(for: writes.indices, content: { writes[$0].content })
    var revisions = [Int64](repeating: unseen, count: writes.count)
    // A put that keeps the value or the lease can write any row of its key.
    let updated = Set(writes.lazy.filter { $0.kind == .update }.map(\.content.key))
    for (position, write) in writes.enumerated() where write.kind == .put {
      if positions.insert(position) != nil { revisions[position] = ambiguous }
    }
    for row in rows where !row.isTombstone && !updated.contains(row.content.key) {
      guard let position = positions[row.content], revisions[position] != row.sum.main else {
        continue
      }
      revisions[position] = revisions[position] == unseen ? row.sum.main : ambiguous
    }
    func chain(without keys: Set<UInt64>) -> [Tie] {
      var ties: [Tie] = []
      ties.reserveLargeCapacity(writes.count)
      for (write, revision) in zip(writes, revisions)
      where revision > max(write.expectedRevision ?? 0, 1) && !keys.contains(write.content.key) {
        ties.append((revision, number(write.index)))
      }
      return Self.longestChain(ties)
    }
    var found = chain(without: [])
    if found.count < Self.chainCountMin {
      let repeated = writes.indices.filter { revisions[$0] == ambiguous }
      found = chain(without: Set(repeated.map { writes[$0].content.key }))
    }
    self.init(found)
  }

  /// Returns the most ties that fit each other, the latest first.
  ///
  /// From one tie to the next, the number of entries without a revision can only grow.
  private static func longestChain(_ candidates: consuming [Tie]) -> [Tie] {
    var ties = candidates
    // In this order, no chain has two entries for one revision.
    ties.sort { ($0.revision, $1.entry) < ($1.revision, $0.entry) }
    func idleCount(_ position: Int32) -> Int64 {
      ties[Int(position)].entry - ties[Int(position)].revision
    }
    var (ends, previous) = ([Int32](), [Int32?]())
    for position in 0..<Int32(ties.count) {
      let count = idleCount(position)
      // Fast path: most ties extend the longest chain, and need no binary search.
      let isLast = ends.last.map(idleCount) ?? count <= count
      let length = isLast ? ends.count : ends.partitioningIndex { idleCount($0) > count }
      previous.append(length > 0 ? ends[length - 1] : nil)
      if length == ends.count { ends.append(position) } else { ends[length] = position }
    }
    return ends.last.map { sequence(first: $0) { previous[Int($0)] }.map { ties[Int($0)] } } ?? []
  }

  /// Returns the revision of the first row that some writes can have made; nil if there is none.
  static func firstLogged(of rows: [HashedRow], _ writes: [HashedWrite]) -> Revision? {
    let start = writes.first?.index ?? 0
    let first = Ties(rows, writes) { Int64(clamping: $0 &- start) }.all.first
    // Each entry before the first tie has made at most one revision.
    let lowest = first.map { $0.revision - $0.entry } ?? 0
    let earlier = writes.prefix { first == nil || $0.index &- start <= first?.entry ?? 0 }
    let puts = Set(earlier.lazy.filter { $0.kind == .put }.map(\.content))
    return rows.lazy.filter { $0.sum.main >= lowest && puts.contains($0.content) }.map(\.revision)
      .min()
  }
}
