internal import DataDirCheck
internal import DataDirReading
internal import Histories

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
    _ own: HashedLog,
    _ other: ComparedMember,
    _ theirs: HashedLog
  ) {
    // The entries before a snapshot of the leader may never have been committed.
    let start = max(one.log?.entries.baseIndex ?? 0, other.log?.entries.baseIndex ?? 0)
    let common = own.entries.after(start).compactMap { entry in
      theirs.entry(at: entry.index).map { (index: entry.index, isSame: entry.isSame(as: $0)) }
    }
    guard let first = common.first, let last = common.last else {
      self = .apart
      return
    }
    guard let index = common.first(where: { !$0.isSame })?.index else {
      self = .same(first.index...last.index)
      return
    }
    // A hole may hide the entries that have replaced these, so nothing behind it counts.
    let end = (own.runs + theirs.runs).filter { $0.contains(index) }.map(\.upperBound).min() ?? .max
    let agreesAgain = common.contains { $0.index > index && $0.index <= end && $0.isSame }

    let terms = (own.term(at: index), theirs.term(at: index))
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
