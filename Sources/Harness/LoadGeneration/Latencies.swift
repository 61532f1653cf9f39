/// A histogram of durations in microseconds, whose buckets are at most 1/64 wide.
package struct Latencies: Equatable, Sendable {
  /// Number of durations.
  package private(set) var count = 0
  /// The longest duration.
  package private(set) var maximum = 0
  private var sum = 0
  /// Below 128, each duration has its own bucket; then each power of two has 64.
  private var buckets: [Int] = []

  /// Creates an empty histogram.
  package init() {}

  /// The average duration; 0 without any.
  package var mean: Int { sum / max(1, count) }

  /// Adds a duration that is not negative.
  package mutating func add(_ microseconds: Int) {
    let shift = max(0, Int.bitWidth - microseconds.leadingZeroBitCount - 7)
    let index = shift * 64 + microseconds >> shift
    while buckets.count <= index { buckets.append(0) }
    buckets[index] += 1
    (count, sum, maximum) = (count + 1, sum + microseconds, max(maximum, microseconds))
  }

  /// Returns the duration that so many in a thousand do not exceed, rounded up to its bucket's end.
  package func quantile(perMille: Int) -> Int {
    var left = max(1, (count * perMille + 999) / 1_000)
    for (index, count) in buckets.enumerated() {
      left -= count
      if left <= 0 { return min(maximum, Self.end(of: index) - 1) }
    }
    return 0
  }

  /// The counts in buckets that end at powers of two, without empty buckets at either end.
  package var octaves: [(below: Int, count: Int)] {
    var rows: [(below: Int, count: Int)] = [(1, 0)]
    for (index, count) in buckets.enumerated() {
      if let last = rows.last, Self.end(of: index) > last.below { rows.append((last.below * 2, 0)) }
      rows[rows.count - 1].count += count
    }
    return Array(rows.drop { $0.count == 0 })
  }

  private static func end(of index: Int) -> Int {
    let shift = max(0, index / 64 - 1)
    return (index - shift * 64 + 1) << shift
  }
}
