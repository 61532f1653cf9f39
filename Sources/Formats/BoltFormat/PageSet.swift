/// A set of page numbers below a bound, with one bit for each page.
@usableFromInline
package struct PageSet: Sendable {
  @usableFromInline var words: [UInt64]
  @usableFromInline var memberCount = 0
  /// Number of pages in the set.
  package var count: Int { memberCount }
  /// Page numbers at or above this are never in the set.
  @usableFromInline package let bound: UInt64

  /// Creates an empty set of page numbers below `bound`.
  ///
  /// - Parameter bound: At most the number of pages in the file, so that the file's size limits the
  ///   memory.
  package init(bound: UInt64) {
    self.bound = bound
    words = [UInt64](repeating: 0, count: Int((bound + 63) / 64))
  }

  /// Whether a page is in the set.
  @inlinable
  package func contains(_ page: UInt64) -> Bool {
    page < bound && words[Int(page >> 6)] & (1 << (page & 63)) != 0
  }

  /// Adds a page; false if the set has it already or if it is not below the bound.
  @inlinable @discardableResult
  package mutating func insert(_ page: UInt64) -> Bool {
    guard page < bound else { return false }
    let bit: UInt64 = 1 << (page & 63)
    guard words[Int(page >> 6)] & bit == 0 else { return false }
    words[Int(page >> 6)] |= bit
    memberCount += 1
    return true
  }

  /// Number of pages from a page up to the next one in the set, at most `limit`.
  ///
  /// - Complexity: O(*n*) in the length
  package func runLength(from page: UInt64, limit: UInt64) -> UInt64 {
    var length: UInt64 = 1
    while length < limit, !contains(page + length) { length += 1 }
    return length
  }

  /// The ranges of pages in `range` that are not in the set, ascending.
  ///
  /// - Complexity: O(*n*) in the pages below the bound, 64 at a time, and in the ranges
  package func gaps(in range: Range<UInt64>) -> [Range<UInt64>] {
    var runs: [Range<UInt64>] = []
    var page = range.lowerBound
    while page < range.upperBound {
      let start = firstPage(from: page, isMember: false)
      guard start < range.upperBound else { break }
      page = min(firstPage(from: start, isMember: true), range.upperBound)
      runs.append(start..<page)
    }
    return runs
  }

  /// The first page from `page` on that is in the set, or that is not in it.
  ///
  /// - Returns: The page. Without one, the highest integer if `isMember`, otherwise a page that is
  ///   not below the bound.
  private func firstPage(from page: UInt64, isMember: Bool) -> UInt64 {
    var start = page
    while start < bound {
      let word = isMember ? words[Int(start >> 6)] : ~words[Int(start >> 6)]
      let rest = word >> (start & 63)
      if rest != 0 {
        let found = start + UInt64(rest.trailingZeroBitCount)
        return found < bound || isMember ? found : max(page, bound)
      }
      start = (start | 63) + 1
    }
    return isMember ? .max : max(page, bound)
  }
}
