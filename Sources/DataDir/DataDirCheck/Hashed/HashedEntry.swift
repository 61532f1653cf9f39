internal import ByteCoding
package import EtcdMessages

/// An entry of a log, without its bytes.
package struct HashedEntry: BitwiseCopyable, Sendable {
  /// Raft index.
  package var index: UInt64
  /// Raft term.
  package var term: UInt64
  /// Hash of its data, of 48 bits; 0 without data, and for the entries with which each founder begins.
  package var hash: UInt64
  /// Whether it has a request, whose id no other entry of any cluster has.
  package var isUnique: Bool
  /// Whether it is a put that only an alarm or a missing permission can refuse.
  package var isCertainPut = false
  /// Length of its frame in the WAL; 0 in a digest.
  package var frameByteCount: UInt32 = 0

  /// Describes an entry of a digest.
  package init(index: UInt64, term: UInt64, hash: UInt64, isUnique: Bool) {
    (self.index, self.term, self.hash, self.isUnique) = (index, term, hash, isUnique)
  }

  /// Describes an entry with its data.
  package init(_ entry: EntryView, _ data: RawSpan) {
    self.init(
      index: entry.index,
      term: entry.term,
      hash: entry.term > 1 && data.byteCount > 0 ? data.xxh64 >> 16 | 1 : 0,
      isUnique: entry.type == .normal && data.byteCount > 0
    )
  }

  /// Whether it is a configuration change, other than those that bootstrap the cluster.
  package var changesMembers: Bool { !isUnique && hash != 0 }

  /// Whether another entry has the same index, term and data.
  package func isSame(as other: HashedEntry) -> Bool {
    (index, term, hash) == (other.index, other.term, other.hash)
  }
}
