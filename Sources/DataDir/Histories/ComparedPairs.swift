/// Selects the pairs of data directories and backups to compare.
///
/// A folder may have thousands of backups. If each backup matches the next one, they all match,
/// so the other pairs of backups can be skipped.
package enum ComparedPairs {
  /// Returns all pairs of indexes in `0..<count`, except non-adjacent pairs within `chain`.
  ///
  /// - Complexity: O(*n* log *n*) in the pairs that are returned
  package static func among(_ count: Int, chain: [Int]) -> [(earlier: Int, later: Int)] {
    let chained = Set(chain)
    var pairs = Array(zip(chain, chain.dropFirst()))
    for one in 0..<count where !chained.contains(one) {
      pairs += (0..<count).filter { $0 > one || chained.contains($0) }.map { (one, $0) }
    }
    return pairs.map { (earlier: min($0, $1), later: max($0, $1)) }
      .sorted { ($0.later, $0.earlier) < ($1.later, $1.earlier) }
  }
}
