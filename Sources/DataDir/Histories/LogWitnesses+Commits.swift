/// Which entries of a log are committed.
extension LogWitnesses {
  /// Whether a damaged part of the WAL may have overwritten the entry at `index`.
  ///
  /// A later leader may have committed another entry at that index, in a record that is now lost.
  package func mayBeReplaced(at index: UInt64) -> Bool {
    beforeDamage.contains { $0.indexes.contains(index) && term(at: index) ?? 0 <= $0.term }
  }

  /// Returns the term of an entry that is known to be committed; otherwise nil.
  func committedTerm(at index: UInt64) -> UInt64? {
    committed.contains(index) && !mayBeReplaced(at: index) ? term(at: index) : nil
  }

  /// Returns the first committed entry that conflicts with `term` at `index`; nil for none.
  ///
  /// Terms never fall, so that can be an earlier entry, as after a start on a truncated WAL.
  func firstCommitted(against term: UInt64, at index: UInt64) -> UInt64? {
    let later = entries.first {
      $0.term > term && $0.index <= index && committed.contains($0.index)
    }
    return later?.index ?? (committedTerm(at: index) ?? term == term ? nil : index)
  }
}
