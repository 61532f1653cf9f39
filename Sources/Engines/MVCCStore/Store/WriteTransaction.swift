package import BackendStore
internal import ByteCoding
package import EtcdMessages
internal import KeyIndexing
internal import ProtoWire
internal import SchemaFormat

/// A write transaction: changes of keys that become one revision.
///
/// Its changes have the sub revisions 0, 1, 2 and so on. The main revision is the one after the
/// current. It becomes the current revision when the transaction ends, if there was a change. Until
/// then, only the transaction's own ``view`` sees the changes.
///
/// > Source: formats.md §7.1; `server/storage/mvcc/kvstore_txn.go`, `storeTxnWrite`, in etcd.
package final class WriteTransaction {
  private let store: KVStore
  /// The current revision when the transaction began.
  package let beginRevision: Int64
  /// Number of rows written so far.
  package private(set) var changeCount: Int64 = 0
  /// Events for the store's `onChange`.
  private var events: [Event] = []
  /// Whether the transaction has ended.
  package private(set) var isEnded = false

  init(of store: KVStore) {
    self.store = store
    beginRevision = store.currentRevision
  }

  /// Rules of the emulated release.
  package var rules: StoreRules { store.rules }
  /// The batch for writes that must be in the same commit as the changes.
  package var batch: BatchTransaction { store.backend.batch }

  /// Main revision for reads in this transaction and for response headers.
  package var revision: Int64 { changeCount > 0 ? beginRevision + 1 : beginRevision }

  /// A view that includes the changes made so far.
  package var view: ReadView { ReadView(store: store, reader: batch, revision: revision) }

  /// Ends the transaction, which shows its changes to readers and reports them to `onChange`.
  ///
  /// - Throws: The error that stopped the store; `onChange` is then not called.
  ///
  /// > Source: features.md MV-6; `storeTxnWrite.End`.
  package func end() throws(KVError) {
    precondition(!isEnded, "a write transaction ended twice")
    isEnded = true
    try store.endWrite(changeCount: changeCount, events)
  }
}

// MARK: - Changes

extension WriteTransaction {
  /// Writes a key.
  ///
  /// - Parameters:
  ///   - value: The new value.
  ///   - key: The key.
  ///   - lease: Lease to attach the key to; 0 for none. The caller checks that the lease exists.
  /// - Returns: The main revision of the change.
  /// - Throws: The error that stopped the store; a put is never rejected.
  /// - Complexity: O(log *n*)
  ///
  /// > Source: `storeTxnWrite.put`.
  ///
  /// > Deviation: Upstream panics if the lease does not exist; here the key stays without a lease.
  /// > This can only happen with a manipulated database.
  @discardableResult
  package func put(
    _ value: RawSpan,
    for key: RawSpan,
    lease: Int64 = 0
  ) throws(KVError) -> Int64 {
    let main = beginRevision + 1
    let revision = Revision(main: main, sub: nextSub)
    let state: IndexedState
    do throws(KeyIndexError) {
      state = try store.index.put(revision, for: key)
    } catch {
      throw store.fail(.index(error, key: key.array()))
    }
    store.counts.puts += 1
    store.counts.putByteCount += UInt64(key.byteCount + value.byteCount)
    if state.version == 1 { store.counts.createdKeys += 1 }
    let numbers = RowNumbers(
      createRevision: state.created.main,
      modRevision: main,
      version: state.version,
      lease: lease
    )
    store.row.setKey(revision)
    store.row.setValue(numbers, key: key, value: value, isCopied: store.storage == nil)
    try writeRow(RevisionKey(revision: revision), lease: lease, value: value)
    if store.onChange != nil { addPut(numbers, key, value) }
    if lease != 0 || store.leases.hasAttachments {
      reattach(key.array(), to: lease, existed: state.version > 1)
    }
    return main
  }

  /// Deletes the keys of an interval that exist.
  ///
  /// - Returns: The number of deleted keys, and the revision for the response header.
  /// - Complexity: O(log *n* + *m* log *n*) for *m* keys
  ///
  /// > Source: formats.md §7.1; `storeTxnWrite.deleteRange`.
  @discardableResult
  package func deleteRange(
    _ interval: KeyInterval
  ) throws(KVError) -> (deleted: Int64, revision: Int64) {
    store.counts.deletions += 1
    if case .key(let key) = interval {
      guard store.index.get(key, at: revision) != nil else { return (0, revision) }
      try delete(key)
      return (1, revision)
    }
    let keys = store.index(for: interval).range(interval, at: revision)
    for (key, _) in keys { try delete(key) }
    return (Int64(keys.count), revision)
  }

  private func delete(_ key: [UInt8]) throws(KVError) {
    let revision = Revision(main: beginRevision + 1, sub: nextSub)
    do throws(KeyIndexError) {
      try store.index.tombstone(revision, for: key)
    } catch {
      throw store.fail(.index(error, key: key))
    }
    store.counts.deletedKeys += 1
    store.row.setKey(revision, isTombstone: true)
    store.row.setValue(tombstoneOf: key.rawSpan)
    let row = RevisionKey(revision: revision, isTombstone: true)
    try writeRow(row, value: key.rawSpan.extracting(0..<0))
    if store.onChange != nil { events.append(.deletion(of: key, at: revision.main)) }
    guard store.leases.hasAttachments else { return }
    if let lease = store.leases.lease(of: key) { store.leases.detach(key, from: lease) }
  }

  /// Sub revision of the next change.
  private var nextSub: Int64 { changeCount }

  /// Writes the row in the row buffer; a row storage gets the user's value from `value`.
  private func writeRow(
    _ row: RevisionKey,
    lease: Int64 = 0,
    value: RawSpan
  ) throws(KVError) {
    if let storage = store.storage {
      store.row.append(row, lease: lease, value: value, to: storage)
    } else {
      do throws(BackendError) {
        try batch.putSequential(store.row.value, for: store.row.key, in: .key)
      } catch {
        throw store.fail(.backend(error))
      }
    }
    changeCount += 1
  }

  private func addPut(_ state: RowNumbers, _ key: RawSpan, _ value: RawSpan) {
    events.append(
      Event.with {
        $0.type = .put
        $0.kv = KeyValue.with {
          $0.key = key.array()
          $0.value = value.array()
          $0.createRevision = state.createRevision
          $0.modRevision = state.modRevision
          $0.version = state.version
          $0.lease = state.lease
        }
      }
    )
  }

  /// Detaches a key from its current lease, if any, and attaches it to another, if any.
  private func reattach(_ key: [UInt8], to lease: Int64, existed: Bool) {
    let old = existed ? store.leases.lease(of: key) : nil
    guard old ?? 0 != lease else { return }
    if let old { store.leases.detach(key, from: old) }
    if lease != 0 { store.leases.attach(key, to: lease) }
  }
}

extension Event {
  /// Creates the event of a deletion for watchers.
  ///
  /// > Source: formats.md §7.6.
  static func deletion(of key: [UInt8], at main: Int64) -> Event {
    Event.with {
      $0.type = .delete
      $0.kv = KeyValue.with {
        $0.key = key
        $0.modRevision = main
      }
    }
  }
}

// MARK: - Use by the store

extension KVStore {
  /// Ends the critical section of a transaction and makes its revision the current one.
  fileprivate func endWrite(changeCount: Int64, _ events: [Event]) throws(KVError) {
    isWriting = false
    do throws(BackendError) {
      if changeCount > 0, rules.savesIndexWithWrites {
        try consistentIndex.save(to: backend.batch)
      }
      try backend.unlock()
    } catch {
      throw fail(.backend(error))
    }
    try requireRunning()
    guard changeCount > 0 else { return }
    currentRevision += 1
    onChange?(currentRevision, events)
  }
}
