internal import ByteCoding
internal import EtcdMessages

/// The union of ranges of keys.
struct KeyRanges {
  /// Ascending and without overlaps; an end is not included, and nil if there is none.
  private var bounds: [(first: [UInt8], end: [UInt8]?)] = []

  /// Whether it has no key.
  var isEmpty: Bool { bounds.isEmpty }

  /// Merges some ranges.
  init(_ ranges: [KeyInterval]) {
    func precedes(_ key: [UInt8], _ end: [UInt8]?) -> Bool {
      end.map(key.lexicographicallyPrecedes) ?? true
    }
    for next in ranges.map(\.bounds).sorted(by: { precedes($0.first, $1.first) })
    where precedes(next.first, next.end) {
      if let last = bounds.last, precedes(next.first, last.end) {
        if let end = last.end, precedes(end, next.end) { bounds[bounds.count - 1].end = next.end }
      } else {
        bounds.append(next)
      }
    }
  }

  /// Returns whether it has a key.
  ///
  /// - Complexity: O(log *n*) in the ranges
  func contains(_ key: RawSpan) -> Bool {
    let position = bounds.partitioningIndex { $0.first.rawSpan.compare(key) > 0 }
    guard position > 0 else { return false }
    guard let end = bounds[position - 1].end else { return true }
    return key.compare(end.rawSpan) < 0
  }
}
