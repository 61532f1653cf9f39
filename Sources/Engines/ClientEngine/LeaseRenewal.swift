internal import EtcdMessages
package import GRPCFormat
internal import ProtoWire

extension ClientCore {
  /// Renews a lease at once, and then whenever a third of its TTL has passed.
  ///
  /// - Parameters:
  ///   - lease: ID of the lease.
  ///   - receive: Gets the TTL in seconds after each renewal. An error ends the renewals: the lease
  ///     is gone, or no renewal was confirmed in time, so that it may be.
  /// - Returns: A handle; canceling it stops the renewals, but does not revoke the lease.
  package func keepAlive(
    _ lease: Int64,
    _ receive: @escaping (Result<Int64, RPCError>) -> Void
  ) -> any Cancellable {
    LeaseRenewal(self, lease, receive)
  }

  /// Creates a lease as soon as a server can, and keeps it alive.
  ///
  /// - Parameters:
  ///   - ttl: Its TTL in seconds.
  ///   - receive: Gets the ID once. An error, before or after that, means that the lease is lost.
  /// - Returns: A handle; canceling it revokes the lease.
  package func holdLease(ttl: Int64, _ receive: @escaping (Result<Int64, RPCError>) -> Void)
    -> any Cancellable
  {
    HeldLease(self, ttl: ttl, receive)
  }
}

/// A lease from its grant to its revocation.
private final class HeldLease: Cancellable {
  private let client: ClientCore
  private var id: Int64?
  private var work: (any Cancellable)?

  init(_ client: ClientCore, ttl: Int64, _ receive: @escaping (Result<Int64, RPCError>) -> Void) {
    self.client = client
    // If a grant happens twice, the other lease expires unused.
    work = client.insist(on: LeaseGrantRequest.with { $0.ttl = ttl }) { [self] result in
      guard case .success(let lease) = result else { return receive(result.map(\.id)) }
      var isReported = false
      id = lease.id
      // Only after the first renewal is it known until when the lease is safe.
      work = client.keepAlive(lease.id) { result in
        if case .success = result, isReported { return }
        isReported = true
        receive(result.map { _ in lease.id })
      }
    }
  }

  func cancel() {
    work.take()?.cancel()
    // If this fails, or the client is closed, the lease expires.
    if let id = id.take(), !client.endpoints.isEmpty {
      client.call(LeaseRevokeRequest.with { $0.id = id }) { _ in }
    }
  }
}

/// Keeps one lease alive.
///
/// The TTL counts from when a renewal was sent, so the client gives a lease up before the cluster
/// lets it expire.
///
/// > Source: features.md CL-8.
private final class LeaseRenewal: Cancellable {
  private let client: ClientCore
  private let lease: Int64
  private var receive: ((Result<Int64, RPCError>) -> Void)?
  /// The call, or the pause before it.
  private var work: (any Cancellable)?
  private var expiry: (any Cancellable)?
  /// Time after which another endpoint is asked.
  private var waitMillisecondsMax: Int64 = 2_000

  /// The longest TTL that etcd grants.
  private static let secondsMax: Int64 = 9_000_000_000
  private static let retryMilliseconds: Int64 = 100

  init(_ client: ClientCore, _ lease: Int64, _ receive: @escaping (Result<Int64, RPCError>) -> Void)
  {
    (self.client, self.lease, self.receive) = (client, lease, receive)
    expire(at: client.network.now + client.options.timeoutMilliseconds)
    renew()
  }

  func cancel() {
    receive = nil
    work.take()?.cancel()
    expiry.take()?.cancel()
  }

  private func renew() {
    let sent = client.network.now
    let options = CallOptions(.milliseconds(waitMillisecondsMax), requiresLeader: true)
    work = client.call(LeaseKeepAliveRequest.with { $0.id = lease }, options) { [self] result in
      switch result {
      case .success(let response) where response.ttl > 0:
        let life = min(response.ttl, Self.secondsMax) * 1_000
        waitMillisecondsMax = min(life / 3, client.options.timeoutMilliseconds)
        expire(at: sent + life)
        renew(after: sent + life / 3 - client.network.now)
        receive?(.success(response.ttl))
      case .success: end(.leaseNotFound)
      case .failure(let failure) where failure.isTemporary || failure.isUncertain:
        renew(after: Self.retryMilliseconds)
      case .failure(let failure): end(failure.error)
      }
    }
  }

  private func renew(after milliseconds: Int64) {
    work = client.network.after(milliseconds: milliseconds) { self.renew() }
  }

  private func expire(at time: Int64) {
    expiry?.cancel()
    expiry = client.network.after(milliseconds: time - client.network.now) {
      self.end(RPCError(.deadlineExceeded, "the lease was not renewed in time"))
    }
  }

  private func end(_ error: RPCError) {
    let last = receive
    cancel()
    last?(.failure(error))
  }
}
