internal import ByteCoding
package import EtcdMessages
package import SnapFormat

/// Whether keys and values are replaced by digests, so that output can be shared.
///
/// The same bytes have the same digest in every member, backup and verb, so redacted data can still
/// be compared. Someone who guesses a key or value can confirm it by its digest.
package enum Redaction: Sendable {
  /// Everything is shown as it is.
  case off
  /// Digests are shown instead of keys and values.
  case on

  /// Length of a digest in bytes; it is a prefix of the SHA-256.
  private static let digestByteCount = 8

  /// Returns a value, or its digest such as `9f86d081884c7d65`; an empty value stays empty.
  package func value(_ bytes: [UInt8]) -> [UInt8] {
    if self == .off || bytes.isEmpty { return bytes }
    let digest = SHA256.hash(bytes.rawSpan).prefix(Self.digestByteCount)
    return digest.flatMap { hexadecimal(UInt64($0), digits: 2).utf8 }
  }

  /// Returns a key, or a digest for each component of its path, so that common prefixes remain.
  package func key(_ key: [UInt8]) -> [UInt8] {
    if self == .off { return key }
    let slash = UInt8(ascii: "/")
    let parts = key.split(separator: slash, omittingEmptySubsequences: false)
    return Array(parts.map { value(Array($0)) }.joined(separator: [slash]))
  }

  /// Redacts a text as a value.
  package func text(_ text: String) -> String {
    self == .off ? text : String(decoding: value(Array(text.utf8)), as: UTF8.self)
  }

  /// Redacts a text as a key.
  package func path(_ text: String) -> String {
    self == .off ? text : String(decoding: key(Array(text.utf8)), as: UTF8.self)
  }

  /// Redacts a message that may quote keys or values; `#` marks its digest.
  package func message(_ message: String) -> String {
    self == .off || message.isEmpty ? message : "#" + text(message)
  }

  /// Redacts a pair, and keeps its revisions, version and lease.
  package func pair(_ pair: KeyValue) -> KeyValue {
    var pair = pair
    pair.key = key(pair.key)
    pair.value = value(pair.value)
    return pair
  }

  /// Redacts the bounds of a range, and keeps its kind: a prefix is still a prefix.
  package func range(_ first: [UInt8], _ end: [UInt8]) -> (key: [UInt8], end: [UInt8]) {
    switch KeyInterval(key: first, rangeEnd: end) {
    case .all: (first, end)
    case .key, .from: (key(first), end)
    case .prefix: (key(first), KeyInterval.end(ofPrefix: key(first)))
    case .range: (key(first), key(end))
    }
  }

  /// Redacts a node of the v2 store, unless it describes the cluster.
  package func node(_ node: V2Node) -> V2Node {
    if Self.describesCluster(node.path) { return node }
    var node = node
    node.path = path(node.path)
    node.value = node.value.map(text)
    return node
  }

  /// Whether a path of the v2 store has members or the version of the cluster.
  static func describesCluster(_ path: String) -> Bool {
    (path + "/").hasPrefix(V2Path.cluster + "/")
  }
}

// MARK: - Requests

extension Redaction {
  /// Returns the one-line description of a log entry.
  package func describe(_ payload: EntryPayload) -> String {
    if self == .off { return payload.describe() }
    switch payload {
    case .v2(let request): return describe(request)
    case .request(let request) where !request.requests.isEmpty:
      return request.requests.map { describe(request: $0) }.joined(separator: " and ")
    case .request, .empty, .confChange, .confChangeV2: return payload.describe()
    }
  }

  private func describe(request: InternalRaftRequest.Request) -> String {
    switch request {
    case .v2(let request): describe(request)
    case .range(let request): redacted(request).describe()
    case .put(let request): redacted(request).describe()
    case .deleteRange(let request): redacted(request).describe()
    case .txn(let request): redacted(request).describe()
    case .compaction, .leaseGrant, .leaseRevoke, .leaseCheckpoint, .alarm, .clusterVersionSet,
      .clusterMemberAttrSet, .downgradeInfoSet:
      request.describe()
    // The other requests name users, roles or the keys of a permission.
    case _: "\(request.kind.rawValue) \(message(request.describe()))"
    }
  }

  private func describe(_ request: V2Request) -> String {
    if Self.describesCluster(request.path) { return request.describe() }
    var request = request
    request.path = path(request.path)
    request.val = text(request.val)
    request.prevValue = text(request.prevValue)
    return request.describe()
  }

  private func redacted(_ request: RangeRequest) -> RangeRequest {
    var request = request
    (request.key, request.rangeEnd) = range(request.key, request.rangeEnd)
    return request
  }

  private func redacted(_ request: DeleteRangeRequest) -> DeleteRangeRequest {
    var request = request
    (request.key, request.rangeEnd) = range(request.key, request.rangeEnd)
    return request
  }

  /// Replaces the value by zeros, because a description shows its size.
  private func redacted(_ request: PutRequest) -> PutRequest {
    var request = request
    request.key = key(request.key)
    request.value = Array(repeating: 0, count: request.value.count)
    return request
  }

  /// Recurses into nested transactions, whose depth the decoder limits.
  private func redacted(_ request: TxnRequest) -> TxnRequest {
    var request = request
    request.compare = request.compare.map { compare in
      var compare = compare
      (compare.key, compare.rangeEnd) = range(compare.key, compare.rangeEnd)
      if case .value(let bytes) = compare.targetUnion { compare.targetUnion = .value(value(bytes)) }
      return compare
    }
    request.success = request.success.map(redacted(operation:))
    request.failure = request.failure.map(redacted(operation:))
    return request
  }

  private func redacted(operation: RequestOp) -> RequestOp {
    var operation = operation
    switch operation.request {
    case .range(let request): operation.request = .range(redacted(request))
    case .put(let request): operation.request = .put(redacted(request))
    case .deleteRange(let request): operation.request = .deleteRange(redacted(request))
    case .txn(let request): operation.request = .txn(redacted(request))
    case nil: break
    }
    return operation
  }
}
