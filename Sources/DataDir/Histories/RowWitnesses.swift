internal import ByteCoding
internal import DataDirCheck
package import SchemaFormat

/// Every row that can be read in a database, and the revisions of which it shows all rows.
///
/// A row is never inserted between two others. So two rows that are neighbors on any page, or in a
/// sound tree, prove that there was none between them.
package struct RowWitnesses: Sendable {
  /// The rows in revision order; rows with the same revision differ in their bytes.
  package private(set) var rows: [WitnessRow] = []
  /// Spans in which no row is missing; they may overlap.
  package private(set) var shown: [ClosedRange<Revision>] = []

  /// The first of these spans, which the tree shows: only there is a compacted row known to be gone.
  package private(set) var shownByTree: [ClosedRange<Revision>] = []
  /// Pages that the tree leads to, although they belong elsewhere.
  package private(set) var misplacedPages: Set<UInt64> = []
  /// Rows on free pages that a compaction has removed: other pages have their neighbors side by side.
  package private(set) var removed: Set<Revision> = []
  /// Main revisions that lie inside a whole leaf of a damaged file, so that no old leaf hides them.
  package private(set) var withinLeaves: [ClosedRange<Int64>] = []
  /// For rows of an earlier tree, a revision up to which their keys were not deleted.
  private var oldTreeRows: [Revision: Int64] = [:]
  /// The highest revision that a compaction has removed from any page of a damaged file; 0 for none.
  package private(set) var lastGap: Int64 = 0
  /// The highest compacted revision that is missing inside a leaf of the current tree.
  package private(set) var lastGapOfTree: Int64 = 0

  /// The highest revision that the leaves or an earlier tree show to be compacted.
  package var lastCompacted: Int64 { oldTreeRows.values.reduce(lastGap, max) }

  /// Before every row.
  package static let start = Revision(main: 0)
  /// After every row; a span ends here if the database had no later row.
  package static let end = Revision(main: .max, sub: .max)

  /// Reads a database.
  ///
  /// - Parameters:
  ///   - pages: The database; nil for none.
  ///   - loggedPuts: Returns the contents that the log writes.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in its bytes; keeps 48 bytes for each row
  init(_ pages: WitnessPages?, loggedPuts: () throws -> Set<WrittenContent>) throws {
    guard let pages else { return }
    var open: ClosedRange<Revision>?
    var (leaves, treeSpanCount) = (LeafList(), 0)
    let found = try pages.forEachRow { row, place, _, _ in
      let revision = row?.revision ?? Self.end
      if let last = place.follows ? open ?? Self.start...Self.start : nil,
        last.upperBound < revision
      {
        open = last.lowerBound...revision
      } else {
        if let open { shown.append(open) }
        open = row.map { $0.revision...$0.revision }
      }
      if pages.damage.isDamaged { leaves.take(row, at: rows.count, place) }
      if let row { rows.append(row) } else { treeSpanCount = shown.count + (open == nil ? 0 : 1) }
    }
    if let open { shown.append(open) }
    misplacedPages = found.misplaced
    if pages.damage.isMixed {
      let leafCount = leaves.all.values.count { [rows] in rows[$0.rows.lowerBound].isReached }
      doubtEnds(treeSpanCount, isStray: leafCount == 1 && !found.branches.isEmpty)
    }
    shownByTree = Array(shown.prefix(treeSpanCount))
    if pages.damage.isDamaged { try take(leaves.all, found.branches, loggedPuts) }
    guard !zip(rows, rows.dropFirst()).allSatisfy({ $0.revision < $1.revision }) else { return }
    removeCopies()
  }

  /// Withdraws that no row lies before or after the tree if many do.
  ///
  /// Its root may be a part of another tree, above all if it is a single leaf in a file with branches.
  private mutating func doubtEnds(_ spanCount: Int, isStray: Bool) {
    let reached = rows.prefix(while: \.isReached)
    let (first, last) = (reached.first?.revision ?? Self.end, reached.last?.revision ?? Self.start)
    func areMany(_ isOutside: (Revision) -> Bool) -> Bool {
      isStray
        || Set(rows.filter { isOutside($0.revision) }.map(\.content.key)).count * 4 > reached.count
    }
    guard spanCount > 0 else { return }
    if shown[0].lowerBound == Self.start, areMany({ $0 < first }) {
      shown[0] = min(first, shown[0].upperBound)...shown[0].upperBound
    }
    let end = shown[spanCount - 1]
    if end.upperBound == Self.end, areMany({ $0 > last }) {
      shown[spanCount - 1] = end.lowerBound...max(last, end.lowerBound)
    }
  }

  /// Adds what the leaves and the trees of earlier commits prove.
  private mutating func take(
    _ leaves: [UInt64: OldTrees.Leaf],
    _ branches: [UInt64: OldTrees.Branch],
    _ loggedPuts: () throws -> Set<WrittenContent>
  ) throws {
    lastGap = leaves.values.map(\.lastGap).max() ?? 0
    lastGapOfTree =
      leaves.values.filter { rows[$0.rows.lowerBound].isReached }.map(\.lastGap).max() ?? 0
    // The first and the last revision of a leaf may have more rows on its neighbors.
    withinLeaves = leaves.values.filter { $0.last.main - $0.first.main > 1 }
      .map { $0.first.main + 1...$0.last.main - 1 }.merged()
    let puts = branches.isEmpty ? [] : try loggedPuts()
    let logged = rows.lazy.filter { !$0.isTombstone && puts.contains($0.content) }
    let firstLogged = logged.map(\.revision).min() ?? Self.start
    let trees = OldTrees(branches, leaves, firstLogged: firstLogged)
    for (page, compacted) in trees.compacted {
      for position in leaves[page]?.rows ?? 0..<0 {
        rows[position].isOfOldTree = true
        let revision = rows[position].revision
        oldTreeRows[revision] = max(oldTreeRows[revision] ?? 0, compacted)
      }
    }
    shown += trees.spans
    var gaps = trees.spans.filter { $0.upperBound <= firstLogged }
    for leaf in leaves.values where leaf.lastGap > 0 {
      gaps += leaf.rows.dropFirst().map { rows[$0 - 1].revision...rows[$0].revision }
    }
    findRemoved(in: gaps)
  }

  /// Notes the rows that lie between the two ends of any of some spans.
  private mutating func findRemoved(in gaps: [ClosedRange<Revision>]) {
    var (rest, end) = (gaps.sorted { $0.lowerBound < $1.lowerBound }[...], Self.start)
    for revision in rows.lazy.filter({ !$0.isReached }).map(\.revision).sorted() {
      while let gap = rest.first, gap.lowerBound < revision {
        (end, rest) = (max(end, gap.upperBound), rest.dropFirst())
      }
      if revision < end { removed.insert(revision) }
    }
  }

  /// Orders the rows, and keeps the best copy of each.
  private mutating func removeCopies() {
    func rank(_ row: WitnessRow) -> Int { (row.isIntact ? 0 : 2) + (row.isReached ? 0 : 1) }
    rows.sort { ($0.revision, $0.sum.crc, rank($0)) < ($1.revision, $1.sum.crc, rank($1)) }
    var kept = 0
    for row in rows {
      if kept > 0, rows[kept - 1].revision == row.revision, rows[kept - 1].sum.crc == row.sum.crc {
        if row.isReached { rows[kept - 1].isReached = true }
        if row.isRefuted { rows[kept - 1].isRefuted = true }
      } else {
        rows[kept] = row
        kept += 1
      }
    }
    rows.removeLast(rows.count - kept)
  }

  /// Returns a revision up to which any deletion of a row's key would have left its tombstone here.
  ///
  /// - Parameters:
  ///   - row: One of the rows.
  ///   - finished: The last compaction that the tree has finished.
  /// - Returns: At least the revision of the row.
  package func lastAlive(_ row: WitnessRow, compactedAt finished: Int64) -> Int64 {
    let old = max(row.sum.main, oldTreeRows[row.revision] ?? 0)
    guard row.isReached else { return old }
    // A compaction that has not finished removes the row before any later tombstone.
    let from = max(row.revision, Revision(main: finished, sub: .max))
    let place = shownByTree.partitioningIndex { $0.upperBound >= from }
    let isShown = place < shownByTree.count && shownByTree[place].lowerBound <= from
    return max(old, isShown ? shownByTree[place].upperBound.main : from.main)
  }

  /// Returns the different rows at a revision against which nothing speaks.
  func copies(at revision: Revision) -> [WitnessRow] {
    rows[rows.partitioningIndex { $0.revision >= revision }...]
      .prefix { $0.revision == revision }.filter(\.isIntact)
  }

  /// Returns whether a row on a free page may be used: it was not removed, and no copy is better.
  package func admits(_ revision: Revision, crc: UInt32) -> Bool {
    let copies = copies(at: revision)
    // A tombstone keeps older rows of its key from coming back.
    return (copies.first?.isTombstone == true || !removed.contains(revision))
      && (copies.isEmpty || copies.contains { $0.sum.crc == crc })
  }
}

/// Collects the leaves of which all rows can be read, in ascending order.
private struct LeafList {
  private(set) var all: [UInt64: OldTrees.Leaf] = [:]
  private var broken: Set<UInt64> = []

  mutating func take(_ row: WitnessRow?, at position: Int, _ place: WitnessPages.Place) {
    guard let row, let page = place.page, !broken.contains(page) else { return }
    let revision = row.revision
    var leaf = all[page] ?? .init(rows: position..<position, first: revision, last: .init(main: 0))
    guard place.isLeafWhole, !row.isTouched, leaf.rows.upperBound == position, leaf.last < revision
    else {
      (all[page], _) = (nil, broken.insert(page))
      return
    }
    if !leaf.rows.isEmpty, revision.main - leaf.last.main > 1 { leaf.lastGap = revision.main - 1 }
    (leaf.rows, leaf.last) = (leaf.rows.lowerBound..<position + 1, revision)
    all[page] = leaf
  }
}
