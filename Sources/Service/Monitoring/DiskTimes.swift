internal import Synchronization

/// Durations of a member's writes and syncs, for metrics.
///
/// Several threads write and read it.
///
/// > Source: wire.md §19, `etcd_disk_…` and `etcd_snap_…`.
package final class DiskTimes: Sendable {
  /// The numbers.
  package struct Values: Sendable {
    /// Syncs of the log.
    package var logSyncs = Histogram(start: 0.001, factor: 2, count: 14)
    /// Writes to the log.
    package var logWrites = Histogram(start: 0.001, factor: 2, count: 14)
    /// Number of bytes written to the log.
    package var logByteCount: UInt64 = 0
    /// Commits of the database, from their first write to their last sync.
    package var commits = Histogram(start: 0.001, factor: 2, count: 14)
    /// Syncs of snapshot files.
    package var snapshotSyncs = Histogram(start: 0.001, factor: 2, count: 14)
    /// Syncs of databases that the leader has sent.
    package var databaseSyncs = Histogram(start: 0.001, factor: 2, count: 14)
  }

  private let values = Mutex(Values())

  /// Creates empty measurements.
  package init() {}

  /// The numbers now.
  package var current: Values { values.withLock { $0 } }

  func note(_ change: (inout Values) -> Void) { values.withLock { change(&$0) } }
}
