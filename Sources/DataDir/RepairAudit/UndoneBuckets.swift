internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProtoWire
internal import SchemaFormat

/// Finds the changes of users, roles and leases that a replay of the WAL on an older database undoes.
///
/// If etcd was started on a truncated WAL, only its database has the changes of the lost entries.
/// For example, if a lost entry deleted a user, the replay brings that user back.
struct UndoneBuckets {
  private let result: RepairResult
  private let own: Witnesses
  /// The consistent index of the member's database.
  private let applied: UInt64
  /// The buckets of the result once it has applied the entries up to that index; nil if unknown.
  private let replayed: [EtcdBucket: [[UInt8]: [UInt8]]]?

  /// Prepares the comparison; nil unless the result is behind a database with errors.
  init?(_ result: RepairResult, _ own: Witnesses, _ continued: [UInt64: ReplayedChanges]) {
    guard result.claim == .latest, let applied = own.consistentIndex,
      result.consistentIndex < applied, own.report?.verdict == .errors
    else { return nil }
    (self.result, self.own, self.applied) = (result, own, applied)
    replayed = continued[result.consistentIndex]?.buckets
  }

  /// Returns the losses.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  func losses() throws -> [DataLoss] {
    var (users, roles) = (try usersAddedAgain(), Set<[UInt8]>())
    if try hasUnloggedAuthChanges() {
      users.formUnion(try differences(in: .authUsers, by: Self.isSameUser))
      roles = try differences(in: .authRoles, by: Self.isSameRole)
    }
    return [
      DataLoss(.lost, .bucket(.lease), keys: try unloggedLeases()),
      DataLoss(.changed, .bucket(.authUsers), keys: users),
      DataLoss(.changed, .bucket(.authRoles), keys: roles),
    ].filter { !$0.keys.isEmpty }
  }

  /// Whether the database has counted more changes of users and roles than the replay.
  private func hasUnloggedAuthChanges() throws -> Bool {
    guard let replayed else { return false }
    let stored = AuthKey.revision(in: try own.pairs(of: .auth).pairs)
    return stored ?? 0 > AuthKey.revision(in: replayed[.auth] ?? [:]) ?? 1
  }

  /// Returns the names whose rows differ between the database and the replay.
  private func differences(in bucket: EtcdBucket, by isSame: ([UInt8], [UInt8]) -> Bool) throws
    -> Set<[UInt8]>
  {
    let (made, (stored, isWhole)) = (replayed?[bucket] ?? [:], try own.pairs(of: bucket))
    let changed = stored.filter { name, row in made[name].map { !isSame(row, $0) } ?? true }
    return Set(changed.keys).union(made.keys.filter { isWhole && stored[$0] == nil })
  }

  private static func isSameUser(_ stored: [UInt8], _ made: [UInt8]) -> Bool {
    guard let one = AuthUser(ifValid: stored), let other = AuthUser(ifValid: made) else {
      return false
    }
    return one.roles == other.roles && (one.password == other.password || other.password.isEmpty)
  }

  private static func isSameRole(_ stored: [UInt8], _ made: [UInt8]) -> Bool {
    AuthRole(ifValid: stored)?.permissionSet == AuthRole(ifValid: made)?.permissionSet
  }

  /// Returns the leases that only the database has, if etcd has restarted since the result's index.
  private func unloggedLeases() throws -> [[UInt8]] {
    let log = try own.log()
    guard let replayed,
      log.term(at: result.consistentIndex + 1) != log.term(at: applied)
        || log.entry(at: result.consistentIndex + 1)?.hash == 0
    else { return [] }
    // An old page may have a lease that the WAL revokes.
    let revoked = Set(log.writes.filter { $0.kind == .revocation }.map(\.lease.bigEndianBytes))
    return try own.pairs(of: .lease).pairs.filter { id, row in
      replayed[.lease]?[id] == nil && !revoked.contains(id)
        && Lease(ifValid: row)?.id.bigEndianBytes == id
    }.map(\.key)
  }

  /// Returns the users who were added again with another password, after the database had lost them.
  ///
  /// On an undamaged database that request fails, so the earlier password is back.
  private func usersAddedAgain() throws -> Set<[UInt8]> {
    var passwords = (result.buckets[.authUsers] ?? [:]).compactMapValues {
      AuthUser(ifValid: $0)?.password
    }
    let served = try own.pairs(of: .authUsers).pairs
    var undone: Set<[UInt8]> = []
    for entry in own.report?.parts?.wal?.keptEntries ?? []
    where entry.index > result.consistentIndex && entry.index <= applied {
      guard case .request(let logged) = entry.payload else { continue }
      switch logged.request {
      case .authUserAdd(let add):
        // 3.4 logs the plain password; 3.5 and later log its hash.
        let (name, given) = (add.name.nameBytes, Array((add.password + add.hashedPassword).utf8))
        guard let earlier = passwords[name] else {
          passwords[name] = given
          continue
        }
        guard let hash = served[name].flatMap({ AuthUser(ifValid: $0) })?.password else { continue }
        let isServed =
          add.hashedPassword.isEmpty
          ? given != earlier && hash != earlier : Base64.encode(hash) == add.hashedPassword
        if isServed { undone.insert(name) }
      case .authUserDelete(let user):
        passwords[user.name.nameBytes] = nil
        undone.remove(user.name.nameBytes)
      case .authUserChangePassword(let user): undone.remove(user.name.nameBytes)
      case _: continue
      }
    }
    return undone
  }
}
