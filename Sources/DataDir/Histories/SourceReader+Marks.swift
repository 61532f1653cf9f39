internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// What the small buckets, and the rows as a whole, say about a source.
extension SourceReader {
  /// Whether `verify` has found an error in its pages or rows.
  package var isDamaged: Bool { damage.isDamaged }

  /// Returns whether its tree is whole and has no error, also if it was not verified.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func isSound() throws -> Bool {
    guard try !isDamaged && rows().shown == [HashedRows.start...HashedRows.end] else {
      return false
    }
    guard damage.isUnknown else { return true }
    var last = Revision(main: max(compactRevision, 1), sub: .max)
    return try rows().rows.allSatisfy { row in
      defer { last = max(last, row.revision) }
      return row.revision <= last || RowSpan.lastMissing(between: last, row.revision) == 0
    }
  }

  /// Returns whether it has no row and no request that could be compared with another source.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func isBlank() throws -> Bool {
    try !rows().rows.contains(where: \.isIntact) && !log().entries.contains(where: \.isUnique)
  }

  /// Returns the last row of its tree that is no tombstone.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func lastPut() throws -> HashedRow? {
    try rows().rows.last { $0.isReached && !$0.isTombstone }
  }

  /// Whether its bytes are proven by the SHA-256 of a backup.
  package var isSealed: Bool { layout.kind == .backup && report?.verdict != .errors }

  /// Index of the last entry that the database has applied; nil if it does not say so.
  package var consistentIndex: UInt64? {
    damage.skippedRestore ?? integer(.consistentIndex).flatMap { $0 > 0 ? $0 : nil }
  }

  /// Whether no page of a damaged database is a root, so that only its rows can be read.
  private var isRootless: Bool { damage.isRootLost && meta.isEmpty }

  /// Returns whether lost writes may have exposed a root page from before a restore.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func isRootSuspect() throws -> Bool {
    let start = report?.parts?.wal?.restorePoint
    guard damage.isMixed, let index = consistentIndex, index != start,
      // The backup may itself be from after an earlier restore.
      !RootMarks(index: index, compactRevision: compactRevision).isAfterRestore
        || damage.isRootLost && index > damage.trustedIndexMax
    else { return false }
    let puts = try log().writes.lazy.filter { $0.kind == .put }
    let indexes = Dictionary(puts.map { ($0.content, $0.index) }) { $1 }
    let made = try rows().rows.compactMap { row in
      indexes[row.content].map { (row: row, index: $0) }
    }
    // Only a restore leaves more revisions than entries.
    guard start != nil || made.contains(where: { $0.row.sum.main - 1 > $0.index }) else {
      return false
    }
    // The tree of a root ends with a row of an entry that it has applied.
    return made.last { $0.row.isReached }?.index ?? .max > index
  }

  /// Term of that entry; nil up to 3.4, which never updates the term 1 of a later release's restore.
  package var term: UInt64? {
    damage.skippedRestore == nil ? integer(.term).flatMap { $0 > 1 ? $0 : nil } : nil
  }

  /// The revision of the last compaction that was begun; 0 for none.
  package var compactRevision: Int64 { max(mark(.scheduledCompactRev), finishedCompactRevision) }

  /// The revision of the last compaction that was finished; 0 for none.
  package var finishedCompactRevision: Int64 { mark(.finishedCompactRev) }

  private func mark(_ key: MetaKey) -> Int64 {
    min(Int64(clamping: integer(key) ?? 0), damage.compactRevisionMax)
  }

  /// Returns the current revision of the database; 1 without one.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func revision() throws -> Int64 {
    // In a sound tree, a row with a wrong value still has the right revision.
    let last = try rows().rows.last { [isRootless, isDamaged] row in
      row.isIntact ? row.isReached || isRootless : row.isRefuted && row.isReached && !isDamaged
    }
    return max(last?.sum.main ?? 1, compactRevision)
  }

  /// Returns the highest revision of an intact row on any page, free ones too; 1 without a row.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func lastRowRevision() throws -> Int64 {
    // A tombstone has no `mod_revision` that could confirm its revision, so it is skipped.
    try rows().rows.last { $0.isIntact && !$0.isTombstone }?.sum.main ?? 1
  }

  /// Returns whether it has writes after a state, if it is of the same history.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func isLater(thanEntry index: UInt64, revision: Int64) throws -> Bool {
    let (logged, own) = (try log().runs.last?.upperBound ?? 0, try self.revision())
    guard max(logged, consistentIndex ?? 0) > index else { return false }
    return try logged == 0 && isSound() ? own > revision : own != revision || hasPendingWrites()
  }

  /// Returns whether the revision has jumped since a source, as with `--bump-revision`.
  ///
  /// A damaged database may have lost its consistent index, so that ordinary writes look like a
  /// jump. With `needsProof`, it counts only if it is more than 100 million revisions ahead.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func isBumped(since source: SourceReader, needsProof: Bool = false) throws -> Bool {
    // The revision of a database from before a restore or a repair says nothing of the WAL beside it.
    guard source.damage.skippedRestore == nil,
      try source.consistentIndex ?? .max >= source.log().repairIndex ?? 0
    else { return false }
    let last = try rows().rows.reversed().lazy.filter(\.isIntact).prefix(2).map(\.sum.main)
    // One high revision may be a flipped bit.
    guard let revision = (last + [compactRevision]).sorted().dropLast().last, revision > 0,
      try source.rows().rows.contains(where: \.isIntact)
    else { return false }
    // An entry makes at most one revision; a damaged source may have lost many of its own.
    let margin =
      try source.isSound() && (!needsProof || isSound() && lastIndex() > 0) ? 0 : Int64(100_000_000)
    return try revision - source.revision() > max(Int64(clamping: lastIndex()), margin)
  }

  /// Returns the highest index that the WAL or the database has.
  ///
  /// - Throws: `FileError` if the WAL cannot be read.
  package func lastIndex() throws -> UInt64 {
    max(try log().runs.last?.upperBound ?? 0, consistentIndex ?? 0)
  }

  /// Returns whether the WAL has writes that the database has not applied.
  ///
  /// - Throws: `FileError` if the WAL cannot be read.
  func hasPendingWrites() throws -> Bool {
    try log().writes.last?.index ?? 0 > consistentIndex ?? .max
  }

  /// Returns whether the database has an alarm or auth, so that any write may have been refused.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func mayRefuse() throws -> Bool {
    try !pairs(of: .alarm).pairs.isEmpty
      || pairs(of: .auth).pairs[Array(AuthKey.authEnabled.rawValue.utf8)] == [1]
  }

  /// Returns the ids of the present and the removed members that database and log name, as text.
  func memberIDs() throws -> Set<[UInt8]> {
    let parts = report?.parts
    // The rest of a damaged WAL may name only some of them.
    guard try parts?.wal?.isWhole == true || !pairs(of: .members).pairs.isEmpty else { return [] }
    let removed = parts?.membership(at: parts?.wal?.lastValidIndex ?? 0).removed ?? []
    let logged =
      (parts?.members ?? []).map(\.id) + removed + [try log().metadata?.nodeID].compactMap { $0 }
    return Set(try pairs(of: .members).pairs.keys).union(try pairs(of: .membersRemoved).pairs.keys)
      .union(logged.map { Array(hexadecimal($0).utf8) })
  }

  private func integer(_ key: MetaKey) -> UInt64? {
    meta[Array(key.rawValue.utf8)].map { $0.rawSpan.bigEndian(at: 0) }
  }
}

extension SourceReader {
  /// Returns the row of each key that exists at a revision, by the hash of the key.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func liveRows(at revision: Int64) throws -> NewestRows {
    NewestRows(liveIn: RowList(try rows().rows)) { $0.isReached && $0.sum.main <= revision }
  }
}
