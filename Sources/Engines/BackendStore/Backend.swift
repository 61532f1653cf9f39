internal import BoltStore
internal import ByteCoding
package import Environment
package import SchemaFormat

/// The database of a member: batches writes, and shows them to readers before they are committed.
///
/// One write transaction and one read transaction of the database are always open. Writes go to the
/// write transaction. When their critical section ends, they also go to a buffer, which readers
/// check before the read transaction.
///
///     lock    put put delete    unlock         intervalElapsed, forceCommit, batch limit
///                   │              │                             │
///     ┌─────────────▼───┐   ┌──────▼──────┐             ┌────────▼────────┐
///     │ WriteBuffer and │──▶│ ReadBuffer  │             │ hook, commit,   │
///     │ write tx        │   │ and read tx │◀────────────│ two new txs     │
///     └─────────────────┘   └─────────────┘ empty again └─────────────────┘
///
/// A crash leaves the database in the state of its last commit, or of the one in progress. The
/// values that the pre-commit hook writes are in the same commit as the data they describe.
///
/// Nothing here locks or waits: all calls must come from one thread at a time, and preconditions
/// check that critical sections do not overlap. The caller's timer calls ``intervalElapsed()``.
///
/// - Invariant: The buffers hold exactly the writes since the last commit.
///
/// > Source: `server/storage/backend/backend.go`, `backend`, in etcd; features.md §13.
package final class Backend {
  /// Writes to the batch just before each commit; used for the consistent index, for example.
  ///
  /// > Source: `server/storage/backend/hooks.go`, `OnPreCommitUnsafe`, in etcd; formats.md §7.7.
  package typealias PreCommitHook = (BatchTransaction) throws(BackendError) -> Void

  /// Fill percent of pages whose rows are written in key order.
  package static let sequentialFillPercent = 0.9

  /// File system of the database.
  let files: any WritableFileSystem
  /// Path of the database.
  package let path: String
  /// The options, such as how writes are batched.
  package let options: BackendOptions
  /// Runs in the batch before each commit; an error stops the backend.
  private let preCommit: PreCommitHook?

  /// The batch that critical sections write to.
  package let batch: BatchTransaction
  /// Writes since the last commit, which readers see on top of the read transaction.
  private(set) var readBuffer: ReadBuffer
  /// The read transaction that all readers since the last commit share.
  private(set) var sharedRead: SharedRead
  /// The open database file.
  private(set) var database: SharedDatabase
  /// The error that stopped the backend, if any.
  private var end: BackendError?
  /// Whether the backend is open, and no error has stopped it.
  package var isRunning: Bool { end == nil }

  /// Number of commits since the backend was opened.
  package private(set) var commitCount = 0
  /// Size of the database file's pages in bytes; upstream `Size`.
  package private(set) var byteCount = 0
  /// Bytes of pages that are not free; upstream `SizeInUse`.
  package private(set) var byteCountInUse = 0
  /// Number of open concurrent reads.
  package internal(set) var concurrentReadCount = 0
  /// Number of open snapshots.
  package internal(set) var snapshotCount = 0

  /// Opens a database, or creates it if there is none, and begins the first batch.
  ///
  /// - Parameters:
  ///   - path: Path of the database file.
  ///   - files: File system of the database.
  ///   - options: The options, such as how writes are batched.
  ///   - preCommit: Runs in the batch before each commit.
  /// - Throws: ``BackendError/storage(_:)``.
  package init(
    opening path: String,
    in files: any WritableFileSystem,
    _ options: BackendOptions = BackendOptions(),
    preCommit: PreCommitHook? = nil
  ) throws(BackendError) {
    self.path = path
    self.files = files
    self.options = options
    self.preCommit = preCommit
    database = try Self.openDatabase(path, in: files, options.storage)
    sharedRead = try SharedRead(of: database)
    readBuffer = ReadBuffer(chunkByteCount: options.bufferChunkByteCount)
    batch = BatchTransaction(options)
    try beginBatch()
  }

  // Open transactions and their database refer to each other. Without this, a backend that an error
  // has stopped would never free its memory.
  deinit { batch.transaction?.rollback() }

  static func openDatabase(
    _ path: String,
    in files: any WritableFileSystem,
    _ options: BoltOptions
  ) throws(BackendError) -> SharedDatabase {
    SharedDatabase(
      try withStorage { () throws(BoltStoreError) in try Database.open(path, in: files, options) }
    )
  }
}

// MARK: - Critical sections

extension Backend {
  /// Begins a critical section of the batch.
  ///
  /// - Throws: ``BackendError/closed`` and ``BackendError/poisoned(_:)``.
  /// - Precondition: No critical section is open.
  @discardableResult
  package func lock() throws(BackendError) -> BatchTransaction {
    try requireRunning()
    batch.isLocked = true
    return batch
  }

  /// Ends the critical section: shows its writes to readers, or commits the batch if required.
  ///
  /// > Source: `server/storage/backend/batch_tx.go`, `batchTxBuffered.Unlock`.
  package func unlock() throws(BackendError) {
    precondition(batch.isLocked, "no critical section is open")
    defer { batch.isLocked = false }
    guard end == nil, batch.pendingCount > 0 else { return }
    if batch.mustCommit || batch.pendingCount >= options.batchLimit { return try commit() }
    batch.buffer.writeback(to: &readBuffer)
  }

  /// Runs a body in its own critical section.
  ///
  /// - Throws: The error of the body, after the section has ended, or the error of ending it.
  package func write<Value>(
    _ body: (BatchTransaction) throws(BackendError) -> Value
  ) throws(BackendError) -> Value {
    try lock()
    let value: Value
    do throws(BackendError) {
      value = try body(batch)
    } catch {
      try unlock()
      throw error
    }
    try unlock()
    return value
  }
}

// MARK: - Commits

extension Backend {
  /// Commits pending writes, including those of the pre-commit hook; does nothing without any.
  ///
  /// - Precondition: No critical section is open.
  ///
  /// > Source: `server/storage/backend/backend.go`, `ForceCommit`.
  package func forceCommit() throws(BackendError) {
    try requireRunning()
    try inSection { () throws(BackendError) in try commit() }
  }

  /// Commits pending writes because the batch interval has passed.
  ///
  /// The caller's timer calls this at its own interval; etcd's default is 100 ms. Without pending
  /// writes there is no commit, and the hook does not run.
  ///
  /// - Precondition: No critical section is open.
  ///
  /// > Source: `server/storage/backend/backend.go`, `run`.
  package func intervalElapsed() throws(BackendError) {
    try requireRunning()
    if batch.pendingCount > 0 { try forceCommit() }
  }

  /// Commits pending writes and closes the backend; open concurrent reads can continue.
  ///
  /// - Precondition: No critical section is open.
  ///
  /// > Source: `server/storage/backend/backend.go`, `Close`.
  package func close() throws(BackendError) {
    try requireRunning()
    try inSection { () throws(BackendError) in
      try commit(stopping: true)
    }
    end = .closed
    try database.retire()
  }

  /// Commits the batch, then begins the next one unless the backend is stopping.
  ///
  /// After an error it is unknown what is durable, so the backend cannot be used any more.
  func commit(stopping: Bool = false) throws(BackendError) {
    do throws(BackendError) {
      try preCommit?(batch)
      guard batch.pendingCount > 0 || stopping else { return }
      try commitTransaction()
      try endBatch()
      if !stopping { try beginReadAndBatch() }
    } catch {
      throw fail(error)
    }
  }

  private func commitTransaction() throws(BackendError) {
    guard let transaction = batch.transaction else { throw .closed }
    try withStorage { () throws(BoltStoreError) in try transaction.commit() }
    commitCount += 1
  }

  /// Ends both transactions and empties both buffers.
  private func endBatch() throws(BackendError) {
    try sharedRead.retire()
    readBuffer.removeAll()
    batch.buffer.removeAll()
    batch.begin(nil)
  }

  /// Begins both transactions after a commit.
  func beginReadAndBatch() throws(BackendError) {
    sharedRead = try SharedRead(of: database)
    try beginBatch()
  }

  /// Begins the next write transaction and updates the sizes.
  ///
  /// > Source: `server/storage/backend/backend.go`, `unsafeBegin`.
  private func beginBatch() throws(BackendError) {
    let database = database.database
    // Pages that the last commit freed count as used until the next commit can reuse them.
    let freePageCount = database.freelist.freeCount
    let transaction = try withStorage { () throws(BoltStoreError) in try database.beginWrite() }
    batch.begin(transaction)
    byteCount = transaction.byteCount
    byteCountInUse = byteCount - freePageCount * database.pageByteCount
  }

  /// Continues with another database file.
  func replaceDatabase(with other: SharedDatabase) throws(BackendError) {
    let old = database
    database = other
    try old.retire()
  }

  /// Marks a critical section as open while a body runs.
  func inSection(_ body: () throws(BackendError) -> Void) throws(BackendError) {
    batch.isLocked = true
    defer { batch.isLocked = false }
    try body()
  }

  /// Stops the backend after an error; nothing is retried.
  func fail(_ error: BackendError) -> BackendError {
    end = if case .storage(let cause) = error { .poisoned(cause) } else { error }
    return error
  }

  /// Throws the error that stopped the backend, if any.
  ///
  /// - Precondition: No critical section is open.
  func requireRunning() throws(BackendError) {
    precondition(!batch.isLocked, "a critical section is open")
    try requireReadable()
  }

  /// Throws the error that stopped the backend, if any.
  func requireReadable() throws(BackendError) {
    if let end { throw end }
  }
}

// MARK: - Invariants

extension Backend {
  /// Checks the invariants of buffers and transactions between critical sections.
  ///
  /// - Throws: ``BackendError/brokenInvariant(_:)``, with the numbers.
  /// - Complexity: O(*n*) in the buffered writes.
  package func checkInvariants() throws(BackendError) {
    try requireReadable()
    var bufferedCount = 0
    for bucket in EtcdBucket.allCases {
      let buffer = readBuffer[bucket]
      bufferedCount += buffer.entries.count
      try require(buffer.ascends, "the buffer of \(bucket.rawValue) does not ascend")
      let isShown = batch.isLocked || batch.buffer.buckets[bucket.slot].isEmpty
      try require(isShown, "writes to \(bucket.rawValue) stay buffered after their section")
    }
    let pending = batch.pendingCount
    try require(
      bufferedCount <= pending,
      "\(bufferedCount) buffered writes, though only \(pending) are pending"
    )
    let readers = database.database.readerCount
    try require(readers >= 1, "no read transaction is open")
    try require(
      concurrentReadCount > 0 || snapshotCount > 0 || readers == 1,
      "\(readers) read transactions are open, expected 1"
    )
  }

  private func require(_ holds: Bool, _ what: @autoclosure () -> String) throws(BackendError) {
    if !holds { throw .brokenInvariant(what()) }
  }
}

/// Reads committed rows and the writes of finished critical sections.
///
/// > Source: `server/storage/backend/read_tx.go`, `readTx`, in etcd, which holds a lock against
/// > changes during the read; here no lock is needed.
extension Backend: BufferedReader {
  package func value(
    for key: [UInt8],
    in bucket: EtcdBucket
  ) throws(BackendError) -> [UInt8]? {
    try requireReadable()
    return try sharedRead.value(for: key, in: bucket, readBuffer)
  }

  package func visit(
    _ bucket: EtcdBucket,
    from start: [UInt8],
    to end: [UInt8]?,
    limit: Int,
    _ body: (RawSpan, RawSpan) -> Bool
  ) throws(BackendError) {
    try requireReadable()
    let rows = try sharedRead.rows(of: bucket, readBuffer)
    try withStorage { () throws(BoltStoreError) in
      try rows.visit(from: start, to: end, limit: limit, body)
    }
  }

  /// Begins a read that keeps seeing the current state, whatever is written or committed later.
  ///
  /// It copies only references to the read buffer; later, the writer copies one chunk per bucket.
  ///
  /// > Source: `server/storage/backend/backend.go`, `ConcurrentReadTx`.
  package func beginConcurrentRead() throws(BackendError) -> ConcurrentReadTransaction {
    try requireReadable()
    return ConcurrentReadTransaction(of: self, sharedRead)
  }

  /// Begins a concurrent read with a transaction of its own, so that another thread can read it.
  ///
  /// It must be ended on the thread that uses the backend.
  package func beginBackgroundRead() throws(BackendError) -> ConcurrentReadTransaction {
    try requireReadable()
    let own = try SharedRead(of: database)
    let read = ConcurrentReadTransaction(of: self, own)
    try own.retire()
    return read
  }
}
