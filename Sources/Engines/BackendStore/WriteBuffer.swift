internal import ByteCoding
internal import SchemaFormat

/// Writes of the current critical section, which readers do not see yet.
///
/// > Source: `server/storage/backend/tx_buffer.go`, `txWriteBuffer`, in etcd.
struct WriteBuffer: Sendable {
  private(set) var buckets: [BucketBuffer]

  /// Creates an empty buffer; see ``BackendOptions/bufferChunkByteCount``.
  init(chunkByteCount: Int) {
    let buffer = BucketBuffer(chunkByteCount: chunkByteCount)
    buckets = [BucketBuffer](repeating: buffer, count: EtcdBucket.slotCount)
  }

  /// Records that a key was written.
  mutating func put(_ value: RawSpan, for key: RawSpan, in bucket: EtcdBucket) {
    buckets[bucket.slot].put(value, for: key)
  }

  /// Records that a key was deleted.
  mutating func delete(_ key: RawSpan, in bucket: EtcdBucket) {
    buckets[bucket.slot].delete(key)
  }

  /// Removes the writes to a bucket because the bucket was deleted.
  mutating func removeAll(in bucket: EtcdBucket) { buckets[bucket.slot].removeAll() }

  /// Removes all writes.
  mutating func removeAll() {
    for slot in buckets.indices { buckets[slot].removeAll() }
  }

  /// Moves the writes to the read buffer, where readers see them.
  ///
  /// - Complexity: O(*n*) if the keys were written in order and are above those of the read buffer,
  ///   as revisions are.
  ///
  /// > Source: `server/storage/backend/tx_buffer.go`, `writeback`.
  mutating func writeback(to reader: inout ReadBuffer) {
    for slot in buckets.indices where !buckets[slot].isEmpty {
      buckets[slot].sort()
      if reader.buckets[slot].isEmpty {
        swap(&buckets[slot], &reader.buckets[slot])
      } else {
        reader.buckets[slot].merge(buckets[slot])
      }
      buckets[slot].removeAll()
    }
  }
}

extension EtcdBucket {
  /// Number of buckets.
  static let slotCount = EtcdBucket.allCases.count

  /// Index of the bucket in arrays with one element per bucket.
  ///
  /// > Source: `server/storage/schema/bucket.go`, the `BucketID`s, which serve the same purpose.
  var slot: Int {
    switch self {
    case .key: 0
    case .meta: 1
    case .lease: 2
    case .alarm: 3
    case .cluster: 4
    case .members: 5
    case .membersRemoved: 6
    case .auth: 7
    case .authUsers: 8
    case .authRoles: 9
    }
  }

  /// The bucket's name as bytes of the database.
  var nameBytes: [UInt8] { Array(rawValue.utf8) }
}
