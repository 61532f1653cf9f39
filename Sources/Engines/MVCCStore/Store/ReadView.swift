internal import BackendStore
internal import ByteCoding
package import EtcdMessages
internal import KeyIndexing
internal import ProtoWire
internal import SchemaFormat
internal import WatchCore

/// Options of a range, besides its keys.
package struct RangeOptions: Equatable, Sendable {
  /// Maximum number of pairs; 0 or less for no limit.
  package var limit: Int64 = 0
  /// Main revision to read at; 0 or less for the current one.
  package var revision: Int64 = 0
  /// Whether only the number of keys is needed.
  package var countOnly = false

  /// Creates options for all pairs of the current revision.
  package init() {}
}

/// The pairs of a range.
package struct RangeResult: Equatable, Sendable {
  /// The pairs, in key order.
  package var pairs: [KeyValue]
  /// Number of keys without the limit.
  package var count: Int
  /// The current revision, even if an older one was read.
  package var revision: Int64

  /// See ``OperationCounts/readCost``.
  var readCost: Int { pairs.reduce(count) { $0 + $1.readCost } }
}

extension KeyValue {
  /// See ``OperationCounts/readCost``.
  var readCost: Int { 8 + (key.count + value.count) / 32 }
}

/// A view of the key space for reading.
///
/// > Source: formats.md §7.3; `server/storage/mvcc/kvstore_txn.go`, `storeTxnRead`, in etcd.
package struct ReadView {
  let store: KVStore
  let reader: any BufferedReader
  /// The revision that is current for this reader.
  package let revision: Int64

  /// The compact revision, below which reads are rejected; -1 if there was no compaction.
  ///
  /// A compaction also deletes rows that an open reader may need, so this is the store's current
  /// value.
  package var compactRevision: Int64 { store.compactRevision }

  /// Returns the main revision at which a request must be read.
  ///
  /// - Throws: ``KVRefusal/futureRevision`` and ``KVRefusal/compacted``.
  package func mainRevision(_ asked: Int64) throws(KVError) -> Int64 {
    guard asked <= revision else { throw .refused(.futureRevision) }
    let main = asked <= 0 ? revision : asked
    guard main >= compactRevision else { throw .refused(.compacted) }
    return main
  }

  /// Reads the pairs of an interval.
  ///
  /// - Throws: The errors of ``mainRevision(_:)``; ``KVError/rowMissing(_:)`` if an indexed row is
  ///   missing.
  /// - Complexity: O(log *n* + *m*) in the keys of the interval, and O(log *n*) for each pair
  ///
  /// > Source: `storeTxnRead.rangeKeys`.
  package func range(
    _ interval: KeyInterval,
    _ options: RangeOptions = RangeOptions()
  ) throws(KVError) -> RangeResult {
    let main = try mainRevision(options.revision)
    if options.countOnly {
      let count = store.index(for: interval).countRevisions(interval, at: main)
      return RangeResult(pairs: [], count: count, revision: revision)
    }
    if let storage = store.storage { return try range(interval, at: main, options.limit, storage) }
    if case .key(let key) = interval {
      guard let state = store.index.get(key, at: main) else {
        return RangeResult(pairs: [], count: 0, revision: revision)
      }
      var row = RowBuffer()
      let pair = try pair(at: state.modified, &row)
      return RangeResult(pairs: [pair], count: 1, revision: revision)
    }
    let limit = options.limit > 0 ? Int(options.limit) : nil
    let found = store.index.revisions(interval, at: main, limit: limit)
    var pairs: [KeyValue] = []
    pairs.reserveCapacity(found.revisions.count)
    var row = RowBuffer()
    for revision in found.revisions { pairs.append(try pair(at: revision, &row)) }
    return RangeResult(pairs: pairs, count: found.total, revision: revision)
  }

  /// Reads the pairs of an interval if the rows are not in the backend.
  private func range(
    _ interval: KeyInterval,
    at main: Int64,
    _ limit: Int64,
    _ storage: any RowStorage
  ) throws(KVError) -> RangeResult {
    var pairs: [KeyValue] = []
    var count = 0
    var failure: KVError?
    store.index(for: interval).visit(interval, at: main) { key, state in
      count += 1
      guard limit <= 0 || count <= limit else { return true }
      do throws(KVError) {
        let (value, lease) = try storage.value(of: key, at: state)
        pairs.append(
          KeyValue.with {
            $0.key = key.array()
            $0.createRevision = state.created.main
            $0.modRevision = state.modified.main
            $0.version = state.version
            $0.value = value
            $0.lease = lease
          }
        )
        return true
      } catch {
        failure = error
        return false
      }
    }
    if let failure { throw store.fail(failure) }
    return RangeResult(pairs: pairs, count: count, revision: revision)
  }

  /// Reads the row of a revision.
  private func pair(
    at revision: Revision,
    _ row: inout RowBuffer
  ) throws(KVError) -> KeyValue {
    do throws(KVError) { return try reader.pair(at: revision, &row) } catch {
      if case .backend = error { throw error }
      throw store.fail(error)
    }
  }

  /// Returns the pair that an event has replaced or deleted.
  ///
  /// - Returns: The pair; nil if there was none or it has been compacted.
  /// - Throws: The errors of ``range(_:_:)``, except rejections.
  ///
  /// > Source: formats.md §7.6; `server/etcdserver/api/v3rpc/watch.go`, `sendLoop`, in etcd.
  package func previousPair(of event: Event) throws(KVError) -> KeyValue? {
    guard let (key, main) = stateBefore(event) else { return nil }
    var options = RangeOptions()
    options.revision = main
    return try range(.key(key), options).pairs.first
  }

  /// Returns the key of an event and the revision before it; nil if there is nothing to read there.
  func stateBefore(_ event: Event) -> (key: [UInt8], main: Int64)? {
    guard let kv = event.kv, !(event.type == .put && kv.createRevision == kv.modRevision) else {
      return nil
    }
    // The revision may come from a damaged row, so it can have any value.
    guard kv.modRevision > 1, kv.modRevision - 1 >= compactRevision, kv.modRevision - 1 <= revision
    else { return nil }
    return (kv.key, kv.modRevision - 1)
  }
}

extension BufferedReader {
  /// Reads and decodes the row of a revision.
  func pair(at revision: Revision, _ row: inout RowBuffer) throws(KVError) -> KeyValue {
    row.setKey(revision)
    let bytes: [UInt8]?
    do throws(BackendError) {
      bytes = try value(for: row.key, in: .key)
    } catch {
      throw .backend(error)
    }
    guard let bytes else { throw .rowMissing(revision) }
    do throws(ProtoError) {
      return try KeyValue(row: bytes.rawSpan)
    } catch {
      throw .rowValue(error, at: RevisionKey(revision: revision))
    }
  }
}

/// A read transaction, which sees the key space as it was when the transaction began.
///
/// The pages of that state cannot be reused until the transaction ends, so ``end()`` must be
/// called. After a later compaction above its revision, reads are rejected.
///
/// > Source: features.md MV-9, BE-11; `server/storage/mvcc/kvstore_txn.go`, `Read`, in etcd.
package final class ReadTransaction {
  /// The view to read from.
  package let view: ReadView
  private let read: ConcurrentReadTransaction

  init(_ view: ReadView, _ read: ConcurrentReadTransaction) {
    self.view = view
    self.read = read
  }

  /// Ends the read.
  package func end() throws(KVError) {
    try withBackend { () throws(BackendError) in try read.end() }
  }
}

extension ReadView: WatchHistory {
  package func visitEvents(
    from first: Int64,
    through last: Int64,
    _ body: (Event) -> Bool
  ) throws(KVError) {
    try visitHistory(from: first, through: last) { _, event in body(event) }
  }
}
