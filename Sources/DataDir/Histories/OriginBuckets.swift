internal import ByteCoding
internal import DataDirCheck
internal import Findings
package import SchemaFormat

/// Whether a restored member can have begun with the leases, users and roles of a backup.
///
/// These change without a new revision, so backups with the same rows can differ in them. On the
/// wrong one, etcd refuses puts of the WAL that it had acknowledged.
package struct OriginBuckets {
  /// How well a backup fits.
  package enum Fit {
    /// The member's database or WAL shows other leases, users or roles.
    case contradicted
    /// Auth is on, and the member's users and roles cannot be read.
    ///
    /// An equal auth revision proves nothing: another branch may have as many other changes.
    case unknown
    /// Everything that can be compared agrees.
    case consistent
  }

  private typealias Pairs = [[UInt8]: [UInt8]]

  private static let buckets: [EtcdBucket] = [.lease, .auth, .authUsers, .authRoles]
  private static let setting = Array(AuthKey.authEnabled.rawValue.utf8)

  private let stored: [EtcdBucket: Pairs]
  /// Counts the changes of users and roles; etcd refuses a request with a lower one.
  private let authRevision: UInt64

  /// Reads the buckets of a backup.
  ///
  /// - Throws: `FileError` if it cannot be read.
  package init(_ backup: SourceReader) throws {
    authRevision = AuthKey.revision(in: try backup.pairs(of: .auth).pairs) ?? 1
    stored = Dictionary(
      uniqueKeysWithValues: try Self.buckets.map {
        ($0, Self.meaning(try backup.pairs(of: $0).pairs, in: $0))
      }
    )
  }

  /// Leaves out the remaining TTL of each lease, and the auth revision.
  private static func meaning(_ pairs: Pairs, in bucket: EtcdBucket) -> Pairs {
    if bucket == .auth { return pairs.filter { $0 == setting && $1 == [1] } }
    return bucket == .lease ? pairs.mapValues { _ in [] } : pairs
  }

  /// Whether another backup has the same leases, users and roles.
  package func isSame(as other: OriginBuckets) -> Bool {
    stored == other.stored && authRevision == other.authRevision
  }

  /// Returns how they fit the requests in the member's WAL, and what is left of its database.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func fit(_ member: SourceReader) throws -> Fit {
    let log = try member.log()
    var compared: Set<EtcdBucket> = []
    for bucket in Self.buckets where try isComparable(bucket, of: member) {
      let (pairs, isWhole) = try member.pairs(of: bucket)
      let (own, theirs) = (Self.meaning(pairs, in: bucket), stored[bucket] ?? [:])
      var different = Set(own.keys).union(isWhole ? theirs.keys : own.keys).filter {
        own[$0] != theirs[$0]
      }
      // The deletion of a role changes the users that had it.
      if bucket == .authUsers,
        log.authChanges.contains(where: { $0.bucket == bucket && $0.name == nil })
      {
        different = different.filter { own[$0] == nil || theirs[$0] == nil }
      }
      guard different.isSubset(of: changedKeys(in: bucket, log)) else { return .contradicted }
      if isWhole { compared.insert(bucket) }
    }
    var seen = [log.firstAuthRevision].compactMap { $0 }
    if compared.contains(.auth),
      let revision = AuthKey.revision(in: try member.pairs(of: .auth).pairs)
    {
      seen.append((log.runs.first?.upperBound ?? 0, revision))
    }
    guard fitsLeases(of: log, areCompared: compared.contains(.lease)), allowsLogins(of: log),
      seen.allSatisfy({ canReach($0.revision, at: $0.index, of: log) })
    else { return .contradicted }
    return isAuthEnabled && compared.isDisjoint(with: [.authUsers, .authRoles])
      ? .unknown : .consistent
  }

  private var isAuthEnabled: Bool { stored[.auth]?.isEmpty == false }

  /// Whether the entries up to an index can lead from the backup's auth revision to another one.
  private func canReach(_ revision: UInt64, at index: UInt64, of log: HashedLog) -> Bool {
    guard revision >= authRevision else { return false }
    return index > log.runs.first?.upperBound ?? 0
      || revision - authRevision <= Set(log.authChanges.map(\.index)).count { $0 <= index }
  }

  /// Whether a bucket of the member is undamaged, and the WAL has every entry that led to it.
  private func isComparable(_ bucket: EtcdBucket, of member: SourceReader) throws -> Bool {
    let hasError = member.report?.findings.contains {
      $0.severity == .error && $0.place.bucket == bucket.rawValue
    }
    return try hasError != true && member.damage.skippedRestore == nil && !member.isFar
      && !member.isRootSuspect()
      && member.consistentIndex ?? .max <= member.log().runs.first?.upperBound ?? 0
  }

  private func changedKeys(in bucket: EtcdBucket, _ log: HashedLog) -> Set<[UInt8]> {
    guard bucket == .lease else {
      return Set(log.authChanges.filter { $0.bucket == bucket }.compactMap(\.name))
    }
    return Set((log.grants.map(\.lease) + revoked(in: log)).map(\.bigEndianBytes))
  }

  private func revoked(in log: HashedLog) -> [Int64] {
    log.writes.filter { $0.kind == .revocation }.map(\.lease)
  }

  /// Whether the lease of each put exists, or the member is known to have lacked it, too.
  private func fitsLeases(of log: HashedLog, areCompared: Bool) -> Bool {
    let end = log.runs.first?.upperBound ?? 0
    let used = Set(log.writes.lazy.filter { $0.kind == .put && $0.index <= end }.map(\.lease))
    let unknown = used.subtracting(log.grants.map(\.lease) + [0])
      .filter { stored[.lease]?[$0.bigEndianBytes] == nil }
    return areCompared ? unknown.isDisjoint(with: revoked(in: log)) : unknown.isEmpty
  }

  /// Whether auth can have been on at the WAL's first login.
  private func allowsLogins(of log: HashedLog) -> Bool {
    guard !isAuthEnabled, let login = log.firstLoginIndex else { return true }
    return log.authChanges.contains { $0.bucket == .auth && $0.index < login }
  }
}

extension AuthKey {
  /// Returns the auth revision among the pairs of bucket `auth`, at least 1; nil if they have none.
  package static func revision(in pairs: [[UInt8]: [UInt8]]) -> UInt64? {
    let value = pairs[Array(authRevision.rawValue.utf8)] ?? []
    return value.count == 8 ? max(value.rawSpan.bigEndian(at: 0, as: UInt64.self), 1) : nil
  }
}
