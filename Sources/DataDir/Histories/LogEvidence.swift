internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages

/// Compares a WAL with another one, or with the rows of a database, for a ``SourceRelation``.
package enum LogEvidence {
  typealias Outcome = SourceRelation.Outcome
  typealias Evidence = SourceRelation.Evidence

  /// Whether a raft index means the same entry in both sources.
  static func shareLog(_ one: SourceReader, _ other: SourceReader, by evidence: Evidence?) throws
    -> Bool
  {
    if case .sameEntry = evidence { return true }
    if try one.isBumped(since: other) || other.isBumped(since: one) { return false }
    guard let evidence else { return try mayShareLog(one, other) }
    // A restored database also has the rows that the WAL from before the restore has made.
    guard evidence == .loggedRows, try !one.log().entries.isEmpty && !other.log().entries.isEmpty
    else { return true }
    return try [(one, other), (other, one)].allSatisfy {
      try !$0.isSound() || canContinue($0, in: $1)
    }
  }

  /// Whether the indexes of two databases with the same rows can be those of one log.
  private static func mayShareLog(_ one: SourceReader, _ other: SourceReader) throws -> Bool {
    guard let first = one.consistentIndex, let second = other.consistentIndex else { return false }
    let revisions = (try one.revision(), try other.revision())
    let isComparable = try one.isSound() && other.isSound() && revisions.0 != revisions.1
    if isComparable, first != second, (first < second) != (revisions.0 < revisions.1) {
      return false
    }
    // The compact revision never falls.
    let (earlier, later) = first < second ? (one, other) : (other, one)
    if isComparable, later.compactRevision < earlier.compactRevision { return false }
    // Only a restore leaves more revisions than entries, and no log tells when it was.
    if try one.isSound() && one.log().entries.isEmpty || revisions.0 == revisions.1,
      try other.isSound(),
      first < revisions.0 - 1, second >= revisions.1 - 1
    {
      return false
    }
    // Without a row of a restored log, a database may be of the cluster before the restore.
    return try [(one, other), (other, one)].allSatisfy { source, database in
      let (log, index) = (try source.log(), database.consistentIndex ?? 0)
      guard log.restoreIndex != nil else { return try fitsWrites(database, of: source) }
      guard let term = database.term, term > 1, log.committedTerm(at: index) == term else {
        return false
      }
      return !log.writes.contains { $0.index <= index }
        && !log.authChanges.contains { $0.index <= index }
    }
  }

  /// Whether the index of a database fits the log of a source, although no entry has made its rows.
  ///
  /// The first entries of a log may be purged, so that nothing shows the restore which began it.
  private static func fitsWrites(_ database: SourceReader, of source: SourceReader) throws -> Bool {
    let (log, index) = (try source.log(), database.consistentIndex ?? 0)
    guard try database.isSound() else { return true }
    return try !log.writes.contains { $0.index <= index && $0.kind == .put }
      && canContinue(database, in: source)
  }

  /// Whether the entries of a source, applied to a database, can give the rows of that source.
  private static func canContinue(_ database: SourceReader, in source: SourceReader) throws -> Bool
  {
    let (log, index) = (try source.log(), database.consistentIndex ?? 0)
    guard let run = log.runs.first(where: { index < $0.upperBound && $0.lowerBound <= index + 1 })
    else { return true }
    let writes = log.writes.filter { $0.index > index && $0.index <= run.upperBound }
    let (puts, revision) = (ContentTable(writes[...]), try database.revision())
    let made = try source.rows().rows.lazy.filter { !$0.isTombstone && puts.contains($0.content) }
    let pending = PendingWrites(writes, after: revision, rows: [])
    return made.allSatisfy { $0.sum.main <= revision || pending.canMake($0, isExact: true) }
  }

  /// Returns the first index at which two logs conflict, also before or behind damage.
  ///
  /// - Throws: `FileError` if a log cannot be read.
  package static func conflictingIndex(_ one: SourceReader, _ other: SourceReader) throws -> UInt64?
  {
    if case .otherEntry(let index) = try compareLogs(one, other).conflict { return index }
    return firstCommitOfLaterTerm(one, other)
  }

  /// Returns the first index of one WAL with a higher term than a later commit of the other.
  ///
  /// Terms never decrease along a log, so this proves a fork even if the WALs do not overlap.
  ///
  /// A kill can lose the last commit index. So an uncommitted entry also counts, if the other member
  /// has never seen its term: the leader of that term must have had all committed entries.
  ///
  /// > Source: Raft, section 5.4.3, Leader Completeness.
  static func firstCommitOfLaterTerm(_ one: SourceReader, _ other: SourceReader) -> UInt64? {
    let both = [one, other].compactMap { $0.report?.parts?.wal }.filter(\.isWhole)
    guard both.count == 2 else { return nil }
    return zip(both, both.reversed()).flatMap { own, theirs in
      guard let last = theirs.commits.max(by: { $0.index < $1.index }) else { return [UInt64]() }
      let term = max(theirs.hardState?.term ?? .max, last.term)
      return own.commits.filter { $0.index <= last.index && $0.term > last.term }.map(\.index)
        + own.termRuns.filter { $0.firstIndex <= last.index && $0.term > term }.map(\.firstIndex)
    }.min()
  }

  /// Compares two logs by the rules of raft: a term has one entry at an index, and so has a commit.
  ///
  /// > Source: Raft, section 5.3, Log Matching.
  static func compareLogs(_ one: SourceReader, _ other: SourceReader) throws -> Outcome {
    let (left, right) = (try one.log(), try other.log())
    var (outcome, rest) = (Outcome(), right.entries[...])
    for entry in left.entries {
      rest = rest.drop { $0.index < entry.index }
      guard let match = rest.first else { break }
      guard match.index == entry.index else { continue }
      if match.term == entry.term, match.hash == entry.hash {
        if entry.isUnique { outcome.shared = .sameEntry(entry.index) }
      } else if match.term == entry.term
        || left.committedTerm(at: entry.index) != nil && right.committedTerm(at: entry.index) != nil
      {
        outcome.conflict = .otherEntry(entry.index)
        break
      }
    }
    return outcome
  }

  /// Compares the rows of a database with the entries that it says it has applied.
  static func fit(_ database: SourceReader, into source: SourceReader) throws -> Outcome {
    let outcome = try compare(database, withEntriesOf: source)
    return try outcome.conflict != nil && SourceRelation.mayBeOrigin(source, database)
      ? Outcome() : outcome
  }

  private static func compare(_ database: SourceReader, withEntriesOf source: SourceReader) throws
    -> Outcome
  {
    let log = try source.log()
    guard let applied = database.consistentIndex, !log.entries.isEmpty, !log.isUnused else {
      return Outcome()
    }
    // The backup that was copied over the database of the source is known to be from before its WAL.
    if source.damage.skippedRestore != nil,
      applied == source.report?.parts?.backend?.consistentIndex,
      database.report?.facts.hashKV == source.report?.facts.hashKV
    {
      return Outcome()
    }
    var outcome = Outcome()
    let writes = log.writes.prefix { $0.index <= applied }
    let rows = RowList(try database.rows().rows).keeping(\.isReached)
    let made = LoggedRows(rows, log, applied: applied, compacted: database.compactRevision)
    let lastLogged = try made.isEvidence || !database.isSound() ? made.lastLoggedRow : nil
    outcome.revision = lastLogged.map { rows[$0].sum.main }
    if outcome.revision != nil { outcome.shared = .loggedRows }
    if let term = database.term {
      outcome.conflict = log.firstCommitted(against: term, at: applied).map(Evidence.otherEntry)
    }
    guard outcome.conflict == nil, try database.isSound() else { return outcome }
    // A later leader may have overwritten the entries that are not known to be committed.
    let isOverwritten = database.term ?? 0 > log.term(at: applied) ?? .max
    let run = log.runs.first { $0.contains(applied) && !isOverwritten }
    var puts: Set<WrittenContent> = []
    for write in writes where write.kind == .put && puts.count < 8 { puts.insert(write.content) }
    var isWrong =
      made.lastLoggedRow == nil && puts.count == 8 && (run != nil || database.compactRevision == 0)
    // The rows after one that the log has made must be of the log, too.
    if let run, let last = made.lastLoggedRow,
      writes.contains(where: { run.contains($0.index) && $0.content == rows[last].content })
    {
      // The last row of another branch may repeat a value.
      isWrong = made.hasUnloggedTail || made.unloggedCount >= 4
    }
    // Later entries may have ended an alarm or auth, so only a database within the WAL shows them.
    if try run != nil && !log.mayRefuse && !database.mayRefuse() {
      isWrong = isWrong || made.missingCount > 0
    }
    if isWrong { outcome.conflict = .unloggedRows }
    return outcome
  }

}
