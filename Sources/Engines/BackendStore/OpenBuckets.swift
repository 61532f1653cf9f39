internal import BoltStore
internal import SchemaFormat

/// A database transaction with a cache of the buckets opened in it.
///
/// Opening a bucket by name needs a hash and a search, and every row access needs a bucket.
struct OpenBuckets {
  let transaction: Transaction
  private var buckets = [Bucket?](repeating: nil, count: EtcdBucket.slotCount)

  init(in transaction: Transaction) { self.transaction = transaction }

  /// Returns a bucket, opened if necessary; nil if the database does not have it.
  mutating func bucket(_ name: EtcdBucket) throws(BackendError) -> Bucket? {
    if let bucket = buckets[name.slot] { return bucket }
    let bucket = try withStorage { () throws(BoltStoreError) in
      try transaction.bucket(named: name.nameBytes)
    }
    buckets[name.slot] = bucket
    return bucket
  }

  /// Creates a bucket if it does not exist.
  mutating func create(_ name: EtcdBucket) throws(BackendError) {
    buckets[name.slot] = try withStorage { () throws(BoltStoreError) in
      try transaction.createBucketIfNeeded(name.nameBytes)
    }
  }

  /// Deletes a bucket with all its rows.
  ///
  /// - Returns: Whether the bucket existed.
  mutating func delete(_ name: EtcdBucket) throws(BackendError) -> Bool {
    buckets[name.slot] = nil
    do throws(BoltStoreError) {
      try transaction.deleteBucket(name.nameBytes)
      return true
    } catch {
      guard error != .bucketNotFound else { return false }
      throw .storage(error)
    }
  }
}
