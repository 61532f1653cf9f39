/// Limits for watchers and streams.
///
/// > Source: wire.md §18; features.md W-9, W-15; upstream `server/storage/mvcc/watchable_store.go`,
/// > `chanBufLen`, `maxWatchersPerSync`; `server/storage/mvcc/watcher_group.go`, `watchBatchMaxRevs`;
/// > `server/etcdserver/api/v3rpc/grpc.go`, `grpcOverheadBytes`.
package struct WatchOptions: Hashable, Sendable {
  /// Maximum number of pending event responses in a stream.
  package var bufferCount = 128
  /// Size of the keys and values in these responses at which the buffer is full, too.
  ///
  /// > Deviation: upstream counts only responses.
  package var bufferByteCount = 4 << 20
  /// Work after which a pass over the history ends, measured as bytes read.
  ///
  /// > Deviation: upstream reads the whole history in each pass, on a thread of its own.
  package var passCostMax = 4 << 20
  /// Maximum number of unsynced watchers that one pass handles.
  package var watchersPerSync = 512
  /// Maximum number of revisions in one batch of events.
  package var batchRevisionCountMax = 1_000
  /// Size in bytes from which on a response is sent in fragments, if the client supports it.
  package var fragmentByteCount = 1_536 * 1_024 + 512 * 1_024
  /// Number of sent responses that a stream may keep in memory, even if fewer are pending.
  package var sentCountMax = 64

  /// Creates options with etcd's limits.
  package init() {}

  /// Milliseconds between two progress notifications.
  package static let progressMilliseconds: Int64 = 600_000
}
