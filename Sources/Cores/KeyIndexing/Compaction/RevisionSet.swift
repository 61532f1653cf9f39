package import SchemaFormat

/// A sorted set of revisions, such as those that a compaction keeps.
///
/// > Source: upstream `server/storage/mvcc/index.go`, the maps that `Compact` and `Keep` return.
package struct RevisionSet: Equatable, Sendable {
  /// The revisions, ascending.
  package private(set) var sorted: [Revision]

  /// Creates a set from distinct revisions.
  ///
  /// - Complexity: O(*n* log *n*)
  package init(_ revisions: consuming [Revision] = []) {
    sorted = revisions
    // The comparison is written out because `<` from another module is not inlined.
    sorted.sort { left, right in
      left.main != right.main ? left.main < right.main : left.sub < right.sub
    }
  }

  /// Whether the set is empty.
  package var isEmpty: Bool { sorted.isEmpty }

  /// Number of revisions in the set.
  package var count: Int { sorted.count }

  /// Whether the set contains a revision.
  ///
  /// - Complexity: O(log *n*)
  package func contains(_ revision: Revision) -> Bool {
    var low = 0
    var high = sorted.count
    while low < high {
      let middle = (low + high) / 2
      if sorted[middle] < revision { low = middle + 1 } else { high = middle }
    }
    return low < sorted.count && sorted[low] == revision
  }
}

extension RevisionSet: CustomStringConvertible {
  /// The revisions in transcript format.
  package var description: String { listed(sorted) }
}
