package import EtcdMessages

extension EntryPayload {
  /// The entry in one line for a report, which people share; `…` stands for each value of a client.
  ///
  /// The text of a put has only the size of its value anyway.
  package var textWithoutValues: String {
    switch self {
    case .v2(let request): return request.withoutValues.describe()
    case .request(let request) where !request.requests.isEmpty:
      return request.requests.map { request in
        switch request {
        case .v2(let inner): inner.withoutValues.describe()
        case .txn(let inner): inner.withoutValues.describe()
        case _: request.describe()
        }
      }.joined(separator: " and ")
    case .request, .empty, .confChange, .confChangeV2: return describe()
    }
  }
}

extension V2Request {
  fileprivate var withoutValues: V2Request {
    var request = self
    guard !Redaction.describesCluster(path) else { return request }
    if !val.isEmpty { request.val = "…" }
    if !prevValue.isEmpty { request.prevValue = "…" }
    return request
  }
}

extension TxnRequest {
  /// Recurses into nested transactions, whose depth the decoder limits.
  fileprivate var withoutValues: TxnRequest {
    func hidden(_ operation: RequestOp) -> RequestOp {
      var operation = operation
      if case .txn(let inner) = operation.request { operation.request = .txn(inner.withoutValues) }
      return operation
    }
    var request = self
    for place in compare.indices {
      guard case .value = compare[place].targetUnion else { continue }
      request.compare[place].targetUnion = .value(Array("…".utf8))
    }
    (request.success, request.failure) = (success.map(hidden), failure.map(hidden))
    return request
  }
}
