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
    return pool.losses(of: log, at: first...max(first, log.lastIndex), .lost) {
      .cutEntries($0, path: log.path)
    }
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
        let mayRefuse = piece.log.changes.contains {
          indexes.contains($0.index) && $0.bucket != .members
        }
        let later = piece.log.writes.after(indexes.upperBound).filter {
          mayRefuse || $0.succeeds(at: -1) != true
        }
        var found = pool.losses(of: piece.log, at: indexes, .mayBeLost) {
          .entries($0.lowerBound...end)
        }
        found[0].keys.formUnion(later.filter { !$0.isWide }.map(\.content.key))
        return found
      }
    }
  }

  private func isComparedInAllBuckets(after index: UInt64) -> Bool {
    pool.own.database.map { $0.damagedBuckets.isEmpty && $0.index ?? 0 >= index } ?? false
  }

  /// A base beyond the end of the member's WAL must have the writes of that WAL.
  private func entriesBeforeBase() -> [Objection] {
    guard pool.claim.result.isAlone, !pool.claim.setsLogAside, pool.claim.result.state != .mixed,
      let log = pool.own.log, let end = log.entries.last?.index
    else { return [] }
    var base = (index: start.index, rows: start.rows, compaction: start.compaction)
    // The keys of an earlier revision are of the history of the database that they come from.
    if start.index == 0, let database = pool.claim.base.source?.database {
      if database.isWhole {
        base = (database.index ?? 0, database.rows, database.compaction.scheduled)
      } else if hasRow(beyond: log) {
        guard database.index ?? .max > end else { return otherHistory(than: log) }
        base.index = .max
      }
    }
    var puts = EarlierPuts(log, upTo: pool.own.settledIndex, base.rows, compaction: base.compaction)
    // A truncated WAL is no evidence against the database beside it.
    puts.isTruncated = log.isTruncated && pool.claim.base.source?.path == pool.own.path
    guard end < base.index, !pool.sharesEntry(pool.claim.base.source?.log),
      let first = puts.firstMissingIndex
    else { return [] }
    return pool.losses(of: log, at: first...end, .mayBeLost) { .entries($0) }
      + otherHistory(than: log)
  }

  /// Whether the base has a row that no entry since the first has written.
  private func hasRow(beyond log: LogFacts) -> Bool {
    guard log.isFounding, log.runs.count == 1, !log.writes.contains(where: { $0.kind == .update })
    else { return false }
    let written = ContentTable(log.writes[...])
    return start.rows.contains { $0.isPut && !written.contains($0.content) }
  }

  /// If the operator gives up the WAL, none of its writes is taken to be in the base.
  private func logSetAside() -> [Objection] {
    guard pool.claim.setsLogAside, let log = pool.own.log else { return [] }
    // A write that the base has overwritten is in doubt, and not lost.
    let (keys, stored) = (pool.served.lacking(log.writes), ContentTable(start.rows))
    let last = Dictionary(log.writes.map { ($0.content.key, $0.content) }) { $1 }
    let lost = keys.filter { last[$0].map(stored.contains) != true }
    var doubts = otherHistory(than: log)
    doubts[0].keys.formUnion(keys.subtracting(lost))
    return (lost.isEmpty ? [] : [Objection(.lost, .otherHistory(log.path), keys: lost)]) + doubts
  }

  /// Returns the doubts about a base that may be of another history than a WAL.
  private func otherHistory(than log: LogFacts) -> [Objection] {
    let written = ContentTable(log.writes[...])
    let keys = Set(pool.served.all.lazy.filter { !written.contains($0.content) }.map(\.content.key))
    let path = pool.claim.base.source?.database?.path ?? pool.own.path
    return (keys.isEmpty ? [] : [Objection(.doubtful, .unprovenSource(path), keys: keys)])
      + [Objection(.mayBeLost, .unreadableRows([2 ... .max]))]
      + (Settings.buckets + [.members]).map { Objection(.mayBeLost, $0) }
  }

  /// Without a copy that shows the cut, a database of another history has the same signs as one on
  /// which etcd has skipped entries.
  private func skippedEntries() -> [Objection] {
    guard let indexes = pool.own.resumption?.unprovenIndexes else { return [] }
    let keys = pool.served.lacking(pool.own.skippedWrites)
    return [Objection(.mayBeLost, .skippedEntries(indexes), keys: keys)]
  }

  /// A root page of the member shows an applied entry that has a later term in the run.
  ///
  /// etcd was then started on a WAL that had lost its end, and has used the indexes again. A later
  /// write that fails in the run may have succeeded after the lost entries.
  private func replacedEntries() -> [Objection] {
    guard let database = pool.own.database, let index = database.index, let term = database.term
    else { return [] }
    let free = pool.mayBeRestored ? [] : database.freeRoots.map { ($0.index, $0.term) }
    return (free + [(index, term)]).compactMap { index, term in
      guard term > 1, pool.run.entry(at: index)?.term ?? 0 > term,
        pool.run.entries.contains(where: { $0.term == term }),
        let first = pool.run.entries.first(where: { $0.term > term })?.index
      else { return nil }
      let failed = pool.run.writes.after(first).filter {
        !$0.isWide && history.isWithoutEffect($0.index)
      }
      let keys = pool.served.changed(by: failed.map(\.content))
      let last = failed.last { keys.contains($0.content.key) }?.index ?? 0
      return Objection(.mayBeLost, .entries(first...max(index, last)), keys: keys)
    }
  }

  /// If etcd has started on a database that lacks rows, it has compared transactions with those.
  ///
  /// Clients were then told that writes succeeded which fail in the run.
  private func otherOutcomes() -> [Objection] {
    guard let own = pool.own.database, own.isReadable, !isBase(own),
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
    guard let term = terms.min() else { return [] }
    let idle = Set(pool.overlap.idlers.map(\.index))
    // No key has revision 1, so a comparison with it fails on any database.
    let failed = pool.run.writes.filter { write in
      guard write.expectedRevision != 1, !write.isWide else { return false }
      let hasFailed =
        history.isWithoutEffect(write.index) && (write.condition != .always || write.index > index)
      return (hasFailed || idle.contains(write.index) && keys.contains(write.content.key))
        && pool.run.entry(at: write.index)?.term ?? 0 > term
        && (keys.contains(write.content.key) || write.index > index
          || own.revision != moment.revision)
    }
    let changed = pool.served.changed(by: failed.map(\.content))
    return (changed.isEmpty ? [] : [Objection(.changed, .rows(of: pool.own.path), keys: changed)])
      + undoneWrites(of: keys)
  }

  /// At such a start, a write that had succeeded may have been applied again, and have failed.
  ///
  /// Restoring the lost rows does not restore that write, and all later revisions have shifted.
  private func undoneWrites(of keys: Set<UInt64>) -> [Objection] {
    let idlers = pool.claim.base.source?.path == pool.own.path ? pool.overlap.idlers : []
    let first = idlers.last { idler in
      idler.isExplained != true && idler.writes.contains { keys.contains($0.content.key) }
    }
    guard let first, let last = idlers.first else { return [] }
    let writes = idlers.prefix { $0.index >= first.index }.flatMap(\.writes).filter { !$0.isWide }
    let changed = pool.served.changed(by: writes.map(\.content))
    return [Objection(.mayBeLost, .entries(first.index...last.index), keys: changed)]
  }

  // MARK: Databases

  /// A row that differs from a digest is wrong in every database that has these bytes.
  private func changedRows() -> [Objection] {
    let rows = pool.sources.flatMap { $0.database?.changedRows ?? [] }.filter(history.rows.has)
    let keys = Set(rows.map(\.content.key))
    return keys.isEmpty ? [] : [Objection(.doubtful, .keptRows(.contradicted), keys: keys)]
  }

  private func isBase(_ database: DatabaseFacts) -> Bool {
    guard case .database(let source) = pool.claim.base else { return false }
    return database.isWhole && pool.isBaseUnchanged
      && source.database?.path == database.path && source.database?.index == database.index
  }

  private func database(_ database: DatabaseFacts, of source: SourceFacts) -> [Objection] {
    var rows = isBase(database) ? [] : database.rows
    for row in database.laterRows { rows.append(row) }
    lazy var logged = ContentTable(source.log?.writes[...] ?? [], onlyPuts: true)
    let compacted = LiveKeys(rows.isEmpty ? [] : history.rows, at: start.compaction)
    let peers = pool.sources.filter { pool.sharesEntry($0.log) && pool.conflict(of: $0) == nil }
      .compactMap(\.database).filter { $0.contradiction == nil && $0.path != database.path }.map(
        \.rows
      )
    // Nothing in a tombstone repeats its revision, so in a broken tree it may have another one.
    let lacked =
      database.isWhole ? [] : history.rows.filter { $0.isTombstone && !database.rows.has($0) }
    let displaced = Set(lacked.map(\.content))
    let dissenting = rows.filter { row in
      row.sum.main <= pool.revision && !row.isTouched && (row.isReached || !row.overflows)
        && row.content.key != WrittenContent.emptyKey && !history.rows.has(row)
        && !isSuperseded(row, in: compacted, peers) && !isDamagedCopy(row, unless: logged)
        && !database.changedRows.has(row) && !(row.isTombstone && displaced.contains(row.content))
    }
    let keys = isBase(database) ? [] : otherKeys(in: database)
    let isRestored =
      source.isOwn && database.contradiction == .databaseRestored && !isBase(database)
    var others: [Objection] {
      isBase(database) ? [] : settings(of: database, source, isSameHistory: true)
    }
    guard !dissenting.isEmpty || !keys.isEmpty || isRestored else { return others }
    let isDispute = dissenting.allSatisfy { row in
      history.rows.at(row.sum.main).contains(where: row.resembles)
    }
    guard !isDispute || isRestored || dissenting.isEmpty && source.isOwn else {
      let live = dissenting.flatMap { history.rows.at($0.sum.main) }
        .filter { $0.isSame(as: pool.served[$0.content.key]) }
      return [
        Objection(
          .doubtful,
          .keptRows(.disputed),
          keys: keys.union(live.map(\.content.key)),
          of: source.path
        )
      ] + others
    }
    // Revisions mean nothing in another history, so this compares what clients read.
    let theirs = LiveKeys(database.rows) { $0.isReached || !database.isReadable }
    var changed = pool.served.changed(from: theirs)
      .union(pool.served.changed(by: dissenting.filter { !$0.isReached }.map(\.content)))
    if database.isReadable, source.isOwn {
      changed.formUnion(pool.served.all.map(\.content.key).filter { theirs[$0] == nil })
    }
    // Of another member, only the writes since the fork are given up.
    if !source.isOwn, let first = dissenting.first?.sum.main,
      let shared = rows.last(where: { row in
        row.sum.main < first && row.isPut && ([history.rows] + peers).contains { $0.has(row) }
      })
    {
      changed = pool.served.changed(by: rows.after(shared.sum.main).map(\.content))
    }
    return [Objection(.lost, .rows(of: source.isOwn ? database.path : source.path), keys: changed)]
      + (isRestored ? [Objection(.changed, .database(.databaseRestored))] : [])
      + settings(of: database, source, isSameHistory: false)
      // If the base has another history, all its leases, users and roles may be wrong, too.
      + (database.path == pool.claim.base.source?.database?.path && !dissenting.isEmpty
        ? Settings.buckets.map { Objection(.mayBeLost, $0) } : [])
  }

  /// Whether the compaction of the base can have removed a row; it never keeps an older one instead.
  ///
  /// A member with the same log may not have compacted yet, and show another row in its place.
  private func isSuperseded(_ row: HashedRow, in compacted: LiveKeys, _ peers: [RowList])
    -> Bool
  {
    row.sum.main <= start.compaction
      && !peers.contains {
        $0.at(row.sum.main).contains {
          $0.revision == row.revision && $0.isIntact && !row.resembles($0)
        }
      }
      && !history.rows.at(row.sum.main).contains { $0.revision == row.revision }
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
    guard database.isWhole || hasSurplus && database.isReadable, database.index != nil,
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
  private func settings(of database: DatabaseFacts, _ source: SourceFacts, isSameHistory: Bool)
    -> [Objection]
  {
    let isLevel = source.isOwn && pool.isLevelWithMember
    let moment = database.index.flatMap {
      history.moments[$0] ?? (isLevel ? history.moments[start.index] : nil)
    }
    guard source.isDiscarded || isSameHistory && pool.sharesEntry(source.log),
      let ours = isSameHistory ? moment?.settings : history.settings
    else { return [] }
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
      if isSameHistory, database.damagedBuckets.contains(bucket) || isAhead {
        let known = isAhead ? history.settings : ours
        names = names.filter { name in
          bucket == .lease
            ? theirs.names(in: .lease).contains(name) && !known.names(in: .lease).contains(name)
              && !revoked.contains(name)
            : bucket != .alarm && theirs.authRevision > max(known.authRevision, 1)
        }
      }
      return names.isEmpty ? nil : Objection(isSameHistory ? .changed : .lost, bucket, names: names)
    }
  }
}
