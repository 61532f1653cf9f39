/// Gives each distinct 64-bit word (a page ID, a key hash) an index: 0, 1, 2, in insertion order.
///
/// Together with an array of values, it replaces a large dictionary in a third of the memory.
package struct Numbering: Sendable {
  /// The words, by their numbers.
  package private(set) var words: [UInt64] = []
  private var table = NumberTable()

  /// Creates a numbering without words, and with room for some.
  package init(capacity: Int = 0) {
    words.reserveLargeCapacity(capacity)
    table.reserveCapacity(capacity)
  }

  /// The number of a word; nil if it has none.
  package subscript(word: UInt64) -> Int? {
    guard let found = table.find(word.tableHash, where: { words[Int($0)] == word }) else {
      return nil
    }
    // Words are mostly looked up in order. So the cache misses can overlap.
    let ahead = Int(found) + NumberTable.prefetchDistance
    if ahead < words.count { table.prefetch(words[ahead].tableHash) }
    return Int(found)
  }

  /// Returns the number of a word; a new word gets the next one.
  @discardableResult
  package mutating func insert(_ word: UInt64) -> Int {
    if let known = self[word] { return known }
    table.insert(UInt32(words.count), word.tableHash)
    words.append(word)
    return words.count - 1
  }
}
