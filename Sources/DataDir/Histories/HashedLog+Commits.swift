internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages

/// Which entries of a log are committed.
extension HashedLog {
  /// Whether a damaged part of the WAL may have overwritten the entry at `index`.
  ///
  /// A later leader may have committed another entry at that index, in a record that is now lost.
  package func mayBeReplaced(at index: UInt64) -> Bool {
    let position = beforeDamage.partitioningIndex { $0.indexes.upperBound > index }
    return position < beforeDamage.count && beforeDamage[position].indexes.contains(index)
      && term(at: index) ?? 0 <= beforeDamage[position].term
  }

  /// Sets ``beforeDamage`` in order; where two ranges overlap, the higher term counts.
  mutating func setBeforeDamage(_ ranges: [(indexes: Range<UInt64>, term: UInt64)]) {
    beforeDamage = []
    for var next in ranges.ordered(by: { $0.indexes.lowerBound < $1.indexes.lowerBound }) {
      let first = next.indexes.lowerBound
      if let last = beforeDamage.last, last.indexes.upperBound > first {
        beforeDamage[beforeDamage.count - 1].indexes = last.indexes.lowerBound..<first
        let end = max(last.indexes.upperBound, next.indexes.upperBound)
        next = (first..<end, max(last.term, next.term))
      }
      beforeDamage.append(next)
    }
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

extension WALReport {
  /// The committed snapshots, the first committed entry of each term, and the last committed entry.
  ///
  /// Empty for a damaged WAL, because a lost record may have overwritten any of them.
  var commits: [(index: UInt64, term: UInt64)] {
    guard isWhole, let commit = hardState?.commit else { return [] }
    let entries = (termRuns.map(\.firstIndex) + [commit]).compactMap { index in
      term(at: index).map { (index: index, term: $0) }
    }
    return (snapshots.map { ($0.snapshot.index, $0.snapshot.term) } + entries)
      .filter { $0.index > 0 && $0.index <= commit }
  }
}
