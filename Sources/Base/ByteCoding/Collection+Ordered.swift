extension Collection {
  /// Returns the elements in order; equal ones keep the order that they have.
  ///
  /// The standard library's `sorted(by:)` does not promise the latter, and it is compiled anew for
  /// each type of element and many a closure. Here, one copy of the algorithm sorts positions. Take
  /// `sorted(by:)` where millions are sorted.
  ///
  /// - Complexity: O(*n* log *n*)
  package func ordered(by isBefore: (Element, Element) -> Bool) -> [Element] {
    let elements = Array(self)
    let order = positions(count: elements.count) { isBefore(elements[$0], elements[$1]) }
    return order.map { elements[$0] }
  }
}

/// Returns the positions from 0 to below `count` in order; equal ones ascend.
@inline(never)
private func positions(count: Int, by isBefore: (Int, Int) -> Bool) -> [Int] {
  (0..<count).sorted { isBefore($0, $1) || ($0 < $1 && !isBefore($1, $0)) }
}

extension RandomAccessCollection where Index == Int {
  /// The first position whose element fulfills a condition that holds for all later ones, too.
  ///
  /// - Complexity: O(log *n*)
  @inlinable
  package func partitioningIndex(where isAfter: (Element) -> Bool) -> Int {
    var (low, high) = (startIndex, endIndex)
    while low < high {
      let middle = (low + high) / 2
      if isAfter(self[middle]) { high = middle } else { low = middle + 1 }
    }
    return low
  }
}
