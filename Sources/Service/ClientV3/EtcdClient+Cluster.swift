internal import ByteCoding
internal import ClientEngine
internal import EtcdMessages
internal import ProtoWire

// > Source: wire.md §7, §8.
extension EtcdClient {
  /// Returns the members of the cluster.
  public func members() async throws -> [MemberDetails] {
    try await call(MemberListRequest.with { $0.linearizable = true }).members.map(
      MemberDetails.init
    )
  }

  /// Announces a new member, and returns its ID.
  public func addMember(peerURLs: [String], isLearner: Bool = false) async throws -> UInt64 {
    let request = MemberAddRequest.with { ($0.peerURLs, $0.isLearner) = (peerURLs, isLearner) }
    return try await call(request).member?.id ?? 0
  }

  /// Changes where the other members reach a member.
  public func updateMember(_ id: UInt64, peerURLs: [String]) async throws {
    try await call(MemberUpdateRequest.with { ($0.id, $0.peerURLs) = (id, peerURLs) })
  }

  /// Promotes a learner to a voting member.
  public func promoteMember(_ id: UInt64) async throws {
    try await call(MemberPromoteRequest.with { $0.id = id })
  }

  /// Removes a member.
  public func removeMember(_ id: UInt64) async throws {
    try await call(MemberRemoveRequest.with { $0.id = id })
  }

  /// Returns the state of one endpoint; use a client with a single endpoint to choose which.
  public func status() async throws -> EndpointStatus {
    EndpointStatus(try await call(StatusRequest()))
  }

  /// Frees the unused pages of one endpoint; use a client with a single endpoint to choose which.
  public func defragment() async throws { try await call(DefragmentRequest(), .unlimited) }

  /// Passes a backup to `write` piece by piece, in the format of `etcdctl snapshot save`.
  ///
  /// - Throws: What `write` throws, or ``EtcdError`` if the backup is incomplete or its SHA-256 is
  ///   wrong. Keep the bytes only if nothing is thrown.
  public nonisolated(nonsending) func snapshot(
    to write: nonisolated(nonsending) ([UInt8]) async throws -> Void
  ) async throws {
    // A stream is not repeated, so find out first whether there is a server and a valid token.
    try await call(RangeRequest("\0", [.countOnly, .serializable]))
    let pieces = Feed<SnapshotResponse>(on: thread) { core, sink in
      let stream = core.open(RPCMethod.snapshotPath) { outcome in
        switch outcome {
        case .message(let bytes):
          sink.pass(Result { () throws(CallFailure) in try .init(response: bytes) })
        case .ended(let failure): sink.finish(failure.map { EtcdError($0) })
        }
      }
      stream.send(SnapshotRequest().encoded(as: .google))
      stream.finish()
      return stream
    }
    var hash = SHA256()
    var tail: [UInt8] = []
    for try await piece in pieces {
      tail += piece.blob
      let hashed = Array(tail.dropLast(SHA256.digestByteCount))
      hash.update(hashed.rawSpan)
      tail.removeFirst(hashed.count)
      try await write(piece.blob)
    }
    guard tail == hash.finalized() else {
      throw EtcdError(.dataLoss, "the snapshot does not match its SHA-256")
    }
  }
}

/// A member of a cluster.
public struct MemberDetails: Equatable, Sendable {
  /// Its ID.
  public let id: UInt64
  /// Its name; empty until it has started.
  public let name: String
  /// Where the other members reach it.
  public let peerURLs: [String]
  /// Where clients reach it; empty until it has started.
  public let clientURLs: [String]
  /// Whether it follows the log without voting.
  public let isLearner: Bool

  fileprivate init(_ member: ClusterMember) {
    (id, name, isLearner) = (member.id, member.name, member.isLearner)
    (peerURLs, clientURLs) = (member.peerURLs, member.clientURLs)
  }
}

/// The state of one member.
public struct EndpointStatus: Equatable, Sendable {
  /// ID of the member that answered.
  public let memberID: UInt64
  /// ID of the leader; nil if the member knows none.
  public let leaderID: UInt64?
  /// Its release, such as `3.5.1`.
  public let version: String
  /// Its current revision.
  public let revision: Int64
  /// Size of its database file in bytes.
  public let databaseByteCount: Int64
  /// What is wrong, such as alarms.
  public let errors: [String]

  fileprivate init(_ status: StatusResponse) {
    (memberID, revision) = (status.header?.memberID ?? 0, status.header?.revision ?? 0)
    leaderID = status.leader == 0 ? nil : status.leader
    (version, databaseByteCount, errors) = (status.version, status.dbSize, status.errors)
  }
}
