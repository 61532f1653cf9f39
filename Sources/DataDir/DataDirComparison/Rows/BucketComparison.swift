internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Histories
internal import ProtoWire
internal import SchemaFormat

/// Compares the leases, users, roles, members, alarms and cluster versions of two databases.
///
/// Two databases rarely have the same consistent index. Whatever the entries after the lower one
/// may have changed is not compared; everything else must be equal.
struct BucketComparison: Sendable {
  /// An item that only one of two databases has, or that differs between them.
  struct Difference: Equatable, Sendable {
    /// The bucket.
    var bucket: EtcdBucket
    /// Name of the item, such as `lease 7a`.
    var name: String
    /// Value on each side; nil if the side does not have the item.
    var values: [String?]
  }

  /// What a request can change besides keys.
  private enum Subject: Hashable {
    case lease(Int64)
    case auth, members, alarms, version
  }

  /// An item of a bucket.
  private struct Item {
    var bucket: EtcdBucket
    var subject: Subject
    var value: String
    /// TTL of a lease.
    var ttl: Int64?
  }

  /// What was possibly changed by entries that only one side has applied.
  private let changed: Set<Subject>

  /// Prepares the comparison of databases with different consistent indexes.
  ///
  /// - Parameters:
  ///   - start: The lower consistent index.
  ///   - log: A log that has every entry after it.
  ///   - entries: The entries of that log.
  init(after start: UInt64, _ log: WALReport, _ entries: HashedLog) {
    var changed = Set(entries.leases(changedAfter: start).map(Subject.lease))
    for entry in log.keptEntries where entry.index > start {
      if let subject = Self.subject(of: entry.payload.kind) { changed.insert(subject) }
    }
    self.changed = changed
  }

  /// The items that differ between two databases, by name.
  func differences(_ one: BackendFacts, _ other: BackendFacts) -> [Difference] {
    let items = [Self.items(of: one), Self.items(of: other)]
    let names = Set(items[0].keys).union(items[1].keys).sorted()
    return names.compactMap { name in
      let pair = items.map { $0[name] }
      guard let item = pair[0] ?? pair[1], pair[0]?.value != pair[1]?.value,
        !changed.contains(item.subject), !Self.isMinTTL(of: name, items),
        one.isComplete(item.bucket.rawValue), other.isComplete(item.bucket.rawValue)
      else { return nil }
      return Difference(bucket: item.bucket, name: name, values: pair.map { $0?.value })
    }
  }

  /// Whether the longer TTL of a lease can be the least TTL of its member.
  ///
  /// That is one and a half election timeouts, which are a flag of each member.
  private static func isMinTTL(of name: String, _ items: [[String: Item]]) -> Bool {
    guard let one = items[0][name]?.ttl, let other = items[1][name]?.ttl else { return false }
    let longer = max(one, other)
    return longer <= Lease.minTTLMax
      && items[one > other ? 0 : 1].values.allSatisfy { $0.ttl ?? longer >= longer }
  }

  private static func subject(of kind: RequestKind) -> Subject? {
    switch kind {
    case .authEnable, .authDisable, .authUserAdd, .authUserDelete, .authUserChangePassword,
      .authUserGrantRole, .authUserRevokeRole, .authRoleAdd, .authRoleDelete,
      .authRoleGrantPermission, .authRoleRevokePermission:
      .auth
    case .confChange, .confChangeV2: .members
    case .alarm: .alarms
    case .clusterVersionSet, .v2: .version
    case .range, .put, .deleteRange, .txn, .compaction, .leaseGrant, .leaseRevoke,
      .leaseCheckpoint, .authenticate, .authStatus, .authUserGet, .authUserList, .authRoleList,
      .authRoleGet, .clusterMemberAttrSet, .downgradeInfoSet, .downgradeVersionTest, .unknown,
      .empty:
      nil
    }
  }

  /// The items by name.
  ///
  /// The cross checks report rows that do not decode.
  private static func items(of backend: BackendFacts) -> [String: Item] {
    var items: [String: Item] = [:]
    func add(_ bucket: EtcdBucket, _ subject: Subject, _ name: String, _ value: String) {
      items[name] = Item(bucket: bucket, subject: subject, value: value)
    }
    for pair in backend.pairs(.lease) {
      // The remaining time of a lease depends on flags of the member, but its TTL does not.
      guard let lease = Lease(ifValid: pair.value) else { continue }
      let id = hexadecimal(UInt64(bitPattern: lease.id))
      add(.lease, .lease(lease.id), "lease \(id)", "\(lease.ttl) s")
      items["lease \(id)"]?.ttl = lease.ttl
    }
    for pair in backend.pairs(.authUsers) {
      // Passwords are not compared: before 3.5 each member hashes them with its own salt.
      guard let user = AuthUser(ifValid: pair.value) else { continue }
      let roles = user.roles.joined(separator: ", ")
      add(.authUsers, .auth, "user \(printable(pair.key))", roles.isEmpty ? "no role" : roles)
    }
    for pair in backend.pairs(.authRoles) {
      guard let role = AuthRole(ifValid: pair.value) else { continue }
      let permissions = role.keyPermission.map { permission in
        "\(permission.permType) \(printable(permission.key)) to \(printable(permission.rangeEnd))"
      }
      // Upstream's sort is not stable, so members differ in the order and repeats of one key.
      let value =
        permissions.isEmpty ? "no permission" : Set(permissions).sorted().joined(separator: ", ")
      add(.authRoles, .auth, "role \(printable(pair.key))", value)
    }
    if let enabled = backend.auth(.authEnabled) {
      add(.auth, .auth, "authentication", enabled.value == [1] ? "on" : "off")
    }
    for pair in backend.pairs(.members) {
      add(.members, .members, "member \(printable(pair.key))", "there")
    }
    for pair in backend.pairs(.alarm) {
      add(.alarm, .alarms, "alarm \(BackendRow.keyText(pair.key.rawSpan, bucket: "alarm"))", "on")
    }
    if let version = backend.cluster(.clusterVersion) {
      add(.cluster, .version, "cluster version", printable(version.value, limit: 32))
    }
    return items
  }
}
