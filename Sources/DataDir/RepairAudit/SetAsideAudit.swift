internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
package import Findings
package import Histories
internal import SchemaFormat

/// Finds the data that is lost when a repair discards the database or the WAL.
///
/// Revisions and indexes mean something in one history only, so this compares what clients read:
/// the last value of each key, the leases, the users and the roles.
package struct SetAsideAudit: Sendable {
  /// The part whose history the result has.
  package let kept: HistoryPart
  /// The whole directory, and the further sources.
  private let whole: Lineage
  private var own: Witnesses { whole.own }

  /// Prepares an audit.
  package init(keeping kept: HistoryPart, of whole: Lineage) {
    (self.kept, self.whole) = (kept, whole)
  }

  /// Whether a loss is reported only because the WAL was hidden from the planner.
  func replaces(_ loss: DataLoss) -> Bool {
    guard kept == .database else { return false }
    switch loss.subject {
    case .writesOfOthers, .v2Keys, .bucket(.members), .entriesAfter: return true
    case _: return false
    }
  }

  /// Returns what the other part has, and the result lacks or has otherwise.
  ///
  /// - Parameters:
  ///   - result: The result.
  ///   - members: The members that the kept part lists.
  /// - Returns: The losses.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n* log *n*) in the writes and rows
  func losses(of result: RepairResult, members: [MemberRecord]) throws -> [DataLoss] {
    let served = try result.rows().live
    let pending = { (index: UInt64) in index > result.consistentIndex && index <= result.lastIndex }
    var dropsDatabase = kept == .wal
    if case .absent = own.report?.parts?.database { dropsDatabase = false }
    var found = dropsDatabase ? try ofDatabase(served, isPending: pending) : []
    if kept == .database { found = try ofLog(served, isPending: pending) }
    // Damage may hide the last commits of the database, and the discarded WAL cannot show them.
    if kept == .database, result.claim == .latest, result.revision < .max,
      own.report?.findings.contains(where: { $0.problem.layer == .bolt }) == true
    {
      found.append(HashedLoss(.mayBeLost, .unreadableRows([result.revision + 1 ... .max])))
    }
    guard let wal = own.report?.parts?.wal else { return try named(found) }
    if result.isAlone, wal.end != .clean {
      found.append(HashedLoss(.mayBeLost, .entriesAfter(wal.lastValidIndex)))
    } else if result.isAlone, own.report?.marks(isAlone: true).max() ?? 0 > wal.lastValidIndex {
      found.append(HashedLoss(.mayBeLost, .truncatedWrites(after: wal.lastValidIndex)))
    } else if result.isAlone, kept == .database, try own.log().isUnused {
      // etcd has begun this WAL after the old one was deleted.
      found.append(HashedLoss(.mayBeLost, .entriesAfter(result.lastIndex)))
    }
    return try named(found) + (dropsDatabase ? bucketLosses(of: result, members) : [])
  }

  private func named(_ losses: [HashedLoss]) throws -> [DataLoss] {
    let names = try whole.keys(Set(losses.flatMap(\.keys)))
    return losses.map { DataLoss($0.kind, $0.subject, keys: $0.keys.compactMap { names[$0] }) }
  }

  /// Returns the keys that the database has otherwise.
  private func ofDatabase(_ served: [UInt64: WitnessRow], isPending: (UInt64) -> Bool) throws
    -> [HashedLoss]
  {
    let isWhole = own.report?.parts?.backend?.isWhole == true
    let stored = try own.rows().rows.lazy.filter { $0.isReached || !isWhole }.live
    var keys = Set(stored.keys.filter { served[$0]?.content != stored[$0]?.content })
    // A restored key that comes back is no loss.
    if isWhole, !own.damage.lacksRestoredData {
      keys.formUnion(served.keys.filter { stored[$0] == nil })
    }
    let pending = try own.log().writes.filter { isPending($0.index) }
    keys = try self.keys(differingFrom: stored, after: pending, before: keys)
    // etcd may have applied later entries to the database, and was killed before their commit.
    let later = try own.log().writes.filter { $0.index > own.consistentIndex ?? .max }
    let last = Dictionary(later.lazy.map { ($0.content.key, $0) }) { $1 }
    for write in later where write.succeeds(at: stored[write.content.key]?.sum.main ?? 0) != false {
      guard let put = last[write.content.key], put.kind == .put, !isPending(put.index) else {
        continue
      }
      if served[put.content.key]?.content != put.content { keys.insert(put.content.key) }
    }
    var losses: [HashedLoss] = []
    if !keys.isEmpty || own.damage.hasOtherHistory {
      losses = [HashedLoss(.lost, .otherHistory(own.layout.database?.path ?? own.path), keys: keys)]
    }
    if own.report?.findings.contains(where: { $0.problem == .databaseRestored }) == true {
      losses.append(HashedLoss(.changed, .database(.databaseRestored)))
    }
    return losses
  }

  /// Returns the leases, users, roles, alarms and members that differ from the old database.
  private func bucketLosses(of result: RepairResult, _ members: [MemberRecord]) throws -> [DataLoss]
  {
    let setting = Array(AuthKey.authEnabled.rawValue.utf8)
    // Entries that a server is still to apply may change them.
    let pending = result.consistentIndex..<max(result.lastIndex, result.consistentIndex)
    let granted = Set(
      try own.log().grants.filter { pending.contains($0.index &- 1) }.map(\.lease.bigEndianBytes)
    )
    let buckets: [EtcdBucket] = [.lease, .auth, .authUsers, .authRoles, .alarm, .members]
    return try buckets.compactMap { bucket in
      let (old, new) = (try own.pairs(of: bucket), result.buckets[bucket] ?? [:])
      let keys = old.pairs.filter { key, value in
        switch bucket {
        case .auth: key == setting && value != new[key] ?? [0]
        case .lease:
          (new[key] == nil || new[key] != value && result.isShortLease(new[key] ?? []))
            && !granted.contains(key)
        case .members: !members.contains { $0.idText.utf8.elementsEqual(key) }
        case _: new[key] != value
        }
      }.keys
      if !keys.isEmpty {
        return DataLoss(pending.isEmpty ? .lost : .mayBeLost, .bucket(bucket), keys: keys)
      }
      let mayDiffer = !old.isWhole || !pending.isEmpty && !old.pairs.isEmpty
      return mayDiffer && bucket != .members ? DataLoss(.mayBeLost, .bucket(bucket)) : nil
    }
  }

  /// Returns the keys that the WAL has written otherwise, and those that it has never written.
  private func ofLog(_ served: [UInt64: WitnessRow], isPending: (UInt64) -> Bool) throws
    -> [HashedLoss]
  {
    let log = try own.log()
    let writes = log.writes.filter { !isPending($0.index) }
    let overlap = try own.overlap()
    var lost = try keys(differingFrom: served, after: writes, isConfirmed: overlap.wasAppliedLater)
    // Writes before the fork are not lost: the database applied them, and overwrote them later.
    let later = writes.drop { $0.index <= overlap.lastSharedIndex }
    let replaced = lost.subtracting(later.map(\.content.key)).subtracting(try wideKeys(of: later))
    lost.subtract(replaced)
    let written = Set(writes.lazy.map(\.content))
    let foreign = served.values.filter {
      $0.sum.main > overlap.sharedRevision && !written.contains($0.content)
    }
    var losses = [
      HashedLoss(.lost, .otherHistory(own.layout.wal?.path ?? own.path), keys: lost),
      HashedLoss(
        .doubtful,
        .unprovenSource(own.layout.database?.path ?? own.path),
        keys: replaced.union(foreign.map(\.content.key))
      ),
    ].filter { !$0.keys.isEmpty }
    if log.runs.count != 1 || !log.isFounding {
      losses.append(HashedLoss(.mayBeLost, .unreadableRows([2 ... .max])))
    }
    let v2 = try V2History(
      of: whole,
      through: max(log.runs.last?.upperBound ?? 0, own.consistentIndex ?? 0)
    )
    if v2.mayDiffer { losses.append(HashedLoss(.mayBeLost, .v2Keys)) }
    return losses + HashedLoss.ofAllBuckets
  }
}

extension SetAsideAudit {
  /// Returns the keys that differ from some rows after some writes.
  ///
  /// - Parameters:
  ///   - rows: The newest row of each key in the other history.
  ///   - writes: The writes, in order.
  ///   - before: The keys that differ before them.
  ///   - isConfirmed: Returns whether a row after the fork shows that the first put of its key has succeeded.
  /// - Returns: The keys; also those whose last write may have failed.
  /// - Throws: `FileError` if a file cannot be read.
  private func keys(
    differingFrom rows: [UInt64: WitnessRow],
    after writes: [WitnessWrite],
    before: Set<UInt64> = [],
    isConfirmed: (WitnessRow) -> Bool = { _ in false }
  ) throws -> Set<UInt64> {
    let mayRefuse = try own.log().mayRefuse || own.mayRefuse()
    // After the fork, a row does not show that its put has succeeded in the other history, too.
    let fork = try own.damage.hasOtherHistory ? own.overlap().forkRevision : .max
    var (keys, expected) = (before, [UInt64: Int64]())
    for write in writes where !write.isWide {
      let key = write.content.key
      // A comparison with an outdated revision expects no more than the write before it.
      let last = expected.updateValue(write.expectedRevision ?? .max, forKey: key)
      let isDone = write.succeeds(at: -1) == true || write.expectedRevision ?? 0 > last ?? .max
      if rows[key]?.content != (write.kind == .deletion ? nil : write.content) {
        keys.insert(key)
      } else if isDone && !mayRefuse {
        keys.remove(key)
      } else if write.kind == .put, let row = rows[key],
        row.sum.main < fork || last == nil && isConfirmed(row)
      {
        keys.remove(key)
      } else if write.kind == .put {
        keys.insert(key)
      }
    }
    return keys.union(try wideKeys(of: writes))
  }

  /// Returns the keys that the range deletions and lease revocations among some writes may delete.
  private func wideKeys(of writes: some Sequence<WitnessWrite>) throws -> Set<UInt64> {
    try own.keys(inWideDeletionsAt: Set(writes.filter(\.isWide).map(\.index)))
  }
}
