/// Chooses which sources are compared with each other.
///
/// A folder may have thousands of backups. If each one agrees with the next, they all agree, so the
/// other pairs of backups need no comparison.
package enum ComparedPairs {
  /// Returns every two positions below `count`; of those in `chain`, only the neighbors.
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
