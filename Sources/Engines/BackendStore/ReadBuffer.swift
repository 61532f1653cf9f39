internal import SchemaFormat

/// Writes since the last commit, which readers see on top of the database.
///
/// A concurrent read keeps a copy, which shares memory with the original until the next writeback.
///
/// - Invariant: The keys of each bucket ascend strictly.
///
/// > Source: `server/storage/backend/tx_buffer.go`, `txReadBuffer`, in etcd. A value type replaces
/// > its `unsafeCopy` and the cache of copies in `backend.go`.
struct ReadBuffer: Sendable {
  var buckets: [BucketBuffer]

  /// Creates an empty buffer; see ``BackendOptions/bufferChunkByteCount``.
  init(chunkByteCount: Int) {
    let buffer = BucketBuffer(chunkByteCount: chunkByteCount)
    buckets = [BucketBuffer](repeating: buffer, count: EtcdBucket.slotCount)
  }

  /// Returns the writes to one bucket.
  subscript(bucket: EtcdBucket) -> BucketBuffer { buckets[bucket.slot] }

  /// Whether nothing was written since the last commit.
  var isEmpty: Bool { buckets.allSatisfy(\.isEmpty) }

  /// Removes all writes after they were committed.
  mutating func removeAll() {
    for slot in buckets.indices where !buckets[slot].isEmpty {
      buckets[slot].removeAll()
    }
  }
}
