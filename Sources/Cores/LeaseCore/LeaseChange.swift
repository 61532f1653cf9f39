internal import ByteCoding
package import EtcdMessages
internal import ProtoWire

/// A change to bucket `lease`, which is written in the same transaction as its log entry.
package enum LeaseChange: Equatable, Sendable {
  /// Writes the row of a lease that was granted or checkpointed.
  case put(Lease)
  /// Deletes the row of a lease that was revoked.
  case delete(LeaseID)

  /// The lease.
  package var id: LeaseID {
    switch self {
    case .put(let lease): LeaseID(lease.id)
    case .delete(let id): id
    }
  }

  /// The row's key.
  package var key: [UInt8] { Self.key(of: id) }

  /// The row's value; nil for a deletion.
  package var value: [UInt8]? {
    switch self {
    case .put(let lease): lease.encoded(as: .google)
    case .delete: nil
    }
  }

  /// The row key of a lease: its id, eight bytes big-endian.
  ///
  /// > Source: formats.md §6.1; upstream `server/storage/schema/lease.go`, `leaseIDToBytes`.
  package static func key(of id: LeaseID) -> [UInt8] { id.rawValue.bigEndianBytes }
}

/// Everything that must change when a lease is revoked, in one transaction.
package struct Revocation: Equatable, Sendable {
  /// Keys to delete, ascending, so that all members write the same rows.
  package let keys: [[UInt8]]
  /// Deletion of the lease's row.
  package let change: LeaseChange
  /// Pending renewals, which get the error `leaseNotFound`.
  package let refused: [RenewalID]
}
