internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

/// Checks leases, rows, users and alarms as a server reads them at start.
///
/// > Source: upstream `server/lease/lessor.go`, `server/storage/mvcc/kvstore.go`, `restore`,
/// > `server/auth/store.go`, `NewAuthStore`, `server/etcdserver/api/v3alarm/alarms.go`.
extension StartSequence {
  /// Reads everything, in the server's order.
  func restoreContent(hasSnapshot: Bool) throws(StartEnd) {
    guard release.line > .v2_3, let backend = parts.backend else { return }
    try restoreLeases(backend, hasSnapshot: hasSnapshot)
    try restoreRows(backend)
    _ = try storedInteger(AuthKey.authRevision.rawValue, in: EtcdBucket.auth.rawValue)
    if release.readsUsers { try readUsers(backend) }
    for pair in backend.pairs(.alarm) { try readAlarm(pair.key) }
    for bucket in backend.nestedBuckets where bucket.parent == EtcdBucket.alarm.rawValue {
      try readAlarm(bucket.name)
    }
  }

  private func restoreLeases(_ backend: BackendFacts, hasSnapshot: Bool) throws(StartEnd) {
    for pair in backend.pairs(.lease) where release.readsAllLeases || pair.key.first ?? 0 < 0x80 {
      guard Lease(ifValid: pair.value) == nil else { continue }
      throw hasSnapshot || !release.hangsOverLeases ? .panics("lease proto item") : .hangsOverLease
    }
  }

  // MARK: Rows

  private func restoreRows(_ backend: BackendFacts) throws(StartEnd) {
    for mark in ["finishedCompactRev", "scheduledCompactRev"] {
      if let value = backend.value(mark, in: EtcdBucket.meta.rawValue)?.value {
        try readRevision(value)
      }
    }
    for row in strayRowsRead(backend) {
      guard row.isReadable else { throw .refuses("failed to unmarshal mvccpb.KeyValue") }
      try readRevision(row.key)
    }
  }

  /// Returns the keys that are not revisions but are in the range that the server reads as rows, in
  /// order.
  private func strayRowsRead(_ backend: BackendFacts) -> [StrayRow] {
    let nested = backend.nestedBuckets.filter { $0.parent == EtcdBucket.key.rawValue }
      .map { StrayRow(key: $0.name, isReadable: true) }
    let first = RevisionKey(revision: Revision(main: 1)).encoded
    let end = RevisionKey(revision: Revision(main: .max, sub: .max)).encoded
    return (backend.strayRows + nested)
      .filter { row in
        !row.key.lexicographicallyPrecedes(first) && row.key.lexicographicallyPrecedes(end)
      }
      .ordered { $0.key.lexicographicallyPrecedes($1.key) }
  }

  /// Decodes a revision as the server does; up to 3.5 it accepts any 17 or more bytes.
  private func readRevision(_ bytes: [UInt8]) throws(StartEnd) {
    if release.line >= .v3_6 {
      guard (17...18).contains(bytes.count) else {
        throw .panics("invalid revision length: \(bytes.count)")
      }
      guard bytes[8] == UInt8(ascii: "_") else {
        throw .panics("invalid separator in bucket key")
      }
      guard bytes[0] < 0x80, bytes[9] < 0x80 else { throw .panics("negative revision") }
    }
    switch bytes.count {
    case ..<8: throw .panics("slice bounds out of range [:8]")
    case 8: throw .panics("slice bounds out of range [9:8]")
    case 9..<17: throw .panics("index out of range [7]")
    case _: return
    }
  }

  /// Wrong revision from which the store continues, because it reads it from a key that is not a
  /// revision; nil if this does not happen.
  var strayRevision: Int64? {
    guard release.line < .v3_6, let backend = parts.backend else { return nil }
    guard let last = strayRowsRead(backend).last(where: { $0.key.count >= 17 }) else { return nil }
    let revision = Int64(bitPattern: last.key.prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) })
    return revision > backend.revision ? revision : nil
  }

  // MARK: Users and alarms

  private func readUsers(_ backend: BackendFacts) throws(StartEnd) {
    let names = Set(backend.pairs(.authUsers).map(\.key))
    for pair in backend.pairs(.authUsers) {
      guard let user = AuthUser(ifValid: pair.value) else {
        throw .panics("failed to unmarshal 'authpb.User'")
      }
      // 3.4 reports such a user to a logger that only `--logger=zap` creates.
      if release.line == .v3_4, !names.contains(user.name) {
        throw .panics("nil pointer dereference")
      }
      for role in user.roles {
        guard let value = backend.value(role, in: EtcdBucket.authRoles.rawValue)?.value else {
          continue
        }
        if AuthRole(ifValid: value) == nil { throw .panics("failed to unmarshal 'authpb.Role'") }
      }
    }
  }

  private func readAlarm(_ key: [UInt8]) throws(StartEnd) {
    do throws(ProtoError) {
      _ = try AlarmMember(decoding: key.rawSpan)
    } catch { throw .refuses(error.goText(release, message: "AlarmMember", fieldCount: 2)) }
  }
}
