internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
package import Histories
internal import SchemaFormat

/// A backup or an older copy on which a member's WAL can be replayed, to check its database.
///
/// A purged WAL alone cannot be replayed, and a compaction removes the signs of a lost write. With
/// such a backup, the check is almost as strict as with a WAL that starts at index 1.
package struct BaseBackup: Sendable {
  /// Its rows.
  let source: SourceReader
  /// Its database, with the path of the backup as its name.
  let file: DataDirLayout.Part
  /// Its consistent index.
  let index: UInt64

  /// Chooses the oldest backup that is proven to be of the member's history; nil if there is none.
  ///
  /// A newer one may have inherited the damage. Beside another member no backup is needed, because
  /// the two databases are compared.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  package init?(_ related: RelatedSources) throws {
    let own = related.own
    guard !own.isFar, let report = own.report, let wal = report.parts?.wal,
      !wal.beginsWithoutDatabase, let first = wal.firstIndex, let applied = own.consistentIndex
    else { return nil }
    // The repair that began this WAL may have given up rows of older files.
    let repaired = try own.log().repairedIndex
    let sound = try related.relatives.filter { relative in
      let (source, relation) = (relative.source, relative.relation)
      let isShownToItsEnd =
        try relation.evidence == .loggedRows || source.layout.kind == .dataDir
        || relation.sharedRevision ?? 0 >= source.revision()
      return relation.sharesLog && isShownToItsEnd && source.report?.verdict != .errors
        && source.consistentIndex ?? 0 > repaired
    }.map(\.source)
    let hasPeer = sound.contains {
      $0.layout.kind == .dataDir && $0.report?.facts.memberID != report.facts.memberID
    }
    let backups = try sound.filter { source in
      guard let index = source.consistentIndex, index < applied, index + 1 >= first else {
        return false
      }
      return try !source.isFar && source.damage.hasWholeTree && !source.mayBeAhead(in: own.log())
    }
    guard !hasPeer,
      let oldest = backups.min(by: { $0.consistentIndex ?? 0 < $1.consistentIndex ?? 0 }),
      let part = oldest.layout.database, let index = oldest.consistentIndex
    else { return nil }
    (source, self.index) = (oldest, index)
    file = DataDirLayout.Part(path: part.path, name: oldest.path)
  }

  /// Whether the member and the backup disagree about a row at or below the backup's revision.
  ///
  /// Either may then be wrong. A row that only one of them has compacted is no disagreement.
  func isContradicted(by replay: ReplayReport, on files: any FileSystem) throws -> Bool {
    let rows = try StoredDatabase(opening: file.path, in: files)
    let revision = try source.revision()
    return try replay.mismatches.contains { row in
      guard row.at.revision.main <= revision else { return false }
      return try row.kind == .changed || rows.value(of: row.at).isEmpty
    }
  }

  /// Whether the history may have forked between the backup's last put and its consistent index.
  ///
  /// Its leases and users may then belong to the other branch. The signs are a new term (rollback)
  /// or a membership change (`--force-new-cluster`).
  func mayBeOfOtherBranch(than member: SourceReader) throws -> Bool {
    let log = try member.log()
    let last = try source.rows().rows.last { $0.isReached && !$0.isTombstone }
    guard let put = log.writes.first(where: { $0.content == last?.content }) else { return true }
    let isForced = member.report?.parts?.wal?.keptEntries.contains {
      $0.index > put.index && $0.index <= index && $0.payload.kind == .confChange
    }
    return isForced == true || log.term(at: put.index) != log.term(at: index)
  }

  /// Replays the WAL on the backup, and returns the writes that the member has lost.
  ///
  /// - Returns: The write of each such key, by its hash; nil if the WAL lacks an entry.
  /// - Throws: ``ReplayError`` or `FileError`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows of both databases
  func writes(lostBy member: SourceReader, on files: any FileSystem, progress: any ProgressSink)
    throws
    -> [UInt64: LastWrite]?
  {
    let applied = member.consistentIndex ?? 0
    guard
      let changes = try ReplayedState.changes(
        of: member.layout,
        to: file.path,
        after: index,
        through: applied,
        in: files,
        progress: progress
      )
    else { return nil }
    let (served, revision) = (try member.liveRows(at: .max), try source.revision())
    // These writes may have succeeded on the member, but failed in the replay.
    let later = try member.log().writes.filter {
      $0.index > index && $0.index <= applied && ($0.kind == .put || $0.expectedRevision != nil)
    }
    let entries = Dictionary(later.map { ($0.content, $0.index) }) { $1 }
    func isLost(_ key: UInt64, _ write: LastWrite) -> Bool {
      let row = served[key]
      guard row?.content != write.content else { return false }
      // A row from before the backup can have a value that a later entry puts again.
      let isNew = row?.sum.main ?? .max > revision
      if isNew, entries[row?.content ?? WrittenContent(keyHash: key)] ?? 0 > write.index {
        return false
      }
      return row?.sum.main ?? 0 <= write.revision
    }
    var lost = changes.keys.filter(isLost)
    for row in try source.liveRows(at: .max).all where changes.keys[row.content.key] == nil {
      let write = LastWrite(row.content, lease: row.lease, at: row.sum.at, index: 0)
      if isLost(row.content.key, write) { lost[row.content.key] = write }
    }
    return lost
  }
}

extension SourceReader {
  /// Whether a backup may contain alarm or auth changes from after its consistent index.
  ///
  /// Up to 3.4, an alarm or a change of auth may leave the consistent index as it is.
  fileprivate func mayBeAhead(in log: HashedLog) -> Bool {
    guard report?.parts?.backend?.term == nil, let index = consistentIndex else { return false }
    let nextWrite = log.writes.first { $0.index > index }?.index ?? .max
    return log.alarms.contains { $0.index > index }
      || log.authChanges.contains { $0.index > index && $0.index < nextWrite }
  }
}
