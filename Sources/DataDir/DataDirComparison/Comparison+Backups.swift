internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Histories
internal import SchemaFormat

/// A database without a WAL that goes on after the WAL of every named member.
package struct LaterBackup: Equatable, Sendable {
  /// Its position on the command line.
  package var position: Int
  /// Whether a row or an entry shows that it is of the members' history.
  package var isProven: Bool
  /// Whether so many sound voters lack its writes that no quorum can have them.
  package var isAheadOfQuorum: Bool
}

extension SourceRelation {
  /// Whether a member's WAL has the last put before the fork, as it has not after a restore.
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  func forks(_ backup: SourceReader, insideLogOf member: SourceReader) throws -> Bool {
    guard isFork, let shared = sharedRevision,
      let row = try backup.rows().rows.last(where: { $0.sum.main <= shared && !$0.isTombstone })
    else { return false }
    return try member.log().writes.contains { $0.content == row.content }
  }
}

extension Comparison {
  /// Returns the backups that diverge from a healthy member at a point that its WAL still covers.
  ///
  /// That happens after a rollback. A restore starts a new WAL, so it does not count.
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  func forkedBackups() throws -> [(position: Int, member: ComparedMember, relation: SourceRelation)]
  {
    guard let member = grouping.positions.map({ members[$0] }).first(where: \.isSound) else {
      return []
    }
    return try members.enumerated().compactMap { position, backup in
      guard grouping.standings[position] == .database, backup.hasSoundDatabase,
        case let relation = try SourceRelation(member.reader, backup.reader),
        try backup.reader.revision() > relation.sharedRevision ?? .max,
        try relation.forks(backup.reader, insideLogOf: member.reader)
      else { return nil }
      return (position, member, relation)
    }
  }

  /// Reports each backup that has diverged from a healthy member (N3).
  ///
  /// That is an error until a client writes to the members: a restore then loses nothing.
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  mutating func checkForkedBackups() throws {
    let forked = try forkedBackups().ordered {
      members[$0.position].appliedIndex > members[$1.position].appliedIndex
    }
    for (position, member, relation) in forked {
      var isIdle = false
      if case .otherEntry(let fork) = relation.evidence {
        isIdle = try grouping.positions.allSatisfy { !(try members[$0].hasWrites(from: fork)) }
      }
      let shared = relation.sharedRevision ?? 0
      report.findings.append(
        Finding(
          .behindBackup,
          at: Place(file: members[position].path),
          observed: "\(isIdle ? "later" : "other") writes after revision \(shared)",
          expected: "those of \(member.path)",
          severity: isIdle ? .error : .warning,
          consequence: isIdle
            ? "the members were rolled back and started again, and serve without these writes"
            : "unless the backup is damaged, the members were rolled back and have taken other "
              + "writes since; `assay diff` lists the keys"
        )
      )
      report.forkedBackup = report.forkedBackup ?? position
      if isIdle, report.laterBackup == nil {
        report.laterBackup = LaterBackup(position: position, isProven: false, isAheadOfQuorum: true)
      }
    }
  }

  /// Warns if a restore has set the revision back below that of a backup (N3).
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  mutating func checkRevisionAfterRestore() throws {
    let current = grouping.positions.map { members[$0] }
    guard report.laterBackup == nil, !report.isUndecided, current.allSatisfy(\.isSound),
      let member = newestDatabase(of: grouping.positions), member.log?.isRestored == true,
      let revision = member.database?.revision,
      !report.findings.contains(where: { $0.problem == .behindBackup })
    else { return }
    let later = try members.filter { backup in
      try backup.parts.layout.isSealable && backup.hasSoundDatabase
        && backup.database?.revision ?? 0 > revision
        && SourceRelation(member.reader, backup.reader).isFork
    }
    guard let newest = later.max(by: { $0.database?.revision ?? 0 < $1.database?.revision ?? 0 })
    else { return }
    report.findings.append(
      Finding(
        .behindBackup,
        at: Place(file: newest.path),
        observed: "revision \(newest.database?.revision ?? 0)",
        expected: "at most \(revision), as in \(member.path)",
        severity: .warning,
        consequence: "a restore without --bump-revision has set the revision back, so clients "
          + "with a cache keep stale data; restart them, also the API servers, if they have run since "
          + "before the restore"
      )
    )
  }

  /// Reports a backup with keys beside members that have no WAL, and no data in a database (N3).
  private mutating func checkEmptyMembers() {
    let directories = members.indices.filter { members[$0].parts.layout.kind == .dataDir }
    let backups = members.indices.filter {
      !directories.contains($0) && members[$0].hasSoundDatabase
    }
    guard !directories.isEmpty,
      directories.allSatisfy({
        members[$0].database?.isUnused ?? true && members[$0].reader.report?.verdict != .errors
      }),
      let newest = backups.max(by: {
        members[$0].database?.revision ?? 0 < members[$1].database?.revision ?? 0
      }),
      let revision = members[newest].database?.revision, revision > 1
    else { return }
    report.laterBackup = LaterBackup(position: newest, isProven: false, isAheadOfQuorum: true)
    add(
      .behindBackup,
      newest,
      observed: "keys up to revision \(revision)",
      expected: "none, because \(paths(directories)) would start without data",
      consequence: "etcd starts as a new, empty cluster"
    )
  }

  /// Finds the newest backup that the members have not reached (N3).
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  mutating func checkBackups() throws {
    let logs = grouping.positions.map { members[$0] }
    guard let end = logs.map({ max($0.lastEntry.index, $0.appliedIndex) }).max() else {
      return checkEmptyMembers()
    }
    // Each restart adds entries to a new cluster, so only a backup's keys show that it is later.
    let isUnused = try logs.allSatisfy { try $0.isUnused() }
    // An index alone may be one from before a restore.
    let stored = members.filter { $0.parts.layout.kind == .dataDir && $0.database != nil }
    // If the database is missing, etcd starts at revision 1 and replays a WAL that has entry 1.
    let startsEmpty = logs.allSatisfy { $0.log?.beginsWithoutDatabase == true }
    let revisions = try stored.map {
      ($0.path, try $0.hasSoundDatabase ? $0.database?.revision ?? 0 : $0.reader.revision())
    }
    let soundCount = grouping.positions.count {
      grouping.standings[$0] == .voter && members[$0].isSound && !members[$0].isOutdated
    }
    let isAheadOfQuorum =
      soundCount > 0 && grouping.roster.voters.count - soundCount < grouping.roster.quorumCount
    let found = try members.enumerated().compactMap { position, backup -> LaterBackup? in
      let last = isUnused && backup.database?.revision ?? 1 > 1 ? 0 : end
      guard grouping.standings[position] == .database, backup.hasSoundDatabase,
        backup.damagedLayers.isDisjoint(with: [.snap]), backup.appliedIndex > last
      else { return nil }
      let revision =
        revisions.filter { $0.0 != backup.path }.map(\.1).max() ?? (startsEmpty ? 1 : .max)
      let views = try logs.map { try RelatedSource(backup.reader, beside: $0.reader) }
      // Beside a damaged member, the backup that was restored would look like a later one.
      guard
        zip(views, logs).allSatisfy({ $0.mayShareLog || !$0.relation.isConflict && $1.isSound }),
        case let isProven = views.contains(where: \.relation.sharesLog),
        try isProven || backup.reader.isLater(thanEntry: last, revision: revision)
      else { return nil }

      return LaterBackup(position: position, isProven: isProven, isAheadOfQuorum: isAheadOfQuorum)
    }
    report.laterBackup = found.max {
      members[$0.position].appliedIndex < members[$1.position].appliedIndex
    }
    guard let later = report.laterBackup, isAheadOfQuorum else { return }
    add(
      .behindBackup,
      later.position,
      index: members[later.position].appliedIndex,
      observed: "entries up to \(members[later.position].appliedIndex)",
      expected: isUnused
        ? "no key, as in \(paths(grouping.positions))"
        : "at most \(end), the last entry of \(paths(grouping.positions))",
      consequence: later.isProven
        ? nil : "if it is of their history, etcd starts without the writes that only it has"
    )
  }
}

extension ComparedMember {
  /// Returns whether it may have applied or logged a client's change, at or after an index.
  fileprivate func hasWrites(from index: UInt64) throws -> Bool {
    let log = try reader.log()
    return reachedIndex >= index
      && (!log.runs.covers(index...reachedIndex) || log.writes.contains { $0.index >= index }
        || !log.buckets { $0 >= index }.isEmpty)
  }
}
