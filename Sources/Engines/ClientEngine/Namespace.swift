internal import EtcdMessages
package import ProtoWire

/// A prefix that is put before the keys of requests, and taken off those of responses.
///
/// > Source: features.md GP-2.
package struct Namespace: Sendable {
  private let prefix: [UInt8]

  /// Creates a namespace; without a prefix it changes nothing.
  package init(_ prefix: [UInt8]) { self.prefix = prefix }

  /// Returns a request as the server must get it.
  package func entering<Request: ProtoMessage>(_ request: Request) -> Request { mapped(request) }

  /// Returns a response as the application must get it.
  package func leaving<Response: ProtoMessage>(_ response: Response) -> Response {
    mapped(response)
  }

  private func mapped<Message>(_ message: Message) -> Message {
    guard !prefix.isEmpty, var keyed = message as? any KeyedMessage else { return message }
    keyed.apply(self)
    return keyed as? Message ?? message
  }

  /// An empty key stays empty, so that the server refuses it as it does without a namespace.
  fileprivate func add(_ key: inout [UInt8]) { if !key.isEmpty { key = prefix + key } }

  fileprivate func add(_ key: inout [UInt8], _ end: inout [UInt8]) {
    add(&key)
    if end == [0] { end = KeyInterval.end(ofPrefix: prefix) } else { add(&end) }
  }

  /// For names of locks and elections, which may be empty.
  fileprivate func add(name: inout [UInt8]) { name = prefix + name }

  fileprivate func contains(_ key: [UInt8]) -> Bool { key.starts(with: prefix) }

  fileprivate func remove(_ key: inout [UInt8]) {
    if contains(key) { key.removeFirst(prefix.count) }
  }
}

/// A message with keys: a request adds the prefix to them, a response removes it.
private protocol KeyedMessage {
  mutating func apply(_ namespace: Namespace)
}

extension Array where Element: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) {
    for index in indices { self[index].apply(namespace) }
  }
}

// MARK: - Requests

extension RangeRequest: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { namespace.add(&key, &rangeEnd) }
}

extension DeleteRangeRequest: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { namespace.add(&key, &rangeEnd) }
}

extension Compare: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { namespace.add(&key, &rangeEnd) }
}

extension PutRequest: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { namespace.add(&key) }
}

extension UnlockRequest: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { namespace.add(&key) }
}

extension WatchCreateRequest: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) {
    // A server accepts an empty key here, as the first of all keys.
    if key.isEmpty { key = [0] }
    namespace.add(&key, &rangeEnd)
  }
}

extension RequestOp: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) {
    switch request {
    case .range(let inner): request = .range(namespace.entering(inner))
    case .put(let inner): request = .put(namespace.entering(inner))
    case .deleteRange(let inner): request = .deleteRange(namespace.entering(inner))
    case .txn(let inner): request = .txn(namespace.entering(inner))
    case nil: break
    }
  }
}

extension TxnRequest: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) {
    compare.apply(namespace)
    success.apply(namespace)
    failure.apply(namespace)
  }
}

extension LockRequest: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { namespace.add(name: &name) }
}

extension CampaignRequest: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { namespace.add(name: &name) }
}

extension LeaderRequest: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { namespace.add(name: &name) }
}

extension LeaderKey: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) {
    namespace.add(name: &name)
    namespace.add(&key)
  }
}

extension ProclaimRequest: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { leader?.apply(namespace) }
}

extension ResignRequest: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { leader?.apply(namespace) }
}

// MARK: - Responses

extension KeyValue: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { namespace.remove(&key) }
}

extension LockResponse: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { namespace.remove(&key) }
}

extension RangeResponse: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { kvs.apply(namespace) }
}

extension RangeStreamResponse: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { rangeResponse?.apply(namespace) }
}

extension PutResponse: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { prevKV?.apply(namespace) }
}

extension DeleteRangeResponse: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { prevKVs.apply(namespace) }
}

extension TxnResponse: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { responses.apply(namespace) }
}

extension WatchResponse: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { events.apply(namespace) }
}

extension LeaderResponse: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) { kv?.apply(namespace) }
}

extension ResponseOp: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) {
    switch response {
    case .range(let inner): response = .range(namespace.leaving(inner))
    case .put(let inner): response = .put(namespace.leaving(inner))
    case .deleteRange(let inner): response = .deleteRange(namespace.leaving(inner))
    case .txn(let inner): response = .txn(namespace.leaving(inner))
    case nil: break
    }
  }
}

extension Event: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) {
    kv?.apply(namespace)
    prevKV?.apply(namespace)
  }
}

extension LeaseTimeToLiveResponse: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) {
    keys.removeAll { !namespace.contains($0) }
    for index in keys.indices { namespace.remove(&keys[index]) }
  }
}

extension CampaignResponse: KeyedMessage {
  fileprivate mutating func apply(_ namespace: Namespace) {
    guard var key = leader else { return }
    namespace.remove(&key.name)
    namespace.remove(&key.key)
    leader = key
  }
}
