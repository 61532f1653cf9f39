internal import AuthCore
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import LeaseCore
internal import ProtoWire
internal import SchemaFormat

/// An entry that the database counts as applied, and whose effect it does not have.
struct LostWrite: Sendable {
  /// Bucket of the row that the entry must have changed.
  var bucket: EtcdBucket
  /// The user key in bucket `key`, the row's own key in others.
  var key: [UInt8]
  /// Revision of the row that outlived the entry, in bucket `key`.
  var revision: RevisionKey?
  /// Raft index of the entry.
  var index: UInt64
  /// Request of the entry.
  var request: String
  /// What the database has.
  var observed: String

  /// The key as findings name it.
  var placeKey: Place.Key { bucket == .key ? .text(key, limit: 120) : .decoded(key, in: bucket) }
}

/// Finds the entries of a log that have left no trace in a database that is older than the log.
///
/// A disk that drops a write leaves an old page, which is well-formed. The state at the beginning
/// of the log is unknown, but the state at its end is not. If no entry from some entry on can have
/// made what the database has for a key, then that entry has met exactly this state. If it must
/// have changed that state, its write is lost. The same holds for users, roles, leases and alarms.
///
/// > Source: wire.md §8 to §10, for the requests that a server refuses.
struct LostWrites {
  /// Something in a small bucket that an entry makes or removes.
  private enum Subject: Hashable {
    case user([UInt8])
    case role([UInt8])
    case grant(user: [UInt8], role: [UInt8])
    case permission(role: [UInt8], key: [UInt8], rangeEnd: [UInt8])
    case lease(Int64)
    case alarm([UInt8])
  }

  /// The last entry about a subject, which says the opposite of the database.
  private struct Claim {
    var index: UInt64
    var request: InternalRaftRequest
    var isThere: Bool
  }

  /// The database.
  let stored: StoredDatabase
  /// Index and place of each applied entry that may have made a revision.
  private(set) var writes: [(index: UInt64, place: EntryPlace)] = []
  /// Hashes of the keys that entries after the consistent index name.
  private(set) var laterKeys: Set<UInt64> = []
  /// Whether such an entry deletes a range or revokes a lease.
  private(set) var hasLaterDeletions = false
  /// Number of writes before the last compaction that the database may have carried out.
  private(set) var compactedCount = 0
  private var claims: [Subject: Claim] = [:]
  /// For each user and role, the last entry that adds it.
  private var additions: [Subject: UInt64] = [:]
  /// The last index at which authentication may have been on.
  private var authEnd: UInt64
  private var lastAuthDisable: UInt64 = 0
  /// The stored users and roles; nil if auth is off or they cannot be trusted.
  private let auth: AuthStore?
  private(set) var alarms: AlarmPeriods
  private var tokens: StaleTokens

  /// Begins without entries.
  init(_ stored: StoredDatabase) {
    self.stored = stored
    authEnd = stored.value(AuthKey.authEnabled.rawValue, in: .auth) ?? [0] == [0] ? 0 : .max
    auth = authEnd == 0 ? nil : Self.auth(of: stored)
    tokens = StaleTokens(stored: auth?.revision ?? 0)
    let keys = stored.buckets[.alarm, default: []].map(\.key)
    alarms = AlarmPeriods(stored: keys.map { AlarmMember(ifValid: $0) })
  }

  private static func auth(of stored: StoredDatabase) -> AuthStore? {
    // In etcd 3.4 and older, the stored permissions can be newer than the consistent index.
    guard stored.term != nil, stored.damage.isEmpty else { return nil }
    let rows = [EtcdBucket.auth, .authUsers, .authRoles].flatMap { bucket in
      stored.buckets[bucket, default: []].map { RowChange(bucket, key: $0.key, value: $0.value) }
    }
    var changes: [RowChange] = []
    do throws(AuthRowError) {
      // Use the strictest rules: a request that passes them passes in every release.
      let rules = AuthRules { $0.missesInvertedRanges = true }
      let store = try AuthStore(rules: rules, stored: rows, into: &changes)
      return store.isEnabled && changes.isEmpty ? store : nil
    } catch {
      // C4 reports such a row.
      return nil
    }
  }

  /// Adds the next normal entry of the log, also one after the consistent index.
  ///
  /// Up to 3.4 the database can have changes of such entries, so they take earlier claims back.
  mutating func take(_ data: RawSpan, index: UInt64, at place: EntryPlace, isWrite: Bool) {
    let isApplied = index <= stored.consistentIndex
    if isWrite { writes.append((index, place)) }
    tokens.take(data, index: index, isApplied: isApplied)
    if !isApplied {
      LoggedWrite.visit(data) { write in
        switch write {
        case .put(let key, _, _), .update(let key), .deletion(let key):
          laterKeys.insert(data.extracting(key).tableHash)
        case .deletions: hasLaterDeletions = true
        }
      }
    }
    // Fields up to 6 read and write keys.
    guard LoggedWrite.requestField(of: data) ?? 0 > 6,
      let request = InternalRaftRequest(ifValid: data.array())
    else { return }
    if case .compaction(let compaction) = request.request,
      compaction.revision <= max(stored.scheduledCompactRevision, stored.finishedCompactRevision)
    {
      compactedCount = writes.count
    }
    noteAuthEnd(request, at: index)
    if case .alarm(let alarm) = request.request {
      let isLater = !isApplied && stored.term != nil && stored.damage.isEmpty
      alarms.take(alarm, at: index, isLater: isLater)
      if isLater { return }
    }
    guard let (subject, isMade, isCertain) = Self.effect(of: request) else { return }
    switch subject {
    case .user, .role: if isMade { additions[subject] = index }
    case .grant, .permission, .lease, .alarm: break
    }
    let isOpposed = isApplied && isCertain && has(subject) != isMade
    claims[subject] = isOpposed ? Claim(index: index, request: request, isThere: !isMade) : nil
  }

  /// Auth needs the user `root`, so it was on only if the database has that user or an entry deletes it.
  private mutating func noteAuthEnd(_ request: InternalRaftRequest, at index: UInt64) {
    switch request.request {
    case .authDisable:
      lastAuthDisable = index
      if has(.user(AuthKey.rootName.nameBytes)) || !stored.damage.isEmpty {
        authEnd = max(authEnd, index)
      }
    case .authUserDelete(let delete) where delete.name == AuthKey.rootName:
      authEnd = max(authEnd, lastAuthDisable)
    case _: break
    }
  }

  /// The lost changes of users, roles, leases and alarms, in the order of the log.
  ///
  /// - Parameter isForced: Whether `--force-new-cluster` has dropped entries. One of them may have
  ///   revoked a lease, because leases expire all the time.
  /// - Returns: The changes.
  func ofSmallBuckets(isForced: Bool) -> [LostWrite] {
    guard stored.damage.isEmpty else { return [] }
    let refused = tokens.unexplained.map { index, request in
      LostWrite(
        bucket: .auth,
        key: AuthKey.authRevision.rawValue.nameBytes,
        index: index,
        request: EntryPayload.request(request).textWithoutValues,
        observed: "auth revision \(tokens.stored), which no entry has reached; etcd will refuse it"
      )
    }
    let lost = claims.compactMap { subject, claim -> LostWrite? in
      if isForced, case .lease = subject, !claim.isThere { return nil }
      guard isAdmitted(claim, about: subject) else { return nil }
      let (bucket, key, noun) = Self.row(of: subject)
      return LostWrite(
        bucket: bucket,
        key: key,
        index: claim.index,
        request: EntryPayload.request(claim.request).textWithoutValues,
        observed: claim.isThere ? "the \(noun) is still there" : "the \(noun) is missing"
      )
    }
    return (lost + [refused].compactMap { $0 }).sorted { $0.index < $1.index }
  }

  /// Whether neither an alarm nor authentication can have refused a request about keys.
  func admits(_ request: InternalRaftRequest, at index: UInt64) -> Bool {
    guard !alarms.contains(index) else { return false }
    if index > authEnd || isPermitted(request) { return true }
    // A token is stale if it is older than the auth revision, which only rises.
    guard let header = request.header, header.username == AuthKey.rootName,
      let revision = stored.value(AuthKey.authRevision.rawValue, in: .auth), revision.count == 8
    else { return false }
    return header.authRevision >= max(revision.rawSpan.bigEndian(at: 0, as: UInt64.self), 1)
  }

  /// Whether a request has the current auth revision and passes the permission check.
  private func isPermitted(_ request: InternalRaftRequest) -> Bool {
    guard let auth, let body = request.request else { return false }
    // Using a lease needs permission for all its keys, and we do not know which it had then.
    var needsLease = false
    do throws(AuthError) {
      try auth.check(body, by: AuthInfo(request.header)) { lease in
        needsLease = needsLease || lease != 0
        return []
      }
      return !needsLease && request.header?.authRevision == auth.revision
    } catch {
      return false
    }
  }

  private func isAdmitted(_ claim: Claim, about subject: Subject) -> Bool {
    // What the database has, and no later entry adds, has been there since that entry.
    let existed = { (part: Subject) in has(part) && additions[part] ?? 0 < claim.index }
    switch subject {
    // No release checks permissions when it applies a grant. Up to 3.4, a lease can be revoked
    // without any change of the consistent index.
    case .lease where !claim.isThere: return stored.term != nil && !alarms.contains(claim.index)
    case .lease: return admits(claim.request, at: claim.index)
    // No release checks permissions when it applies an alarm.
    case .alarm: return stored.term != nil
    case .grant(let user, let role) where !claim.isThere:
      guard existed(.user(user)), existed(.role(role)) else { return false }
    case .permission(let role, _, _) where !claim.isThere:
      guard existed(.role(role)) else { return false }
    case .user, .role, .grant, .permission: break
    }
    // User and role `root` cannot go while authentication is on.
    return claim.index > authEnd
      || claim.request.header?.username == AuthKey.rootName
        && Self.row(of: subject).key != AuthKey.rootName.nameBytes
  }

  /// Returns what a request makes or removes, and whether it does so in any state that has the
  /// user and the role of a grant.
  private static func effect(
    of request: InternalRaftRequest
  ) -> (Subject, isMade: Bool, isCertain: Bool)? {
    switch request.request {
    case .authUserAdd(let add):
      // A server refuses a password that it cannot hash or decode.
      let isValid = add.password.utf8.count <= 72 && Base64.decode(add.hashedPassword) != nil
      return (.user(add.name.nameBytes), true, isValid && !add.name.isEmpty)
    case .authUserDelete(let delete): return (.user(delete.name.nameBytes), false, true)
    case .authRoleAdd(let add): return (.role(add.name.nameBytes), true, !add.name.isEmpty)
    case .authRoleDelete(let delete): return (.role(delete.role.nameBytes), false, true)
    case .authUserGrantRole(let grant):
      return (.grant(user: grant.user.nameBytes, role: grant.role.nameBytes), true, true)
    case .authUserRevokeRole(let revoke):
      return (.grant(user: revoke.name.nameBytes, role: revoke.role.nameBytes), false, true)
    case .authRoleGrantPermission(let grant):
      let (key, end) = (grant.perm?.key ?? [], grant.perm?.rangeEnd ?? [])
      let isValid = !key.isEmpty && (end.isEmpty || key.lexicographicallyPrecedes(end))
      return (.permission(role: grant.name.nameBytes, key: key, rangeEnd: end), true, isValid)
    case .authRoleRevokePermission(let revoke):
      let role = revoke.role.nameBytes
      return (.permission(role: role, key: revoke.key, rangeEnd: revoke.rangeEnd), false, true)
    case .leaseGrant(let grant):
      return (.lease(grant.id), true, grant.id != 0 && grant.ttl <= LeaseOptions.maxTTL)
    case .leaseRevoke(let revoke): return (.lease(revoke.id), false, true)
    case .alarm(let alarm) where alarm.action == .activate || alarm.action == .deactivate:
      let key = AlarmMember.with { ($0.memberID, $0.alarm) = (alarm.memberID, alarm.alarm) }
      return (.alarm(key.encoded(as: .gogo)), alarm.action == .activate, alarm.alarm.rawValue != 0)
    case _: return nil
    }
  }

  /// Whether the database has a subject.
  private func has(_ subject: Subject) -> Bool {
    let (bucket, key, _) = Self.row(of: subject)
    guard let value = stored.value(key, in: bucket) else { return false }
    switch subject {
    case .user, .role, .lease, .alarm: return true
    case .grant(_, let role):
      return AuthUser(ifValid: value)?.roles.contains { $0.nameBytes == role } ?? false
    case .permission(_, let key, let end):
      let permissions = AuthRole(ifValid: value)?.keyPermission ?? []
      return permissions.contains { $0.key == key && $0.rangeEnd == end }
    }
  }

  private static func row(of subject: Subject) -> (bucket: EtcdBucket, key: [UInt8], noun: String) {
    switch subject {
    case .user(let name): (.authUsers, name, "user")
    case .role(let name): (.authRoles, name, "role")
    case .grant(let user, _): (.authUsers, user, "role of the user")
    case .permission(let role, _, _): (.authRoles, role, "permission")
    case .alarm(let key): (.alarm, key, "alarm")
    case .lease(let id): (.lease, id.bigEndianBytes, "lease")
    }
  }
}
