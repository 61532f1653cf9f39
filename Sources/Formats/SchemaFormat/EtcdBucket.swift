/// A top-level bucket of `db`, with its name in etcd.
///
/// Releases 3.4 to 3.8 have the same ten buckets. A server creates all of them when it starts, so a
/// missing bucket is an error, as is an unknown one.
///
/// > Source: formats.md §6.1; upstream `server/storage/schema/bucket.go`.
package enum EtcdBucket: String, CaseIterable, Sendable {
  /// The key-value data, by revision.
  case key
  /// Metadata of the store; see ``MetaKey``.
  case meta
  /// Leases by ID; the ID is eight bytes, big-endian.
  case lease
  /// Active alarms; the key is the whole encoded message.
  case alarm
  /// Cluster version and downgrade state; see ``ClusterKey``.
  case cluster
  /// Members as JSON, by hexadecimal ID.
  case members
  /// IDs of removed members, which cannot join again.
  case membersRemoved = "members_removed"
  /// Whether authentication is enabled, and its revision; see ``AuthKey``.
  case auth
  /// Users by name.
  case authUsers
  /// Roles by name.
  case authRoles

  /// The bucket that upstream's tests create; it does no harm in a real data directory.
  package static let testBucketName = "test"

  /// Names of all buckets, in the order of their bytes, as bbolt sorts them.
  package static let names: [String] = allCases.map(\.rawValue).sorted()
}

/// A key of bucket `auth`.
package enum AuthKey: String, CaseIterable, Sendable {
  /// One byte: 1 if authentication is enabled, 0 if not.
  case authEnabled
  /// Number of changes to users and roles so far, at least 1; eight bytes, big-endian.
  case authRevision

  /// Name of the user and the role with all permissions; both must exist while auth is on.
  package static let rootName = "root"
}

/// A key of bucket `cluster`.
package enum ClusterKey: String, CaseIterable, Sendable {
  /// The cluster version, as text.
  case clusterVersion
  /// The state of a downgrade, as JSON; see ``DowngradeRecord``.
  case downgrade
}
