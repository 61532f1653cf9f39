internal import ClientEngine
internal import EtcdMessages
internal import GRPCFormat

// > Source: wire.md §15.
extension EtcdClient {
  /// Waits for a lock, runs `body`, and releases the lock.
  ///
  /// Clients get the lock in the order in which they asked, also those of `etcdctl lock`.
  ///
  /// - Parameters:
  ///   - name: Name of the lock; its keys begin with the name and a slash.
  ///   - ttl: Time after which the next client gets the lock if this one dies or is cut off.
  ///   - body: The work. It is canceled if the lock is lost.
  /// - Returns: What `body` returns.
  /// - Throws: What `body` throws, or ``EtcdError`` if the lock was lost.
  public func withLock<Value: Sendable>(
    _ name: ByteString,
    ttl: Duration = .seconds(60),
    _ body: @escaping @Sendable (Fence) async throws -> Value
  ) async throws -> Value {
    try await withLeadership(of: name, as: "", ttl: ttl, body)
  }

  /// Campaigns in an election, runs `body` as the leader, and resigns.
  ///
  /// This is ``withLock(_:ttl:_:)`` with a value that others can see, such as the leader's address.
  public func withLeadership<Value: Sendable>(
    of election: ByteString,
    as value: ByteString,
    ttl: Duration = .seconds(60),
    _ body: @escaping @Sendable (Fence) async throws -> Value
  ) async throws -> Value {
    let claim = Feed<Fence>(on: thread) { core, sink in
      core.claim(election.array, value: value.array, ttl: ttl.seconds) { result in
        switch result {
        case .success(let own):
          sink.yield(Fence(key: ByteString(own.key), revision: own.rev, lease: own.lease))
        case .failure(let error): sink.finish(EtcdError(error))
        }
      }
    }
    let fence = try await claim.value()
    let work = { @Sendable in try await body(fence) }
    return try await run(work, on: fence.lease, unless: { _ = try await claim.value() })
  }

  /// Changes the leader's value without a new election; throws if the leadership is lost.
  public func proclaim(_ value: ByteString, _ fence: Fence) async throws {
    let txn = Txn(if: fence.isHeld).then(.put(fence.key, value, .keepsLease))
    guard try await commit(txn).succeeded else { throw EtcdError(RPCError.claimLost) }
  }

  /// Returns the key and value of the leader of an election; nil if nobody campaigns.
  public func leader(of election: ByteString) async throws -> KeyValuePair? {
    try await get(.line(of: election), .sorted(by: .createRevision), .limit(1)).pairs.first
  }

  /// Follows an election.
  public func leaders(of election: ByteString) -> Leaders {
    Leaders(line: mirror(.line(of: election)))
  }
}

/// The proof that a client holds a lock or leads an election.
///
/// A client that is paused can lose a lock without knowing. So guard writes to etcd with
/// ``isHeld``, and let other systems refuse a ``revision`` below the highest that they have seen.
public struct Fence: Equatable, Sendable {
  /// The holder's key.
  public let key: ByteString
  /// The fencing revision, which is higher than that of every earlier holder.
  public let revision: Int64
  /// ID of a lease that ends when the lock is released.
  public let lease: Int64

  /// A condition that holds as long as the lock is held.
  public var isHeld: TxnCondition { .createRevision(of: .key(key), .equal, revision) }
}

/// The current leader of an election, and then later leaders and their new values.
///
/// Leaders that come and go between two updates of the underlying watch are left out.
public struct Leaders: AsyncSequence, AsyncIteratorProtocol, Sendable {
  fileprivate var line: KeyMirror
  fileprivate var candidates: [ByteString: KeyValuePair] = [:]
  fileprivate var last: KeyValuePair?

  /// Starts to follow the election.
  public func makeAsyncIterator() -> Leaders { Leaders(line: line.makeAsyncIterator()) }

  /// Waits for another leader, or a new value.
  public mutating func next() async throws -> KeyValuePair? {
    while let update = try await line.next() {
      switch update {
      case .state(let pairs, _): candidates = Dictionary(pairs.map { ($0.key, $0) }) { $1 }
      case .changes(let changes): for change in changes { candidates[change.key] = change.current }
      }
      if let first = candidates.values.min(by: { $0.createRevision < $1.createRevision }),
        first != last
      {
        last = first
        return first
      }
    }
    return nil
  }
}

extension Keys {
  /// The keys of those who hold a lock or wait for it.
  fileprivate static func line(of name: ByteString) -> Keys {
    .prefix(ByteString(name.array + "/".utf8))
  }
}
