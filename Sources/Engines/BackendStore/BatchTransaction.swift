internal import BoltStore
internal import ByteCoding
package import SchemaFormat

/// The write transaction that gathers writes until the next commit.
///
/// It exists as long as its backend, and writes to a new database transaction after each commit.
/// Use it only inside a critical section, between ``Backend/lock()`` and ``Backend/unlock()``.
/// Until the section ends, only this transaction sees its writes.
///
/// > Source: `server/storage/backend/batch_tx.go`, `batchTx` and `batchTxBuffered`, in etcd.
package final class BatchTransaction {
  /// Number of write operations since the last commit.
  package private(set) var pendingCount = 0
  /// Whether a critical section is open.
  package internal(set) var isLocked = false
  /// Whether the batch must be committed when the current section ends.
  private(set) var mustCommit = false
  /// The database transaction with its open buckets; nil once the backend has stopped.
  private var buckets: OpenBuckets?
  /// Writes of the current section, which readers do not see yet.
  var buffer: WriteBuffer
  let options: BackendOptions

  init(_ options: BackendOptions) {
    self.options = options
    buffer = WriteBuffer(chunkByteCount: options.bufferChunkByteCount)
  }
}

// MARK: - Writing

extension BatchTransaction {
  /// Creates a bucket if it does not exist.
  ///
  /// > Source: `batch_tx.go`, `UnsafeCreateBucket`.
  package func createBucket(_ bucket: EtcdBucket) throws(BackendError) {
    try requireSection()
    try buckets?.create(bucket)
    pendingCount += 1
  }

  /// Deletes a bucket with all its rows, if it exists.
  ///
  /// The buffers cannot record that a bucket is deleted, so the batch is committed when the section
  /// ends.
  ///
  /// > Source: `batch_tx.go`, `UnsafeDeleteBucket`.
  package func deleteBucket(_ bucket: EtcdBucket) throws(BackendError) {
    try requireSection()
    _ = try buckets?.delete(bucket)
    buffer.removeAll(in: bucket)
    mustCommit = true
    pendingCount += 1
  }

  /// Writes a value for a key.
  ///
  /// - Throws: ``BackendError/bucketNotFound(_:)``, or an error of the database about key or value.
  /// - Complexity: O(log *n*): one put in the database and a copy of the bytes.
  ///
  /// > Source: `batch_tx.go`, `UnsafePut`.
  package func put(
    _ value: [UInt8],
    for key: [UInt8],
    in bucket: EtcdBucket
  ) throws(BackendError) {
    try put(value.rawSpan, for: key.rawSpan, in: bucket, isSequential: false)
  }

  /// Writes a value for a key that is above all others of the bucket, which fills pages further.
  ///
  /// > Source: `batch_tx.go`, `UnsafeSeqPut`.
  package func putSequential(
    _ value: [UInt8],
    for key: [UInt8],
    in bucket: EtcdBucket
  ) throws(BackendError) {
    try put(value.rawSpan, for: key.rawSpan, in: bucket, isSequential: true)
  }

  /// Writes a value for a key.
  package func put(
    _ value: RawSpan,
    for key: RawSpan,
    in bucket: EtcdBucket,
    isSequential: Bool
  ) throws(BackendError) {
    let stored = try existing(bucket)
    if isSequential { stored.fillPercent = Backend.sequentialFillPercent }
    do throws(BoltStoreError) {
      try stored.put(value, for: key)
    } catch {
      throw .storage(error)
    }
    buffer.put(value, for: key, in: bucket)
    pendingCount += 1
  }

  /// Deletes a key, if it exists.
  ///
  /// > Source: `batch_tx.go`, `UnsafeDelete`; problems.md, etcd#17158: a reader must not see
  /// > the row any more once the section has ended.
  package func delete(_ key: [UInt8], in bucket: EtcdBucket) throws(BackendError) {
    let stored = try existing(bucket)
    do throws(BoltStoreError) {
      try stored.delete(key)
    } catch {
      throw .storage(error)
    }
    buffer.delete(key.rawSpan, in: bucket)
    if options.deletionPolicy == .committed { mustCommit = true }
    pendingCount += 1
  }
}

// MARK: - Reading

/// Reads the write transaction without buffers, since it contains all writes of the batch.
extension BatchTransaction: BufferedReader {
  /// Returns a copy of a key's value, including writes of the batch.
  ///
  /// - Throws: ``BackendError/bucketNotFound(_:)``, where upstream panics.
  package func value(
    for key: [UInt8],
    in bucket: EtcdBucket
  ) throws(BackendError) -> [UInt8]? {
    let rows = try rows(of: bucket)
    return try withStorage { () throws(BoltStoreError) in try rows.value(for: key) }
  }

  /// Calls a body with rows in key order, including writes of the batch.
  ///
  /// - Throws: ``BackendError/bucketNotFound(_:)``, where upstream panics.
  package func visit(
    _ bucket: EtcdBucket,
    from start: [UInt8],
    to end: [UInt8]?,
    limit: Int,
    _ body: (RawSpan, RawSpan) -> Bool
  ) throws(BackendError) {
    let rows = try rows(of: bucket)
    try withStorage { () throws(BoltStoreError) in
      try rows.visit(from: start, to: end, limit: limit, body)
    }
  }

  private func rows(of bucket: EtcdBucket) throws(BackendError) -> BufferedRows {
    BufferedRows(stored: try existing(bucket), buffer: BucketBuffer(chunkByteCount: 0))
  }
}

// MARK: - Use by the backend

extension BatchTransaction {
  /// The database transaction; nil once the backend has stopped.
  var transaction: Transaction? { buckets?.transaction }

  /// Starts the next batch on a new database transaction; nil once the backend has stopped.
  func begin(_ transaction: Transaction?) {
    buckets = transaction.map(OpenBuckets.init)
    pendingCount = 0
    mustCommit = false
  }

  private func existing(
    _ bucket: EtcdBucket
  ) throws(BackendError) -> Bucket {
    try requireSection()
    guard let stored = try buckets?.bucket(bucket) else { throw .bucketNotFound(bucket) }
    return stored
  }

  /// Throws after the backend has stopped; traps outside a critical section.
  private func requireSection() throws(BackendError) {
    precondition(isLocked, "the batch is used outside a critical section")
    guard buckets != nil else { throw .closed }
  }
}
