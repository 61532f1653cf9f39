/// A histogram of Prometheus.
///
/// > Source: wire.md §19; prometheus.io, "Histogram".
package struct Histogram: Equatable, Sendable {
  /// Upper limits of the buckets, in ascending order.
  package let limits: [Double]
  /// Number of values in each bucket; the last one is for values above all limits.
  package private(set) var counts: [UInt64]
  /// Sum of the values.
  package private(set) var sum = 0.0

  /// Creates an empty histogram whose limits grow by a factor.
  package init(start: Double, factor: Double, count: Int) {
    var limit = start
    limits = (0..<count).map { _ in
      defer { limit *= factor }
      return limit
    }
    counts = Array(repeating: 0, count: count + 1)
  }

  /// Creates an empty histogram with ascending limits.
  package init(limits: [Double]) {
    self.limits = limits
    counts = Array(repeating: 0, count: limits.count + 1)
  }

  /// Counts a value.
  package mutating func add(_ value: Double) {
    counts[limits.firstIndex { value <= $0 } ?? limits.count] += 1
    sum += value
  }

  /// Number of values.
  package var count: UInt64 { counts.reduce(0, +) }
}
