internal import ByteCoding
package import EtcdMessages
internal import KeyIndexing
internal import MVCCStore
internal import ProtoWire

/// The next entry of the log, if it touches many keys or waits for a commit of the database.
///
/// Applying it in three steps has the same result as ``StateMachine/apply(_:_:isAnswered:)``:
///
///     slowEntry   decodes it, and checks alarms and permissions
///     apply       changes only store, backend and lessor, so it can run on another thread
///     finish      advances the applied index
package struct SlowEntry: Sendable {
  /// Request id under which a client waits for the response.
  package let requestID: UInt64
  let request: InternalRaftRequest.Request
  let index: UInt64
  let term: UInt64
}

extension StateMachine {
  /// Returns the next entry if it is slow to apply; else nil.
  ///
  /// Compactions and revocations of leases are slow, and so are requests whose ranges have more
  /// than `keyCountMax` keys. This call changes nothing.
  package func slowEntry(_ entry: EntryView, _ data: RawSpan, keyCountMax: Int) -> SlowEntry? {
    guard entry.type == .normal, entry.index > consistentIndex.position.index else { return nil }
    do {
      var budget = keyCountMax
      guard try Self.mayBeSlow(data),
        case .request(let decoded) = try EntryPayload(decoding: data, type: .normal),
        let request = decoded.request, isSlow(request, &budget)
      else { return nil }
      try admit(request, decoded.header)
      let id = decoded.id != 0 ? decoded.id : decoded.header?.id ?? 0
      return SlowEntry(requestID: id, request: request, index: entry.index, term: entry.term)
    } catch {
      // Applying the entry in one step reports the error.
      return nil
    }
  }

  /// Applies a slow entry to store, backend and lessor, which nobody else may use meanwhile.
  ///
  /// - Throws: ``ApplyError``; the state machine cannot be used afterwards.
  package func apply(_ entry: SlowEntry, isAnswered: Bool) throws(ApplyError) -> Applied {
    try requireRunning()
    var applied = Applied(entry.index)
    applied.requestID = entry.requestID
    consistentIndex.beginApplying(index: entry.index, term: entry.term)
    do throws(RequestFailure) {
      applied.outcome = .answered(try applyAdmitted(entry.request, at: entry.index, isAnswered))
    } catch {
      switch error {
      case .refused(let refusal): applied.outcome = .refused(refusal)
      case .failed(let error):
        end = error
        throw error
      }
    }
    consistentIndex.finishApplying()
    return applied
  }

  /// Counts a slow entry as applied.
  package func finish(_ entry: SlowEntry) {
    (appliedIndex, memoryIndex) = (entry.index, max(memoryIndex, entry.index))
  }

  private func isSlow(_ request: InternalRaftRequest.Request, _ budget: inout Int) -> Bool {
    switch request {
    case .compaction, .leaseRevoke: true
    case .deleteRange(let range): exceeds(&budget, range.key, range.rangeEnd)
    case .txn(let txn):
      txn.compare.contains { exceeds(&budget, $0.key, $0.rangeEnd) }
        || (txn.success + txn.failure).contains { operation in
          switch operation.request {
          case .range(let range): exceeds(&budget, range.key, range.rangeEnd)
          case .deleteRange(let range): isSlow(.deleteRange(range), &budget)
          case .txn(let nested): isSlow(.txn(nested), &budget)
          case .put, nil: false
          }
        }
    default: false
    }
  }

  /// Subtracts the keys of a range from a budget; returns whether there are too many.
  private func exceeds(_ budget: inout Int, _ key: [UInt8], _ rangeEnd: [UInt8]) -> Bool {
    store.index.visit(KeyInterval(key: key, rangeEnd: rangeEnd), at: revision) { _, _ in
      budget -= 1
      return budget >= 0
    }
    return budget < 0
  }

  /// Rules out puts and requests about single keys, which are most entries, without decoding them.
  ///
  /// > Source: formats.md §10; the fields of `InternalRaftRequest`, `TxnRequest` and `RequestOp`.
  private static func mayBeSlow(_ data: RawSpan) throws(ProtoError) -> Bool {
    try hasSlowField(in: 0..<data.byteCount, of: .request, data)
  }

  /// The messages on the way from a request to a field `range_end`.
  private enum Message { case request, txn, compare, operation, range }

  private static func hasSlowField(
    in range: Range<Int>,
    of message: Message,
    _ data: RawSpan
  ) throws(ProtoError) -> Bool {
    var reader = ProtoReader(range: range, depth: 1)
    while !reader.isAtEnd {
      let tag = try reader.tag(data)
      let inner: Message
      switch (message, tag.number) {
      // Compaction, revocation, nested transaction, and the two fields `range_end`.
      case (.request, 7), (.request, 9), (.operation, 4), (.compare, 64), (.range, 2): return true
      case (.request, 5), (.operation, 1), (.operation, 3): inner = .range
      case (.request, 6): inner = .txn
      case (.txn, 1): inner = .compare
      case (.txn, 2), (.txn, 3): inner = .operation
      default:
        try reader.skip(tag, data)
        continue
      }
      if try hasSlowField(in: reader.lengthDelimited(data), of: inner, data) { return true }
    }
    return false
  }
}
