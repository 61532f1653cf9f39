internal import BoltStore
internal import SchemaFormat

/// A database that closes itself after it was retired and its last reader has ended.
///
/// A defragmentation replaces the database file while readers still use the old one. The open old
/// file stays readable after the rename, so neither side waits; upstream blocks both.
final class SharedDatabase {
  let database: Database
  private var readCount = 0
  private var isRetired = false

  init(_ database: Database) { self.database = database }

  /// Adds a reader.
  func acquire() { readCount += 1 }

  /// Removes a reader.
  func release() throws(BackendError) {
    precondition(readCount > 0, "a reader of the database ended twice")
    readCount -= 1
    try closeIfUnused()
  }

  /// Retires the database, which closes when its last reader has ended.
  func retire() throws(BackendError) {
    isRetired = true
    try closeIfUnused()
  }

  private func closeIfUnused() throws(BackendError) {
    guard isRetired, readCount == 0 else { return }
    try withStorage { () throws(BoltStoreError) in try database.close() }
  }
}

/// A read transaction of the database that all readers since the last commit share.
///
/// After the next commit the transaction ends as soon as its last reader has ended.
///
/// > Source: `server/storage/backend/read_tx.go`, `baseReadTx`: `tx`, `buckets` and `txWg`, in
/// > etcd.
final class SharedRead {
  let database: SharedDatabase
  var buckets: OpenBuckets
  private(set) var readerCount = 0
  private var isRetired = false

  /// Begins a read transaction of a database.
  init(of database: SharedDatabase) throws(BackendError) {
    self.database = database
    buckets = OpenBuckets(
      in: try withStorage { () throws(BoltStoreError) in try database.database.beginRead() }
    )
    database.acquire()
  }

  // An open transaction and its buckets refer to each other, and would never be freed.
  deinit { buckets.transaction.rollback() }

  /// Adds a reader.
  func acquire() { readerCount += 1 }

  /// Removes a reader.
  func release() throws(BackendError) {
    precondition(readerCount > 0, "a concurrent read ended twice")
    readerCount -= 1
    try endIfUnused()
  }

  /// Accepts no more readers, and ends the transaction when the last one has ended.
  func retire() throws(BackendError) {
    isRetired = true
    try endIfUnused()
  }

  private func endIfUnused() throws(BackendError) {
    guard isRetired, readerCount == 0 else { return }
    buckets.transaction.rollback()
    try database.release()
  }
}

extension SharedRead {
  /// Returns a copy of a key's value, with buffered writes applied.
  func value(
    for key: [UInt8],
    in bucket: EtcdBucket,
    _ buffer: ReadBuffer
  ) throws(BackendError) -> [UInt8]? {
    let rows = try rows(of: bucket, buffer)
    return try withStorage { () throws(BoltStoreError) in try rows.value(for: key) }
  }

  /// Returns the rows of a bucket, with buffered writes applied.
  func rows(
    of bucket: EtcdBucket,
    _ buffer: ReadBuffer
  ) throws(BackendError) -> BufferedRows {
    BufferedRows(stored: try buckets.bucket(bucket), buffer: buffer[bucket])
  }
}
