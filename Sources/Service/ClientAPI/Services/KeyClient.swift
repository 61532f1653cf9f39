internal import Applying
internal import EtcdMember
internal import EtcdMessages
internal import GRPCFormat
internal import MemberRunning
internal import ProtoWire

/// Reads and writes keys for services that are implemented with keys: locks and elections.
///
/// An error ends the call, and `next` is not called.
struct KeyClient {
  let call: Call

  func range(_ request: RangeRequest, then next: @escaping (RangeResponse) -> Void) {
    ask(.range(request)) { if case .range(let response) = $0 { next(response) } }
  }

  func txn(_ request: TxnRequest, then next: @escaping (TxnResponse) -> Void) {
    ask(.txn(request)) { if case .txn(let response) = $0 { next(response) } }
  }

  /// Calls `next` with the id of the lease, which is granted if the client names none.
  ///
  /// > Source: wire.md §15; `session` in `server/etcdserver/api/v3election/election.go`, in etcd.
  func lease(_ id: Int64, then next: @escaping (Int64) -> Void) {
    guard id == 0 else { return next(id) }
    ask(.leaseGrant(.with { $0.ttl = Self.leaseSeconds })) {
      if case .leaseGrant(let lease) = $0 { next(lease.id) }
    }
  }

  /// TTL of a lease that is granted here.
  private static var leaseSeconds: Int64 { 60 }

  private func ask(
    _ request: InternalRaftRequest.Request,
    then next: @escaping (Applied.Response) -> Void
  ) {
    let call = call
    call.api.runner.call(.request(request), call.context.credentials) { result in
      switch result {
      case .success(let answer):
        guard call.isOpen, case .applied(var response) = answer.body else { return }
        response.complete(answer.header)
        next(response)
      case .failure(let error): call.end(RPCError(error, call.api.release))
      }
    }
  }

  /// Watches keys until `receive` returns true or the watch is released.
  func watch(
    _ keys: WatchCreateRequest,
    until receive: @escaping (ResponseHeader, Event) -> Bool
  ) -> KeyWatch {
    KeyWatch(call, keys, receive)
  }
}

extension Applied.Response {
  /// Sets all fields of the header.
  fileprivate mutating func complete(_ header: ResponseHeader) {
    switch self {
    case .range(let response): self = .range(response.with(header))
    case .txn(let response): self = .txn(response.with(header))
    case _: break
    }
  }
}

/// A watch for a service that is implemented with keys; it ends when it is released.
final class KeyWatch {
  private let call: Call
  private let receive: (ResponseHeader, Event) -> Bool
  private var session: WatchSession?

  init(
    _ call: Call,
    _ keys: WatchCreateRequest,
    _ receive: @escaping (ResponseHeader, Event) -> Bool
  ) {
    (self.call, self.receive) = (call, receive)
    session = call.api.runner.watch { [weak self] in self?.received($0) }
    session?.handle(.with { $0.request = .create(keys) }, call.context.credentials)
  }

  deinit { session?.close() }

  private func received(_ responses: [WatchResponse]) {
    for response in responses {
      if response.canceled { return call.end(Self.error(of: response)) }
      for event in response.events {
        guard call.isOpen, session != nil else { return }
        if receive(response.header ?? ResponseHeader(), event) { return close() }
      }
    }
    if call.isCongested { session?.pause() }
  }

  /// Continues after the client has read the responses of the call.
  func resume() { session?.resume() }

  private func close() {
    session?.close()
    session = nil
  }

  private static func error(of response: WatchResponse) -> RPCError {
    if response.compactRevision > 0 {
      return RPCError(.outOfRange, "etcdserver: mvcc: required revision has been compacted")
    }
    return RPCError(.unknown, response.cancelReason)
  }
}
