internal import ByteCoding
internal import SnapFormat

/// A violated invariant of a v2 store.
///
/// The checks throw instead of trapping, so that a property test can shrink the history that
/// violated the invariant.
package struct BrokenStoreInvariant: Error, Equatable, Sendable {
  /// Which invariant is violated, where, and the values found.
  package let message: String
}

extension V2LiveStore {
  /// Throws if the state violates an invariant.
  ///
  /// - Complexity: O(*n* log *n*)
  package func checkInvariants() throws(BrokenStoreInvariant) {
    let all = tree.descendants(of: NodeTree.root)
    try require(all.count == tree.count, "\(all.count) of \(tree.count) nodes are reachable")
    for (_, id) in all {
      let node = tree[id]
      try require(
        node.isDirectory || node.children.isEmpty,
        "\(tree.path(of: id)) is a file with children"
      )
      try require(
        node.createdIndex <= node.modifiedIndex && node.modifiedIndex <= currentIndex,
        "\(tree.path(of: id)) was made at \(node.createdIndex), changed at \(node.modifiedIndex) and the "
          + "store is at \(currentIndex)"
      )
    }
    let expiring = all.count { tree[$0.id].expireTime != nil }
    try require(
      expiring == expirations.count && expirations.misplaced == nil,
      "\(expiring) nodes expire, and \(expirations.count) are in the heap"
    )
    let indexes = history.map(\.index)
    try require(
      zip(indexes, indexes.dropFirst()).allSatisfy { $1 == $0 + 1 },
      "the history has a gap: \(indexes)"
    )
    try require(
      indexes.isEmpty || indexes.last == currentIndex,
      "the history ends at \(indexes.last ?? 0) and the store is at \(currentIndex)"
    )
  }

  /// Throws if the change from an earlier state to this one violates an invariant.
  package func checkStep(from earlier: V2LiveStore) throws(BrokenStoreInvariant) {
    let (old, new) = (earlier.currentIndex, currentIndex)
    try require(new >= old, "the index decreased from \(old) to \(new)")
    let isTold = history.suffix(Int(clamping: new - old)).first.map { $0.index == old + 1 } ?? true
    try require(
      isTold || new - old >= UInt64(rules.historyCapacity),
      "writes after \(old) are not in the history"
    )
  }

  private func require(
    _ condition: Bool,
    _ message: @autoclosure () -> String
  ) throws(BrokenStoreInvariant) {
    if !condition { throw BrokenStoreInvariant(message: message()) }
  }
}
