internal import EtcdMember
internal import EtcdMessages
internal import MemberRunning
internal import ProtoWire

/// A key with which a client queues for a lock or an election; the oldest key is first.
///
/// Each client watches only the key before its own, so that a release wakes one client, not all.
///
/// > Source: wire.md §15; `client/v3/concurrency/key.go` and `mutex.go`, in etcd.
final class PlaceInLine {
  /// The key: the prefix and the id of the lease.
  let key: [UInt8]
  let lease: Int64
  /// Revision at which the key was created.
  private(set) var revision: Int64 = 0
  private let client: KeyClient
  private let prefix: [UInt8]
  private var watch: KeyWatch?
  private var isAtHead = false

  init(_ name: [UInt8], lease: Int64, _ client: KeyClient) {
    (self.lease, self.client) = (lease, client)
    prefix = name + [UInt8(ascii: "/")]
    key = prefix + Array(String(UInt64(bitPattern: lease), radix: 16).utf8)
  }

  /// Creates the key unless it exists.
  ///
  /// - Parameters:
  ///   - value: Value of a new key.
  ///   - next: Receives the header, and the value of the key if it existed.
  func take(value: [UInt8], then next: @escaping (ResponseHeader, [UInt8]?) -> Void) {
    let txn = TxnRequest.with {
      $0.compare = [.isCreated(key, at: 0)]
      $0.success = [
        RequestOp(.put(.with { ($0.key, $0.value, $0.lease) = (key, value, lease) }))
      ]
      $0.failure = [RequestOp(.range(.with { $0.key = key }))]
    }
    // The key is deleted if the client disconnects before its turn.
    client.call.onClose = { [self] in leave() }
    client.txn(txn) { [self] response in
      let header = response.header ?? ResponseHeader()
      guard case .range(let range)? = response.responses.first?.response, let old = range.kvs.first
      else {
        revision = header.revision
        return next(header, nil)
      }
      revision = old.createRevision
      next(header, old.value)
    }
  }

  /// Waits until no older key is left.
  func wait(then next: @escaping (ResponseHeader) -> Void) {
    let older = RangeRequest.with {
      ($0.key, $0.rangeEnd) = (prefix, KeyInterval.end(ofPrefix: prefix))
      ($0.sortTarget, $0.sortOrder, $0.limit) = (.create, .descend, 1)
      $0.maxCreateRevision = revision - 1
    }
    client.range(older) { [self] response in
      let header = response.header ?? ResponseHeader()
      guard let before = response.kvs.first else {
        isAtHead = true
        return next(header)
      }
      let keys = WatchCreateRequest.with {
        ($0.key, $0.startRevision) = (before.key, header.revision)
      }
      watch = client.watch(keys) { [self] _, event in
        guard event.type == .delete else { return false }
        wait(then: next)
        return true
      }
    }
  }

  /// Deletes the key of a client that disconnected before its turn.
  private func leave() {
    watch = nil
    guard !isAtHead else { return }
    let api = client.call.api
    let delete = DeleteRangeRequest.with { $0.key = key }
    api.runner.call(.request(.deleteRange(delete)), client.call.context.credentials) { _ in }
  }
}
