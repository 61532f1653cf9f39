package import EtcdMessages
internal import SnapFormat
package import WALFormat

/// Selects records of a log.
package struct RecordFilter: Sendable {
  /// Raft indexes of entries and snapshots; nil for any.
  package var indexes: ClosedRange<UInt64>?
  /// Term of entries, states and snapshots; nil for any.
  package var term: UInt64?
  /// Kinds of records; empty for any.
  package var recordKinds: [RecordKind] = []
  /// Kinds of requests; empty for any.
  package var requestKinds: [RequestKind] = []
  /// Whether requests that delete keys are wanted, besides those of ``requestKinds``.
  package var wantsDeletions = false
  /// Keys of which a request must name at least one; nil for any.
  package var keys: KeyInterval?

  /// Creates a filter that matches every record.
  package init() {}

  /// Whether only entries can match.
  private var isAboutEntries: Bool { isAboutRequests || keys != nil }

  private var isAboutRequests: Bool { !requestKinds.isEmpty || wantsDeletions }

  /// Whether a record matches.
  package func matches(_ record: LogRecord) -> Bool {
    if !recordKinds.isEmpty, !recordKinds.contains(record.kind) { return false }
    if let indexes {
      guard let index = record.index, indexes.contains(index) else { return false }
    }
    if let term, record.term != term { return false }
    guard isAboutEntries else { return true }
    guard let payload = record.payload else { return false }
    if isAboutRequests {
      let isWanted = requestKinds.contains(payload.kind) || wantsDeletions && payload.deletesKeys
      guard isWanted else { return false }
    }
    if let keys, !payload.keyIntervals.contains(where: keys.overlaps) { return false }
    return true
  }
}

extension EntryPayload {
  /// The keys the request names, in the order it names them.
  var keyIntervals: [KeyInterval] {
    if case .v2(let request) = self { return request.keyIntervals }
    guard case .request(let request) = self, let request = request.request else { return [] }
    switch request {
    case .put(let put): return [.key(put.key)]
    case .range(let range): return [KeyInterval(key: range.key, rangeEnd: range.rangeEnd)]
    case .deleteRange(let delete):
      return [KeyInterval(key: delete.key, rangeEnd: delete.rangeEnd)]
    case .txn(let txn): return txn.keyIntervals
    case _: return []
    }
  }
}

extension EntryPayload {
  /// Whether the request deletes keys, by itself or in a transaction.
  var deletesKeys: Bool {
    switch self {
    case .v2(let request): request.method == "DELETE"
    case .request(let request): !request.deletes.isEmpty
    case .empty, .confChange, .confChangeV2: false
    }
  }
}

extension V2Request {
  /// The key with and without the prefix of the v2 store, and all keys below it if the request is
  /// recursive.
  fileprivate var keyIntervals: [KeyInterval] {
    let stored = Array(path.utf8)
    let clients = path.hasPrefix(V2Path.keys + "/") ? Array(stored.dropFirst(2)) : nil
    return [stored, clients].compactMap { $0 }.flatMap { key in
      recursive ? [.key(key), .prefix(key + [UInt8(ascii: "/")])] : [KeyInterval.key(key)]
    }
  }
}

extension TxnRequest {
  /// The keys of all conditions and operations, nested ones included.
  ///
  /// The decoder limits the nesting, so the loop ends.
  fileprivate var keyIntervals: [KeyInterval] {
    var intervals: [KeyInterval] = []
    var pending = [self]
    while let txn = pending.popLast() {
      intervals += txn.compare.map { KeyInterval(key: $0.key, rangeEnd: $0.rangeEnd) }
      for operation in txn.success + txn.failure {
        switch operation.request {
        case .put(let put): intervals.append(.key(put.key))
        case .range(let range):
          intervals.append(KeyInterval(key: range.key, rangeEnd: range.rangeEnd))
        case .deleteRange(let delete):
          intervals.append(KeyInterval(key: delete.key, rangeEnd: delete.rangeEnd))
        case .txn(let inner): pending.append(inner)
        case nil: break
        }
      }
    }
    return intervals
  }
}
