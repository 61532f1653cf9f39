package import BackendStore
package import EtcdMessages
internal import KeyIndexing
internal import ProtoWire
internal import SchemaFormat

/// A read that has looked up its keys in the index, and may still have rows to read.
///
/// The lookup is fast; reading, sorting and hashing rows is not. That part needs nothing of the
/// store, so it can run on another thread while the store changes.
package enum PlannedRead<Value> {
  /// Reads the remaining rows, from the state that the backend had when the read was planned.
  package typealias Rest = (any BufferedReader) throws(KVError) -> Value

  /// The result.
  case finished(Value)
  /// What remains to be done.
  case unfinished(Rest)

  /// Returns a read with a transformed result.
  package func map<Other>(_ transform: @escaping (Value) -> Other) -> PlannedRead<Other> {
    switch self {
    case .finished(let value): .finished(transform(value))
    case .unfinished(let rest): .unfinished { rows throws(KVError) in transform(try rest(rows)) }
    }
  }
}

/// A range with the revisions of its rows, and the pairs that were read so far.
private struct RangeScan {
  private let request: RangeRequest
  private let revisions: [Revision]
  private(set) var found: RangeResult

  init(_ request: RangeRequest, in view: ReadView) throws(KVError) {
    let options = ReadView.options(for: request)
    let keys = view.store.index.revisions(
      KeyInterval(key: request.key, rangeEnd: request.rangeEnd),
      at: try view.mainRevision(options.revision),
      limit: options.countOnly ? 0 : options.limit > 0 ? Int(options.limit) : nil
    )
    (self.request, revisions) = (request, keys.revisions)
    found = RangeResult(pairs: [], count: keys.total, revision: view.revision)
  }

  var isFinished: Bool { found.pairs.count == revisions.count }
  var response: RangeResponse { ReadView.response(to: request, found) }

  /// Reads rows until a budget of ``OperationCounts/readCost`` is used up.
  mutating func read(_ rows: any BufferedReader, _ budget: inout Int) throws(KVError) {
    var row = RowBuffer()
    let needsValues = !request.keysOnly || request.sortTarget == .value
    found.pairs.reserveCapacity(min(revisions.count, max(0, budget)))
    while budget > 0, !isFinished {
      var pair = try rows.pair(at: revisions[found.pairs.count], &row)
      budget -= pair.readCost
      if !needsValues { pair.value = [] }
      found.pairs.append(pair)
    }
  }
}

// These methods need a store whose rows are in the backend. They read rows up to `costMax`, in the
// unit of `OperationCounts.readCost`, and leave the others.
extension KVStore {
  /// Plans ``range(_:)``, and throws its errors.
  package func plan(
    _ request: RangeRequest,
    costMax: Int
  ) throws(KVError) -> PlannedRead<RangeResponse> {
    if request.rangeEnd.isEmpty { return .finished(try range(request)) }
    try requireRunning()
    return try plan([request], costMax).map { $0[0] }
  }

  /// Plans ``txn(_:isAnswered:)`` for a transaction that only reads, and throws its errors.
  package func plan(
    _ request: TxnRequest,
    costMax: Int
  ) throws(KVError) -> PlannedRead<TxnResponse> {
    precondition(request.isReadOnly, "the transaction does more than read")
    try requireRunning()
    let branch = try TxnPlan(request, in: view)
    try TxnCheck.check(branch, in: view, leases)
    if branch.steps.count > 1 { counts.transactions += 1 }
    let ranges = branch.steps.compactMap { if case .range(let range) = $0 { range } else { nil } }
    let header = ResponseHeader(revision: currentRevision)
    return try plan(ranges, costMax).map { responses in
      TxnResponse.with {
        ($0.header, $0.succeeded) = (header, branch.succeeded)
        $0.responses = responses.map { ResponseOp(.range($0)) }
      }
    }
  }

  private func plan(
    _ requests: [RangeRequest],
    _ costMax: Int
  ) throws(KVError) -> PlannedRead<[RangeResponse]> {
    var (scans, budget) = ([RangeScan](), costMax)
    for request in requests {
      var scan = try RangeScan(request, in: view)
      do throws(KVError) { try scan.read(backend, &budget) } catch { throw fail(error) }
      counts.ranges += 1
      counts.readCost += scan.found.count
      scans.append(scan)
    }
    counts.readCost += costMax - budget
    if scans.allSatisfy(\.isFinished) { return .finished(scans.map(\.response)) }
    return .unfinished { [scans] rows throws(KVError) in
      var (responses, unlimited) = ([RangeResponse](), Int.max)
      for var scan in scans {
        try scan.read(rows, &unlimited)
        responses.append(scan.response)
      }
      return responses
    }
  }

  /// Plans to add ``ReadView/previousPair(of:)`` to each event; no row is read yet.
  package func planPreviousPairs(of events: [Event]) -> PlannedRead<[Event]>.Rest {
    let view = view
    let revisions = events.map { event in
      view.stateBefore(event).flatMap { index.get($0.key, at: $0.main)?.modified }
    }
    return { rows throws(KVError) in
      var (events, row) = (events, RowBuffer())
      for case (let position, let revision?) in revisions.enumerated() {
        events[position].prevKV = try rows.pair(at: revision, &row)
      }
      return events
    }
  }
}
