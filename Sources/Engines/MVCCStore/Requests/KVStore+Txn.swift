package import EtcdMessages
internal import ProtoWire

extension KVStore {
  /// Applies a transaction: one of its branches completely and in one revision, or nothing.
  ///
  /// If no client waits for the response, the ranges need not be read. They must still be checked,
  /// so that all members reject the same transactions. etcd removes the ranges before the check, so
  /// its members can disagree (etcd#18667).
  ///
  /// - Parameters:
  ///   - request: The transaction.
  ///   - isAnswered: Whether a client waits for the response.
  /// - Returns: The response. Unless a client waits for it, ranges and previous pairs are empty.
  /// - Throws: ``KVError`` if the transaction is rejected, without any effect.
  ///
  /// > Source: wire.md §4.4; `server/etcdserver/txn/txn.go`, `Txn`, in etcd.
  package func txn(
    _ request: TxnRequest,
    isAnswered: Bool = true
  ) throws(KVError) -> TxnResponse {
    try requireRunning()
    let view = view
    let plan = try TxnPlan(request, in: view)
    try TxnCheck.check(plan, in: view, leases)
    if plan.steps.count > 1 { counts.transactions += 1 }
    guard plan.writes else {
      return try plan.answer(isAnswered: isAnswered, revision: view.revision) {
        step throws(KVError) in
        if case .range(let request) = step {
          ResponseOp(.range(try view.answer(request)))
        } else {
          ResponseOp()
        }
      }
    }
    return try write { transaction throws(KVError) in
      var response = try plan.answer(isAnswered: isAnswered, revision: 0) {
        step throws(KVError) in
        try transaction.answer(step, isAnswered)
      }
      response.header = ResponseHeader(revision: transaction.revision)
      return response
    }
  }
}

extension TxnPlan {
  /// Runs the steps in order, including nested transactions.
  ///
  /// The responses of nested transactions have an empty header, as upstream's do.
  fileprivate func answer(
    isAnswered: Bool,
    revision: Int64,
    _ carryOut: (Step) throws(KVError) -> ResponseOp
  ) throws(KVError) -> TxnResponse {
    var response = TxnResponse()
    response.header = ResponseHeader(revision: revision)
    response.succeeded = succeeded
    for step in steps {
      switch step {
      case .txn(let plan):
        let nested = try plan.answer(isAnswered: isAnswered, revision: 0, carryOut)
        response.responses.append(ResponseOp(.txn(nested)))
      case .range where !isAnswered: response.responses.append(ResponseOp(.range(RangeResponse())))
      default: response.responses.append(try carryOut(step))
      }
    }
    return response
  }
}

extension WriteTransaction {
  /// Runs one step that is not a nested transaction.
  fileprivate func answer(_ step: TxnPlan.Step, _ isAnswered: Bool) throws(KVError) -> ResponseOp {
    switch step {
    case .range(let request): ResponseOp(.range(try view.answer(request)))
    case .put(let request): ResponseOp(.put(try answer(request, isAnswered: isAnswered)))
    case .deleteRange(let request):
      ResponseOp(.deleteRange(try answer(request, isAnswered: isAnswered)))
    case .txn, .unknown: ResponseOp()
    }
  }
}

extension TxnRequest {
  /// Whether both branches only read, so that the transaction need not go through the log.
  ///
  /// A nested transaction always goes through it.
  ///
  /// > Source: wire.md §4.4; `server/etcdserver/txn/util.go`, `IsTxnReadonly`, in etcd.
  package var isReadOnly: Bool {
    func isRange(_ one: RequestOp) -> Bool { if case .range = one.request { true } else { false } }
    return success.allSatisfy(isRange) && failure.allSatisfy(isRange)
  }
}
