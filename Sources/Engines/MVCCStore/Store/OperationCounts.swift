/// Counters of a store since it was opened, for metrics.
///
/// > Source: wire.md §19, `etcd_mvcc_…`; `server/storage/mvcc/metrics.go`, in etcd.
package struct OperationCounts: Equatable, Sendable {
  /// Number of keys written.
  package var puts: UInt64 = 0
  /// Size of the written keys and values in bytes.
  package var putByteCount: UInt64 = 0
  /// Number of ranges deleted, also those without a key.
  package var deletions: UInt64 = 0
  /// Number of ranges read.
  package var ranges: UInt64 = 0
  /// Work of ranges and conditions: 1 for a key in the index, 8 for a row, 1 for 32 bytes of it.
  package var readCost = 0
  /// Number of transactions with more than one operation.
  package var transactions: UInt64 = 0
  /// Number of rows that compactions have deleted.
  package var compactedRows: UInt64 = 0
  /// Number of keys that did not exist when they were written.
  package var createdKeys: UInt64 = 0
  /// Number of keys deleted.
  package var deletedKeys: UInt64 = 0

  /// Creates counters that are all zero.
  package init() {}
}
