internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import ProtoWire
package import SchemaFormat

/// The leases, users, roles and alarms of a state, and whether auth is on.
///
/// They are compared by what a client can tell. Sound members differ in the time to live of a lease
/// and in the order of permissions, and up to 3.4 each salts the passwords itself.
package struct Settings: Sendable {
  /// Their buckets.
  package static let buckets: [EtcdBucket] = [.lease, .auth, .authUsers, .authRoles, .alarm]

  private let pairs: Buckets

  /// Takes them from the buckets of a database.
  package init(_ buckets: Buckets) { pairs = buckets }

  var isAuthEnabled: Bool { pairs[.auth]?[Array(AuthKey.authEnabled.rawValue.utf8)] == [1] }

  /// Whether any write may be refused.
  var mayRefuse: Bool { isAuthEnabled || !names(in: .alarm).isEmpty }

  /// Rises with each change of users and roles.
  var authRevision: UInt64 {
    let value = pairs[.auth]?[Array(AuthKey.authRevision.rawValue.utf8)] ?? []
    return value.count == 8 ? value.rawSpan.bigEndian(at: 0) : 0
  }

  /// The leases that a repair has made up for keys whose lease is lost.
  var placeholders: [[UInt8]] {
    (pairs[.lease] ?? [:]).filter { Lease(ifValid: $1)?.ttl == DataLoss.longLeaseSeconds }.map(
      \.key
    )
  }

  /// The users who need a password to log in, and have none.
  var usersWithoutPassword: [[UInt8]] {
    (pairs[.authUsers] ?? [:]).filter { _, row in
      AuthUser(ifValid: row).map { $0.password.isEmpty && $0.options?.noPassword != true } ?? true
    }.map(\.key)
  }

  /// Returns the keys of a bucket.
  package func names(in bucket: EtcdBucket) -> Set<[UInt8]> { Set((pairs[bucket] ?? [:]).keys) }

  /// Returns the keys of a bucket that another state has otherwise, or that only one of them has.
  package func differences(from other: Settings, in bucket: EtcdBucket, withPasswords: Bool = true)
    -> [[UInt8]]
  {
    guard bucket != .auth else {
      return isAuthEnabled == other.isAuthEnabled ? [] : [Array(AuthKey.authEnabled.rawValue.utf8)]
    }
    return names(in: bucket).union(other.names(in: bucket)).filter { name in
      guard let one = pairs[bucket]?[name], let two = other.pairs[bucket]?[name] else {
        return true
      }
      switch bucket {
      case .authUsers: return !Self.isSameUser(one, two, withPasswords)
      case .authRoles:
        return AuthRole(ifValid: one)?.permissionSet != AuthRole(ifValid: two)?.permissionSet
      case _: return false
      }
    }
  }

  /// A replay leaves the hash empty if the WAL has the password as plain text.
  private static func isSameUser(_ one: [UInt8], _ two: [UInt8], _ withPasswords: Bool) -> Bool {
    guard let one = AuthUser(ifValid: one), let two = AuthUser(ifValid: two) else { return false }
    return one.roles == two.roles
      && (!withPasswords || one.password == two.password || one.password.isEmpty
        || two.password.isEmpty)
  }
}
