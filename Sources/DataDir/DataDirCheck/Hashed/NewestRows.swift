/// The last row of each key among some rows in revision order; each takes 13 bytes.
package struct NewestRows: Sendable {
  private let rows: RowList
  private var table: ContentTable
  /// For each position, whether its row is the newest of its key.
  private var isNewest: [Bool]

  /// Finds the last row of each key, which may be a tombstone, among the rows that count.
  package init(_ rows: RowList, where counts: (HashedRow) -> Bool = { _ in true }) {
    self.init(rows, counts, keepsTombstones: true)
  }

  /// Finds the row of each key that exists after the rows that count.
  package init(liveIn rows: RowList, where counts: (HashedRow) -> Bool) {
    self.init(rows, counts, keepsTombstones: false)
  }

  private init(_ rows: RowList, _ counts: (HashedRow) -> Bool, keepsTombstones: Bool) {
    (self.rows, isNewest) = (rows, Array(repeating: false, count: rows.count))
    table = ContentTable(for: rows.indices, key: { rows[$0].content.key })
    for (position, row) in rows.enumerated() where counts(row) {
      if let earlier = table.insert(position) { isNewest[earlier] = false }
      isNewest[position] = keepsTombstones || row.isPut
    }
  }

  /// The row of a key, by its hash.
  package subscript(key: UInt64) -> HashedRow? {
    table[key].flatMap { isNewest[$0] ? rows[$0] : nil }
  }

  /// All of them, in order.
  ///
  /// - Complexity: O(*n*) in the rows
  package var all: RowList { rows.keeping(at: { isNewest[$0] }) }
}
