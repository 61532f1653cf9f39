internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import SchemaFormat

/// Detects sources that are older than a previous repair of the member.
///
/// A repair that loses writes begins a new history with the same ids, indexes and older rows. The
/// files that it has set aside, and the backups from before it, still have what it has given up.
extension Witnesses {
  /// Returns whether a source may have rows that the repair which began this WAL has lost.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func mayHaveGivenUp(rowsOf source: Witnesses) throws -> Bool {
    guard let start = try log().repairIndex else { return false }
    let theirs = try source.log()
    let isOldWAL =
      try theirs.metadata == log().metadata && theirs.runs.first?.lowerBound ?? .max <= start
    guard try isOldWAL || source.lastIndex() <= start else {
      // A source that ends in the copied entries is older than the repair, too. Its compact
      // revision cannot show whether the repair left gaps, so assume that it did.
      return try source.lastIndex() <= log().lastCopiedIndex ?? 0
        && (meta.isEmpty || compactRevision > 0)
    }
    if try wasRepaired(keeping: source) { return false }
    // The database is lost and the WAL starts at this source, so use it. Its keys are doubtful.
    if try meta.isEmpty && source.consistentIndex == start && source.isSound() { return false }
    // A repair that leaves gaps compacts at its last revision. A damaged database that has applied
    // none of the later writes may be the one from before the repair, which does not show that.
    let mayBeOld =
      try isDamaged && consistentIndex ?? 0 <= start
      && log().writes.last?.index ?? 0 > max(start, log().lastCopiedIndex ?? 0)
    return try meta.isEmpty || mayBeOld || compactRevision > source.compactRevision
      || compactRevision >= source.revision()
  }

  /// Returns whether the repair that began this WAL has kept the database of a source as it is.
  ///
  /// A repair does so with the sound database of a damaged member.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func wasRepaired(keeping source: Witnesses) throws -> Bool {
    try source.consistentIndex == log().repairIndex && source.layout.kind == .dataDir
      && source.report?.verdict == .errors && source.isSound()
  }

  /// Returns the source's revisions that are missing from undamaged, compacted parts of this tree.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  func revisions(missingOf source: Witnesses) throws -> Set<Revision> {
    // After lost writes, a tree can look whole without some of its rows.
    guard !damage.hasOldLeaf, !damage.hidesEnds else { return [] }
    let own = try rows()
    let shown = try source.rows().rows.map(\.revision).filter { revision in
      let place = own.shown.partitioningIndex { $0.upperBound >= revision }
      return revision.main <= compactRevision
        && own.shown[place...].first?.contains(revision) == true
    }
    return Set(shown).subtracting(own.rows.lazy.map(\.revision))
  }

  /// Returns whether the revision has jumped since a source, as with `--bump-revision`.
  ///
  /// A damaged database may have lost its consistent index, so that ordinary writes look like a
  /// jump. With `needsProof`, it counts only if it is more than 100 million revisions ahead.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func isBumped(since source: Witnesses, needsProof: Bool = false) throws -> Bool {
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
  func lastIndex() throws -> UInt64 {
    max(try log().runs.last?.upperBound ?? 0, consistentIndex ?? 0)
  }
}
