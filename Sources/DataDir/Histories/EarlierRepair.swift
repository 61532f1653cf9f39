internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import SchemaFormat

/// Detects sources that are older than a previous repair of the member.
///
/// A repair that loses writes begins a new history with the same ids, indexes and older rows. The
/// files that it has set aside, and the backups from before it, still have what it has given up.
package struct EarlierRepair {
  private let member: SourceReader

  /// Prepares to look at a source.
  package init(_ member: SourceReader) { self.member = member }

  /// Returns whether a source may have rows that the repair which began this WAL has lost.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func mayHaveGivenUp(rowsOf source: SourceReader) throws -> Bool {
    guard let start = try member.log().repairIndex else { return false }
    let theirs = try source.log()
    let isOldWAL =
      try theirs.metadata == member.log().metadata && theirs.runs.first?.lowerBound ?? .max <= start
    guard try isOldWAL || source.lastIndex() <= start else {
      // A source that ends in the copied entries is older than the repair, too. Its compact
      // revision cannot show whether the repair left gaps, so assume that it did.
      return try source.lastIndex() <= member.log().lastCopiedIndex ?? 0
        && (member.meta.isEmpty || member.compactRevision > 0)
    }
    if try wasRepaired(keeping: source) { return false }
    // The database is lost and the WAL starts at this source, so use it. Its keys are doubtful.
    if try member.meta.isEmpty && source.consistentIndex == start && source.isSound() {
      return false
    }
    // A repair that leaves gaps compacts at its last revision. A damaged database that has applied
    // none of the later writes may be the one from before the repair, which does not show that.
    let mayBeOld =
      try member.isDamaged && member.consistentIndex ?? 0 <= start
      && member.log().writes.last?.index ?? 0 > max(start, member.log().lastCopiedIndex ?? 0)
    return try member.meta.isEmpty || mayBeOld || member.compactRevision > source.compactRevision
      || member.compactRevision >= source.revision()
  }

  /// Returns whether the repair that began this WAL has kept the database of a source as it is.
  ///
  /// A repair does so with the sound database of a damaged member.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func wasRepaired(keeping source: SourceReader) throws -> Bool {
    try source.consistentIndex == member.log().repairIndex && source.layout.kind == .dataDir
      && source.report?.verdict == .errors && source.isSound()
  }

}
