internal import ByteCoding
package import EtcdMessages
package import SchemaFormat

/// What was read of a WAL; only records with a right checksum count.
package struct LogFacts: Sendable {
  /// Calls a body with each readable entry and its data, from the segment with an index on.
  package typealias Reader = @Sendable (UInt64, (EntryView, RawSpan) -> Void) throws -> Void

  /// A change outside of the keys; the name is the key in the bucket, if the entry has only one.
  package typealias Change = (index: UInt64, bucket: EtcdBucket, name: [UInt8]?)

  /// Path of the WAL, or of a single segment.
  package let path: String
  /// The entries that it has not overwritten itself, by index.
  package var entries: [HashedEntry] = []
  /// The writes of keys that they ask for.
  package var writes: [HashedWrite] = []
  /// Their other changes.
  package var changes: [Change] = []
  /// The entries that raise or clear an alarm.
  package var alarms: [(index: UInt64, isRaised: Bool)] = []
  /// The indexes of the entries, in sequences without a gap.
  package var runs: [ClosedRange<UInt64>] = []
  /// The highest commit index.
  package var commit: UInt64 = 0
  /// The entries that it shows as committed.
  package var committed: [ClosedRange<UInt64>] = []
  /// The last index that an entry, a snapshot or the name of a segment shows.
  package var lastIndex: UInt64 = 0
  /// How it ends; nothing is known of a single segment.
  package var end = WALEnd.cut
  /// Whether its last segment shows that it was cut, now or before etcd went on.
  package var isTruncated = false
  /// The damage after its last entry or its last hard state; nil if its size is not known.
  package var lastHoles: LastHoles?
  /// The entries after damage whose checksum could not be tested.
  package var untested: [UntestedEntry] = []

  /// The last term and vote; nil if damage may hide a later one.
  package var vote: HardState?
  /// The last term and vote that can be read.
  package var lastState: HardState?
  /// Whether it begins with the first entry of a cluster that had no data.
  package var isFounding = false
  /// The entries that ask to compact.
  package var compactions: [(index: UInt64, revision: Int64)] = []
  /// The index at which a restore began it; nil if it shows none.
  package var restoreIndex: UInt64?
  /// The last entry that the repair which began it has taken from older files; 0 for none.
  package var repairedIndex: UInt64 = 0
  /// The entries that `--force-new-cluster` has dropped; their writes are among ``writes``.
  package var droppedByForce: [ClosedRange<UInt64>] = []
  /// Reads the entries again; nil if only their hashes are at hand.
  package var reader: Reader?

  /// Describes a WAL of which nothing can be read.
  package init(path: String) { self.path = path }
}

/// Bytes of a WAL that are no record with a right checksum.
package struct LogHole: Sendable {
  /// Their number.
  package let byteCount: Int
  /// How many entries they were, if their frame shows that; otherwise nil.
  package let entryCount: Int?

  /// Describes some bytes.
  package init(byteCount: Int, entryCount: Int?) {
    self.byteCount = byteCount
    self.entryCount = entryCount
  }
}

/// The holes at the end of a WAL, which may hide an entry or a vote that nothing else shows.
package struct LastHoles: Sendable {
  /// Index of the last entry, or of a later snapshot.
  package var lastIndex: UInt64 = 0
  /// The holes after the last entry, in order.
  package var afterEntry: [LogHole] = []
  /// The holes after the last hard state, each with the index of the entry before it.
  package var afterState: [(hole: LogHole, index: UInt64)] = []

  /// Creates a value with no holes.
  package init() {}
}

extension LogFacts {
  /// Returns the entry at an index; nil if the WAL lacks it.
  ///
  /// - Complexity: O(log *n*)
  package func entry(at index: UInt64) -> HashedEntry? { entries[index...index].first }

  /// Whether it has an entry, or one of a later term that has overwritten it.
  ///
  /// - Complexity: O(log *n*)
  package func hasOrReplaces(_ entry: HashedEntry) -> Bool {
    guard let own = entries[0...entry.index].last else { return false }
    return (own.term, own.index) >= (entry.term, entry.index)
  }

  /// Returns the indexes without a gap around one; nil if the WAL lacks that entry.
  package func run(at index: UInt64) -> ClosedRange<UInt64>? {
    runs[runs.partitioningIndex { $0.upperBound >= index }...].first
      .flatMap { $0.contains(index) ? $0 : nil }
  }
}
