internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProtoWire
internal import SchemaFormat

/// Compares the leases, users and roles of a result with those of the old database.
struct BucketAudit {
  private let result: RepairResult
  private let rows: ResultComparison
  private var own: Witnesses { rows.sources[0].witnesses }

  /// Prepares the comparison, after that of the rows.
  init(_ result: RepairResult, _ rows: ResultComparison) {
    (self.result, self.rows) = (result, rows)
  }

  /// Returns the losses.
  func losses() throws -> [DataLoss] {
    let found = try bucketLosses()
    guard found.contains(where: { $0.subject == .bucket(.lease) }) else { return found }
    return found + [try keysWithoutLease()].compactMap { $0 }
  }

  /// Reports keys that have lost their lease: it is missing in the result, or is a placeholder.
  private func keysWithoutLease() throws -> DataLoss? {
    let old = try rows.sources.flatMap { try $0.witnesses.pairs(of: .lease).pairs.values }
    let real = (result.buckets[.lease] ?? [:]).values.filter { !result.isShortLease($0) }
    let id = { (row: [UInt8]) in Lease(ifValid: row)?.id }
    let ids = rows.leases.intersection(real.compactMap(id))
      .union(old.filter(result.isShortLease).compactMap(id) + [0])
    let hashes = rows.newest.filter { !ids.contains(rows.rows[$1].lease) }.keys
    let keys = try rows.lineage.keys(Set(hashes)).values
    return keys.isEmpty
      ? nil : DataLoss(.lost, .leasesOfKeys(areShortened: result.claim != .latest), keys: keys)
  }

  private func bucketLosses() throws -> [DataLoss] {
    let buckets: [EtcdBucket] = [.lease, .auth, .authUsers, .authRoles]
    // What rests on a source that is not proven, or on no state at all, may be wrong in any bucket.
    // So may an earlier state from rows that were joined: these buckets have no history.
    let isOfRows = result.claim != .latest && rows.isJoined
    let isSuspect = try rows.usesOwnPages && own.isRootSuspect()
    guard !rows.isUnproven, !isSuspect, result.claim != .mixed, !isOfRows else {
      return try (buckets + [.alarm]).map {
        try loss(in: $0) ?? DataLoss(.mayBeLost, .bucket($0))
      }
        + (rows.isUnproven ? [DataLoss(.mayBeLost, .bucket(.members))] : [])
        + (isOfRows && !rows.isUnproven ? [try lostMembers()].compactMap { $0 } : [])
    }
    if try mayBeFromBeforeRestore(), let index = own.consistentIndex, index < result.consistentIndex
    {
      let different = try (buckets + [.alarm, .members]).filter {
        try own.pairs(of: $0).pairs != result.buckets[$0] ?? [:]
      }
      return different.map { DataLoss(.mayBeLost, .bucket($0)) }
        + [DataLoss(.mayBeLost, .entries(index + 1...result.consistentIndex))]
    }
    return try (buckets + (result.claim == .latest ? [.alarm] : [])).compactMap(loss)
      + [try lostPasswords(), try lostMembers(), try clearedAlarms()]
      .compactMap { $0 }
  }

  /// Whether another database replaces a sound one, and only its index says that it is the later.
  private func mayBeFromBeforeRestore() throws -> Bool {
    try result.claim == .latest && result.isAlone && rows.original ?? 0 > 0
      && own.log().entries.isEmpty
      && own.isSound() && result.revision == own.revision()
  }

  /// An earlier state has no alarms.
  private func clearedAlarms() throws -> DataLoss? {
    guard result.claim != .latest, result.buckets[.alarm]?.isEmpty ?? true else { return nil }
    let isLogged = own.report?.parts?.wal?.keptEntries.contains { $0.alarmChange != nil }
    let wasRaised = try !own.pairs(of: .alarm).pairs.isEmpty || isLogged == true
    return wasRaised ? DataLoss(.mayBeLost, .bucket(.alarm)) : nil
  }

  private func loss(in bucket: EtcdBucket) throws -> DataLoss? {
    let kept = result.buckets[bucket] ?? [:]
    let (old, isWhole) = try own.pairs(of: bucket)
    if bucket == .auth, !rows.isReplay, try isAuthLost(old, isWhole: isWhole),
      try !isConfirmed(.auth)
    {
      return DataLoss(.lost, .bucket(.auth))
    }
    let dropped = old.keys.filter { kept[$0] == nil }
    let errors = (own.report?.findings ?? []).filter { finding in
      finding.severity == .error && finding.place.bucket == bucket.rawValue
        && !finding.has(.deletable)
    }
    // The rows of a replay say nothing of the other buckets, which may be those of damaged pages.
    if rows.isReplay || errors.contains(where: { $0.problem == .stateChanged }),
      result.claim == .latest, let made = rows.replay.map({ $0.buckets[bucket] ?? [:] }),
      made != kept, try !isConfirmed(bucket)
    {
      let keys = Set(made.keys).union(kept.keys).filter { made[$0] != kept[$0] }
      return DataLoss(.lost, .bucket(bucket), keys: keys)
    }
    // A replay of the entries up to its moment has made the buckets, or a database of that time.
    let isOfReplay = rows.isReplay || result.claim.isOfEntry
    guard isOfReplay else {
      if try isConfirmed(bucket) { return nil }
      if !dropped.isEmpty, result.claim == .latest {
        return DataLoss(.lost, .bucket(bucket), keys: dropped)
      }
      let isRight = isWhole && errors.isEmpty && (bucket != .lease || !lacksLease)
      return isRight
        ? nil : DataLoss(.mayBeLost, .bucket(bucket), keys: errors.compactMap(\.place.key?.bytes))
    }
    guard rows.isReplay, isWhole, isComparable(bucket) else { return nil }
    // Restoring a lease that the WAL grants and the database has lost is not a data loss.
    let granted = bucket == .lease ? Set(errors.compactMap(\.place.key?.bytes)) : []
    var changed = dropped + kept.keys.filter { old[$0] == nil && !granted.contains($0) }
    // etcd does not keep the order of permissions, and the rest of a lease depends on flags.
    if bucket == .authUsers || bucket == .authRoles {
      changed += old.filter { kept[$0.key]?.sorted() != $0.value.sorted() }.keys
    }
    return changed.isEmpty ? nil : DataLoss(.changed, .bucket(bucket), keys: changed)
  }

  /// Whether the repair disables auth, because the user `root` or the `authEnabled` key is lost.
  private func isAuthLost(_ old: [[UInt8]: [UInt8]], isWhole: Bool) throws -> Bool {
    let setting = Array(AuthKey.authEnabled.rawValue.utf8)
    if old[setting] == [1], result.buckets[.auth]?[setting] == [0], !result.hasRootUser,
      own.isDamaged
    {
      return true
    }
    return try !isWhole && !result.isAuthEnabled && isAuthEnabledInLog()
  }

  /// Whether the WAL has a login or turns auth on, and has no later entry that turns it off.
  private func isAuthEnabledInLog() throws -> Bool {
    try own.report?.parts?.wal?.lastAuthSwitch ?? (own.log().firstLoginIndex != nil)
  }

  /// The members, if neither the database nor the log has them whole.
  private func lostMembers() throws -> DataLoss? {
    // Damage may hide entries that the database has not applied.
    let isBehindDamage =
      own.report?.parts?.wal?.soundPart != nil && own.consistentIndex ?? 0 < result.consistentIndex
    if result.claim != .latest, own.layout.kind == .dataDir,
      own.report?.parts?.wal?.segments.isEmpty ?? true
        || (rows.isJoined || own.isDamaged || isBehindDamage) && lacksEntries
    {
      return DataLoss(.mayBeLost, .bucket(.members))
    }
    guard !rows.isCopy, let parts = own.report?.parts, try !own.pairs(of: .members).isWhole,
      try !isConfirmed(.members)
    else { return nil }
    let end = parts.wal?.soundPart?.lastIndex ?? parts.wal?.lastValidIndex ?? 0
    let isLogged =
      parts.snap?.loaded?.index ?? 0 <= result.consistentIndex
      && (end >= result.consistentIndex || result.claim != .latest)
    return isLogged && end > 0 ? nil : DataLoss(.mayBeLost, .bucket(.members))
  }

  /// Whether the WAL is damaged or ends early, so that it may lack a change of the members.
  private var lacksEntries: Bool {
    guard let report = own.report, let wal = report.parts?.wal else { return false }
    let marks = report.marks(isAlone: true) + rows.sources.compactMap(\.appliedIndex)
    return wal.soundPart != nil || marks.contains { $0 > wal.lastValidIndex }
  }

  /// Whether a key has a lease that a damaged database has lost.
  private var lacksLease: Bool {
    own.isDamaged && rows.newest.values.contains(where: rows.hasEndedLease)
  }

  /// Whether another database has the same pairs after the same entry.
  private func isConfirmed(_ bucket: EtcdBucket) throws -> Bool {
    try rows.sources.dropFirst().contains { other in
      guard other.appliedIndex == result.consistentIndex,
        !other.witnesses.has(.stateChanged, in: bucket)
      else { return false }
      let found = try other.witnesses.pairs(of: bucket)
      // The commit before the last may have the very same page.
      // So may the backup that was copied over the database, and that lacks the same writes.
      if other.witnesses.path == own.path || own.has(.writeLost, in: bucket),
        try found == own.pairs(of: bucket)
      {
        return false
      }
      return found.isWhole && found.pairs == result.buckets[bucket] ?? [:]
    }
  }

  /// Whether the old bucket is sound, and no entry between the two databases can have changed it.
  private func isComparable(_ bucket: EtcdBucket) -> Bool {
    guard let parts = own.report?.parts, let backend = parts.backend,
      let index = backend.consistentIndex, index > 0
    else { return false }
    let isRefuted = (own.report?.findings ?? []).contains { finding in
      finding.place.bucket == bucket.rawValue && !finding.has(.foundByReplay)
    }
    if isRefuted || own.isDamaged && backend.pairs(bucket).isEmpty { return false }
    switch bucket {
    // 3.4 changes leases without moving the consistent index.
    case .lease:
      return index == result.consistentIndex && (backend.term != nil || index == result.lastIndex)
    case _:
      return index <= result.consistentIndex && parts.wal?.keptEntries.last?.index ?? 0 <= index
    }
  }

  /// Users who cannot log in: a WAL of 3.4 has no hashes, and making them can fail.
  private func lostPasswords() throws -> DataLoss? {
    guard rows.isReplay || result.claim.isOfEntry else { return nil }
    let old = try own.pairs(of: .authUsers).pairs
    let users = (result.buckets[.authUsers] ?? [:]).filter { name, row in
      guard let user = AuthUser(ifValid: row) else { return true }
      return user.password.isEmpty && user.options?.noPassword != true && old[name] != row
    }
    return users.isEmpty ? nil : DataLoss(.lost, .passwords, keys: users.keys)
  }
}

extension Witnesses {
  /// Returns whether its own report has a problem in a bucket.
  fileprivate func has(_ problem: Problem, in bucket: EtcdBucket) -> Bool {
    report?.findings.contains { $0.problem == problem && $0.place.bucket == bucket.rawValue }
      == true
  }
}

extension RepairResult.Claim {
  var isOfEntry: Bool { if case .earlier(_, _?) = self { true } else { false } }
}
