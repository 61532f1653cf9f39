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
  package var shownByTree: ArraySlice<ClosedRange<Revision>> { shown.prefix(treeSpanCount) }
  /// Pages that the tree leads to, although they belong elsewhere.
  package private(set) var misplacedPages: Set<UInt64> = []
  private var treeSpanCount = 0

  /// Before every row.
  package static let start = Revision(main: 0)
  /// After every row; a span ends here if the database had no later row.
  package static let end = Revision(main: .max, sub: .max)

  /// Reads a database.
  ///
  /// - Complexity: O(*n*) in its bytes; keeps 48 bytes for each row
  init(_ pages: WitnessPages?) throws {
    var open: ClosedRange<Revision>?
    let found = try pages?.forEachRow { row, follows, _, _ in
      let revision = row?.revision ?? Self.end
      if let last = follows ? open ?? Self.start...Self.start : nil, last.upperBound < revision {
        open = last.lowerBound...revision
      } else {
        if let open { shown.append(open) }
        open = row.map { $0.revision...$0.revision }
      }
      if let row { rows.append(row) } else { treeSpanCount = shown.count + (open == nil ? 0 : 1) }
    }
    if let open { shown.append(open) }
    misplacedPages = found ?? []
    if pages?.damage.isMixed == true { doubtStart() }
    guard !zip(rows, rows.dropFirst()).allSatisfy({ $0.revision < $1.revision }) else { return }
    removeCopies()
  }

  /// Withdraws that no row lies before the tree if many do: its root may be a part of another tree.
  private mutating func doubtStart() {
    guard let span = shown.first, span.lowerBound == Self.start else { return }
    let first = rows.first { $0.isReached }?.revision ?? Self.end
    let earlier = Set(rows.lazy.filter { $0.revision < first }.map(\.content.key))
    if earlier.count * 4 > rows.count(where: \.isReached) {
      shown[0] = min(first, span.upperBound)...span.upperBound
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
}
