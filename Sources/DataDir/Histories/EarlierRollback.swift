internal import DataDirCheck

/// Detects a backup that may have diverged from a member after the member was rolled back.
///
/// A member that is started on an earlier copy of its files gives the same indexes and revisions to
/// other writes. Every start begins a term, so the two branches can part only where a term begins:
///
///     WAL       term 2: a  b     term 3: c  d
///     backup            a  b             x  y  z      no row of term 3, so it may have forked
struct EarlierRollback {
  private let member: SourceReader

  init(_ member: SourceReader) { self.member = member }

  /// Returns whether a source is ahead of this WAL, but has no write from the WAL's last term.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  func mayHaveLeft(_ source: SourceReader) throws -> Bool {
    let (own, theirs) = (try member.log(), try source.log())
    // Raft keeps the other members on one branch.
    guard theirs.entries.isEmpty || theirs.metadata == own.metadata, let last = own.writes.last,
      source.consistentIndex ?? 0 > own.runs.last?.upperBound ?? .max,
      let start = own.entries.first(where: { $0.term == own.term(at: last.index) })?.index
    else { return false }
    let earlier = Set(own.writes.lazy.filter { $0.index < start }.map(\.content))
    let written = Set(own.writes.lazy.filter { $0.index >= start }.map(\.content))
    let theirRows = try source.rows()
    let found = written.intersection(theirRows.rows.lazy.filter(\.isReached).map(\.content))
    // A repeated value, or the tombstone of a key, may be of either branch.
    let telling = written.filter { !earlier.contains($0) && $0 != WrittenContent(keyHash: $0.key) }
    guard found != written, found.isDisjoint(with: telling) else { return false }
    // If the WAL is truncated, a later row that both databases have also rules out a fork.
    return try !member.rows().rows.drop { !telling.contains($0.content) }.contains { row in
      row.isIntact && !row.isTombstone
        && theirRows.copies(at: row.revision).contains { $0.sum.isEqual(to: row.sum) }
    }
  }

  /// Returns the last revision of the source's first run of rows that match this WAL.
  ///
  /// Later matches may be values that the other branch has written again.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  func endOfLoggedRows(in source: SourceReader) throws -> Int64? {
    let written = ContentTable(try member.log().writes[...])
    let puts = RowList(try source.rows().rows).keeping { $0.isReached && !$0.isTombstone }
    return puts.drop { !written.contains($0.content) }.prefix { written.contains($0.content) }
      .last?.sum.main
  }
}
