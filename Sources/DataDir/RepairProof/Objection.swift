package import Findings
internal import SchemaFormat

/// Why a clause does not hold, and what is at stake.
package struct Objection: Equatable, Sendable {
  /// How sure the loss is.
  package var kind: DataLoss.Kind
  /// What it is about.
  package var subject: DataLoss.Subject
  /// Hashes of the keys that it concerns, as far as a source has them.
  package var keys: Set<UInt64>
  /// The leases, users or roles that it concerns.
  package var names: [[UInt8]] = []
  /// The source whose marks the result does not reach; nil for any other objection.
  package var path: String?

  init(
    _ kind: DataLoss.Kind,
    _ subject: DataLoss.Subject,
    keys: Set<UInt64> = [],
    of path: String? = nil
  ) {
    (self.kind, self.subject, self.keys, self.path) = (kind, subject, keys, path)
  }

  init(_ kind: DataLoss.Kind, _ bucket: EtcdBucket, names: [[UInt8]] = []) {
    self.init(kind, .bucket(bucket))
    self.names = bucket == .alarm ? [] : names.sorted { $0.lexicographicallyPrecedes($1) }
  }
}
