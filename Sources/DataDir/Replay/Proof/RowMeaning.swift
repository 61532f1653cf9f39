internal import Applying
internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

/// Compares a row of a small bucket with that of the replay, where bytes may differ without damage.
struct RowMeaning {
  /// How a row of the database relates to that of the replay.
  enum Match {
    /// Some server writes it for the same entries.
    case proven
    /// The log does not hold all of it; the rest is the same.
    case unproven
    /// No server writes it for these entries.
    case different
  }

  /// The shortest TTL of a lease in the database.
  private let shortestTTL: Int64?
  /// Whether the member may have run with several election timeouts.
  private let hasRestarted: Bool
  /// Whether a release before 3.4 has applied a part of the log.
  private let isOld: Bool
  /// Whether a start may have applied changes of users again, as 3.4.7 still does.
  private let mayRepeatAuth: Bool
  /// Whether the replay may have begun with the rows of another member.
  var mayBeOfOtherMember = false

  init(of stored: StoredDatabase, _ machine: StateMachine) {
    shortestTTL = stored.leases.map(\.ttl).min()
    hasRestarted = machine.hasRestarted
    isOld = machine.oldestMinor < 4
    mayRepeatAuth = machine.oldestMinor <= 4 && machine.hasRestarted
  }

  /// Compares two values of one key.
  func match(_ stored: [UInt8], _ replayed: [UInt8], in bucket: EtcdBucket) -> Match {
    let match = matchStrictly(stored, replayed, in: bucket)
    guard match == .different else { return match }
    let isAllowed =
      isOld && hasOldExtras(stored, replayed, in: bucket)
      || mayBeOfOtherMember && Self.membersMayDiffer(stored, replayed, in: bucket)
    return isAllowed ? .unproven : .different
  }

  /// Returns whether two sound members can have these values for one key.
  ///
  /// Lease TTLs depend on flags, and the auth revision on restarts. In 3.4, each member salts its
  /// own password hashes.
  private static func membersMayDiffer(_ one: [UInt8], _ other: [UInt8], in bucket: EtcdBucket)
    -> Bool
  {
    switch bucket {
    case .lease: true
    case .auth: one.count == 8 && other.count == 8
    case .authUsers: AuthUser(ifValid: one)?.roles == AuthUser(ifValid: other)?.roles
    case _: false
    }
  }

  private func matchStrictly(_ stored: [UInt8], _ replayed: [UInt8], in bucket: EtcdBucket) -> Match
  {
    let replayed = bucket == .authUsers ? withoutOptions(replayed, like: stored) : replayed
    if stored == replayed { return .proven }
    return switch bucket {
    case .authUsers: Self.differsInHashAlone(stored, replayed) ? .unproven : .different
    case .authRoles: Self.hasSamePermissions(stored, replayed) ? .proven : .different
    case .auth where mayRepeatAuth:
      stored.count == 8 && replayed.lexicographicallyPrecedes(stored) ? .unproven : .different
    case .lease: differsInMinTTLAlone(stored, replayed) ? .proven : .different
    default: .different
    }
  }

  /// Returns whether a new database may have the stored value in the place of the replayed one.
  func canKeep(_ stored: [UInt8], for replayed: [UInt8], in bucket: EtcdBucket) -> Bool {
    // Further roles and permissions may be those that a later entry revokes.
    matchStrictly(stored, replayed, in: bucket) != .different
  }

  /// Returns whether a row differs only in what 3.1 to 3.3 may leave beyond the log.
  ///
  /// 3.1 leaves a deleted role with its users. None of them saves the consistent index with changes of
  /// users and roles, so a start applies the last of these again: the auth revision rises, and a
  /// grant that has failed can succeed.
  ///
  /// > Source: problems.md, "What decides the outcome of an entry"; etcd#11651.
  private func hasOldExtras(_ stored: [UInt8], _ replayed: [UInt8], in bucket: EtcdBucket) -> Bool {
    if bucket == .auth { return stored.count == 8 && replayed.count == 8 }
    if bucket == .authRoles, let one = AuthRole(ifValid: stored),
      let other = AuthRole(ifValid: replayed)
    {
      return one.name == other.name && other.keyPermission.allSatisfy(one.keyPermission.contains)
    }
    guard bucket == .authUsers, let one = AuthUser(ifValid: stored),
      var other = AuthUser(ifValid: replayed), other.roles.allSatisfy(one.roles.contains)
    else { return false }
    other.roles = one.roles
    return matchStrictly(stored, other.encoded(as: .gogo), in: bucket) != .different
  }

  /// Returns a user of the replay without options, if one of 3.1 to 3.3 has stored it so.
  private func withoutOptions(_ replayed: [UInt8], like stored: [UInt8]) -> [UInt8] {
    guard isOld, AuthUser(ifValid: stored)?.options == nil, var user = AuthUser(ifValid: replayed),
      user.options?.noPassword != true
    else { return replayed }
    user.options = nil
    return user.encoded(as: .gogo)
  }

  /// Returns whether two users differ only in the hash of their passwords.
  ///
  /// In 3.4 the log holds the password, and each member hashes it with its own salt. So the hash
  /// cannot be found from the log. That release also stores a new password for a user without one.
  ///
  /// > Source: wire.md §9, Password.
  private static func differsInHashAlone(_ stored: [UInt8], _ replayed: [UInt8]) -> Bool {
    guard var one = AuthUser(ifValid: stored), let other = AuthUser(ifValid: replayed),
      other.password.isEmpty,
      other.options?.noPassword != true || one.password.starts(with: "$2".utf8)
    else { return false }
    one.password = []
    return one == other
  }

  /// Returns whether two roles differ only in the order and number of permissions with one key.
  ///
  /// Upstream sorts them by key alone, and not stably. That order also decides whether a repeated
  /// grant adds its permission again.
  private static func hasSamePermissions(_ stored: [UInt8], _ replayed: [UInt8]) -> Bool {
    guard var one = AuthRole(ifValid: stored), var other = AuthRole(ifValid: replayed),
      zip(one.keyPermission, one.keyPermission.dropFirst())
        .allSatisfy({ !$1.key.lexicographicallyPrecedes($0.key) })
    else { return false }
    guard one.permissionSet == other.permissionSet else { return false }
    (one.keyPermission, other.keyPermission) = ([], [])
    return one == other
  }

  /// Returns whether a lease has a longer TTL only because the server's least TTL was longer.
  ///
  /// That TTL is one and a half election timeouts, and holds for all leases until a restart.
  ///
  /// > Source: wire.md §6.
  private func differsInMinTTLAlone(_ stored: [UInt8], _ replayed: [UInt8]) -> Bool {
    guard var one = Lease(ifValid: stored), let other = Lease(ifValid: replayed),
      other.ttl < one.ttl, one.ttl <= Lease.minTTLMax, hasRestarted || one.ttl == shortestTTL
    else { return false }
    one.ttl = other.ttl
    return one == other
  }
}
