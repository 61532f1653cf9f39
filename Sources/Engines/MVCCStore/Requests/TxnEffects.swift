internal import ByteCoding
internal import EtcdMessages

/// The keys that the operations of a branch put and delete, for any choice of nested branches.
///
/// Two operations that can both run must not change the same key, unless both delete it. Only one
/// of the two branches of a nested transaction runs; all other operations do.
///
/// > Source: wire.md §4.1; `server/etcdserver/api/v3rpc/key.go`, `checkIntervals`, in etcd.
///
/// > Deviation: Upstream treats a deletion with an open range end as empty (etcd#22445). It
/// > compares a nested put only with deletions of its own level and of earlier nested transactions
/// > (etcd#16380).
struct TxnEffects {
  /// Keys of the puts.
  private(set) var puts: Set<[UInt8]> = []
  /// Key ranges of the deletions.
  private(set) var deletes = KeySpans()

  private init() {}

  /// Throws if the operations of a branch write a key twice.
  static func check(_ operations: [RequestOp]) throws(KVRefusal) {
    // The most frequent branch needs no sets.
    if operations.count == 1, case .put = operations[0].request { return }
    _ = try TxnEffects(operations)
  }

  /// Collects the effects of operations that all run.
  ///
  /// - Throws: ``KVRefusal/duplicateKey`` if two of them change the same key.
  /// - Complexity: O(*n* log *n*) in the operations, including nested ones, for each level of
  ///   nesting
  init(_ operations: [RequestOp]) throws(KVRefusal) {
    var nested: [TxnEffects] = []
    for operation in operations {
      switch operation.request {
      case .put(let request):
        guard puts.insert(request.key).inserted else { throw .duplicateKey }
      case .deleteRange(let request):
        deletes.insert(KeyInterval(key: request.key, rangeEnd: request.rangeEnd))
      case .txn(let request): nested.append(try TxnEffects(eitherOf: request))
      case .range, nil: break
      }
    }
    deletes.normalize()
    guard !puts.contains(where: deletes.contains) else { throw .duplicateKey }
    for effects in nested { try add(effects) }
  }

  /// Collects the effects of both branches of a nested transaction, of which only one runs.
  private init(eitherOf request: TxnRequest) throws(KVRefusal) {
    let success = try TxnEffects(request.success)
    let failure = try TxnEffects(request.failure)
    puts = success.puts.union(failure.puts)
    deletes = success.deletes
    deletes.formUnion(failure.deletes)
  }

  /// Adds the effects of a nested transaction, which runs in addition.
  private mutating func add(_ other: TxnEffects) throws(KVRefusal) {
    guard !puts.contains(where: other.deletes.contains),
      !other.puts.contains(where: deletes.contains),
      puts.isDisjoint(with: other.puts)
    else { throw .duplicateKey }
    puts.formUnion(other.puts)
    deletes.formUnion(other.deletes)
  }
}

/// A set of keys, stored as key ranges.
struct KeySpans: Sendable {
  private struct KeySpan: Sendable {
    var first: [UInt8]
    /// First key after the range; nil for no upper bound.
    var end: [UInt8]?
  }

  /// The ranges; ascending and disjoint after ``normalize()``.
  private var spans: [KeySpan] = []

  /// Adds the keys of an interval; call ``normalize()`` afterwards.
  mutating func insert(_ interval: KeyInterval) {
    let (first, end) = interval.bounds
    if let end, end.rawSpan.compare(first.rawSpan) <= 0 { return }
    spans.append(KeySpan(first: first, end: end))
  }

  /// Adds the keys of another set.
  mutating func formUnion(_ other: KeySpans) {
    guard !other.spans.isEmpty else { return }
    spans += other.spans
    normalize()
  }

  /// Sorts the ranges and joins those that overlap or are adjacent.
  mutating func normalize() {
    guard spans.count > 1 else { return }
    spans.sort { $0.first.rawSpan.compare($1.first.rawSpan) < 0 }
    var joined = [spans[0]]
    for span in spans.dropFirst() {
      guard let end = joined[joined.count - 1].end else { break }
      let first = span.first
      guard first.rawSpan.compare(end.rawSpan) <= 0 else {
        joined.append(span)
        continue
      }
      guard let spanEnd = span.end else {
        joined[joined.count - 1].end = nil
        break
      }
      if spanEnd.rawSpan.compare(end.rawSpan) > 0 { joined[joined.count - 1].end = spanEnd }
    }
    spans = joined
  }

  /// Whether a key is in the set.
  ///
  /// - Complexity: O(log *n*)
  func contains(_ key: [UInt8]) -> Bool {
    var low = 0
    var high = spans.count
    while low < high {
      let middle = (low + high) / 2
      let first = spans[middle].first
      if first.rawSpan.compare(key.rawSpan) <= 0 {
        low = middle + 1
      } else {
        high = middle
      }
    }
    guard low > 0 else { return false }
    guard let end = spans[low - 1].end else { return true }
    return key.rawSpan.compare(end.rawSpan) < 0
  }
}
