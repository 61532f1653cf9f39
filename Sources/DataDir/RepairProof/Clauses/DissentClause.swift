internal import ByteCoding
internal import DataDirCheck
internal import Findings
internal import SchemaFormat

/// All that is readable and set aside is in the result, is superseded in it, or is a damaged copy of
/// a write that an entry has with its checksum.
///
/// What lies beyond the last entry and revision of the result is left to ``EndClause``.
struct DissentClause {
  private let pool: Pool
  private let replacement: RunningQuorumClause?
  private var history: History { pool.history }
  private var start: Claim.Start { pool.claim.start }

  init(_ pool: Pool) { (self.pool, replacement) = (pool, RunningQuorumClause(pool)) }

  func objections() -> [Objection] {
    let ofSources = pool.sources.flatMap { source in
      entries(of: source) + (source.database.map { database($0, of: source) } ?? [])
    }
    return ofSources + entriesDroppedByForce() + entriesBeforeBase() + logSetAside()
      + skippedEntries() + replacedEntries() + otherOutcomes() + changedRows()
  }

  // MARK: Entries

  /// An entry that a later term has overwritten is excused, unless it may have been acknowledged.
  private func entries(of source: SourceFacts) -> [Objection] {
    guard case .fork(let first) = pool.conflict(of: source), let log = source.log,
      !log.writes.after(first - 1).isEmpty || log.changes.contains(where: { $0.index >= first })
    else { return [] }
    let entries = first...max(first, log.lastIndex)
    return [Objection(.lost, .cutEntries(entries, path: log.path), of: source.path)]
  }

  /// The member may have applied what `--force-new-cluster` has dropped, unless its tree has a later
  /// row at the revision that the run gives it.
  private func entriesDroppedByForce() -> [Objection] {
    let shared = pool.own.database?.rows.last { $0.isReached && $0.isPut && history.rows.has($0) }
    let confirmed = shared.flatMap { history.entry(making: $0.sum.main) } ?? start.index
    return pool.run.pieces.flatMap { piece in
      piece.log.droppedByForce.flatMap { indexes -> [Objection] in
        let isOpen =
          indexes.lowerBound > confirmed && !piece.log.writes[indexes].isEmpty
          || indexes.lowerBound > start.index && !isComparedInAllBuckets(after: indexes.upperBound)
            && piece.log.changes.contains { indexes.contains($0.index) && $0.bucket != .members }
        guard isOpen, indexes.lowerBound <= pool.claim.lastIndex else { return [] }
        // One more revision changes the outcome of later comparisons.
        let end = max(pool.claim.lastIndex, indexes.upperBound)
        return [Objection(.mayBeLost, .entries(indexes.lowerBound...end))]
      }
    }
  }

  private func isComparedInAllBuckets(after index: UInt64) -> Bool {
    guard let own = pool.own.database, let applied = own.index else { return false }
    return own.damagedBuckets.isEmpty && applied >= index && history.moments[applied] != nil
  }

  /// A base beyond the end of the member's WAL must have the writes of that WAL.
  private func entriesBeforeBase() -> [Objection] {
    guard pool.claim.result.isAlone, !pool.claim.setsLogAside,
      let log = pool.own.log, let end = log.entries.last?.index
    else { return [] }
    let isOwn = pool.claim.base.source?.path == pool.own.path
    // Another database may be from before a restore or a rollback, unless the WAL was only cut. Then
    // neither a compaction nor a refusal explains a missing put.
    let isStrict = !isOwn && (!log.isTruncated || log.restoreIndex != nil)
    var puts = EarlierPuts(
      log,
      upTo: pool.own.settledIndex,
      start.rows,
      compaction: isStrict ? 0 : start.compaction
    )
    // A put that may have been refused may also be missing because the base has another history.
    if isStrict || !log.isTruncated { puts.mayRefuse = false }
    // A truncated WAL is no evidence against the database beside it.
    if log.isTruncated, isOwn {
      puts.lastLoggedRevision =
        start.revision - Int64(clamping: start.index - min(end, start.index))
    }
    guard end < start.index, !pool.sharesEntry(pool.claim.base.source?.log),
      let first = puts.firstMissingIndex
    else { return [] }
    let path = pool.claim.base.source?.database?.path ?? pool.own.path
    return [
      Objection(.mayBeLost, .entries(first...end)), Objection(.doubtful, .unprovenSource(path)),
      .anything,
    ]
  }

  /// If the operator gives up the WAL, none of its writes is taken to be in the base.
  private func logSetAside() -> [Objection] {
    guard pool.claim.setsLogAside, let log = pool.own.log else { return [] }
    return [Objection(.lost, .otherHistory(log.path), of: pool.own.path), .anything]
  }

  /// Without a copy that shows the cut, a database of another history has the same signs as one on
  /// which etcd has skipped entries.
  private func skippedEntries() -> [Objection] {
    guard let indexes = pool.own.resumption?.unprovenIndexes else { return [] }
    let skipped = Objection(.mayBeLost, .skippedEntries(indexes))
    guard pool.claim.base.source?.path == pool.own.path, let path = pool.own.database?.path else {
      return [skipped]
    }
    return [skipped, Objection(.doubtful, .unprovenSource(path))]
  }

  /// A root page of the member shows an applied entry that has a later term in the run.
  ///
  /// etcd was then started on a WAL that had lost its end, and has used the indexes again. A later
  /// write that fails in the run may have succeeded after the lost entries.
  private func replacedEntries() -> [Objection] {
    guard let database = pool.own.database, let index = database.index, let term = database.term
    else { return [] }
    let free = database.freeRoots.map { ($0.index, $0.term) }
    return (free + [(index, term)]).compactMap { index, term in
      guard term > 1, pool.run.entry(at: index)?.term ?? 0 > term,
        pool.run.entries.contains(where: { $0.term == term }),
        let first = pool.run.entries.first(where: { $0.term > term })?.index
      else { return nil }
      let failed = pool.run.writes.after(first).last { history.isWithoutEffect($0.index) }
      return Objection(.mayBeLost, .entries(first...max(index, failed?.index ?? 0)))
    }
  }

  /// If etcd has started on a database that lacks rows, it has compared transactions with those.
  ///
  /// Clients may then have been told that a write succeeded which fails in the run. That takes a
  /// start after the first such row was written, and each start begins a term. Beside other voters,
  /// the outcome that counts is theirs.
  private func otherOutcomes() -> [Objection] {
    guard pool.claim.result.isAlone, let own = pool.own.database, own.isReadable, !isBase(own),
      let index = own.index, let moment = history.moments[index]
    else { return [] }
    let (stored, right) = (
      LiveKeys(own.rows, where: \.isReached), LiveKeys(history.rows, at: moment.revision)
    )
    let keys = stored.differences(from: right).filter {
      stored[$0]?.revision != right[$0]?.revision
    }
    let terms = keys.map { key in
      right[key].flatMap { history.entry(making: $0.sum.main) }.flatMap(pool.run.entry)?.term
        ?? pool.run.entries.first(where: \.isUnique)?.term ?? 0
    }
    guard let term = terms.min(), pool.run.entries.last?.term ?? 0 > term else { return [] }
    let idle = Set(pool.overlap.noOps.map(\.index))
    // A start applies the last entries of the term before it again.
    let unexplained = Set(pool.overlap.noOps.filter { $0.isExplained != true }.map(\.index))
    // Outcomes cannot differ before the first request that may read one of these keys.
    let firstReader = pool.run.writes.after(index).first { $0.mayRead(keys) }?.index ?? .max
    // On any database, a comparison with revision 1 fails, and a plain put depends on no row.
    let failed = pool.run.writes.filter { write in
      let hasFailed = idle.contains(write.index) || history.isWithoutEffect(write.index)
      let isAffected =
        keys.contains(write.content.key) || write.index >= firstReader
        || own.revision != moment.revision
      return hasFailed && isAffected && write.expectedRevision != 1 && !write.isWide
        && !write.isUnconditional && !pool.served.shows(write.content)
        && (unexplained.contains(write.index) || pool.run.entry(at: write.index)?.term ?? 0 > term)
    }
    guard let first = failed.first?.index, let last = failed.last?.index else { return [] }
    var objection = Objection(.mayBeLost, .entries(first...last))
    objection.doubtedKeys = Set(failed.map(\.content.key))
    return [objection]
  }

  // MARK: Databases

  /// A row that differs from a digest is wrong in every database that has these bytes.
  private func changedRows() -> [Objection] {
    let rows = pool.sources.flatMap { $0.database?.changedRows ?? [] }.filter(history.rows.has)
    let keys = Set(rows.map(\.content.key))
    return keys.isEmpty ? [] : [Objection(.contradicted, about: keys)]
  }

  private func isBase(_ database: DatabaseFacts) -> Bool {
    guard case .database(let source) = pool.claim.base else { return false }
    return database.isWhole && pool.isBaseUnchanged
      && source.database?.path == database.path && source.database?.index == database.index
  }

  /// Whether the operator discards this database, and its last put is not in the repaired history.
  private func isSetAside(_ database: DatabaseFacts) -> Bool {
    guard pool.claim.setsDatabaseAside, database.path == pool.own.database?.path,
      let row = database.newestPut
    else { return false }
    return !history.rows.has(row) && !pool.puts.contains(row.content)
  }

  private func database(_ database: DatabaseFacts, of source: SourceFacts) -> [Objection] {
    let dissenting = dissentingRows(of: database, in: source)
    let isDispute = dissenting.allSatisfy {
      history.rows.at($0.sum.main).contains(where: $0.resembles)
    }
    let other = Objection(
      .lost,
      .rows(of: source.isOwn ? database.path : source.path),
      of: source.path
    )
    guard isDispute, !isSetAside(database) else { return [other] }
    let keys = isBase(database) ? [] : otherKeys(in: database)
    if source.isOwn, !isBase(database), database.contradiction == .databaseRestored {
      return [other, Objection(.changed, .database(.databaseRestored))]
    }
    if source.isOwn, dissenting.isEmpty, !keys.isEmpty { return [other] }
    let served = dissenting.flatMap { history.rows.at($0.sum.main) }.filter {
      $0.isSame(as: pool.served[$0.content.key])
    }
    let dispute = Objection(
      .disputed,
      about: keys.union(served.map(\.content.key)),
      of: source.path
    )
    return (dissenting.isEmpty && keys.isEmpty ? [] : [dispute])
      + (isBase(database) ? [] : settings(of: database, source))
  }

  /// Returns the readable rows up to the revision of the result that its history does not explain.
  private func dissentingRows(of database: DatabaseFacts, in source: SourceFacts) -> [HashedRow] {
    var rows = isBase(database) ? [] : database.rows
    for row in database.laterRows { rows.append(row) }
    lazy var logged = ContentTable(source.log?.writes[...] ?? [], onlyPuts: true)
    let compacted = LiveKeys(rows.isEmpty ? [] : history.rows, at: start.compaction)
    let peers = pool.sources.filter { pool.sharesEntry($0.log) && pool.conflict(of: $0) == nil }
      .compactMap(\.database).filter { $0.contradiction == nil && $0.path != database.path }
    return rows.filter { row in
      row.isReadable && row.sum.main <= pool.revision
        && row.content.key != WrittenContent.emptyKey
        && !history.rows.has(row) && !isSuperseded(row, in: compacted, peers)
        && !isDamagedCopy(row, unless: logged) && !database.changedRows.has(row)
    }
  }

  /// Whether the compaction of the base can have removed a row; it never keeps an older one instead.
  ///
  /// A member with the same log may not have compacted yet, and show another row in its place.
  private func isSuperseded(_ row: HashedRow, in compacted: LiveKeys, _ peers: [DatabaseFacts])
    -> Bool
  {
    row.sum.main <= start.compaction && history.rows.at(row.revision).isEmpty
      && !peers.contains { $0.rows.at(row.revision).contains { $0.isIntact && !row.resembles($0) } }
      && compacted[row.content.key]?.revision ?? row.revision >= row.revision
  }

  /// Whether an entry has the right bytes of a row, and none has these.
  private func isDamagedCopy(_ row: HashedRow, unless logged: ContentTable) -> Bool {
    history.rows.at(row.sum.main).contains { ours in
      if replacement?.isDamaged(row, beside: ours, logged: logged) == true { return true }
      let isMade = history.entry(making: ours.sum.main) != nil
      guard ours.content != row.content else { return isMade || !row.isIntact }
      return row.resembles(ours) && (isMade || pool.puts.contains(ours.content))
        && !pool.puts.contains(row.content) && !logged.contains(row.content)
    }
  }

  /// Returns the keys that a sound tree lacks, or has beyond the history, after its compaction.
  ///
  /// What an entry has made is right, unless the tree has more revisions than the entries make.
  private func otherKeys(in database: DatabaseFacts) -> Set<UInt64> {
    let revision = min(database.revision, pool.revision)
    let hasSurplus =
      database.revision > database.index.flatMap { history.moments[$0]?.revision } ?? .max
    guard database.isWhole, database.index != nil,
      revision >= max(database.compaction.scheduled, start.compaction)
    else { return [] }
    let (theirs, ours) = (
      LiveKeys(database.rows, at: revision, where: \.isReached),
      LiveKeys(history.rows, at: revision)
    )
    let made = Set(
      history.rows.after(start.revision).prefix { $0.sum.main <= revision }.map(\.content.key)
    )
    return theirs.differences(from: ours).filter { key in
      theirs[key]?.revision != ours[key]?.revision && (hasSurplus || !made.contains(key))
    }
  }

  /// Returns the leases, users, roles and alarms that a database has otherwise after the same entry.
  ///
  /// A damaged bucket dissents only by what no entry explains: an unknown lease, or more changes of
  /// users and roles. Up to 3.4, a database may have such changes from after its consistent index.
  private func settings(of database: DatabaseFacts, _ source: SourceFacts)
    -> [Objection]
  {
    let isLevel = source.isOwn && pool.isLevelWithMember
    let moment = database.index.flatMap {
      history.moments[$0] ?? (isLevel ? history.moments[start.index] : nil)
    }
    // Without a shared entry, the revision tells whether an index means the same entry.
    let isSameEntry =
      source.isOwn || pool.sharesEntry(source.log) || moment?.revision == database.revision
    guard let ours = moment?.settings, isSameEntry else { return [] }
    let theirs = Settings(database.buckets)
    let changes = pool.run.pieces.flatMap(\.log.changes)
    let revoked = Set(pool.run.writes.filter { $0.kind == .revocation }.map(\.lease.bigEndianBytes))
    return Settings.buckets.compactMap { bucket in
      let isAhead =
        database.term == nil
        && changes.contains {
          $0.bucket == bucket && $0.index > database.index ?? 0
        }
      let hasSameHashes = replacement == nil && (database.term != nil || source.isOwn)
      var names = theirs.differences(from: ours, in: bucket, withPasswords: hasSameHashes)
      if database.damagedBuckets.contains(bucket) || isAhead {
        let known = isAhead ? history.settings : ours
        names = names.filter { name in
          bucket == .lease
            ? theirs.names(in: .lease).contains(name) && !known.names(in: .lease).contains(name)
              && !revoked.contains(name)
            : bucket != .alarm && theirs.authRevision > max(known.authRevision, 1)
        }
      }
      var objection = Objection(.changed, .bucket(bucket), names: bucket == .alarm ? [] : names)
      objection.path = source.path
      return names.isEmpty ? nil : objection
    }
  }
}

extension HashedWrite {
  /// Whether its outcome may depend on any of the given keys.
  fileprivate func mayRead(_ keys: Set<UInt64>) -> Bool {
    if isWide || condition == .unknown || condition == .branching { return true }
    return keys.contains(content.key) && (kind != .put || condition != .always)
  }
}
