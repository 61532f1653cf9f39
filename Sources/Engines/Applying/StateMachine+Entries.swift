internal import AuthCore
internal import ByteCoding
internal import ClusterState
package import EtcdMessages
internal import KeyIndexing
internal import MVCCStore
internal import ProtoWire
internal import SchemaFormat

extension StateMachine {
  /// Applies the next entry of the log.
  ///
  /// - Parameters:
  ///   - entry: The entry; its index is one above that of the entry before.
  ///   - data: The entry's data, at the range ``EntryView/data``.
  ///   - isAnswered: Whether a client waits for the response. If not, work that only the response
  ///     needs is skipped.
  /// - Returns: The result of the entry.
  /// - Throws: ``ApplyError``; the state machine cannot be used afterwards.
  ///
  /// > Source: features.md ES-13, ES-14; `server/etcdserver/server.go`, `apply`,
  /// > `applyEntryNormal`.
  package func apply(
    _ entry: EntryView,
    _ data: RawSpan,
    isAnswered: Bool = true
  ) throws(ApplyError) -> Applied {
    try requireRunning()
    do throws(ApplyError) {
      let isNew = entry.index > consistentIndex.position.index
      let applied = try apply(entry, data, isNew: isNew, isAnswered)
      appliedIndex = entry.index
      return applied
    } catch {
      end = error
      throw error
    }
  }

  private func apply(
    _ entry: EntryView,
    _ data: RawSpan,
    isNew: Bool,
    _ isAnswered: Bool
  ) throws(ApplyError) -> Applied {
    if isNew { consistentIndex.beginApplying(index: entry.index, term: entry.term) }
    var applied = Applied(entry.index)
    switch entry.type {
    case .normal where data.isEmpty: break
    case .normal:
      try applyNormal(data, isNew: isNew, isAnswered, &applied)
    case .confChange, .confChangeV2:
      // In a replay, `--force-new-cluster` can have given it the index of an applied entry.
      let isForced = entry.index > inference?.baseIndex ?? .max
      try applyConfChange(entry, data, isNew: isNew || isForced, &applied)
    default: throw .undecodable("an entry of type \(entry.type.rawValue)")
    }
    if isNew { consistentIndex.finishApplying() }
    memoryIndex = max(memoryIndex, entry.index)
    return applied
  }

  /// Whether a put can skip the applier chain: auth off, no alarm, no quota.
  private var canSkipApplierChain: Bool {
    !auth.isEnabled && alarms.alarms.isEmpty && quota == nil
  }

  private func applyNormal(
    _ data: RawSpan,
    isNew: Bool,
    _ isAnswered: Bool,
    _ applied: inout Applied
  ) throws(ApplyError) {
    if isNew, !isAnswered, canSkipApplierChain {
      // A lease that is negative or missing can be a doubt of a replay.
      if let put = PutEntry(decoding: data),
        put.lease == 0 || put.lease > 0 && leases.exists(put.lease)
      {
        return try applyPut(put, data, &applied)
      }
      if let txn = TxnEntry(decoding: data), try applyTxn(txn, data, &applied) { return }
    }
    let payload: EntryPayload
    do throws(ProtoError) {
      payload = try EntryPayload(decoding: data, type: .normal)
    } catch {
      throw .undecodable(error.description)
    }
    switch payload {
    case .empty, .confChange, .confChangeV2: break
    case .v2(let request): try applyV2(request, isNew: isNew, &applied)
    case .request(let request):
      if case .v2(let inner) = request.request {
        return try applyV2(inner, isNew: isNew, &applied)
      }
      if !isNew, applied.index > memoryIndex, let asked = request.request {
        return try noteCluster(asked)
      }
      applied.requestID = request.id != 0 ? request.id : request.header?.id ?? 0
      guard isNew, let asked = request.request else { return }
      do throws(RequestFailure) {
        applied.outcome = .answered(try apply(asked, request.header, at: applied.index, isAnswered))
      } catch {
        switch error {
        case .refused(let refusal): applied.outcome = .refused(refusal)
        case .failed(let error): throw error
        }
      }
    }
  }

  /// Applies a put that no client waits for.
  private func applyPut(
    _ put: PutEntry,
    _ data: RawSpan,
    _ applied: inout Applied
  ) throws(ApplyError) {
    applied.requestID = put.requestID
    do throws(KVError) {
      let transaction = try store.beginWrite()
      do throws(KVError) {
        try transaction.put(
          data.extracting(put.value),
          for: data.extracting(put.key),
          lease: put.lease
        )
      } catch { throw store.end(transaction, after: error) }
      try transaction.end()
    } catch {
      throw .store(error)
    }
  }

  /// Applies a transaction without building a response; returns false if it might be rejected.
  private func applyTxn(
    _ txn: TxnEntry,
    _ data: RawSpan,
    _ applied: inout Applied
  ) throws(ApplyError) -> Bool {
    let succeeded = txn.conditions.allSatisfy { condition in
      condition.holds(of: store.state(of: data.extracting(condition.key)))
    }
    var isWriting = false
    let operations = succeeded ? txn.success : txn.failure
    for operation in operations {
      switch operation {
      case .range: continue
      case .put(let put):
        guard put.lease == 0 || put.lease > 0 && leases.exists(put.lease) else { return false }
        if operations.count > 1 { store.prefetch(data.extracting(put.key)) }
      case .deleteRange: break
      }
      isWriting = true
    }
    applied.requestID = txn.requestID
    guard isWriting else { return true }
    do throws(KVError) {
      let transaction = try store.beginWrite()
      do throws(KVError) {
        for operation in operations { try operation.carryOut(in: transaction, data) }
      } catch { throw store.end(transaction, after: error) }
      try transaction.end()
      return true
    } catch {
      throw .store(error)
    }
  }
}

extension TxnEntry.Condition {
  /// Whether the condition holds for a key; all numbers of a missing key are zero.
  fileprivate func holds(of state: IndexedState?) -> Bool {
    let found =
      switch target {
      case .version: state?.version ?? 0
      case .create: state?.created.main ?? 0
      default: state?.modified.main ?? 0
      }
    return switch result {
    case .equal: found == number
    case .notEqual: found != number
    case .greater: found > number
    default: found < number
    }
  }
}

extension TxnEntry.Operation {
  /// Carries out the operation in a write transaction.
  fileprivate func carryOut(in transaction: WriteTransaction, _ data: RawSpan) throws(KVError) {
    switch self {
    case .range: break
    case .put(let put):
      try transaction.put(
        data.extracting(put.value),
        for: data.extracting(put.key),
        lease: put.lease
      )
    case .deleteRange(let key, let end):
      try transaction.deleteRange(KeyInterval(key: data.array(key), rangeEnd: data.array(end)))
    }
  }
}

/// Why a request was not carried out.
enum RequestFailure: Error {
  /// The request was rejected, as on every other member.
  case refused(ApplyRefusal)
  /// The state machine cannot be used any more.
  case failed(ApplyError)

  init(_ error: KVError) {
    self =
      if case .refused(let refusal) = error { .refused(.kv(refusal)) } else {
        .failed(.store(error))
      }
  }
}
