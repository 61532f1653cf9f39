package import ProtoWire

/// Grants a lease.
///
/// > Source: formats.md §10; `api/etcdserverpb/rpc.proto`, `LeaseGrantRequest` and after.
package struct LeaseGrantRequest: ProtoMessage {
  /// Time to live in seconds.
  package var ttl: Int64 = 0
  /// Lease ID; if it is 0, the server chooses one before it proposes the request.
  package var id: Int64 = 0
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.LeaseGrantRequest",
    [.scalar(1, "TTL", \.ttl), .scalar(2, "ID", \.id)]
  )
}

/// Revokes a lease and deletes its keys.
package struct LeaseRevokeRequest: ProtoMessage {
  /// Lease ID.
  package var id: Int64 = 0
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.LeaseRevokeRequest",
    [.scalar(1, "ID", \.id)]
  )
}

/// The remaining TTL of a lease.
package struct LeaseCheckpoint: ProtoMessage {
  /// Lease ID.
  package var id: Int64 = 0
  /// Remaining TTL in seconds.
  package var remainingTTL: Int64 = 0
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.LeaseCheckpoint",
    [.scalar(1, "ID", \.id), .scalar(2, "remaining_TTL", \.remainingTTL)]
  )
}

/// Stores the remaining TTL of leases on all members, so that a new leader does not reset it.
package struct LeaseCheckpointRequest: ProtoMessage {
  /// One element for each lease.
  package var checkpoints: [LeaseCheckpoint] = []
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.LeaseCheckpointRequest",
    [.messages(1, "checkpoints", \.checkpoints)]
  )
}

/// A lease; the value in the bucket `lease`.
///
/// > Source: formats.md §6.1, §10 leasepb; `server/lease/leasepb/lease.proto`, `Lease`.
package struct Lease: ProtoMessage {
  /// Lease ID; also the key in the bucket.
  package var id: Int64 = 0
  /// Time to live in seconds.
  package var ttl: Int64 = 0
  /// Remaining TTL in seconds at the last checkpoint; 0 if there was no checkpoint.
  package var remainingTTL: Int64 = 0
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "leasepb.Lease",
    [
      .scalar(1, "ID", \.id), .scalar(2, "TTL", \.ttl),
      .scalar(3, "RemainingTTL", \.remainingTTL),
    ]
  )
}

extension LeaseGrantRequest: RequestMessage {
  /// Returns text such as `lease grant 694d7a ttl 600`.
  package func describe() -> String { "lease grant \(phrase(lease: id)) ttl \(ttl)" }
}

extension LeaseRevokeRequest: RequestMessage {
  /// Returns text such as `lease revoke 694d7a`.
  package func describe() -> String { "lease revoke \(phrase(lease: id))" }
}

extension LeaseCheckpointRequest: RequestMessage {
  /// Returns text such as `lease checkpoint 694d7a remaining 60, 70aa01 remaining 5`.
  package func describe() -> String {
    let leases = checkpoints.map { "\(phrase(lease: $0.id)) remaining \($0.remainingTTL)" }
    return "lease checkpoint \(leases.isEmpty ? "nothing" : leases.joined(separator: ", "))"
  }
}

extension AlarmRequest: RequestMessage {
  /// Returns text such as `alarm activate NOSPACE member 5c75d1`.
  package func describe() -> String {
    "alarm \(action.description.lowercased()) \(alarm) member \(phrase(id: memberID))"
  }
}

extension Lease {
  /// The least TTL in seconds under the longest election timeout that etcd allows, 50 seconds.
  ///
  /// > Source: wire.md §6; `server/embed/config.go`, `maxElectionMs`, in etcd.
  package static let minTTLMax: Int64 = 75
}
