internal import ByteCoding
internal import DataDirCheck
internal import Findings
internal import SchemaFormat

/// The rows of a database, set against the entries of its WAL.
struct ForeignRowSearch {
  private let member: SourceReader
  private let log: HashedLog
  /// The rows that count, with tombstones.
  private let rows: RowList
  /// The put rows that can be compared with the WAL, and whether each has a matching entry.
  private let puts: [(row: HashedRow, isLogged: Bool)]
  /// The rows that are tied to their entries.
  private let chain: [Ties.Tie]
  /// The same without the first ones, which may be older rows whose values were written again.
  private var ties: ArraySlice<Ties.Tie> { chain.dropFirst(countMin - 1) }
  /// Whether auth or an alarm may have refused any write.
  private let mayRefuse: Bool
  /// Whether the database has an alarm that no entry has raised.
  private let hasOldAlarm: Bool
  /// Whether the tree has all its rows and no stale page, and the WAL is not corrupt.
  private let isWhole: Bool

  /// Minimum number of mismatches; fewer may come from corruption or rejected requests.
  private let countMin = 4
  private var applied: UInt64 { member.consistentIndex ?? 0 }

  init(_ member: SourceReader) throws {
    let (log, all) = (try member.log(), try member.rows().rows)
    let contents = ContentTable(log.writes[...])
    let updated = Set(log.writes.lazy.filter { $0.kind == .update }.map(\.content.key))
    // Free pages of a restored database can hold rows that were written after its backup.
    let lastLogged = all.last { !$0.isTombstone && contents.contains($0.content) }?.sum.main ?? 0
    let isWhole = member.damage.hasWholeTree
    rows = RowList(all).keeping { row in
      row.isReached
        || row.isIntact && (contents.contains(row.content) || !isWhole && row.sum.main > lastLogged)
    }
    puts = rows.compactMap { row in
      guard !row.isTombstone, row.content.key != WrittenContent.emptyKey else { return nil }
      if contents.contains(row.content) { return (row, true) }
      // An overflow page has no header, so a lost write of one does not show.
      let mayDiffer = row.isTouched || row.overflows && !isWhole
      return mayDiffer || updated.contains(row.content.key) ? nil : (row, false)
    }
    // A row from after a truncated WAL can repeat a short value, at a revision that is out of reach.
    chain = Ties(rows, log.writes) { Int64(clamping: $0) }.all.filter { tie in
      !log.isFounding || log.runs.count > 1
        || tie.revision - 1 <= log.writes.partitioningIndex { $0.index > tie.entry }
    }
    // Entries that the WAL lacks may have turned auth on and off, which takes the user `root`.
    let hasRoot = try member.pairs(of: .authUsers).pairs[Array(AuthKey.rootName.utf8)] != nil
    mayRefuse =
      try log.mayRefuse || member.mayRefuse() || hasRoot && (!log.isFounding || log.runs.count > 1)
    hasOldAlarm =
      try log.alarms.isEmpty && log.runs.first?.lowerBound != 1
      && !member.pairs(of: .alarm).pairs.isEmpty
    // Corruption in the WAL can hide the entry that wrote a row, so one row proves nothing then.
    let isLogCorrupt = member.report?.parts?.wal?.tail.isCorrupt == true
    (self.member, self.log, self.isWhole) = (member, log, isWhole && !isLogCorrupt)
  }

  /// What the rows show without a replay.
  var overlap: LogOverlap { LogOverlap(hasSharedRow: firstShared != nil, endsInLog: endsInLog) }

  /// Whether the last rows are those of the last applied puts.
  private var endsInLog: Bool {
    guard let last = puts.last(where: { $0.row.isReached || !isWhole }), last.isLogged,
      !member.hasError(.indexTerm)
    else { return false }
    let writes = log.writes.prefix { $0.index <= member.consistentIndex ?? .max }
    guard let made = writes.last(where: { $0.content == last.row.content }) else { return false }
    // The other history may have repeated a value from before the fork.
    let stored = Set(puts.lazy.filter(\.isLogged).map(\.row.content))
    let firstIndexes = Dictionary(log.writes.lazy.map { ($0.content, $0.index) }) { first, _ in
      first
    }
    guard stored.allSatisfy({ firstIndexes[$0] ?? 0 <= made.index }) else { return false }
    return !isWhole || leastRevisionCount(after: made.index, through: applied) == 0
  }

  /// Returns the rows that no entry writes, among revisions of which the WAL has every entry.
  func rowsAtLoggedRevisions(_ replay: Divergence.Replay) -> [HashedRow] {
    guard let logged = loggedRevisions(replayed: replay.end) else { return [] }
    let later = puts.drop { $0.row.sum.main < logged.lowerBound }
    let found = later.filter { !$0.isLogged && logged.contains($0.row.sum.main) }.map(\.row)
    // Damage leaves the key or the value of a row, and does not hit several neighbors.
    let parts = Set(log.writes.lazy.flatMap { [$0.content.key, $0.content.value] })
    let strangers = found.filter { parts.isDisjoint(with: [$0.content.key, $0.content.value]) }
    var runCount = 0
    let isRun = later.contains { row, isLogged in
      runCount = isLogged || runCount == 0 && !logged.contains(row.sum.main) ? 0 : runCount + 1
      return runCount >= min(countMin, puts.count)
    }
    // Otherwise a single row may stand in the place of a refused put at the end of a truncated WAL.
    let isAlone =
      isWhole && !strangers.isEmpty
      && (isRun && !mayRefuse || strangers[0].revision == puts[0].row.revision)
    let isProven = isAlone || found.prefix(countMin).contains { isUnlikeItsEntries($0, replay) }
    guard strangers.count > 1 || isRun && found.count > 1 || isProven else { return [] }
    return puts.filter { !$0.isLogged && $0.row.revision >= found[0].revision }.map(\.row)
  }

  /// Whether a row of a whole tree has neither key nor value of any entry that can have made it.
  private func isUnlikeItsEntries(_ row: HashedRow, _ replay: Divergence.Replay) -> Bool {
    guard isWhole, row.isReached, !replay.hasSurplus, log.droppedByForce.isEmpty,
      log.runs.last?.contains(applied) == true,
      !log.writes.contains(where: { $0.content.value == row.content.value })
    else { return false }
    if replay.unmade.contains(row.revision) { return true }
    let first = ties.last { $0.revision < row.sum.main }?.entry ?? (log.isFounding ? 1 : 0)
    let last = chain.dropLast(countMin - 1).first { $0.revision > row.sum.main }?.entry ?? .max
    return first > 0 && log.runs.last?.contains(UInt64(first)) == true
      && !log.writes.contains {
        $0.content.key == row.content.key && $0.index >= first && $0.index <= last
      }
  }

  /// The first row that is proven to come from a WAL entry; nil for none.
  private var firstShared: Ties.Tie? { log.isFounding ? chain.first : ties.first }

  /// Returns the revisions whose entries lie in one part of the WAL without a gap.
  private func loggedRevisions(replayed: (index: UInt64, revision: Int64)?) -> ClosedRange<Int64>? {
    let first = log.isFounding ? (revision: 1, entry: 1) : ties.first
    // The applied entries have made the last rows of a whole tree, unless a forced start has dropped
    // some. A tree without any row of the WAL may be an old one that a lost write has left.
    if isWhole, log.droppedByForce.isEmpty,
      first != nil || endsInLog || member.hasError(.indexTerm),
      let last = rows.last?.sum.main, last < .max,
      let run = log.runs.first(where: { $0.contains(applied) }),
      run.lowerBound <= first?.entry ?? .max
    {
      // The margin allows for puts that a quota has refused before its alarm was logged.
      let count = leastRevisionCount(after: run.lowerBound &- 1, through: applied) - countMin / 2
      let next = max(last, member.compactRevision) &+ 1
      return min(first?.revision ?? .max, next &- Int64(max(count, 0))) ... .max
    }
    guard let first, let run = log.runs.first(where: { $0.contains(UInt64(first.entry)) }) else {
      return nil
    }
    var known = [ties.last { run.contains(UInt64($0.entry)) } ?? first].map {
      (index: UInt64($0.entry), revision: $0.revision)
    }
    if log.isFounding, let (index, revision) = replayed {
      let uncommitted = log.writes.count { $0.index <= index && !log.committed.contains($0.index) }
      known.append((index, revision - Int64(uncommitted)))
    }
    let reached =
      known.map {
        $0.revision &+ Int64(leastRevisionCount(after: $0.index, through: run.upperBound))
      }
      + comparisons(in: run).map(\.revision)
    return first.revision...reached.reduce(first.revision, max)
  }

  /// Returns how many revisions some committed entries have made at least.
  private func leastRevisionCount(after first: UInt64, through last: UInt64) -> Int {
    let certain = log.writes.filter { write in
      write.index > first && write.index <= last && mayCount(write)
        && write.isUnconditional
    }
    let count = Set(certain.map(\.index)).count
    return mayRefuse ? max(0, min(count, Set(certain.map(\.content.key)).count) - countMin) : count
  }

  /// Whether a write is a committed put that no known alarm has refused.
  private func mayCount(_ write: HashedWrite) -> Bool {
    write.kind == .put && log.committed.contains(write.index) && !log.hasAlarm(at: write.index)
      && !hasOldAlarm
  }

  /// Returns each key and `mod_revision` that a transaction in a range of entries has compared.
  ///
  /// A compare can fail, so its revision may be wrong. If the next write of the key expects a higher
  /// `mod_revision`, the earlier compare has most likely succeeded.
  private func comparisons(in run: ClosedRange<UInt64>) -> [(key: UInt64, revision: Int64)] {
    var expected: [UInt64: Int64] = [:]
    let first = log.writes.partitioningIndex { $0.index >= run.lowerBound }
    return log.writes[first...].prefix { $0.index <= run.upperBound }.compactMap { write in
      let (key, next) = (write.content.key, write.expectedRevision ?? 0)
      guard let last = expected.updateValue(next, forKey: key), last > 1, last < next else {
        return nil
      }
      return (key, last)
    }
  }

  /// Returns the rows that contradict the revisions with which transactions have compared keys.
  func rowsAtComparedRevisions() -> [HashedRow] {
    let newest = NewestRows(rows, where: \.isReached)
    let (compacted, last) = (member.compactRevision, rows.last?.sum.main ?? 0)
    var (found, matches) = ([Revision: HashedRow](), [Int64]())
    for (key, revision) in log.runs.flatMap(comparisons) where revision <= last {
      let there = rows[rows.partitioningIndex { $0.sum.main >= revision }...]
        .prefix { $0.sum.main == revision }
      if there.contains(where: { $0.content.key == key }) {
        matches.append(revision)
      } else if revision > compacted, member.consistentIndex != nil || there.count == 1,
        let row = there.first, !row.isTouched, !row.isTombstone || isWhole
      {
        found[row.revision] = row
      } else if isWhole, let row = newest[key], row.sum.main < revision {
        // No compaction removes a row and keeps an older one of its key.
        found[row.revision] = row
      }
    }
    let foreign = found.values.sorted { $0.revision < $1.revision }
    let laterCount = matches.count { $0 > foreign.first?.sum.main ?? 0 }
    return foreign.count >= max(countMin, laterCount / countMin) ? foreign : []
  }

  /// Returns rows whose `create_revision` the WAL covers, although it never writes their keys.
  ///
  /// A `create_revision` outlasts every compaction. One such key may be a flipped bit.
  func rowsCreatedInPlaceOfPuts() -> [HashedRow] {
    guard isWhole, log.isFounding, log.droppedByForce.isEmpty, let run = log.runs.first else {
      return []
    }
    let last = 1 + Int64(leastRevisionCount(after: 0, through: run.upperBound))
    let keys = Set(log.writes.lazy.map(\.content.key))
    let found = puts.map(\.row).filter {
      $0.isReached && (1...last).contains($0.numbers.createRevision)
        && !keys.contains($0.content.key)
    }
    return Set(found.map(\.content.key)).count > 1 ? found : []
  }

  /// Returns the last rows if they stand in the place of applied puts, and no lost write explains that.
  func rowsInPlaceOfPuts() -> [HashedRow] {
    let tail = puts.reversed().prefix { !$0.isLogged }.map(\.row).reversed()
    guard !tail.isEmpty else { return [] }
    if tail.count < puts.count {
      let isTied = log.isFounding && log.runs.count == 1 || !ties.isEmpty
      // Auth or a quota can refuse any number of puts.
      return isTied && !mayRefuse && undoneCount > 1 ? Array(tail) : []
    }
    // The backup that a restore began with has no row of the WAL either.
    guard log.restoreIndex == nil, log.writes.contains(where: { $0.kind == .put }) else {
      return []
    }
    let missing = LoggedRows(rows, log, applied: applied, compacted: member.compactRevision)
    let isOther =
      member.hasError(.databaseForeign) || member.hasError(.indexTerm) && missing.missingCount > 1
    return isOther ? tail.suffix(max(missing.missingCount, 1)) : []
  }

  /// Returns the last rows if writes of a later term have replaced their entries in the WAL.
  func rowsOfOverwrittenEntries() -> [HashedRow] {
    let tail = puts.reversed().prefix { !$0.isLogged }.map(\.row).reversed()
    guard let first = member.damage.firstSkippedIndex, firstShared != nil,
      tail.count < puts.count, log.writes.contains(where: { $0.index >= first })
    else { return [] }
    return tail.filter { !$0.isTouched && $0.isReached }
  }

  /// The number of keys that lack a put after the last tie, in a whole tree that is ahead of the WAL.
  private var undoneCount: Int {
    guard isWhole, applied > log.runs.last?.upperBound ?? 0, let made = chain.last else { return 0 }
    let newest = NewestRows(rows)
    let contents = ContentTable(rows)
    let isCompacted = member.compactRevision > made.revision
    let undone = log.writes.filter { write in
      guard write.index > made.entry, mayCount(write), !contents.contains(write.content) else {
        return false
      }
      // No compaction removes a row and keeps an older one of its key.
      let row = newest[write.content.key]
      let isOlder = row.map { $0.sum.main <= made.revision } ?? !isCompacted
      let revision = isOlder ? row.map { $0.isTombstone ? 0 : $0.sum.main } ?? 0 : -1
      return (isOlder || !isCompacted) && write.succeeds(at: revision) == true
    }
    return Set(undone.map(\.content.key)).count
  }
}

extension SourceReader {
  fileprivate func hasError(_ problem: Problem) -> Bool {
    report?.findings.contains { $0.problem == problem && $0.severity == .error } == true
  }
}
