internal import DataDirCheck

/// Result of comparing the logs of two directories of one cluster.
enum LogAgreement: Equatable, Sendable {
  /// The logs have no index in common.
  case apart
  /// The logs have the same entries at all common indexes.
  case same(ClosedRange<UInt64>)
  /// The logs differ from an index on, which is healthy: the entries of one of them were never
  /// committed, and etcd overwrites them.
  case uncommittedTail(from: UInt64)
  /// The logs have different entries at an index where the cluster can have only one.
  case conflict(at: UInt64)
}

extension LogAgreement {
  /// Compares two logs by the rules of raft.
  ///
  /// Entries with the same index and term are equal, and so are all entries before them. If the
  /// terms at an index differ, at most one of the entries is committed. A leader has every entry
  /// that was committed before its term.
  ///
  /// > Source: Raft, section 5.3, Log Matching; section 5.4.3, Leader Completeness.
  ///
  /// - Complexity: O(*n*) in the entries that both hold
  init(
    _ one: ComparedMember,
    _ own: ComparedLog,
    _ other: ComparedMember,
    _ theirs: ComparedLog
  ) {
    guard let left = own.indexes, let right = theirs.indexes, left.overlaps(right)
    else {
      self = .apart
      return
    }
    let common = left.clamped(to: right)
    guard let index = common.first(where: { !own.agrees(with: theirs, at: $0) }) else {
      self = .same(common)
      return
    }
    let agreesAgain = (index...common.upperBound).contains { own.agrees(with: theirs, at: $0) }
    let terms = (one.log?.term(at: index), other.log?.term(at: index))
    guard !agreesAgain, let ownTerm = terms.0, let otherTerm = terms.1, ownTerm != otherTerm else {
      self = .conflict(at: index)
      return
    }
    let isCommitted = (
      one.committedIndex >= index && !own.mayBeReplaced(at: index),
      other.committedIndex >= index && !theirs.mayBeReplaced(at: index)
    )
    let isLost =
      isCommitted.0 && otherTerm > one.committedTerm
      || isCommitted.1 && ownTerm > other.committedTerm
    let isConflict = isCommitted == (true, true) || isLost
    self = isConflict ? .conflict(at: index) : .uncommittedTail(from: index)
  }
}

extension ComparedMember {
  /// Term of the last committed entry in the log.
  fileprivate var committedTerm: UInt64 {
    guard let log else { return 0 }
    let index = min(committedIndex, log.lastIndex ?? 0)
    return log.term(at: index) ?? lastEntry.term
  }
}
