internal import ByteCoding
package import EtcdMessages

/// A request that reads or changes etcd's key space.
package enum KeySpaceRequest: Equatable, Sendable {
  /// Reads keys.
  case range(RangeRequest)
  /// Puts a key.
  case put(PutRequest)
  /// Deletes keys.
  case deleteRange(DeleteRangeRequest)
  /// Runs a transaction.
  case txn(TxnRequest)
  /// Deletes the keys of a lease: the lease is revoked or expires.
  ///
  /// The expiry of a lease is an operation without an answer that starts when the lease may expire.
  case revoke(lease: Int64)
}

/// What a client is told about its request.
package enum KeySpaceAnswer: Equatable, Sendable {
  /// Response to a range request.
  case range(RangeResponse)
  /// Response to a put.
  case put(PutResponse)
  /// Response to a delete.
  case deleteRange(DeleteRangeResponse)
  /// Response to a transaction.
  case txn(TxnResponse)
  /// The lease is gone; with the revision of the header, which may be a later one.
  case revoked(revision: Int64)

  /// The revision in the header; nil if there is none.
  package var revision: Int64? {
    switch self {
    case .range(let response): response.header?.revision
    case .put(let response): response.header?.revision
    case .deleteRange(let response): response.header?.revision
    case .txn(let response): response.header?.revision
    case .revoked(let revision): revision
    }
  }

  /// Whether the request made the revision of the header.
  package var isWrite: Bool {
    switch self {
    case .range, .revoked: false
    case .put: true
    case .deleteRange(let response): response.deleted > 0
    case .txn(let response): response.isWrite
    }
  }
}

extension KeySpaceAnswer {
  /// Whether the answer has a version of a key.
  func shows(_ key: [UInt8], changedAt revision: Int64) -> Bool {
    pairs.contains { $0.key == key && $0.modRevision == revision }
  }

  private var pairs: [KeyValue] {
    switch self {
    case .range(let response): response.kvs
    case .put(let response): response.prevKV.map { [$0] } ?? []
    case .deleteRange(let response): response.prevKVs
    case .revoked: []
    case .txn(let response):
      response.responses.flatMap { operation -> [KeyValue] in
        switch operation.response {
        case .range(let response): response.kvs
        case .put(let response): response.prevKV.map { [$0] } ?? []
        case .deleteRange(let response): response.prevKVs
        case .txn(let response): KeySpaceAnswer.txn(response).pairs
        case nil: []
        }
      }
    }
  }
}

extension TxnResponse {
  /// Whether the transaction changed a key.
  fileprivate var isWrite: Bool {
    responses.contains {
      switch $0.response {
      case .put: true
      case .deleteRange(let response): response.deleted > 0
      case .txn(let response): response.isWrite
      case .range, nil: false
      }
    }
  }
}

extension KeySpaceRequest {
  /// Whether the member may answer from its own data, which may be old.
  ///
  /// As in etcd, this includes transactions without operations.
  var isSerializable: Bool {
    switch self {
    case .range(let request): request.serializable
    case .txn(let request):
      (request.success + request.failure).allSatisfy {
        if case .range(let range) = $0.request { range.serializable } else { false }
      }
    case .put, .deleteRange, .revoke: false
    }
  }

  /// Whether the request never changes a key.
  var isRead: Bool {
    switch self {
    case .range: true
    case .put, .deleteRange, .revoke: false
    case .txn(let request): request.isRead
    }
  }
}

extension TxnRequest {
  /// Whether no branch changes a key.
  fileprivate var isRead: Bool {
    (success + failure).allSatisfy {
      switch $0.request {
      case .range, nil: true
      case .put, .deleteRange: false
      case .txn(let nested): nested.isRead
      }
    }
  }
}

extension KeySpaceRequest: CustomStringConvertible {
  /// The request, such as `put /a (3 bytes)`.
  package var description: String {
    switch self {
    case .range(let request): request.describe()
    case .put(let request): request.describe()
    case .deleteRange(let request): request.describe()
    case .txn(let request): request.describe()
    case .revoke(let lease): "revoke lease \(hexadecimal(UInt64(bitPattern: lease)))"
    }
  }
}

extension KeySpaceAnswer: CustomStringConvertible {
  /// The answer in a few words, such as `2 keys at revision 7`.
  package var description: String {
    let content =
      switch self {
      case .put, .revoked: ""
      case .range(let response): response.describedPairs
      case .deleteRange(let response): "\(response.deleted) deleted "
      case .txn(let response): response.succeeded ? "then " : "else "
      }
    return "\(content)at revision \(revision ?? 0)"
  }
}

extension RangeResponse {
  /// The pair, if there is one; else the number of keys.
  fileprivate var describedPairs: String {
    guard kvs.count == 1 else { return count == 0 ? "nothing " : "\(count) keys " }
    return "\(printable(kvs[0].value, limit: 40)) (changed at \(kvs[0].modRevision)) "
  }
}
