package import BackendStore
package import EtcdMessages
package import KeyIndexing
internal import SchemaFormat

/// The key space with its history: rows by revision in the backend, and an index of the keys.
///
/// All changes of keys go through a ``WriteTransaction``. It writes the rows of one new main
/// revision in one critical section of the backend, so a reader sees all of the changes or none,
/// and a crash keeps all or none. Reads go through a ``ReadView``, at the current revision or any
/// other since the last compaction.
///
///     put, deleteRange, txn      WriteTransaction ──▶ TreeIndex        revisions of each key
///                                      │
///                                      ▼ rows, in one critical section
///     range, hashKV, history     ReadView ─────────▶ Backend           bucket key, bucket meta
///
/// A compaction takes effect when it is scheduled, and ``compactBatch(_:)`` deletes its rows later,
/// in batches. A crash leaves the database in the state of one of its commits: revisions are
/// complete, but a compaction may be unfinished. The next start resumes it.
///
/// Not thread-safe: calls must come one after the other. A ``ReadTransaction`` keeps its revision
/// and its rows during later writes.
///
/// - Invariant: `compactRevision` ≤ `currentRevision`; no row is above `currentRevision`.
/// - Invariant: From `compactRevision` on, the index and the rows contain the same history.
///
/// > Source: formats.md §7; features.md §14; `server/storage/mvcc/kvstore.go`, `store`, in etcd.
package final class KVStore {
  /// Receives the changes of a transaction after it has ended and its revision is current.
  ///
  /// Events are in the order of the changes. They do not contain the previous pairs, which are
  /// rarely needed; see ``ReadView/previousPair(of:)``.
  package typealias ChangeHook = (_ revision: Int64, _ events: [Event]) -> Void

  /// Rules of the emulated release.
  package let rules: StoreRules
  /// The backend with the rows and the compact revisions.
  package let backend: Backend
  /// Storage for the rows instead of the backend; nil for the backend.
  let storage: (any RowStorage)?
  /// The consistent index.
  package let consistentIndex: ConsistentIndex
  /// The attachments of keys to leases.
  package let leases: any LeaseAttachments
  /// The index of keys and their revisions.
  package internal(set) var index: TreeIndex
  /// Revisions of the last scheduled and the last finished compaction.
  package internal(set) var marks: CompactionMarks
  /// Main revision of the last change; 1 before the first change.
  package internal(set) var currentRevision: Int64 = 1
  /// Scheduled compactions that are not finished; the first may be in progress.
  var compactions: [CompactionJob] = []
  /// Hashes of the last compactions.
  package internal(set) var compactionHashes = CompactionHashes()
  /// Counters since the store was opened, for metrics.
  package var counts = OperationCounts()
  /// Receives the changes; without it, no events are created.
  package var onChange: ChangeHook?

  /// Buffer for the row that is being written.
  var row = RowBuffer()
  /// Whether a write transaction is open.
  var isWriting = false
  /// The error that stopped the store, if any.
  private var end: KVError?

  /// Opens the store on a backend: creates the buckets and restores the index from the rows.
  ///
  /// - Parameters:
  ///   - backend: The backend; its pre-commit hook must save `consistentIndex`.
  ///   - rules: Rules of the emulated release.
  ///   - consistentIndex: The consistent index, already loaded.
  ///   - leases: The leases, already restored; keys are attached to them.
  ///   - storage: Storage for the rows instead of the backend; nil for the backend.
  ///   - restoreChunkRowCount: Number of rows that are read at once.
  /// - Throws: ``KVError`` for rows that no store has written.
  /// - Complexity: O(*n* log *n*) in the rows
  package init(
    on backend: Backend,
    rules: StoreRules = .latest,
    consistentIndex: ConsistentIndex,
    leases: any LeaseAttachments = NoLeases(),
    storage: (any RowStorage)? = nil,
    restoreChunkRowCount: Int = KVStore.restoreChunkRowCount
  ) throws(KVError) {
    self.rules = rules
    self.backend = backend
    self.consistentIndex = consistentIndex
    self.leases = leases
    self.storage = storage
    var layout = IndexLayout()
    // A replay has no readers, and most logs never ask for a range.
    layout.isOrdered = storage == nil
    index = TreeIndex(rules: rules.index, layout: layout)
    marks = CompactionMarks()
    try createBuckets()
    try restore(chunkRowCount: restoreChunkRowCount)
  }

  private func createBuckets() throws(KVError) {
    try withBackend { () throws(BackendError) in
      try backend.write { batch throws(BackendError) in
        try batch.createBucket(.key)
        try batch.createBucket(.meta)
      }
      try backend.forceCommit()
    }
  }

  /// The compact revision, below which reads are rejected; -1 if there was no compaction.
  package var compactRevision: Int64 { marks.compactRevision }

  /// Reserves memory in the index for a number of keys.
  package func reserveCapacity(keyCount: Int) { index.reserveCapacity(keyCount: keyCount) }

  /// Prefetches the index slot of a key, so that the cache misses of several puts overlap.
  package func prefetch(_ key: RawSpan) { index.prefetch(key) }

  /// Returns the index, with its keys in order if an interval needs that.
  func index(for interval: KeyInterval) -> TreeIndex {
    if case .key = interval { return index }
    if !index.isOrdered { index.order() }
    return index
  }

  // MARK: - Errors

  /// Stops the store after an error that may leave index and rows inconsistent.
  func fail(_ error: KVError) -> KVError {
    if !error.isRefusal { end = error }
    return error
  }

  /// Throws the error that stopped the store, if any.
  func requireRunning() throws(KVError) {
    if let end { throw end }
  }
}

// MARK: - Transactions

extension KVStore {
  /// Begins a write transaction, which the caller must end; see ``write(_:)``.
  ///
  /// - Throws: ``KVError/revisionsExhausted``, or the error that stopped the store.
  /// - Precondition: No write transaction is open.
  ///
  /// > Source: `server/storage/mvcc/kvstore_txn.go`, `Write`, in etcd.
  package func beginWrite() throws(KVError) -> WriteTransaction {
    try requireRunning()
    precondition(!isWriting, "a write transaction is open")
    guard currentRevision < .max else { throw .revisionsExhausted }
    do throws(BackendError) {
      try consistentIndex.lockInsideApply(backend)
    } catch {
      throw fail(.backend(error))
    }
    isWriting = true
    return WriteTransaction(of: self)
  }

  /// Runs a body in a write transaction.
  ///
  /// - Parameter body: Writes the changes. It may only reject a request before its first change.
  /// - Returns: The result of the body.
  /// - Throws: The error of the body, after the transaction has ended, or the error of ending it.
  package func write<Value>(
    _ body: (WriteTransaction) throws(KVError) -> Value
  ) throws(KVError) -> Value {
    let transaction = try beginWrite()
    let value: Value
    do throws(KVError) {
      value = try body(transaction)
    } catch {
      throw end(transaction, after: error)
    }
    try transaction.end()
    return value
  }

  /// Ends a write transaction in which something failed, so that the store can be closed.
  ///
  /// - Returns: The error to throw: the given one, or that of ending the transaction.
  package func end(_ transaction: WriteTransaction, after error: KVError) -> KVError {
    let error = fail(error)
    do throws(KVError) { try transaction.end() } catch let second { return second }
    return error
  }

  /// Returns the current state of a key in the index; nil if the key does not exist.
  ///
  /// - Complexity: O(log *n*), without reading a row
  package func state(of key: RawSpan) -> IndexedState? { index.get(key, at: currentRevision) }

  /// A view of the current state, which later writes can change.
  package var view: ReadView {
    ReadView(store: self, reader: backend, revision: currentRevision)
  }

  /// Begins a read transaction, which keeps seeing the current state during later writes.
  ///
  /// - Throws: The error that stopped the store.
  ///
  /// > Source: `server/storage/mvcc/kvstore_txn.go`, `Read`, in etcd.
  package func beginRead() throws(KVError) -> ReadTransaction {
    try requireRunning()
    let read = try withBackend { () throws(BackendError) in try backend.beginConcurrentRead() }
    return ReadTransaction(ReadView(store: self, reader: read, revision: currentRevision), read)
  }

  /// Commits pending writes.
  ///
  /// > Source: `server/storage/mvcc/kvstore.go`, `Commit`, in etcd.
  package func commit() throws(KVError) {
    try requireRunning()
    do throws(BackendError) {
      if rules.savesIndexWithWrites {
        try backend.write { batch throws(BackendError) in try consistentIndex.save(to: batch) }
      }
      try backend.forceCommit()
    } catch {
      throw fail(.backend(error))
    }
  }
}
