internal import ByteCoding
internal import KeyIndexing
internal import SchemaFormat

/// A scheduled compaction: first the index is compacted, then rows are deleted in batches.
///
/// > Source: formats.md §7.4; `server/storage/mvcc/kvstore_compaction.go`, `scheduleCompaction`, in
/// > etcd.
struct CompactionJob: Sendable {
  /// The next step.
  enum Phase: Sendable {
    /// Compacts the index from this key on, and collects the revisions that stay available.
    case index(from: [UInt8], available: [Revision])
    /// Deletes rows from this one on, except the available ones.
    case rows(from: [UInt8], available: RevisionSet)
  }

  /// The compact revision.
  let revision: Int64
  /// The compact revision before this compaction.
  let previousRevision: Int64
  /// Whether the previous compaction had finished when this one was scheduled.
  ///
  /// If not, the hash would include rows that other members may already have deleted.
  let previousHadEnded: Bool
  /// The next step.
  var phase = Phase.index(from: [], available: [])
  /// Hash of the rows visited so far.
  var hash = CRC32C.checksum(Array("key".utf8).rawSpan)

  init(revision: Int64, previousRevision: Int64, previousHadEnded: Bool) {
    self.revision = revision
    self.previousRevision = previousRevision
    self.previousHadEnded = previousHadEnded
  }
}

/// Size of one batch of a compaction.
///
/// > Source: formats.md §7.4; flags `compaction-batch-limit` and `compaction-sleep-interval` of
/// > etcd. The caller keeps the interval.
package struct CompactionPace: Equatable, Sendable {
  /// Maximum number of rows that a batch visits.
  package var rowCountMax = 1000
  /// Maximum number of index keys that a batch visits.
  package var keyCountMax = 10_000

  /// Creates a pace with etcd's defaults.
  package init() {}
}
