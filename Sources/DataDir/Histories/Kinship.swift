internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import SchemaFormat

/// What two sources have in common, by their witnesses.
///
/// Equal ids prove nothing: etcd derives them from names and URLs, so a cluster that is wiped,
/// restored or forced has them again. A witness is the same entry at one index, the same row at
/// one revision, or a row with the content of a put.
package struct Kinship: Equatable, Sendable {
  /// How two sources are related.
  package enum Kind: String, Sendable {
    /// One is an earlier state of the other, or both are the same.
    case same
    /// They had one history, and went on differently.
    case forked
    /// They differ, and have no witness in common.
    case unrelated
    /// They have nothing to compare.
    case untold
  }

  /// What decides it.
  package enum Witness: Equatable, Sendable {
    /// Both have the same entry or row, or the rows of one have the puts of the other.
    case sameEntry(UInt64), sameRow(Int64), loggedRows
    /// The transactions of a restored log expect the rows and the revision of the other.
    case expectedRows
    /// They have different entries or rows, or the rows of one are not what the other writes.
    case otherEntry(UInt64), otherRow(Int64), unloggedRows
    /// They share no row, and have one that differs no more than it would by damage.
    case similarRow(Int64)
    /// Keys have another `create_revision` in each.
    case otherCreations
    /// Their logs have different cluster ids, or they have no member in common.
    case otherCluster
    /// One has a row of the database that is set aside, at this revision.
    case rejectedRow(Int64)
    /// There is none.
    case none
  }

  /// How they are related.
  package private(set) var kind = Kind.untold
  /// What decides it.
  package private(set) var witness = Witness.none
  /// The last revision at which both have the same row, before any fork; nil for none.
  package private(set) var sharedRevision: Int64?
  /// The last revision at which their rows are the same, or differ as by damage; nil after a fork.
  private(set) var comparedRevision: Int64?
  /// The last revision whose difference looks like corruption; nil for none, or after a fork.
  package private(set) var differingRevision: Int64?
  /// Whether an index means the same entry in both; a restore begins a new log.
  package private(set) var sharesLog = false
  /// Whether rows of one match puts of the other, but perhaps only repeated or early ones.
  private(set) var hasWeakMatch = false

  /// Whether the two sources have diverged or are unrelated.
  package var isConflict: Bool { kind == .forked || kind == .unrelated }

  /// Describes a source with the last row of a database that is set aside.
  init(copyOfRejectedAt revision: Int64) { (kind, witness) = (.unrelated, .rejectedRow(revision)) }

  /// Compares two sources.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in their rows and entries
  package init(_ one: Witnesses, _ other: Witnesses) throws {
    self = try one.relations.relation(to: other.relations) { try Kinship(comparing: one, other) }
  }

  private init(comparing one: Witnesses, _ other: Witnesses) throws {
    var (logs, rows) = (try Self.compareLogs(one, other), Outcome())
    // After a restore with a bump, the index and the term of an older database are of another log.
    if logs.isSilent, try !one.isBumped(since: other) && !other.isBumped(since: one) {
      logs = try Self.fit(other, into: one)
      hasWeakMatch = logs.hasWeakMatch
      if logs.isSilent { logs = try Self.fit(one, into: other) }
    }
    // Such a database is a fault of its own directory, and says nothing of that of the log.
    let isRefuted = one.damage.contradictsLog || other.damage.contradictsLog
    let isRenumbered = one.damage.lacksRestoredData || other.damage.lacksRestoredData
    if !isRefuted || logs.isSilent && !isRenumbered { rows = try Self.compareRows(one, other) }
    (sharedRevision, comparedRevision) = (rows.revision, rows.comparedRevision)
    differingRevision = rows.similarRevision
    let isForeign = try Self.haveOtherIDs(one, other)
    let isShared = logs.shared != nil && logs.conflict != .unloggedRows || rows.shared != nil
    if let conflict = rows.conflict ?? logs.conflict {
      (kind, witness) = (isShared ? .forked : .unrelated, conflict)
      // A restore begins a new log, and the rows go on from those of its backup.
      if rows.conflict == nil, rows.shared != nil, try Self.isOrigin(one, other) { kind = .same }
    } else if isForeign, rows.shared == nil {
      (kind, witness) = (.unrelated, .otherCluster)
    } else if let shared = logs.shared ?? rows.shared {
      (kind, witness) = (.same, shared)
      sharedRevision = [rows.revision, logs.revision].compactMap { $0 }.max()
      sharesLog = try !isForeign && Self.shareLog(one, other, by: logs.shared)
    }
    let hasSameEntry = if case .sameEntry = witness { true } else { false }
    for (member, backup) in [(one, other), (other, one)]
    where try sharesLog && !hasSameEntry && member.mayHaveLeft(backup) {
      (sharesLog, hasWeakMatch) = (false, true)
      sharedRevision = [rows.revision, try member.endOfLoggedRows(in: backup)].compactMap { $0 }
        .max()
    }
    if !sharesLog, rows.conflict == nil {
      try noteRestore(of: one, from: other)
      try noteRestore(of: other, from: one)
    }
    if kind == .same, !hasSameEntry, !isRefuted, let shared = sharedRevision,
      let revision = try Self.firstUndoneWrite(one, other, after: shared)
    {
      (kind, witness, comparedRevision, sharesLog) = (.forked, .otherRow(revision), nil, false)
    }
    if kind == .same, hasSameEntry, try Self.haveOtherBeginnings(one, other) {
      let first = min(rows.revision ?? 1, .max - 1) + 1
      (kind, witness, comparedRevision, sharesLog) = (.forked, .otherRow(first), nil, false)
    }
    if sharesLog, let index = Self.firstCommitOfLaterTerm(one, other) {
      (kind, witness, comparedRevision, sharesLog) = (.forked, .otherEntry(index), nil, false)
    }
    if kind == .untold, try Self.haveOtherCreations(one, other) {
      (kind, witness) = (.unrelated, .otherCreations)
    }
    if kind == .untold, let revision = rows.similarRevision { witness = .similarRow(revision) }
  }

  /// Corrects the verdict on a database from before a restore, whose index is of another log.
  private mutating func noteRestore(of member: Witnesses, from database: Witnesses) throws {
    guard try database.log().entries.isEmpty, let fit = try OriginFit(database, under: member)
    else { return }
    if fit.isProven, database.consistentIndex != nil {
      (kind, witness, sharedRevision) = (.same, .expectedRows, try database.revision())
    } else if kind == .unrelated, witness != .otherCluster,
      try member.revisionAtRestore()?.lowerBound ?? 0 >= database.revision()
    {
      (kind, witness) = (.untold, .none)
    }
  }

  /// The last thing that two parts have in common, and the first in which they differ.
  struct Outcome {
    var shared: Witness?
    var conflict: Witness?
    /// The last revision that a witness shows both to have.
    var revision: Int64?
    var comparedRevision: Int64?
    var similarRevision: Int64?
    var hasWeakMatch = false

    var isSilent: Bool { shared == nil && conflict == nil }
  }

  private static func haveOtherIDs(_ one: Witnesses, _ other: Witnesses) throws -> Bool {
    let clusters = try [one, other].compactMap { try $0.log().metadata?.clusterID }.filter {
      $0 != 0
    }
    if clusters.count == 2 { return clusters[0] != clusters[1] }
    let members = (try one.memberIDs(), try other.memberIDs())
    return !members.0.isEmpty && !members.1.isEmpty && members.0.isDisjoint(with: members.1)
  }

  /// Whether one of two sources ends before the restore with which the log of the other begins.
  private static func isOrigin(_ one: Witnesses, _ other: Witnesses) throws -> Bool {
    try one.revisionAtRestore()?.upperBound ?? 0 >= other.revision()
      || other.revisionAtRestore()?.upperBound ?? 0 >= one.revision()
  }

  /// Whether a raft index means the same entry in both sources.
  private static func shareLog(_ one: Witnesses, _ other: Witnesses, by witness: Witness?) throws
    -> Bool
  {
    if case .sameEntry = witness { return true }
    if try one.isBumped(since: other) || other.isBumped(since: one) { return false }
    guard let witness else { return try mayShareLog(one, other) }
    // A restored database also has the rows that the WAL from before the restore has made.
    guard witness == .loggedRows, try !one.log().entries.isEmpty && !other.log().entries.isEmpty
    else { return true }
    return try [(one, other), (other, one)].allSatisfy {
      try !$0.isSound() || canContinue($0, in: $1)
    }
  }

  /// Whether the indexes of two databases with the same rows can be those of one log.
  private static func mayShareLog(_ one: Witnesses, _ other: Witnesses) throws -> Bool {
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
  private static func fitsWrites(_ database: Witnesses, of source: Witnesses) throws -> Bool {
    let (log, index) = (try source.log(), database.consistentIndex ?? 0)
    guard try database.isSound() else { return true }
    return try !log.writes.contains { $0.index <= index && $0.kind == .put }
      && canContinue(database, in: source)
  }

  /// Whether the entries of a source, applied to a database, can give the rows of that source.
  private static func canContinue(_ database: Witnesses, in source: Witnesses) throws -> Bool {
    let (log, index) = (try source.log(), database.consistentIndex ?? 0)
    guard let run = log.runs.first(where: { index < $0.upperBound && $0.lowerBound <= index + 1 })
    else { return true }
    let writes = log.writes.filter { $0.index > index && $0.index <= run.upperBound }
    let (puts, revision) = (Set(writes.lazy.map(\.content)), try database.revision())
    let made = try source.rows().rows.filter { !$0.isTombstone && puts.contains($0.content) }
    let pending = PendingWrites(writes, after: revision, rows: [])
    return made.allSatisfy { $0.sum.main <= revision || pending.canMake($0, isExact: true) }
  }

  // MARK: - Entries

  /// Returns the first index at which two logs conflict, also before or behind damage.
  ///
  /// - Throws: `FileError` if a log cannot be read.
  package static func conflictingIndex(_ one: Witnesses, _ other: Witnesses) throws -> UInt64? {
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
  private static func firstCommitOfLaterTerm(_ one: Witnesses, _ other: Witnesses) -> UInt64? {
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
  static func compareLogs(_ one: Witnesses, _ other: Witnesses) throws -> Outcome {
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
  private static func fit(_ database: Witnesses, into source: Witnesses) throws -> Outcome {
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
    let rows = try database.rows().rows.filter(\.isReached)
    let made = LoggedRows(rows, log, applied: applied, compacted: database.compactRevision)
    let isContinued = try log.runs.last?.contains(applied &+ 1) == true && database.isSound()
    let lastLogged = try made.isWitness || !database.isSound() ? made.lastPosition : nil
    outcome.revision =
      lastLogged.map { rows[$0].sum.main }
      ?? lastExpected(of: rows, log.writes.dropFirst(writes.count), follow: isContinued)
    outcome.hasWeakMatch = outcome.revision == nil && made.lastPosition != nil
    if outcome.revision != nil { outcome.shared = .loggedRows }
    if let term = database.term {
      outcome.conflict = log.firstCommitted(against: term, at: applied).map(Witness.otherEntry)
    }
    guard outcome.conflict == nil, try database.isSound() else { return outcome }
    // A later leader may have overwritten the entries that are not known to be committed.
    let isOverwritten = database.term ?? 0 > log.term(at: applied) ?? .max
    let run = log.runs.first { $0.contains(applied) && !isOverwritten }
    let putCount = Set(writes.lazy.filter { $0.kind == .put }.map(\.content)).count
    var isWrong =
      made.lastPosition == nil && putCount >= 8 && (run != nil || database.compactRevision == 0)
    // The rows after one that the log has made must be of the log, too.
    if let run, let last = made.lastPosition,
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

  /// Returns the last of some rows, if later transactions compare many keys with their revisions.
  ///
  /// With `follow`, no entry is missing between the rows and the writes. The first write to a key
  /// then counts as a mismatch also if it expects a revision after the last row.
  private static func lastExpected(
    of rows: [HashedRow],
    _ writes: ArraySlice<HashedWrite>,
    follow: Bool
  ) -> Int64? {
    let last = follow ? .max : rows.last?.sum.main ?? 1
    var newest = Dictionary(rows.lazy.map { ($0.content.key, $0.sum.main) }) { $1 }
    var (matches, otherCount) = ([Int64](), 0)
    for write in writes {
      // No key has revision 1, so such a transaction fails on any database.
      guard write.expectedRevision != 1, let own = newest.removeValue(forKey: write.content.key),
        let expected = write.expectedRevision, expected > 0, expected <= last
      else { continue }
      if own == expected { matches.append(own) } else { otherCount += 1 }
    }
    // A twin cluster may have written a few keys at the same revisions.
    return matches.count >= 16 && matches.count > 8 * otherCount ? matches.max() : nil
  }
}

extension Kinship.Witness {
  /// Whether it is a difference between entries, which their checksums prove to be no damage.
  var isOfEntries: Bool { if case .otherEntry = self { true } else { false } }

  /// The witness as a clause.
  package var text: String {
    switch self {
    case .sameEntry(let index): "both have the same entry \(index)"
    case .sameRow(let revision): "both have the same row at revision \(revision)"
    case .loggedRows: "the rows of one have what the WAL of the other writes"
    case .expectedRows: "the WAL of one goes on from the rows of the other"
    case .otherEntry(let index): "they have different entries at index \(index)"
    case .otherRow(let revision): "they have different rows at revision \(revision)"
    case .unloggedRows: "the rows of one are not what the WAL of the other writes"
    case .similarRow(let revision):
      "they share no row, and differ at revision \(revision) as they would by damage"
    case .otherCreations: "they have created keys at different revisions"
    case .otherCluster: "they are of different clusters"
    case .rejectedRow(let revision): "it has revision \(revision) of the database that is not kept"
    case .none: "they have no row and no entry to compare"
    }
  }
}
