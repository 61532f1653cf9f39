internal import ByteCoding
package import DataDirCheck
internal import Environment
internal import SchemaFormat

/// The best copy of each row in all sources of one history, and where rows may be missing.
///
/// A row that an entry of the log writes is the best. Otherwise the copies vote: a backup with a
/// digest counts more than a tree, and a tree more than a free page.
package struct KnownRows: Sendable {
  /// Where a row is, and what all its copies show.
  struct Copy: Sendable {
    var source: Int32
    var position: Int32
    /// Whether some entry writes its key and value.
    var isLogged = false
    /// Whether nothing speaks against its bytes.
    var isSound = false
    /// Up to this revision, any later change of its key would have left a row.
    var lastAlive: Int64 = 0
    /// Its key was changed again by this revision, because a compaction has removed the row.
    var removedBy = Int64.max
  }

  /// The sources, the member itself first.
  package let sources: [HistorySource]
  private let all: [[HashedRow]]
  /// The rows in revision order.
  private(set) var copies: [Copy] = []
  /// All revisions in order, each with the last compaction that can have hidden a row.
  ///
  /// That is `.max` if no page shows these revisions. Two neighbors may share one revision.
  private(set) var compactions: [(revisions: ClosedRange<Int64>, last: Int64)] = []
  /// Revisions that plainly lack a row: each has some, numbered from zero.
  private(set) var missing: [ClosedRange<Int64>] = []

  /// No server reaches this revision, so a row beyond it is damaged.
  static let revisionBound = Int64.max / 4

  /// Number of rows.
  package var count: Int { copies.count }

  /// Returns a row by its position.
  package subscript(position: Int) -> HashedRow {
    all[Int(copies[position].source)][Int(copies[position].position)]
  }

  /// Joins the rows of some sources.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n* log *n*) in the rows
  init(_ sources: [HistorySource], _ log: KnownLog) throws {
    self.sources = sources
    let found = try sources.map { try $0.reader.rows() }
    all = found.map(\.rows)
    var list: [Copy] = []
    list.reserveLargeCapacity(all.reduce(0) { $0 + $1.count })
    for (number, source) in sources.enumerated() {
      let last = Self.revisionBound
      let end = min(last, try source.reader.revision())
      let hasLostWrites = source.reader.damage.isMixed || source.reader.damage.mayBeUnwritten
      let firstLogged = hasLostWrites ? Ties.firstLogged(of: all[number], log.writes)?.main : nil
      for (position, row) in all[number].enumerated()
      where row.sum.main <= last {
        var copy = Copy(source: Int32(number), position: Int32(position))
        copy.isLogged = !row.isTombstone && log.hasPut(of: row.content)
        // Lost writes are recent, and may have left a stale overflow page under a sound leaf.
        let mayBeStale = hasLostWrites && row.overflows && row.sum.main > firstLogged ?? 0
        copy.isSound = copy.isLogged ? !row.isRefuted : row.isIntact && !mayBeStale
        copy.lastAlive = source.hasAllKeys ? min(found[number].lastAlive(row), end) : 0
        list.append(copy)
      }
    }
    if sources.count > 1 { list = list.ordered { row($0).revision < row($1).revision } }
    var (next, kept) = (0, 0)
    while next < list.count {
      let revision = row(list[next]).revision
      let end = list[next...].firstIndex { row($0).revision != revision } ?? list.count
      list[kept] = end == next + 1 ? list[next] : best(of: list[next..<end])
      (next, kept) = (end, kept + 1)
    }
    list.removeLast(list.count - kept)
    copies = list
    try takeSpans(found)
  }

  private func row(_ copy: Copy) -> HashedRow { all[Int(copy.source)][Int(copy.position)] }

  private func best(of rivals: ArraySlice<Copy>) -> Copy {
    func rank(_ copy: Copy) -> (Int, Int) {
      let same = rivals.filter { $0.isSound && row($0).sum.isEqual(to: row(copy).sum) }
      let votes = same.map { other in
        let isSealed = sources[Int(other.source)].reader.isSealed
        return !row(other).isReached ? 1 : isSealed ? 4 : 2
      }
      return (copy.isSound ? copy.isLogged ? 2 : 1 : 0, votes.reduce(0, +))
    }
    var best = rivals.reduce(rivals[rivals.startIndex]) { rank($1) > rank($0) ? $1 : $0 }
    let (top, kept) = (rank(best), row(best))
    for other in rivals {
      if row(other).content.key == kept.content.key {
        best.lastAlive = max(best.lastAlive, other.lastAlive)
      }
      if rank(other) == top, !row(other).sum.isEqual(to: kept.sum) { best.isSound = false }
    }
    return best
  }

  private mutating func takeSpans(_ found: [HashedRows]) throws {
    var spans: [RowSpan] = []
    for (source, rows) in zip(sources, found) where source.hasAllKeys {
      let end = Revision(main: try source.reader.revision(), sub: .max)
      func clipped(_ span: RowSpan) -> RowSpan? {
        let high = span.range.upperBound == HashedRows.end ? end : span.range.upperBound
        guard span.range.lowerBound < high else { return nil }
        return RowSpan(span.range.lowerBound...high, compacted: span.compacted)
      }
      spans += rows.spans.compactMap(clipped)
      for gap in rows.gaps().lazy.compactMap(clipped) {
        let first = position { $0 > gap.range.lowerBound }
        for place in first..<max(first, position { $0 >= gap.range.upperBound }) {
          copies[place].removedBy = min(copies[place].removedBy, gap.compacted)
        }
      }
    }
    findCompactions(spans)
    var previous = Revision(main: 1, sub: .max)
    for position in 0...count {
      let next = position < count ? self[position].revision : Revision(main: .max, sub: 1)
      let last = RowSpan.lastMissing(between: previous, next)
      if last > 1 { missing.append(min(previous.main + 1, last)...last) }
      previous = next
    }
    missing = missing.merged()
  }

  /// Gives each part of the history the lowest compaction of all spans that cover it.
  private mutating func findCompactions(_ spans: [RowSpan]) {
    let ends = spans.flatMap { [$0.range.lowerBound, $0.range.upperBound] }
    var points = [HashedRows.start]
    for end in ends.sorted() + [HashedRows.end] where end != points.last { points.append(end) }
    var lowest = [Int64](repeating: .max, count: points.count - 1)
    for span in spans {
      let first = points.partitioningIndex { $0 >= span.range.lowerBound }
      for place in first..<points.partitioningIndex(where: { $0 >= span.range.upperBound }) {
        lowest[place] = min(lowest[place], span.compacted)
      }
    }
    for (place, level) in lowest.enumerated() {
      let (low, high) = (points[place], points[place + 1])
      guard high != Revision(main: low.main, sub: low.sub &+ 1) else { continue }
      let first = max(low.sub == .max ? low.main &+ 1 : low.main, 2)
      let last = high.sub == 0 ? high.main - 1 : high.main
      guard first <= last else { continue }
      if let previous = compactions.last, previous.last == level {
        compactions[compactions.count - 1].revisions = previous.revisions.lowerBound...last
      } else {
        compactions.append((first...last, level))
      }
    }
  }

  /// Returns the position of the first row whose revision is late enough.
  private func position(where isLate: (Revision) -> Bool) -> Int {
    copies.partitioningIndex { isLate(row($0).revision) }
  }

  /// Returns the positions of the rows of some main revisions.
  package func positions(in revisions: ClosedRange<Int64>) -> Range<Int> {
    position { $0.main >= revisions.lowerBound }..<position { $0.main > revisions.upperBound }
  }

  /// Returns the parts of some revisions, each with the last compaction that can have hidden a row.
  func compactions(in revisions: ClosedRange<Int64>) -> [(ClosedRange<Int64>, Int64)] {
    compactions[
      compactions.partitioningIndex { $0.revisions.upperBound >= revisions.lowerBound }...
    ]
    .prefix { $0.revisions.lowerBound <= revisions.upperBound }
    .map { ($0.revisions.clamped(to: revisions), $0.last) }
  }

  /// Whether a compaction that has removed a row is believed to have removed its tombstone, too.
  ///
  /// A stale leaf makes the compaction of its tree look earlier than it was. So where writes were
  /// lost, some revision up to that compaction must plainly lack a row.
  func mayHideDeletion(after alive: Int64, upTo compaction: Int64) -> Bool {
    guard sources.contains(where: \.reader.damage.isMixed) else { return true }
    let place = missing.partitioningIndex { $0.upperBound > alive }
    return alive < compaction && place < missing.count && missing[place].lowerBound <= compaction
  }

  /// Returns a list without rows that shares the memory of the sources.
  package func emptyList() -> RowList { RowList(sharing: all) }

  /// Appends a row to such a list.
  package func append(_ position: Int, to list: inout RowList) {
    list.append(at: Int(copies[position].position), ofArray: Int(copies[position].source))
  }

  /// Returns the source that a row is read from.
  package func source(at position: Int) -> SourceReader {
    sources[Int(copies[position].source)].reader
  }
}

/// Reads the bytes of known rows; most lie in the same leaf as the one before.
package struct KnownRowReader {
  private let rows: KnownRows
  /// For each source, the leaf that was read last.
  private var leaves: [(page: UInt32, values: [Revision: [UInt8]])?]

  /// Creates a reader.
  package init(_ rows: KnownRows) {
    (self.rows, leaves) = (rows, rows.sources.map { _ in nil })
  }

  /// Returns the encoded value of a row.
  ///
  /// - Throws: `FileError` if it can no longer be read.
  package mutating func value(at position: Int) throws -> [UInt8] {
    let (row, number) = (rows[position], Int(rows.copies[position].source))
    let source = rows.source(at: position)
    if leaves[number]?.page != row.page {
      leaves[number] = (row.page, try source.values(beside: row))
    }
    if let value = leaves[number]?.values[row.revision] { return value }
    let reason = "revision \(row.sum.main) is gone; is etcd still running?"
    throw FileError.failed(path: source.path, operation: "read", reason: reason)
  }
}
