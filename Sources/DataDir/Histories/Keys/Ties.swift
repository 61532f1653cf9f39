internal import ByteCoding

/// Revisions whose entries are known, because only that entry writes the content of their row.
///
/// Entries are numbered so that each makes at most one revision:
///
///     revision   … 6290 ──── 6294 ──── 6295  6296  6297 …
///                     │         │         │     ?     │
///     entry      …  812 ────  816 ────  817   818   819 …    so 818 has made 6296
///
/// An old row can have the content of a later put that failed. Such a false tie has the wrong
/// order, or needs more revisions than there are entries, and is left out. Only at the beginning
/// of the log one can remain.
package struct Ties: Sendable {
  /// A revision, and the number of the entry that made it.
  package typealias Tie = (revision: Int64, entry: Int64)

  /// The ties, ascending.
  package var all: [Tie] = []

  /// Keeps those of some ties that fit the later ones.
  ///
  /// - Parameter descending: The ties, the latest revision first.
  /// - Complexity: O(*n*)
  package init(_ descending: some Sequence<Tie>) {
    for tie in descending where tie.revision > 1 {
      if let above = all.last {
        let count = above.revision - tie.revision
        guard count > 0, count <= above.entry - tie.entry else { continue }
      }
      all.append(tie)
    }
    all.reverse()
  }

  /// Returns the entries that can have made a revision; nil if it does not lie between two ties.
  ///
  /// - Complexity: O(log *n*)
  package func entries(making revision: Int64) -> ClosedRange<Int64>? {
    let next = all.partitioningIndex { $0.revision >= revision }
    guard next < all.count else { return nil }
    let above = all[next]
    if above.revision == revision { return above.entry...above.entry }
    guard next > 0 else { return nil }
    let below = all[next - 1]
    return below.entry + (revision - below.revision)...above.entry - (above.revision - revision)
  }
}
