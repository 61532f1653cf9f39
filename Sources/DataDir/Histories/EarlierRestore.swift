internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
internal import Findings
internal import SchemaFormat
internal import SnapFormat

/// Tells how a database stands to the restore that began the WAL beside it.
package struct EarlierRestore {
  private let member: SourceReader

  /// Prepares to look at a source.
  package init(_ member: SourceReader) { self.member = member }

  /// Returns whether the database is sound, and no put of the log has made any of its rows.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func hasNoRowOfItsLog() throws -> Bool {
    guard case let log = try member.log(), log.writes.contains(where: { $0.kind == .put }),
      try member.isSound()
    else { return false }
    let index = member.consistentIndex ?? 0
    // The consistent index may be too low, so try the end of the WAL as well.
    return try Set([index, max(index, log.runs.last?.upperBound ?? 0)]).allSatisfy {
      try !loggedRows(upTo: $0).isEvidence
    }
  }

  /// Returns whether the database, with its consistent index, may belong to another WAL.
  ///
  /// That is also assumed, without a proof, if it is ahead of a restored WAL and has none of its
  /// writes: a database from before the restore looks like that.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func hasForeignDatabase() throws -> Bool {
    guard let report = member.report, let wal = report.parts?.wal, report.verdict == .errors else {
      return false
    }
    let errors = report.findings.filter { $0.severity == .error }.map(\.problem)
    if errors.contains(.databaseForeign) || errors.contains(.databaseUnrestored) { return true }
    let isAhead = member.consistentIndex ?? 0 > wal.lastValidIndex
    if errors.contains(.rowsUnlogged) { return try isAhead || !member.overlap().hasSharedRow }
    return try isAhead && wal.isRestored && hasNoRowOfItsLog()
  }

  private func loggedRows(upTo index: UInt64) throws -> LoggedRows {
    try LoggedRows(
      RowList(member.rows().rows),
      member.log(),
      applied: index,
      compacted: member.compactRevision
    )
  }

  /// Returns the puts that no entry writes, after the last row that the log must have made.
  ///
  /// An old row can have the content of a put that has failed, but no client expects an even older
  /// revision again and again.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func rowsAfterLog() throws -> [HashedRow] {
    let (log, rows) = (
      try member.log(), try member.rows().rows.filter { $0.isReached && !$0.isTombstone }
    )
    guard let run = log.runs.last, run.contains(member.consistentIndex ?? 0) else { return [] }
    let writes = log.writes.filter { run.contains($0.index) }
    let expected = Dictionary(writes.lazy.map { ($0.content, $0.expectedRevision ?? 0) }) { $1 }
    let made = rows.filter { row in
      expected[row.content].map { $0 > 0 && $0 < row.sum.main } ?? false
    }
    guard made.count >= 8, let last = made.last else { return [] }
    let updated = Set(writes.lazy.filter { $0.kind == .update }.map(\.content.key))
    return rows.filter {
      $0.revision > last.revision && expected[$0.content] == nil
        && !updated.contains($0.content.key)
    }
  }

  /// Returns whether two members without errors were restored from backups of different revisions.
  ///
  /// They then have the same entries, but the same put has a different revision on each.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func wasRestoredApart(from other: SourceReader) throws -> Bool {
    let both = [member, other]
    guard let start = try member.log().restoreIndex, try other.log().restoreIndex == start,
      try both.allSatisfy({ try $0.report?.verdict != .errors && $0.isSound() }),
      try both.allSatisfy({ try $0.log().runs.count == 1 && $0.log().runs[0].contains(start) }),
      case let logs = try LogEvidence.compareLogs(member, other), logs.shared != nil,
      logs.conflict == nil
    else { return false }
    if try both.allSatisfy({ try $0.log().writes.isEmpty }) {
      return try member.revision() != other.revision()
    }
    let applied = min(member.consistentIndex ?? 0, other.consistentIndex ?? 0)
    let ties = try both.map { source in
      let rows = try source.rows().rows.lazy.filter(\.isReached)
      return Ties(rows, try source.log().writes) { Int64(clamping: $0) }.all
    }
    let theirs = Dictionary(ties[1].map { ($0.entry, $0.revision) }) { $1 }
    guard let first = ties[0].first(where: { $0.entry <= applied && theirs[$0.entry] != nil })
    else {
      return false
    }
    return theirs[first.entry] != first.revision
  }

  /// Returns whether the database is from before the restore that began the WAL beside it.
  ///
  /// Its consistent index is then one of the old cluster, and a server skips the entries up to it.
  ///
  /// - Parameter lacksWrites: Whether the replay has found an applied entry without its effect.
  /// - Returns: The answer.
  /// - Throws: `FileError` if a file cannot be read.
  package func isOlderThanRestore(lacksWrites: Bool) throws -> Bool {
    // A backup of this WAL would have these writes, even if its only puts have repeated old values.
    if lacksWrites, member.report?.parts?.backend?.hasTrailer == true, try member.isSound(),
      try !loggedRows(upTo: member.consistentIndex ?? 0).isConvincing
    {
      return true
    }
    guard let index = member.consistentIndex, let pending = try pendingWrites() else {
      return false
    }
    // An entry that was applied has replaced the row that it expects, unless it was refused.
    if pending.count(where: { $0.index <= index }) > 1,
      try !member.log().mayRefuse && !member.mayRefuse(),
      let last = try member.lastPut(),
      try !member.log().writes.contains(where: { $0.content == last.content })
    {
      return true
    }
    // The skipped entries may only have created keys.
    guard case let log = try member.log(), try hasNoRowOfItsLog() else { return false }
    if try isBackupWithoutPuts(upTo: index, pending) { return true }
    // The members are those of another cluster, and so many puts are unlikely to be all rejected.
    if member.report?.findings.contains(where: { $0.problem == .databaseForeign }) == true,
      member.term != nil,
      log.writes.count(where: { $0.kind == .put && $0.index <= index }) >= 8
    {
      return true
    }
    // Up to the end of the WAL, the replay names each write that is missing.
    guard index > log.runs.last?.upperBound ?? 0, try !log.mayRefuse && !member.mayRefuse() else {
      return false
    }
    return pending.count > 1
      || member.compactRevision == 0 && log.entries.contains(where: \.isCertainPut)
  }

  /// Returns the writes of a restored WAL that expect a row which a sound database still serves.
  ///
  /// - Returns: nil if no restore began the WAL, or the database is damaged.
  private func pendingWrites() throws -> [HashedWrite]? {
    let log = try member.log()
    guard let start = log.restoreIndex, log.runs.first?.lowerBound ?? .max <= start + 1,
      try member.isSound()
    else { return nil }
    let live = try member.liveRows(at: .max)
    return log.writes.filter { write in
      live[write.content.key].map { $0.sum.main == write.expectedRevision } == true
    }
  }

  /// Returns whether etcd has applied the WAL of a restore to an empty database.
  ///
  /// An empty backup gives the same rows. So it takes a second sign: the snapshot file of the restore
  /// is gone, or clients have known revisions that the WAL alone cannot reach.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func lacksRestoredData() throws -> Bool {
    let log = try member.log()
    guard let start = log.restoreIndex,
      log.runs.first?.contains(member.consistentIndex ?? 0) == true,
      member.damage.hasWholeTree,
      try member.revision() - 1 <= Set(log.writes.lazy.map(\.index)).count
    else { return false }
    let snapshots = (member.report?.parts?.snap?.files ?? []).compactMap { file -> UInt64? in
      if case .snapshot(_, let index) = file.kind { index } else { nil }
    }
    // By default, etcd keeps five snapshot files.
    let isDeleted = !snapshots.contains(start) && snapshots.count < 5
    guard
      isDeleted || log.writes.count(where: { $0.expectedRevision ?? 0 > log.writes.count + 1 }) > 1
    else { return false }
    let named = Set(log.authChanges.compactMap(\.name) + log.grants.map(\.lease.bigEndianBytes))
    for bucket in [EtcdBucket.lease, .authUsers, .authRoles] {
      guard named.isSuperset(of: try member.pairs(of: bucket).pairs.keys) else { return false }
    }
    let fromEmpty = PendingWrites(log.writes, after: 1, rows: [])
    let writes = Dictionary(grouping: log.writes, by: \.content.key)
    return try member.rows().rows.allSatisfy { row in
      guard row.isReached, !row.isTombstone else { return true }
      return row.numbers.version <= writes[row.content.key]?.count ?? 0
        && fromEmpty.canMake(row, isExact: true)
    }
  }

  /// Returns whether a request in the WAL compacts or expects a revision that the database lacks.
  private func isBehindClients() throws -> Bool {
    let last = try member.revision()
    return try member.report?.parts?.wal?.compactions.contains { $0.revision > last } == true
      || member.log().writes.contains { $0.expectedRevision ?? 0 > last }
  }

  /// Returns whether the database is a copied backup that lacks puts up to its consistent index.
  ///
  /// The caller has found no row that comes from the WAL. A backup taken after the restore looks
  /// the same only if the member rejected every put, which we assume it did not.
  private func isBackupWithoutPuts(upTo index: UInt64, _ pending: [HashedWrite]) throws -> Bool {
    guard member.report?.parts?.backend?.hasTrailer == true, let wal = member.report?.parts?.wal,
      try index <= wal.lastValidIndex || member.compactRevision == 0 || isBehindClients(),
      try member.pairs(of: .alarm).pairs.isEmpty,
      !wal.compactions.contains(where: {
        $0.index <= index && $0.revision == member.compactRevision
      })
    else { return false }
    let (applied, keys) = (
      try member.log().writes.prefix { $0.index <= index },
      Set(try member.rows().rows.lazy.map(\.content.key))
    )
    let hasDeletion = applied.contains { $0.kind == .deletion || $0.isWide }
    return pending.first?.index ?? .max <= index
      || applied.contains { write in
        // A create-if-absent transaction leaves a row, unless the key is deleted later.
        let isAbsent = !hasDeletion && !keys.contains(write.content.key)
        return write.kind == .put && write.succeeds(at: isAbsent ? 0 : -1) == true
      }
  }
}
