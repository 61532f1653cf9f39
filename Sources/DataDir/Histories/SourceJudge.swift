internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import SchemaFormat

/// Judges by its relation to the first source alone what a further one can give.
struct SourceJudge {
  /// The source that is named first.
  let own: SourceReader

  /// Returns what a source can give.
  func use(of other: SourceReader, _ relation: SourceRelation) throws -> RelatedSource.Use {
    guard !other.damage.lacksRestoredData else { return .rows(through: 0) }
    let revision = try other.revision()
    if relation.kind == .same, try lacksKeys(other) {
      return .someRows(through: relation.sharesLog ? revision : relation.sharedRevision ?? 0)
    }
    if let shared = relation.sharedRevision ?? (relation.sharesLog ? revision : nil),
      try EarlierRepair(own).mayHaveGivenUp(rowsOf: other)
    {
      return .rowsBeforeRepair(through: shared)
    }
    if relation.sharesLog, try !mayHaveGoneOn(other, relation) {
      // Where the own rows cannot be read after the last shared one, the two may have forked unseen.
      let shared = relation.sharedRevision ?? 0
      guard shared < revision, try !isLoggedToItsEnd(other, relation) else { return .everything }
      let (first, last) = (Revision(main: shared), Revision(main: revision))
      let isShown = try (own.rows().shown + own.rows().spans.map(\.range)).contains {
        $0.upperBound >= last && $0.lowerBound.main <= first.main
      }
      return isShown ? .everything : .rows(through: shared)
    }
    if try mayBeOrigin(other, relation) {
      let known =
        own.damage.skippedRestore == nil ? try EarlierRestore(own).revisionAtRestore() : nil
      let isOpen =
        try relation.sharedRevision != nil || own.damage.skippedRestore != nil
        || !own.rows().rows.contains(where: \.isIntact)
      let isExpected = relation.evidence == .expectedRows
      let bumped = try revision + (OriginFit(other, under: own)?.bump ?? 0)
      if isExpected || known.map({ $0.contains(revision) || $0.contains(bumped) }) ?? isOpen {
        // An alarm blocks puts, so a later backup can have the same revision.
        let hadAlarm = try own.log().beginsWithAlarm || !other.pairs(of: .alarm).pairs.isEmpty
        let isSame = (isExpected || known == revision...revision) && !hadAlarm
        return .origin(
          isProven: try relation.sharedRevision != nil && isSame
            && OriginBuckets(other).fit(own) == .consistent
        )
      }
    }
    if let shared = relation.sharedRevision {
      return .rows(
        through: relation.kind == .same ? max(shared, relation.comparedRevision ?? 0) : shared
      )
    }
    return relation.kind == .untold ? .unproven : .nothing
  }

  /// Whether the source is a removed member whose log may have diverged from this one.
  ///
  /// After `--force-new-cluster` on one member, the other members may keep accepting writes.
  private func mayHaveGoneOn(_ other: SourceReader, _ relation: SourceRelation) throws -> Bool {
    guard let parts = own.report?.parts, let id = try other.log().metadata?.nodeID,
      id != parts.wal?.metadata?.nodeID
    else { return false }
    // If this member's WAL ends before the removal, only its database shows the removal.
    let end = parts.wal?.lastValidIndex ?? 0
    if let index = own.consistentIndex, index > end, parts.removedIDs.contains(id),
      let theirs = other.report?.parts, let last = theirs.wal?.lastValidIndex, last > index,
      !theirs.membership(at: last).removed.contains(id)
    {
      return true
    }
    if case .sameEntry = relation.evidence { return false }
    return parts.membership(at: end).removed.contains(id)
  }

  /// Whether the own log has the last entry that a database has applied, or ends before it.
  func isLoggedToItsEnd(_ other: SourceReader, _ relation: SourceRelation) throws -> Bool {
    let (runs, index) = (try own.log().runs, other.consistentIndex ?? 0)
    if case .sameEntry(let last) = relation.evidence, last >= index { return true }
    if case .sameRow = relation.evidence { return false }
    return runs.contains { $0.contains(index) }
      || index >= max(runs.last?.upperBound ?? 0, own.consistentIndex ?? 0)
  }

  /// Whether the own log was begun by a restore, and nothing shows that it was not of a database.
  private func mayBeOrigin(_ other: SourceReader, _ relation: SourceRelation) throws -> Bool {
    let log = try own.log()
    guard let start = log.restoreIndex, log.runs.first?.lowerBound ?? 0 <= start + 1,
      try other.isSound(), try other.log().entries.isEmpty, other.consistentIndex != nil
    else { return false }
    // A database that was copied over the restored one rules out no other backup.
    if own.damage.skippedRestore == nil {
      if case .otherRow = relation.evidence { return false }
      if relation.evidence == .otherCreations { return false }
    }
    if let fit = try OriginFit(other, under: own) {
      if fit.bump > 0 || fit.isProven { return true }
      if fit.isTooLate { return false }
    }
    // Unless a bump explains them, no replay from the backup reaches such revisions.
    let highest = try other.revision() &+ Int64(log.writes.count) &+ 1
    return !log.writes.contains { $0.expectedRevision ?? 0 > highest }
  }

  /// Whether a database has only some of the keys, as `export --prefix` writes it.
  private func lacksKeys(_ other: SourceReader) throws -> Bool {
    guard try other.isSound(), try other.log().entries.isEmpty else { return false }
    guard other.consistentIndex != nil else { return true }
    let (end, rows) = (other.compactRevision, try own.rows().rows)
    guard try other.revision() == end else { return false }
    let theirs = try other.rows().rows
    // No deletion is missing after this revision, because each later one has a row.
    var first = end
    let revisions = Set((rows + theirs).lazy.map(\.sum.main))
    while first > own.compactRevision, revisions.contains(first) { first -= 1 }
    var live: [UInt64: HashedRow] = [:]
    for row in rows where row.sum.main <= end && (row.isReached || row.isTombstone) {
      live[row.content.key] = row
    }
    for row in theirs { live[row.content.key] = nil }
    return live.values.contains { row in
      row.isIntact && !row.isTombstone && (row.sum.main >= first || first <= own.compactRevision)
    }
  }

}
