package import EtcdMessages
package import GRPCFormat
internal import ProtoWire

extension ClientCore {
  /// Queues for a lock or an election, with a key that `etcdctl lock` and `etcdctl elect` respect.
  ///
  /// - Parameters:
  ///   - name: Name of the lock or election.
  ///   - value: Value of the key.
  ///   - ttl: Seconds after which the next in line takes over if this client dies.
  ///   - receive: Gets the key when it is the first in line; its `rev` is higher than that of every
  ///     earlier holder. An error, before or after that, ends the claim.
  /// - Returns: A handle; canceling it releases the lock or leaves the queue.
  package func claim(
    _ name: [UInt8],
    value: [UInt8],
    ttl: Int64,
    _ receive: @escaping (Result<LeaderKey, RPCError>) -> Void
  ) -> any Cancellable {
    Claim(self, name, value: value, ttl: ttl, receive)
  }
}

/// A key in the line for a lock or an election; the oldest key is first.
///
/// Each claim has its own lease, which is revoked at its end. That makes every step safe to repeat:
/// a put that arrives late finds the key, or no lease.
///
/// > Source: wire.md §15.
private final class Claim: Cancellable {
  private let client: ClientCore
  private let value: [UInt8]
  private var own = LeaderKey()
  private var isFirst = false
  private var receive: ((Result<LeaderKey, RPCError>) -> Void)?
  private var lease: (any Cancellable)?
  /// The current call or watch.
  private var work: (any Cancellable)?

  private var prefix: [UInt8] { own.name + [UInt8(ascii: "/")] }

  init(
    _ client: ClientCore,
    _ name: [UInt8],
    value: [UInt8],
    ttl: Int64,
    _ receive: @escaping (Result<LeaderKey, RPCError>) -> Void
  ) {
    (self.client, self.value, self.receive) = (client, value, receive)
    own.name = name
    lease = client.holdLease(ttl: ttl, unlessFailed(enqueue))
  }

  func cancel() {
    receive = nil
    work.take()?.cancel()
    lease.take()?.cancel()
  }

  private func enqueue(with lease: Int64) {
    own.lease = lease
    own.key = prefix + String(UInt64(bitPattern: own.lease), radix: 16).utf8
    let put = PutRequest.with { ($0.key, $0.value, $0.lease) = (own.key, value, own.lease) }
    let read = RequestOp(.range(.with { $0.key = own.key }))
    let txn = TxnRequest.with {
      $0.compare = [.isCreated(own.key, at: 0)]
      ($0.success, $0.failure) = ([RequestOp(.put(put)), read], [read])
    }
    commit(txn) { [self] response in
      guard let pair = response.lastPair, pair.createRevision > 0 else { return end(.claimLost) }
      own.rev = pair.createRevision
      checkLine()
    }
  }

  /// Finds the key before the own one and waits for its end; the first in line watches itself.
  private func checkLine() {
    let before = RangeRequest.with {
      ($0.key, $0.rangeEnd, $0.limit) = (prefix, KeyInterval.end(ofPrefix: prefix), 1)
      ($0.maxCreateRevision, $0.sortTarget, $0.sortOrder) = (own.rev - 1, .create, .descend)
    }
    let txn = TxnRequest.with {
      ($0.compare, $0.success) = ([.isCreated(own.key, at: own.rev)], [RequestOp(.range(before))])
    }
    commit(txn) { [self] response in
      guard response.succeeded else { return end(.claimLost) }
      awaitDeletion(of: response.lastPair?.key ?? own.key, from: response.header?.revision ?? 0)
      guard response.lastPair == nil, !isFirst else { return }
      isFirst = true
      receive?(.success(own))
    }
  }

  private func awaitDeletion(of key: [UInt8], from revision: Int64) {
    let deletions = WatchCreateRequest.with {
      ($0.key, $0.startRevision, $0.filters) = (key, revision, [.noPut])
    }
    work = client.watch(deletions) { [self] news in
      switch news {
      case .created, .progress: break
      case .events, .compacted:
        work?.cancel()
        checkLine()
      case .failed(let error): end(error)
      }
    }
  }

  private func commit(_ txn: TxnRequest, then next: @escaping (TxnResponse) -> Void) {
    work = client.insist(on: txn, unlessFailed(next))
  }

  /// Returns a closure that passes on a value, and ends the claim at an error.
  private func unlessFailed<Value>(_ next: @escaping (Value) -> Void) -> (Result<Value, RPCError>)
    -> Void
  {
    { result in
      do throws(RPCError) { next(try result.get()) } catch { self.end(error) }
    }
  }

  private func end(_ error: RPCError) {
    let last = receive
    cancel()
    last?(.failure(error))
  }
}

extension RPCError {
  /// The key of a lock or an election is gone.
  package static let claimLost = Self(.notFound, "the key of the lock or election was deleted")
}

extension TxnResponse {
  /// The first pair that the last operation has read.
  fileprivate var lastPair: KeyValue? {
    if case .range(let range)? = responses.last?.response { range.kvs.first } else { nil }
  }
}
