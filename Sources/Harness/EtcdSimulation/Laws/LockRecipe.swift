internal import EtcdMessages
internal import PropertyTesting
internal import ProtoWire

/// One client's part in a lock with fencing.
///
/// Each contender creates a key with its lease, and the oldest key holds the lock. A lease can expire
/// while its client still works, so the holder guards each write with the create revision of its
/// key. It writes that revision, too, which shows whether an earlier holder got through.
///
/// > Source: `client/v3/concurrency/mutex.go`, in etcd; Jepsen's analysis of etcd 3.4.3.
struct LockRecipe {
  /// The client's key, if the client believes that it holds the lock.
  private var held: KeyValue?

  /// The key that the lock protects.
  private static let resource = Array("resource".utf8)

  /// Returns the next request; nil if the client needs a lease first.
  mutating func next(lease: Int64, _ dice: Dice) -> TxnRequest? {
    if let held {
      var txn = Self.txn(if: held.key, wasCreatedAt: held.createRevision)
      if dice.oneIn(4) {
        self.held = nil
        txn.success = [RequestOp(.deleteRange(.with { $0.key = held.key }))]
      } else {
        let token = Array(String(held.createRevision).utf8)
        txn.success = [RequestOp(.put(.with { ($0.key, $0.value) = (Self.resource, token) }))]
      }
      return txn
    }
    guard lease != 0 else { return nil }
    let key = Array("lock/\(String(lease, radix: 16))".utf8)
    let oldest = RangeRequest.with {
      ($0.key, $0.rangeEnd, $0.limit) = (Array("lock/".utf8), Array("lock0".utf8), 1)
      ($0.sortTarget, $0.sortOrder) = (.create, .ascend)
    }
    var txn = Self.txn(if: key, wasCreatedAt: 0)
    txn.failure = [RequestOp(.range(oldest))]
    txn.success = [RequestOp(.put(.with { ($0.key, $0.lease) = (key, lease) }))] + txn.failure
    return txn
  }

  private static func txn(if key: [UInt8], wasCreatedAt revision: Int64) -> TxnRequest {
    let compare = Compare.with {
      ($0.key, $0.target, $0.result) = (key, .create, .equal)
      $0.targetUnion = .createRevision(revision)
    }
    return .with { $0.compare = [compare] }
  }

  /// Takes the response to one of its requests; returns what there is to count.
  mutating func receive(_ response: TxnResponse, to txn: TxnRequest) -> ClusterCount? {
    if case .range(let oldest) = response.responses.last?.response {
      guard let owner = oldest.kvs.first, owner.key == txn.compare.first?.key else { return nil }
      held = owner
      return .locks
    }
    guard !response.succeeded else { return nil }
    held = nil
    return .fencedHolders
  }

  /// Checks that the fencing tokens in the protected key never decrease.
  static func requireFencing(_ history: ChangeHistory) throws {
    var newest = 0
    for event in history.changes.lazy.flatMap(\.events) where event.kv?.key == resource {
      let token = Int(String(decoding: event.kv?.value ?? [], as: UTF8.self)) ?? 0
      try ClusterLaw.fencing.require(
        token >= newest,
        "the holder of revision \(token) writes after that of revision \(newest)"
      )
      newest = token
    }
  }
}
