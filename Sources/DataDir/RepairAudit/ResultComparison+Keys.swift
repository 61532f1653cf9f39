internal import ByteCoding
internal import DataDirCheck
internal import EtcdMessages
internal import Findings
internal import Histories
internal import SchemaFormat

/// Names the keys of some losses.
extension ResultComparison {
  /// Returns the keys of a mixture that are not as their newest row has them, or that no page
  /// of the member has.
  func unsureKeys() throws -> Set<UInt64> {
    var last: [UInt64: WitnessRow] = [:]
    for row in differences.lazy.map(\.row) where row.isIntact && !row.isTombstone {
      last[row.content.key] = row
    }
    for row in differences.lazy.map(\.row)
    where row.isTombstone && last[row.content.key]?.revision ?? row.revision < row.revision {
      last[row.content.key] = nil
    }
    let dropped = last.values.filter { row in
      newest[row.content.key].map { rows[$0].revision < row.revision } ?? true
    }
    let own = Set(try lineage.own.rows().rows.lazy.map(\.revision))
    let guessed = zip(rows, support).filter {
      $1.votes == 0 && !$1.isOnFreePage || !own.contains($0.revision)
    }
    let unlogged = try rowsThatMayBeForeign()
    return Set(
      unlogged.map(\.content.key) + dropped.map(\.content.key) + guessed.map(\.0.content.key)
    )
    .union(try keysWithoutLastWrite().filter { newest[$0] == nil })
  }

  /// Returns the keys that differ since the member's database has left the history of the result.
  ///
  /// - Returns: The keys; nil if it has not up to the revision of the result.
  func foreignKeys() -> Set<UInt64>? {
    let own = differences.filter { $0.source == 0 && $0.row.isReached }
    // Damage leaves the key or the value of a row.
    let other = own.first { difference in
      guard let position = difference.position, !lineage.own.isDamaged else { return false }
      let (kept, stored) = (rows[position].content, difference.row.content)
      return kept.key != stored.key && kept.value != stored.value
    }
    guard let fork = other?.row.sum.main, fork <= bounds.last else { return nil }
    return Set((own.map(\.row) + rows).filter { $0.sum.main >= fork }.map(\.content.key))
  }

  /// Returns the rows that no entry writes, if the WAL has all entries from the first.
  private func rowsThatMayBeForeign() throws -> [WitnessRow] {
    let log = try lineage.own.log()
    guard log.isFounding else { return [] }
    let written = Set(log.writes.lazy.map(\.content))
    return rows.filter { !written.contains($0.content) }
  }

  /// Returns the keys that some lost revisions have changed, if the unproven rows of sources are right.
  func keysOfUnprovenRows(
    in revisions: [ClosedRange<Int64>],
    of isWanted: (Lineage.Relative) -> Bool
  ) throws -> Set<UInt64> {
    var keys: Set<UInt64> = []
    for relative in lineage.relatives where isWanted(relative) {
      for row in try relative.source.rows().rows
      where row.sum.main > relative.lastRevision && row.isIntact && revisions.holds(row.sum.main) {
        let isNewer = newest[row.content.key].map { rows[$0].revision < row.revision }
        if isNewer ?? !row.isTombstone { keys.insert(row.content.key) }
      }
    }
    return keys
  }

  /// Returns the keys whose newest row is only in files from before an earlier repair.
  ///
  /// If that repair has lost the row, clients have read another value since.
  func keysFromBeforeRepair() throws -> Set<UInt64> {
    let earlier = lineage.relatives.filter(\.isFromBeforeRepair).map(\.source)
    guard !earlier.isEmpty else { return [] }
    let all = try sources.map { source in
      (rows: try source.witnesses.rows(), isOld: earlier.contains { $0 === source.witnesses })
    }
    let keys = newest.filter { _, position in
      let row = rows[position]
      let holders = all.filter {
        $0.rows.copies(at: row.revision).contains { $0.sum.isEqual(to: row.sum) }
      }
      return !holders.isEmpty && holders.allSatisfy(\.isOld)
    }.keys
    return Set(keys).subtracting([WrittenContent.emptyKey])
  }

  /// Reports keys that are missing in the result but exist in an unused, unproven source.
  ///
  /// The member may have had these keys before it lost its rows.
  func keysOfUnusedSources() throws -> [HashedLoss] {
    guard isJoined, result.isAlone else { return [] }
    return try lineage.relatives.filter { $0.use == .unproven }.compactMap { relative in
      let last = Dictionary(
        try relative.source.rows().rows.filter(\.isReached).map { ($0.content.key, $0) }
      ) { $1 }
      let keys = last.filter {
        !$1.isTombstone && newest[$0] == nil && $0 != WrittenContent.emptyKey
      }.keys
      return keys.isEmpty
        ? nil : HashedLoss(.mayBeLost, .rows(of: relative.source.path), keys: Set(keys))
    }
  }

  /// Returns the keys that are not as the last applied entry about them asks.
  func keysWithoutLastWrite() throws -> Set<UInt64> {
    let writes = try lineage.own.log().writes.lazy.filter { $0.index <= result.consistentIndex }
    let last = Dictionary(writes.map { ($0.content.key, $0.content) }) { $1 }
    return Set(last.filter { newest[$0].map { rows[$0].content } ?? .init(keyHash: $0) != $1 }.keys)
  }

  /// Returns whether etcd seems to have skipped entries, as it does on a database that was copied in.
  ///
  /// Skipped entries leave no gap in the revisions, and change the outcomes of later comparisons.
  /// The sign is a lost write that is neither in the result nor explained by a gap.
  ///
  /// - Parameter named: The keys that are named because of gaps.
  /// - Returns: The answer.
  /// - Throws: `FileError` if the WAL cannot be read.
  func hasSkippedEntries(besides named: Set<UInt64>) throws -> Bool {
    let lost = (lineage.own.report?.findings ?? []).filter { $0.problem == .writeLost }
    guard result.claim == .latest, !lost.isEmpty else { return false }
    let (log, bucket) = (try lineage.own.log(), EtcdBucket.key.rawValue)
    // In a restored member, a lost user or lease change may be the only sign of skipped puts.
    if log.restoreIndex != nil, lineage.own.damage.hasWholeTree,
      lost.contains(where: { $0.place.bucket != bucket })
    {
      return true
    }
    let indexes = Set(lost.filter { $0.place.bucket == bucket }.compactMap(\.place.index))
    let unmended = try keysWithoutLastWrite().subtracting(named)
    return log.writes.contains { indexes.contains($0.index) && unmended.contains($0.content.key) }
  }

  /// Returns the entries that a lone server has applied to other rows than the result has.
  ///
  /// Clients were told the outcomes of their comparisons, which may now be others.
  func entriesWithOtherOutcomes() throws -> [HashedLoss] {
    let own = lineage.own
    guard result.isAlone, result.claim == .latest,
      own.damage.contradictsLog || own.damage.hasOldLeaf, !usesOwnPages,
      let applied = own.consistentIndex, case let log = try own.log()
    else { return [] }
    let rows = differences.lazy.filter { $0.source == 0 && $0.row.isReached }.map(\.row)
    let revisions = Dictionary(rows.map { ($0.content, $0.sum.main) }) { $1 }
    let compacted = Set(differences.filter(isCompacted).map(\.row.content))
    let writes = log.writes.prefix { $0.index <= applied }
    var seen: Int64 = 0
    let first = writes.first { write in
      defer { seen = max(seen, write.expectedRevision ?? 0) }
      guard write.kind == .put, let revision = revisions[write.content] else { return false }
      // If clients knew a later revision before, the database had gone back.
      return own.damage.contradictsLog && !compacted.contains(write.content) || revision < seen
    }
    guard let first else { return try writesWithOldAuthRevision(after: applied) }
    // Refused transactions leave no row, and may have come first after the last start.
    let start = min(
      first.index,
      log.entries.first { $0.term == log.entries.last?.term }?.index ?? .max
    )
    let keys = writes.filter { $0.index >= start && $0.succeeds(at: -1) != true }.map(\.content.key)
    return keys.isEmpty ? [] : [HashedLoss(.mayBeLost, .entries(start...applied), keys: Set(keys))]
  }

  /// Returns writes that etcd accepted while it ran on a copied backup with outdated auth data.
  ///
  /// Their tokens have an older auth revision than the result, so etcd refuses them there.
  private func writesWithOldAuthRevision(after applied: UInt64) throws -> [HashedLoss] {
    let (own, log) = (lineage.own, try lineage.own.log())
    guard result.isAuthEnabled, log.restoreIndex != nil, own.damage.skippedRestore == nil,
      let last = log.entries.last, last.index > applied, log.term(at: applied) == last.term,
      log.authChanges.contains(where: { $0.term < last.term }), own.damage.hasWholeTree,
      case let puts = Set(log.writes.lazy.filter { $0.kind == .put }.map(\.content)),
      try !own.rows().rows.contains(where: { $0.isReached && puts.contains($0.content) })
    else { return [] }
    let keys = Set(log.writes.filter { $0.index > applied }.map(\.content.key))
    return keys.isEmpty
      ? [] : [HashedLoss(.mayBeLost, .entries(applied + 1...last.index), keys: keys)]
  }

  /// Whether a compaction of the result explains that it lacks a row, which an old leaf still has.
  private func isCompacted(_ difference: Difference) -> Bool {
    lineage.own.isDamaged && difference.source == 0 && difference.position == nil
      && difference.row.sum.main <= bounds.compacted
  }

  /// Returns the keys that any source has changed after a revision.
  func keysChanged(after revision: Int64, index: UInt64?) throws -> Set<UInt64> {
    var keys = Set(differences.lazy.map(\.row).filter { $0.sum.main > revision }.map(\.content.key))
    let applied = sources.filter { !$0.witnesses.isDamaged }.compactMap(\.appliedIndex).max()
    let kept = Set(rows.lazy.map(\.content))
    // `applied` may come from an old backup. Use the history to skip writes up to `revision`.
    let needsHistory = index == nil && applied != nil && lineage.own.isDamaged
    let history = try needsHistory && !lineage.history().isContradictory ? lineage.history() : nil
    for source in lineage.logs {
      let writes = try source.log().writes
      // Without a sound database, nothing tells the entry of the revision but the rows.
      let last = index ?? applied ?? writes.last { kept.contains($0.content) }?.index ?? 0
      let isLater = { (index: UInt64) in
        index > last && history?.moment(afterEntry: index).revisions.upperBound ?? .max > revision
      }
      keys.formUnion(writes.filter { !$0.isWide && isLater($0.index) }.map(\.content.key))
      keys.formUnion(try keysOfWideDeletions(in: source, at: isLater))
    }
    return keys
  }

  /// Returns the keys of the result that some range deletions or lease revocations delete.
  ///
  /// A key that is still in a whole database after such an entry shows that the entry has failed.
  private func keysOfWideDeletions(in source: Witnesses, at isSelected: (UInt64) -> Bool) throws
    -> Set<UInt64>
  {
    let log = try source.log()
    guard let all = WideDeletions(of: log, at: isSelected) else { return [] }
    let applied = source.damage.hasWholeTree ? source.consistentIndex ?? 0 : 0
    let unapplied = WideDeletions(of: log) { $0 > applied && isSelected($0) }
    let stored = applied > 0 ? try source.liveRows(at: .max) : [:]
    var deleted: Set<UInt64> = []
    try result.forEachRow { at, value in
      let view = Self.view(value)
      let key = value.extracting(view.key)
      let hash = WrittenContent(key: key).key
      let deletions = stored[hash] == nil ? all : unapplied
      if key.byteCount > 0, !at.isTombstone, deletions?.delete(key, lease: view.lease) == true {
        deleted.insert(hash)
      }
    }
    return deleted
  }

  /// Returns the keys of the entries that a server is still to apply, whose outcome may be another.
  ///
  /// Their comparisons may meet a row that is wrong.
  func keysOfLaterComparisons() throws -> Set<UInt64> {
    var (seen, mayBeShifted) = (Set<UInt64>(), false)
    let later = try lineage.logs.flatMap { try $0.log().writes }.filter { write in
      guard write.index > result.consistentIndex else { return false }
      // A deletion makes no revision if it finds no key, and the key may lie in a lost page.
      let isUnknown = newest[write.content.key] == nil && !seen.contains(write.content.key)
      if write.isWide || write.kind == .deletion && isUnknown { mayBeShifted = true }
      if write.isWide { return false }
      // If it expects a stored row, the earlier writes of its key may have been refused.
      let expected = write.expectedRevision ?? 0
      let isFirst =
        seen.insert(write.content.key).inserted || expected > 0 && expected <= result.revision
      // One other outcome shifts all later revisions, with which other transactions compare.
      if write.expectedRevision != nil, mayBeShifted || !isFirst { return mayBeShifted }
      let row = newest[write.content.key].map { rows[$0] }
      let isOpen = write.succeeds(at: row.map { $0.isTombstone ? 0 : $0.sum.main } ?? 0) != true
      mayBeShifted = mayBeShifted || isOpen
      return isOpen
    }
    return Set(later.map(\.content.key))
  }

  /// Returns the keys of an undamaged database that a replay changes although no later entry does.
  ///
  /// etcd has then refused what the replay carries out, or a restore has undone it.
  mutating func changesBeyondDatabase() throws -> Set<UInt64> {
    let own = lineage.own
    guard !own.isDamaged, let report = own.report, let backend = report.parts?.backend,
      let index = backend.consistentIndex, backend.rowCount > 0, result.revision > backend.revision
    else { return [] }
    // A restore sets the index back to the entries that add the members.
    let isRestored = index > 0 && index <= backend.pairs(.members).count
    let later = try own.log().writes.map(\.index).filter {
      $0 > index && $0 <= result.consistentIndex
    }
    let isStale = report.findings.contains { $0.problem == .indexBehindRows } && !isRestored
    guard result.revision - backend.revision > (isRestored ? 0 : Set(later).count), !isStale else {
      return []
    }
    try readResult()
    let changed = Set(rows.lazy.filter { $0.sum.main > backend.revision }.map(\.content.key))
    let live = Dictionary(try own.rows().rows.lazy.map { ($0.content.key, !$0.isTombstone) }) { $1 }
    return changed.filter { live[$0] == true }
  }
}
