internal import DataDirReading
internal import SchemaFormat

/// The result of replaying a log, and its comparison with the database.
package struct ReplayReport: Sendable {
  /// Index of the first entry that was applied.
  package var firstIndex: UInt64
  /// Index of the last entry that was applied; one less than the first if there was none.
  package var lastIndex: UInt64
  /// Term of that entry.
  package var term: UInt64 = 0
  /// Current revision at the end.
  package var revision: Int64 = 1
  /// Revision of the last compaction; -1 if there was none, as servers report it.
  package var compactRevision: Int64 = -1
  /// HashKV at the end, as a server of that release computes it.
  package var hashKV: UInt32 = 0

  /// First entry of a log that begins later than the database; nil for other logs.
  package var logFirstIndex: UInt64?
  /// First revision from which on such a log has every entry; nil if unknown.
  package var logFirstRevision: Int64?
  /// Revision of the database minus the revision that the log's entries lead to.
  package var drift: Int64 = 0
  /// The revision that the entries up to the database's last one lead to.
  var provenRevision: Int64 = 1
  /// Index at which the database was compared with the replay; nil without a database.
  package var provenIndex: UInt64?
  /// The database's consistent index, if its rows are those of a later entry; otherwise nil.
  package var staleIndex: UInt64?
  /// Whether the log ends before the database's consistent index.
  package var endsBeforeDatabase = false
  /// Rows of bucket `key`.
  package var rows = RowCounts()
  /// The other buckets that the log determines.
  package var buckets: [BucketProof] = []
  /// Number of rows of bucket `key` that only the database or only the replay has, unless damage
  /// of the database explains it.
  var unpairedCount = 0
  /// The entries in doubt, with the outcomes that the replay gave them.
  var decisions: [Decision] = []
  /// Whether the log ends for the replay with an entry that cannot be applied.
  var isStopped = false
  /// Set if the revisions differ, and not all outcomes of the entries in doubt could be tried.
  var untraced: UntracedRevisions?
  /// Indexes of transactions that are refused for a range, and whose writes the database has.
  ///
  /// > Source: etcd#18667.
  package var refusedWrites: [UInt64] = []
  /// Entries that count as applied and have left no trace, if the log begins later.
  var lostWrites: [LostWrite] = []
  /// Number of keys that the WAL puts, if auth or an alarm may have rejected every put.
  ///
  /// It is 0 if any row comes from the WAL, and for fewer than 8 keys without an alarm.
  var deniedKeyCount = 0
  /// The first entry that the database has applied, and that `--force-new-cluster` has dropped.
  var droppedIndex: UInt64?
  /// Whether a restore has made the log, and no row is from one of its entries.
  var isRestoreUnused = false
  /// Whether rows that no entry writes follow the last one that seems to be from the log.
  var hasUnmadeTail = false
  /// Whether one of the last applied puts has no row, if the log begins later.
  var hasUntracedEnd = false
  /// The first rows of bucket `key` that differ, without their contents.
  var mismatches: [RowMismatch] = []
  /// The first rows that differ: of bucket `key` in revision order, then one of each other bucket.
  package var differences: [ReplayDifference] = []

  /// Creates the report of a replay that begins with an entry.
  init(firstIndex: UInt64) {
    self.firstIndex = firstIndex
    lastIndex = firstIndex - 1
  }

  /// Number of rows that differ, in all buckets.
  package var differentCount: Int {
    buckets.reduce(rows.different) { $0 + $1.counts.different }
  }
}

/// Revisions that differ from those of the log, which entries in doubt may explain.
struct UntracedRevisions: Sendable {
  /// Number of entries in doubt.
  var doubtCount: Int
  /// Index of the first of them.
  var firstIndex: UInt64

  /// The reason as a clause.
  var text: String {
    "releases, flags or restarts decide \(grouped(doubtCount)) entries, too many to try all outcomes"
  }
}
