internal import ByteCoding
package import EtcdMessages
internal import ProtoWire

/// Applies requests of the log and returns their responses, whose headers only have a revision.
///
/// A server has checked the requests before they were proposed (``RequestCheck``), but nothing here
/// relies on that. A rejected request has no effect.
///
/// > Source: wire.md §4.2–4.5; `server/etcdserver/txn`, and `apply.go` before 3.6, in etcd.
extension KVStore {
  /// Reads keys.
  package func range(_ request: RangeRequest) throws(KVError) -> RangeResponse {
    try requireRunning()
    return try view.answer(request)
  }

  /// Writes a key.
  ///
  /// - Parameters:
  ///   - request: Key, value, lease and options.
  ///   - isAnswered: Whether a client waits for the response; if not, the previous pair is not
  ///     read.
  /// - Returns: The response, with the revision of the write.
  /// - Throws: ``KVError`` if the request is rejected or the store has failed.
  package func put(
    _ request: PutRequest,
    isAnswered: Bool = true
  ) throws(KVError) -> PutResponse {
    guard request.lease == 0 || leases.exists(request.lease) else {
      throw .refused(.leaseNotFound)
    }
    return try write { transaction throws(KVError) in
      try transaction.answer(request, isAnswered: isAnswered)
    }
  }

  /// Deletes keys.
  ///
  /// - Parameters:
  ///   - request: The range of keys, and options.
  ///   - isAnswered: Whether a client waits for the response; if not, the deleted pairs are not
  ///     read.
  /// - Returns: The response, with the number of deleted keys.
  /// - Throws: ``KVError`` if the store has failed.
  package func deleteRange(
    _ request: DeleteRangeRequest,
    isAnswered: Bool = true
  ) throws(KVError) -> DeleteRangeResponse {
    try write { transaction throws(KVError) in
      try transaction.answer(request, isAnswered: isAnswered)
    }
  }

  /// Schedules a compaction; ``compactBatch(_:)`` then carries it out.
  package func compact(_ request: CompactionRequest) throws(KVError) -> CompactionResponse {
    try compact(at: request.revision)
    return CompactionResponse.with { $0.header = ResponseHeader(revision: currentRevision) }
  }

  /// Returns the hash of the whole database.
  package func hash(_ request: HashRequest) throws(KVError) -> HashResponse {
    let found = try hash()
    return HashResponse.with {
      $0.header = ResponseHeader(revision: found.revision)
      $0.hash = found.hash
    }
  }

  /// Returns the hash of the key space at a revision.
  package func hashKV(_ request: HashKVRequest) throws(KVError) -> HashKVResponse {
    try hashKV(at: request.revision).response(at: currentRevision)
  }

  /// Deletes the keys of a revoked lease, in one revision and in key order.
  ///
  /// - Parameters:
  ///   - keys: The keys.
  ///   - alongside: Writes that must be in the same commit: the deletion of the lease's row.
  /// - Returns: The number of deleted keys.
  /// - Throws: The error of `alongside`, or the error that stopped the store.
  ///
  /// > Source: features.md LS-8; `server/lease/lessor.go`, `Revoke`, in etcd.
  @discardableResult
  package func deleteKeys(
    _ keys: [[UInt8]],
    alongside: (WriteTransaction) throws(KVError) -> Void = { _ in }
  ) throws(KVError) -> Int64 {
    let sorted = keys.sorted { $0.lexicographicallyPrecedes($1) }
    return try write { transaction throws(KVError) in
      var deleted: Int64 = 0
      for key in sorted { deleted += try transaction.deleteRange(.key(key)).deleted }
      try alongside(transaction)
      return deleted
    }
  }
}

extension KeyValueHash {
  /// Returns the response of a store with a current revision.
  package func response(at currentRevision: Int64) -> HashKVResponse {
    HashKVResponse.with {
      $0.header = ResponseHeader(revision: currentRevision)
      ($0.hash, $0.compactRevision, $0.hashRevision) = (hash, compactRevision, revision)
    }
  }
}

// MARK: - Inside a transaction

extension WriteTransaction {
  /// Writes a key.
  ///
  /// - Throws: ``KVRefusal/keyNotFound`` if the put keeps the value or lease of a missing key.
  ///
  /// > Source: wire.md §4.3; `server/etcdserver/txn/put.go`, in etcd.
  package func answer(
    _ request: PutRequest,
    isAnswered: Bool = true
  ) throws(KVError) -> PutResponse {
    var response = PutResponse()
    let keeps = request.ignoreValue || request.ignoreLease
    guard keeps || (request.prevKV && isAnswered) else {
      let revision = try put(request.value.rawSpan, for: request.key.rawSpan, lease: request.lease)
      response.header = ResponseHeader(revision: revision)
      return response
    }
    let previous = try view.range(.key(request.key)).pairs.first
    var (value, lease) = (request.value, request.lease)
    if keeps {
      guard let previous else { throw .refused(.keyNotFound) }
      if request.ignoreValue { value = previous.value }
      if request.ignoreLease { lease = previous.lease }
    }
    if request.prevKV { response.prevKV = previous }
    let revision = try put(value.rawSpan, for: request.key.rawSpan, lease: lease)
    response.header = ResponseHeader(revision: revision)
    return response
  }

  /// Deletes keys.
  ///
  /// > Source: wire.md §4.3; `server/etcdserver/txn/delete.go`, in etcd.
  package func answer(
    _ request: DeleteRangeRequest,
    isAnswered: Bool = true
  ) throws(KVError) -> DeleteRangeResponse {
    let interval = KeyInterval(key: request.key, rangeEnd: request.rangeEnd)
    var response = DeleteRangeResponse()
    if request.prevKV, isAnswered { response.prevKVs = try view.range(interval).pairs }
    let (deleted, revision) = try deleteRange(interval)
    response.deleted = deleted
    response.header = ResponseHeader(revision: revision)
    return response
  }
}
