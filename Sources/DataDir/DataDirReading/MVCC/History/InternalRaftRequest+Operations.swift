package import EtcdMessages

extension InternalRaftRequest {
  /// The request as an operation of a transaction; nil unless it is a put, a delete or a transaction.
  package var operation: RequestOp.Request? {
    switch request {
    case .put(let put): .put(put)
    case .deleteRange(let range): .deleteRange(range)
    case .txn(let txn): .txn(txn)
    case _: nil
    }
  }

  /// Every put that the request may make, in either branch of a transaction.
  package var puts: [PutRequest] {
    (operation?.flattened ?? []).compactMap { if case .put(let put) = $0 { put } else { nil } }
  }

  /// Every delete that the request may make, in either branch of a transaction.
  package var deletes: [DeleteRangeRequest] {
    (operation?.flattened ?? []).compactMap {
      if case .deleteRange(let range) = $0 { range } else { nil }
    }
  }
}

extension DeleteRangeRequest {
  /// The keys that it deletes.
  package var keys: KeyInterval { KeyInterval(key: key, rangeEnd: rangeEnd) }
}

extension RequestOp.Request {
  /// The operation itself; for a transaction, those of both its branches, also nested ones.
  fileprivate var flattened: [Self] {
    guard case .txn(let txn) = self else { return [self] }
    return (txn.success + txn.failure).flatMap { $0.request?.flattened ?? [] }
  }
}
