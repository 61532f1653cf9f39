internal import ByteCoding
internal import EtcdMessages
internal import ProtoWire
package import SchemaFormat

extension EtcdBucket {
  /// Whether a server can read a pair of this bucket; many of them panic if one does not decode.
  package func accepts(_ key: RawSpan, _ value: RawSpan) -> Bool {
    do {
      switch self {
      case .lease:
        let lease = try Lease(decoding: value)
        return key.byteCount == 8 && key.bigEndian(at: 0) == UInt64(bitPattern: lease.id)
          && lease.ttl != 0
      case .alarm: _ = try AlarmMember(decoding: key)
      case .members: _ = try MemberRecord(parsing: value)
      case .authUsers: return try AuthUser(decoding: value).name == key.array()
      case .authRoles: return try AuthRole(decoding: value).name == key.array()
      case .meta: return try Self.acceptsMeta(key, value)
      case .cluster:
        if key.isEqual(to: Array(ClusterKey.clusterVersion.rawValue.utf8).rawSpan) {
          return SemanticVersion(parsing: value) != nil
        }
        _ = try DowngradeRecord(parsing: value)
      case .auth:
        let isRevision = key.isEqual(to: Array(AuthKey.authRevision.rawValue.utf8).rawSpan)
        guard !AuthKey.authEnabled.isMisspelled(as: key.array()) else { return false }
        return isRevision ? value.byteCount == 8 : [[0], [1]].contains(value.array())
      case .key, .membersRemoved: return true
      }
      return true
    } catch {
      return false
    }
  }

  private static func acceptsMeta(_ key: RawSpan, _ value: RawSpan) throws -> Bool {
    guard let name = MetaKey(rawValue: String(decoding: key.array(), as: UTF8.self)) else {
      return false
    }
    switch name.shape {
    case .integer: return value.byteCount == 8
    case .revision: return try !RevisionKey(parsing: value).isTombstone
    case .confState: _ = try ConfStateRecord.parse(value)
    case .version: return SemanticVersion(parsing: value) != nil
    }
    return true
  }
}

extension AuthKey {
  /// Whether a key differs from this one in exactly one byte.
  func isMisspelled(as key: [UInt8]) -> Bool {
    key.count == rawValue.utf8.count && zip(key, rawValue.utf8).count { $0 != $1 } == 1
  }
}
