internal import ByteCoding
package import DataDirCheck
package import SchemaFormat

/// Every row that can be read in a database, and the revisions of which it shows all rows.
///
/// A row is never inserted between two others. So two rows that are neighbors on any page, or in a
/// sound tree, prove that there was none between them, unless a compaction has removed it.
package struct HashedRows: Sendable {
  /// The rows in revision order; rows with the same revision differ in their bytes.
  package private(set) var rows: [HashedRow] = []
  /// The parts of the current tree that can be read without a break, in order.
  package private(set) var shown: [ClosedRange<Revision>] = []
  /// Spans in which all rows are known, from all pages; they may overlap.
  package private(set) var spans: [RowSpan] = []
  /// Neighbors on the leaves of a damaged file between which a compaction has removed rows.
  private var leafGaps: [RowSpan] = []
  /// For each transaction with several rows in a damaged file, the last sub revision on any page.
  private var lastSubs: [Int64: Int64] = [:]
  /// The compactions of the current tree; nil if its leaves may be of different commits.
  private var compaction: (scheduled: Int64, finished: Int64)?

  /// Before every row.
  package static let start = Revision(main: 0)
  /// After every row; a span ends here if the database had no later row.
  package static let end = Revision(main: .max, sub: .max)
  /// By default, etcd commits after a compaction has gone through this number of rows.
  private static let compactionBatchRowCount = 1_000

  /// Reads a database.
  ///
  /// - Parameters:
  ///   - pages: The database; nil for none.
  ///   - marks: The last compactions that its root page has.
  ///   - count: Number of rows in its tree; 0 if that is not known.
  ///   - writes: Returns the writes of the log.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in its bytes; keeps 80 bytes for each row
  init(
    _ pages: RowPages?,
    compaction marks: (scheduled: Int64, finished: Int64),
    count: Int,
    writes: () throws -> [HashedWrite]
  ) throws {
    guard let pages else { return }
    // An array that grows needs its old memory, too, for a moment.
    rows.reserveLargeCapacity(pages.damage.isDamaged ? count + count / 4 : count)
    var (open, leaves) = (ClosedRange<Revision>?.none, LeafList())
    let branches = try pages.forEachRow { row, place, _, _ in
      if pages.damage.isDamaged { leaves.take(row, at: rows.count, place) }
      if let row { rows.append(row) }
      guard row?.isReached != false else { return }
      let revision = row?.revision ?? Self.end
      if let last = place.follows ? open ?? Self.start...Self.start : nil,
        last.upperBound < revision
      {
        open = last.lowerBound...revision
      } else {
        if let open { shown.append(open) }
        open = row.map { $0.revision...$0.revision }
      }
    }
    if let open { shown.append(open) }
    leaves.finish()
    if pages.damage.isMixed {
      let leafCount = leaves.all.count { [rows] in rows[$0.rows.lowerBound].isReached }
      doubtEnds(isStray: leafCount == 1 && !branches.isEmpty)
    } else if !shown.isEmpty {
      compaction = marks
      spans = shown.map { RowSpan($0, compacted: marks.scheduled) }
    }
    if pages.damage.isDamaged { try take(leaves.all, branches, marks.scheduled, writes) }
    leaves = LeafList()
    RowSpan.join(&spans)
    guard !zip(rows, rows.dropFirst()).allSatisfy({ $0.revision < $1.revision }) else { return }
    removeCopies()
  }

  /// Creates the rows from a digest, which has no evidence from older leaf pages.
  init(
    _ rows: [HashedRow],
    shown: [ClosedRange<Revision>],
    compaction marks: (scheduled: Int64, finished: Int64)?
  ) {
    (self.rows, self.shown) = (rows, shown)
    guard let marks, !shown.isEmpty else { return }
    (compaction, spans) = (marks, shown.map { RowSpan($0, compacted: marks.scheduled) })
  }

  /// Withdraws that no row lies before or after the tree if many do.
  ///
  /// Its root may be a part of another tree, above all if it is a single leaf in a file with branches.
  private mutating func doubtEnds(isStray: Bool) {
    let reached = rows.prefix(while: \.isReached)
    let (first, last) = (reached.first?.revision ?? Self.end, reached.last?.revision ?? Self.start)
    func areMany(_ isOutside: (Revision) -> Bool) -> Bool {
      isStray
        || Set(rows.filter { isOutside($0.revision) }.map(\.content.key)).count * 4 > reached.count
    }
    guard let end = shown.last else { return }
    if shown[0].lowerBound == Self.start, areMany({ $0 < first }) {
      shown[0] = min(first, shown[0].upperBound)...shown[0].upperBound
    }
    if end.upperBound == Self.end, areMany({ $0 > last }) {
      let low = shown[shown.count - 1].lowerBound
      shown[shown.count - 1] = low...max(last, low)
    }
  }

  /// Adds what the leaves and the trees of all commits prove.
  private mutating func take(
    _ leaves: [LeafList.Leaf],
    _ branches: [UInt64: OldTrees.Branch],
    _ scheduled: Int64,
    _ writes: () throws -> [HashedWrite]
  ) throws {
    for revision in rows.lazy.map(\.revision) where revision.sub > 0 {
      lastSubs[revision.main] = max(lastSubs[revision.main] ?? 0, revision.sub)
    }
    let firstLogged = branches.isEmpty ? nil : Ties.firstLogged(of: rows, try writes())
    let ends = lastCompactionsThatKeep()
    var lasts = leaves.map { leaf in leaf.rows.reduce(.max) { min($0, ends[$1]) } }
    // No page is newer than the root, unless writes were lost. In that case the mark of the root is
    // used only for its own tree, and only if no row says more.
    let lastGap = leaves.lazy.map(\.lastGap).max() ?? 0
    let reached = leaves.indices.filter { [rows] in rows[leaves[$0].rows.lowerBound].isReached }
    let isSilent = reached.allSatisfy { lasts[$0] == .max }
    let isNewest = compaction != nil || lastGap == 0
    for place in isNewest ? Array(leaves.indices) : isSilent && lastGap <= scheduled ? reached : []
    {
      lasts[place] = min(lasts[place], scheduled)
    }
    var compacted: Set<Revision> = []
    for row in rows
    where row.sum.main <= scheduled && compacted.count <= Self.compactionBatchRowCount {
      compacted.insert(row.revision)
    }
    let isLong = max(Int(clamping: scheduled), compacted.count) > Self.compactionBatchRowCount
    let unfinished = isLong ? scheduled : 0
    let trees = OldTrees(
      branches,
      zip(leaves, lasts).lazy.map { [rows] in ($0.page, $0.part(of: rows, compacted: $1)) },
      firstLogged: firstLogged ?? Self.end,
      unfinished: unfinished
    )
    leafGaps = trees.spans.filter(\.hasRoom)
    spans.reserveLargeCapacity(spans.count + trees.spans.count + leaves.count + leaves.count / 8)
    spans += trees.spans
    for leaf in leaves {
      let (level, isOfTree) = (trees.compaction(of: leaf.page), trees.leads(to: leaf.page))
      for (start, end) in zip(
        [leaf.rows.lowerBound] + leaf.breaks,
        leaf.breaks + [leaf.rows.upperBound]
      ) {
        // A compaction removes a row before any later one of its key.
        let alive = max(level.least, rows[end - 1].sum.main - 1)
        for position in start..<end {
          (rows[position].isOfOldTree, rows[position].lastAlive) = (isOfTree, alive)
        }
        take(neighbors: start...end - 1, compacted: level.most, unfinished: unfinished, ends)
      }
    }
    guard compaction == nil, shown.first?.lowerBound == Self.start, let first = rows.first,
      first.isReached
    else { return }
    let level = trees.compaction(of: UInt64(first.page)).most
    spans.append(RowSpan(Self.start...first.revision, compacted: level))
  }

  /// Adds the spans and gaps of some neighbors on a leaf.
  ///
  /// A compaction goes through the rows in order, and may have committed in the middle of the leaf.
  /// So only the rows before a gap show which compaction can have made it.
  ///
  /// - Parameters:
  ///   - neighbors: Positions of the rows.
  ///   - compacted: The last compaction that can have passed the whole leaf.
  ///   - unfinished: The last one that can have passed a part of it.
  ///   - ends: For each row, the last compaction that keeps it.
  private mutating func take(
    neighbors: ClosedRange<Int>,
    compacted: Int64,
    unfinished: Int64,
    _ ends: [Int64]
  ) {
    var (first, level) = (neighbors.lowerBound, max(compacted, unfinished))
    func takeSpan(upTo last: Int) {
      spans.append(RowSpan(rows[first].revision...rows[last].revision, compacted: level))
      leafGaps += gaps(in: rows[first...last].map(\.revision), compacted: level)
      first = last
    }
    let lastGap =
      level > compacted ? gaps(in: rows[neighbors].map(\.revision), compacted: level).last : nil
    for position in neighbors where level > compacted {
      let isBeforeGap = rows[position].revision < lastGap?.range.upperBound ?? Self.start
      let next = isBeforeGap ? max(compacted, ends[position]) : compacted
      guard next < level else { continue }
      if position > first { takeSpan(upTo: position) }
      level = next
    }
    takeSpan(upTo: neighbors.upperBound)
  }

  /// Returns for each row the last revision at which a compaction would keep it.
  private func lastCompactionsThatKeep() -> [Int64] {
    var ends = [Int64](repeating: .max, count: rows.count)
    // For each key, the position of its next row.
    var later = ContentTable(for: rows.indices, key: { [rows] in rows[$0].content.key })
    for position in rows.indices.sorted(by: { rows[$0].revision > rows[$1].revision }) {
      let row = rows[position]
      if let next = later.insert(position) {
        ends[position] = rows[next].revision == row.revision ? ends[next] : rows[next].sum.main - 1
      }
      // Since 3.5.16, a compaction keeps a tombstone at its own revision.
      if row.isTombstone { ends[position] = row.sum.main }
    }
    return ends
  }

  /// Returns the neighbors between which a revision is missing, or a row that another page has.
  private func gaps(in neighbors: [Revision], compacted: Int64) -> [RowSpan] {
    zip(neighbors, neighbors.dropFirst()).filter {
      RowSpan.lastMissing(between: $0, $1) > 0
        || $0.main < $1.main && $0.sub < lastSubs[$0.main] ?? 0
    }.map { RowSpan($0...$1, compacted: compacted) }
  }

  /// Orders the rows, and keeps the best copy of each.
  private mutating func removeCopies() {
    func rank(_ row: HashedRow) -> Int { (row.isIntact ? 0 : 2) + (row.isReached ? 0 : 1) }
    rows.sort { ($0.revision, $0.sum.crc, rank($0)) < ($1.revision, $1.sum.crc, rank($1)) }
    var kept = 0
    for position in rows.indices {
      let row = rows[position]
      if kept > 0, rows[kept - 1].revision == row.revision, rows[kept - 1].sum.crc == row.sum.crc {
        if row.isReached { rows[kept - 1].isReached = true }
        if row.isRefuted { rows[kept - 1].isRefuted = true }
        rows[kept - 1].lastAlive = max(rows[kept - 1].lastAlive, row.lastAlive)
      } else {
        rows[kept] = row
        kept += 1
      }
    }
    rows.removeLast(rows.count - kept)
  }

  /// Returns the pairs of neighbors between which a compaction has removed all rows.
  ///
  /// - Complexity: O(*n*) in the rows
  func gaps() -> [RowSpan] {
    guard let compaction else { return leafGaps }
    return leafGaps
      + shown.flatMap { span in
        let inside = rows[rows.partitioningIndex { $0.revision > span.lowerBound }...]
          .prefix { $0.revision < span.upperBound }.lazy.filter(\.isReached).map(\.revision)
        var all = [span.lowerBound]
        all += inside
        all.append(span.upperBound)
        return gaps(in: all, compacted: compaction.scheduled)
      }
  }

  /// Returns a revision up to which any later change of a row's key would have left its row here.
  func lastAlive(_ row: HashedRow) -> Int64 {
    guard row.isReached, let compaction else { return row.lastAlive }
    // A compaction that has not finished removes the row before any later tombstone.
    let from = max(row.revision, Revision(main: compaction.finished, sub: .max))
    let place = shown.partitioningIndex { $0.upperBound >= from }
    let isShown = place < shown.count && shown[place].lowerBound <= from
    return max(row.lastAlive, isShown ? shown[place].upperBound.main - 1 : 0, compaction.finished)
  }

  /// Returns the different rows at a revision against which nothing speaks.
  package func copies(at revision: Revision) -> [HashedRow] {
    rows[rows.partitioningIndex { $0.revision >= revision }...]
      .prefix { $0.revision == revision }.filter(\.isIntact)
  }
}
