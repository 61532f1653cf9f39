package import EtcdMessages

/// In-memory copy of the durable log, which raft reads.
///
/// The write-ahead log on disk has the same content. Raft owns this storage but only reads it: the
/// application that handles a ``Ready`` first writes it to the write-ahead log and then calls
/// ``RawNode/store(_:)``. Upstream has a `Storage` interface here, of which etcd uses only this
/// implementation. A concrete type avoids dynamic dispatch, and is copied, compared and replayed
/// together with the member.
///
/// > Source: features.md RAFT-33; etcd-io/raft `storage.go`, `MemoryStorage`.
package struct MemoryStorage: Equatable, Sendable {
  /// Latest durable hard state: term, vote and commit.
  package var hardState = HardState()
  /// Latest snapshot of the application, which is sent to followers that lag behind.
  ///
  /// Nil while the application cannot provide one. It covers at least the compacted entries.
  package var currentSnapshot: Snapshot? = .empty
  /// Id of the last compacted entry, which precedes the first available one.
  package private(set) var compacted = EntryID.zero
  /// Available entries, which follow the compacted ones.
  package private(set) var entries: [Entry] = []

  /// Creates the storage of a member that has never run.
  package init() {}

  /// Creates the storage of a member that starts with a membership and an empty log.
  package init(confState: ConfState) {
    currentSnapshot = Snapshot(id: .zero, confState: confState)
  }

  /// Hard state and membership with which a member restarts.
  package var initialState: (hardState: HardState, confState: ConfState) {
    (hardState, currentSnapshot?.confState ?? ConfState())
  }

  /// Index of the first available entry; earlier entries were compacted.
  package var firstIndex: UInt64 { compacted.index + 1 }
  /// Index of the last entry; `firstIndex - 1` if there is none.
  package var lastIndex: UInt64 { compacted.index + UInt64(entries.count) }

  /// Term of the entry at an index; the index may be `firstIndex - 1` or later.
  ///
  /// - Throws: ``StorageError/compacted`` for an earlier index, ``StorageError/unavailable`` past
  ///   the last index.
  package func term(at index: UInt64) throws(StorageError) -> UInt64 {
    if index <= compacted.index {
      guard index == compacted.index else { throw .compacted }
      return compacted.term
    }
    guard index <= lastIndex else { throw .unavailable }
    return entries[position(of: index)].term
  }

  /// Entries from the start of a range that fit into a size limit, but at least one.
  ///
  /// - Throws: ``StorageError/compacted``, or ``StorageError/unavailable``.
  package func entries(
    in range: Range<UInt64>,
    limit: SizeLimit
  ) throws(StorageError) -> [Entry] {
    guard range.lowerBound > compacted.index else { throw .compacted }
    guard range.upperBound <= lastIndex + 1 else { throw .unavailable }
    let positions = position(of: range.lowerBound)..<position(of: range.upperBound)
    return entries.fitting(limit, in: positions)
  }

  /// The application's latest snapshot.
  ///
  /// - Throws: ``StorageError/snapshotTemporarilyUnavailable``.
  package func snapshot() throws(StorageError) -> Snapshot {
    guard let currentSnapshot else { throw .snapshotTemporarilyUnavailable }
    return currentSnapshot
  }

  // MARK: Writes

  /// Appends entries; they replace existing entries from the first new index on.
  ///
  /// Entries that were already compacted are skipped.
  ///
  /// - Precondition: The entries are contiguous, and there is no gap between them and the log.
  /// - Complexity: O(*entries*)
  package mutating func append(_ new: [Entry]) {
    guard let first = new.first, let last = new.last, last.index > compacted.index else { return }
    precondition(
      first.index <= lastIndex + 1,
      "entry \(first.index) is past the last index \(lastIndex); is an append missing?"
    )
    let known = first.index <= compacted.index ? Int(compacted.index - first.index) + 1 : 0
    let kept = position(of: max(first.index, firstIndex))
    if kept < entries.count { entries.removeSubrange(kept...) }
    if new.count == 1 {
      entries.append(first)
    } else if known == 0 {
      entries.append(contentsOf: new)
    } else {
      entries.append(contentsOf: new[known...])
    }
  }

  /// Discards the entries up to an index, which a snapshot already covers.
  ///
  /// - Throws: ``StorageError/compacted`` if the entry at the index was already compacted.
  /// - Precondition: The index is not greater than `lastIndex`.
  /// - Complexity: O(*entries left*)
  package mutating func compact(to index: UInt64) throws(StorageError) {
    guard index > compacted.index else { throw .compacted }
    precondition(index <= lastIndex, "compacts to \(index) past the last index \(lastIndex)")
    let last = position(of: index)
    compacted = entries[last].id
    entries.removeFirst(last + 1)
  }

  /// Replaces the whole log with a snapshot.
  ///
  /// - Throws: ``StorageError/snapshotOutOfDate`` if the latest snapshot has the same or a higher
  ///   index.
  package mutating func apply(_ snapshot: Snapshot) throws(StorageError) {
    guard snapshot.index > (currentSnapshot?.index ?? 0) else { throw .snapshotOutOfDate }
    currentSnapshot = snapshot
    compacted = snapshot.id
    entries = []
  }

  private func position(of index: UInt64) -> Int { Int(index - compacted.index) - 1 }
}

/// Error of a read from storage or a write to it.
package enum StorageError: Error, Equatable, Sendable {
  /// The entry was compacted; a snapshot covers it.
  case compacted
  /// The snapshot is not newer than the current one.
  case snapshotOutOfDate
  /// The index is past the end of the log.
  case unavailable
  /// The application cannot provide a snapshot at the moment; the leader retries later.
  case snapshotTemporarilyUnavailable
}

extension StorageError: CustomStringConvertible {
  /// Upstream's error message.
  ///
  /// > Source: etcd-io/raft `storage.go`, `ErrCompacted` and those below it.
  package var description: String {
    switch self {
    case .compacted: "requested index is unavailable due to compaction"
    case .snapshotOutOfDate: "requested index is older than the existing snapshot"
    case .unavailable: "requested entry at index is unavailable"
    case .snapshotTemporarilyUnavailable: "snapshot is temporarily unavailable"
    }
  }
}
