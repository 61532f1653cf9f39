internal import ByteCoding

/// Finds a position in a list of rows or writes, by the content or by the key there.
///
/// It keeps only positions, so it takes 12 bytes for each, where a dictionary takes up to 70.
package struct ContentTable: Sendable {
  private var table = NumberTable()
  private let positions: Range<Int>
  private var lastInserted = 0
  private let content: @Sendable (Int) -> WrittenContent

  /// Creates an empty table for a list, with a closure that returns the content at a position.
  package init(for positions: Range<Int>, content: @escaping @Sendable (Int) -> WrittenContent) {
    (self.positions, self.content) = (positions, content)
    table.reserveCapacity(positions.count)
  }

  /// Creates an empty table for a list, with a closure that returns the key at a position.
  package init(for positions: Range<Int>, key: @escaping @Sendable (Int) -> UInt64) {
    self.init(for: positions, content: { WrittenContent(keyHash: key($0)) })
  }

  /// Finds the last of some rows with each content.
  package init(_ rows: RowList, where counts: (HashedRow) -> Bool = { _ in true }) {
    self.init(for: rows.indices, content: { rows[$0].content })
    for position in rows.indices where counts(rows[position]) { insert(position) }
  }

  /// Finds the first of some writes with each content.
  package init(_ writes: ArraySlice<HashedWrite>, onlyPuts: Bool = false) {
    self.init(for: writes.indices, content: { writes[$0].content })
    for position in writes.indices.reversed() where !onlyPuts || writes[position].kind == .put {
      insert(position)
    }
  }

  /// The position with a content.
  package subscript(wanted: WrittenContent) -> Int? {
    let found = position(of: wanted)
    if let found { prefetch(found + NumberTable.prefetchDistance) }
    return found
  }

  /// The position with a key, in a table of keys.
  package subscript(key: UInt64) -> Int? { self[WrittenContent(keyHash: key)] }

  /// Whether some position has a content.
  package func contains(_ content: WrittenContent) -> Bool { self[content] != nil }

  /// Adds a position, and returns the one with the same content that it replaces.
  @discardableResult
  package mutating func insert(_ position: Int) -> Int? {
    prefetch(position + (position < lastInserted ? -1 : 1) * NumberTable.prefetchDistance)
    lastInserted = position
    let wanted = content(position)
    let old = self.position(of: wanted)
    if let old { table.remove(UInt32(old), wanted.tableHash) }
    table.insert(UInt32(position), wanted.tableHash)
    return old
  }

  /// Removes the position with a key from a table of keys, if it has one.
  package mutating func remove(key: UInt64) {
    guard let old = self[key] else { return }
    table.remove(UInt32(old), WrittenContent(keyHash: key).tableHash)
  }

  private func position(of wanted: WrittenContent) -> Int? {
    table.find(wanted.tableHash) { content(Int($0)) == wanted }.map(Int.init)
  }

  /// Starts to load the slot of a position; lists are mostly inserted and looked up in order.
  private func prefetch(_ position: Int) {
    if positions.contains(position) { table.prefetch(content(position).tableHash) }
  }
}

extension WrittenContent {
  fileprivate var tableHash: UInt64 { (key.tableHash ^ value).tableHash }
}
