internal import ByteCoding
internal import EtcdMessages
internal import MVCCStore
internal import ProtoWire

/// The state of some keys, to which requests are applied without a whole store.
///
/// It knows neither users nor alarms, so whoever uses it must check the outcome against rows.
///
/// > Source: formats.md §7.1, §7.3.
struct KeyStates {
  /// A change of one key; a deletion has only the key.
  typealias Change = (pair: KeyValue, isTombstone: Bool)

  /// The keys that exist.
  var pairs: [[UInt8]: KeyValue] = [:]
  /// Leases that were revoked, so that a put with one of them is refused.
  private var revoked: Set<Int64> = []

  /// Applies a request.
  ///
  /// - Parameters:
  ///   - request: The request.
  ///   - revision: The revision that it makes if it changes something.
  ///   - isForced: Whether it is known to make one, whatever the keys say about its conditions.
  ///   - mayChange: Whether a key is not newer than the request.
  /// - Returns: Its changes, in the order of their rows.
  mutating func apply(
    _ request: InternalRaftRequest.Request,
    at revision: Int64,
    isForced: Bool = false,
    mayChange: ([UInt8]) -> Bool = { _ in true }
  ) -> [Change] {
    var operations: [RequestOp.Request] = []
    switch request {
    case .put(let put): operations = [.put(put)]
    case .deleteRange(let delete): operations = [.deleteRange(delete)]
    case .txn(let txn):
      operations = path(of: txn)
      if isForced, !operations.contains(where: \.isWrite) {
        operations = (txn.success + txn.failure).flatMap(path)
      }
    case .leaseGrant(let grant): revoked.remove(grant.id)
    case .leaseRevoke(let revoke):
      revoked.insert(revoke.id)
      return delete(pairs.values.filter { $0.lease == revoke.id }.map(\.key).filter(mayChange))
    case _: break
    }
    let isRefused = operations.contains { operation in
      guard case .put(let put) = operation else { return false }
      return revoked.contains(put.lease)
        || (put.ignoreValue || put.ignoreLease) && pairs[put.key] == nil
    }
    return isRefused ? [] : operations.flatMap { run($0, at: revision, mayChange) }
  }

  /// Whether a transaction expects a later revision of its key than the one that is known.
  func expectsLater(_ request: InternalRaftRequest.Request) -> Bool {
    guard case .txn(let txn) = request, txn.compare.count == 1,
      case .modRevision(let expected) = txn.compare[0].targetUnion
    else { return false }
    return expected > pairs[txn.compare[0].key]?.modRevision ?? 1
  }

  /// All conditions are decided before anything is written, those of nested transactions too.
  private func path(of txn: TxnRequest) -> [RequestOp.Request] {
    let holds = txn.compare.allSatisfy { compare in
      compare.holds(for: keys(compare.key, compare.rangeEnd).compactMap { pairs[$0] })
    }
    return (holds ? txn.success : txn.failure).flatMap(path)
  }

  private func path(_ operation: RequestOp) -> [RequestOp.Request] {
    if case .txn(let nested) = operation.request { return path(of: nested) }
    return [operation.request].compactMap { $0 }
  }

  private mutating func run(
    _ operation: RequestOp.Request,
    at revision: Int64,
    _ mayChange: ([UInt8]) -> Bool
  ) -> [Change] {
    switch operation {
    case .range, .txn: return []
    case .deleteRange(let request):
      return delete(keys(request.key, request.rangeEnd).filter(mayChange))
    case .put(let put):
      guard mayChange(put.key) else { return [] }
      let old = pairs[put.key]
      let pair = KeyValue.with {
        ($0.key, $0.modRevision) = (put.key, revision)
        ($0.createRevision, $0.version) = (
          old?.createRevision ?? revision, (old?.version ?? 0) &+ 1
        )
        $0.value = put.ignoreValue ? old?.value ?? [] : put.value
        $0.lease = put.ignoreLease ? old?.lease ?? 0 : put.lease
      }
      pairs[put.key] = pair
      return [(pair, false)]
    }
  }

  private mutating func delete(_ keys: [[UInt8]]) -> [Change] {
    keys.sorted { $0.lexicographicallyPrecedes($1) }.map { key in
      pairs[key] = nil
      return (KeyValue.with { $0.key = key }, true)
    }
  }

  private func keys(_ key: [UInt8], _ end: [UInt8]) -> [[UInt8]] {
    guard !end.isEmpty else { return pairs[key] == nil ? [] : [key] }
    let interval = KeyInterval(key: key, rangeEnd: end)
    return pairs.keys.filter { interval.contains($0.rawSpan) }
  }
}

extension RequestOp.Request {
  fileprivate var isWrite: Bool {
    switch self {
    case .put, .deleteRange: true
    case .range, .txn: false
    }
  }
}

/// The keys whose state some requests depend on.
struct TouchedKeys {
  private var keys: Set<[UInt8]> = []
  private var intervals: [KeyInterval] = []
  private var leases: Set<Int64> = []
  /// Whether a request compares or keeps a value.
  private(set) var needsValues = false

  /// The keys; nil if a range or a lease may concern others, too.
  var onlyKeys: Set<[UInt8]>? { intervals.isEmpty && leases.isEmpty ? keys : nil }

  /// Adds the keys of a request.
  mutating func add(_ request: InternalRaftRequest.Request) {
    switch request {
    case .put(let put): add(operation: .put(put))
    case .deleteRange(let delete): add(operation: .deleteRange(delete))
    case .txn(let txn): add(operation: .txn(txn))
    case .leaseRevoke(let revoke): leases.insert(revoke.id)
    case _: break
    }
  }

  /// Whether a row of a key matters; all later rows of that key then do, too.
  mutating func takes(_ key: [UInt8], lease: Int64) -> Bool {
    if lease != 0, leases.contains(lease) { keys.insert(key) }
    return keys.contains(key) || intervals.contains { $0.contains(key.rawSpan) }
  }

  private mutating func add(operation: RequestOp.Request) {
    switch operation {
    case .range: break
    case .put(let put):
      keys.insert(put.key)
      needsValues = needsValues || put.ignoreValue
    case .deleteRange(let delete): add(delete.key, delete.rangeEnd)
    case .txn(let txn):
      for compare in txn.compare {
        add(compare.key, compare.rangeEnd)
        needsValues = needsValues || compare.target == .value
      }
      for operation in (txn.success + txn.failure).compactMap(\.request) {
        add(operation: operation)
      }
    }
  }

  private mutating func add(_ key: [UInt8], _ end: [UInt8]) {
    let interval = KeyInterval(key: key, rangeEnd: end)
    if end.isEmpty {
      keys.insert(key)
    } else if !intervals.contains(interval) {
      intervals.append(interval)
    }
  }
}
