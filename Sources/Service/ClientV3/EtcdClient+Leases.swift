internal import ClientEngine
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire

// > Source: features.md CL-8; wire.md §6.
extension EtcdClient {
  /// Creates a lease and returns its ID; the server may raise a very short TTL.
  public func grantLease(ttl: Duration) async throws -> Int64 {
    try await call(LeaseGrantRequest.with { $0.ttl = ttl.seconds }).id
  }

  /// Ends a lease, and deletes its keys.
  public func revokeLease(_ id: Int64) async throws {
    try await call(LeaseRevokeRequest.with { $0.id = id })
  }

  /// Renews a lease once, and returns its TTL.
  @discardableResult
  public func renewLease(_ id: Int64) async throws -> Duration {
    let ttl = try await call(LeaseKeepAliveRequest.with { $0.id = id }).ttl
    guard ttl > 0 else { throw EtcdError(RPCError.leaseNotFound) }
    return .seconds(ttl)
  }

  /// Returns what is known of a lease; nil if it does not exist.
  public func lease(_ id: Int64) async throws -> LeaseDetails? {
    let lease = try await call(LeaseTimeToLiveRequest.with { ($0.id, $0.keys) = (id, true) })
    guard lease.grantedTTL > 0 else { return nil }
    return LeaseDetails(
      ttl: .seconds(lease.grantedTTL),
      remaining: .seconds(max(0, lease.ttl)),
      keys: lease.keys.map { ByteString($0) }.sorted()
    )
  }

  /// Returns the IDs of all leases.
  public func leases() async throws -> [Int64] {
    try await call(LeaseLeasesRequest()).leases.map(\.id)
  }

  /// Renews a lease whenever a third of its TTL has passed, until the task is canceled.
  ///
  /// - Throws: ``EtcdError`` if the lease is gone, or if no renewal was confirmed within its TTL.
  public func keepAlive(_ id: Int64) async throws {
    try await Feed<Void>(on: thread) { core, sink in
      core.keepAlive(id) { if case .failure(let error) = $0 { sink.finish(EtcdError(error)) } }
    }.value()
  }

  /// Runs `body` with the ID of a new lease, which is kept alive meanwhile and revoked afterwards.
  ///
  /// It waits for a server however long that takes. If the lease is lost, `body` is canceled, and
  /// this throws.
  public func withLease<Value: Sendable>(
    ttl: Duration,
    _ body: @escaping @Sendable (Int64) async throws -> Value
  ) async throws -> Value {
    let lease = Feed<Int64>(on: thread) { core, sink in
      core.holdLease(ttl: ttl.seconds) {
        sink.pass($0.mapError { CallFailure($0, wasSent: false) })
      }
    }
    let id = try await lease.value()
    return try await run({ try await body(id) }, on: id, unless: { _ = try await lease.value() })
  }

  /// Runs `body` until it ends or `loss` throws, and then revokes a lease.
  func run<Value: Sendable>(
    _ body: @escaping @Sendable () async throws -> Value,
    on lease: Int64,
    unless loss: @escaping @Sendable () async throws -> Void
  ) async throws -> Value {
    // The lease is still renewed while a canceled body finishes its work.
    let work = Task { try await body() }
    let guardian = Task {
      defer { work.cancel() }
      try await loss()
    }
    let result = await withTaskCancellationHandler {
      await work.result
    } onCancel: {
      work.cancel()
    }
    guardian.cancel()
    if case .failure(let error as EtcdError) = await guardian.result { throw error }
    // The end of the feed revokes the lease too, but this call waits until the keys are gone. It has
    // a task of its own, because this one may be canceled.
    _ = await Task { try await revokeLease(lease) }.result
    return try result.get()
  }
}

/// The state of a lease.
public struct LeaseDetails: Equatable, Sendable {
  /// How long the lease lives after a renewal.
  public let ttl: Duration
  /// How long it lives from now on, in whole seconds.
  public let remaining: Duration
  /// The keys that are deleted with it.
  public let keys: [ByteString]
}
