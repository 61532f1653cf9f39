internal import DataDirCheck
internal import Findings
internal import SchemaFormat

/// The result reaches every mark: each sign, in any source, that a later entry or row once existed.
///
/// No mark is disbelieved for its size. A WAL whose end is missing is a mark without bound, unless
/// the WALs of the other members meet every quorum. A member that stays one of several needs only
/// its own marks, and those that no quorum has without it: its leader sends the rest.
struct EndClause {
  private let pool: Pool
  private let logs: IntactLogs
  private var last: UInt64 { pool.claim.lastIndex }

  init(_ pool: Pool, _ logs: IntactLogs) { (self.pool, self.logs) = (pool, logs) }

  func objections() -> [Objection] {
    guard pool.claim.result.state == .latest else { return laterChanges() }
    var found = pool.sources.flatMap { entries(of: $0) + rows(of: $0) }
    if !logs.hasOwn, !logs.areOthersEnough { found += missingEnd() }
    if !found.isEmpty, hasUntiedIndex {
      let later = DataLoss.Subject.revisions(
        [min(pool.revision, .max - 1) + 1 ... .max],
        olderKeyCount: 0
      )
      found += [Objection(.mayBeLost, later)] + Settings.buckets.map { Objection(.mayBeLost, $0) }
    }
    let usesV2 = pool.sources.contains(where: \.usesV2)
    return found + (usesV2 && !found.isEmpty ? [Objection(.mayBeLost, .v2Keys)] : [])
  }

  /// Returns what may have followed where the member's WAL has lost its end.
  private func missingEnd() -> [Objection] {
    let earlier = pool.own.resumption.map {
      Objection(.mayBeLost, .truncatedWrites(after: $0.index))
    }
    if let earlier, pool.own.log?.end == .cutEarlier { return [earlier] }
    let known = pool.sources.filter(\.isOwn).map(pool.lastMark).reduce(last, max)
    return [earlier, Objection(.mayBeLost, .entriesAfter(min(known, .max - 1)))].compactMap { $0 }
  }

  /// Whether no entry ties the index of the base to its rows, or to the member's log.
  private var hasUntiedIndex: Bool {
    guard let log = pool.own.log else {
      let isOwn = pool.claim.base.source?.path == pool.own.path
      return pool.own.isDirectory
        && (!isOwn && pool.isLevelWithMember || !rows(of: pool.own).isEmpty)
    }
    return log.restoreIndex != nil && log.lastIndex < pool.claim.start.index
  }

  private func isOfMember(_ source: SourceFacts) -> Bool {
    source.path == pool.own.path || source.memberID != nil && source.memberID == pool.own.memberID
  }

  /// Returns the last entry that a source requires of the result.
  private func mark(of source: SourceFacts) -> UInt64 {
    let mark = pool.lastMark(of: source)
    guard !pool.claim.result.isAlone else { return mark }
    if isOfMember(source) {
      return logs.othersKeep(after: last, through: mark) ? min(source.commit, mark) : mark
    }
    if !logs.hasOwn, logs.sources.contains(where: { $0.path == source.path }) { return mark }
    return logs.showsOwnIsOld(source) ? source.commit : 0
  }

  private func entries(of source: SourceFacts) -> [Objection] {
    var reached = last
    if case .overwrites(let first) = pool.conflict(of: source), !pool.claim.result.isAlone {
      reached = first - 1
    }
    guard case let mark = mark(of: source), mark > reached else { return [] }
    // A start after the loss has used indexes again, for entries without a write.
    let term = pool.run.entry(
      at: pool.run.writes.last?.index ?? pool.run.entries.first(where: \.isUnique)?.index ?? 0
    )?.term
    let reused = source.isOwn ? pool.run.entries.first { $0.term > term ?? .max }?.index : nil
    return pool.losses(
      of: source.log,
      at: min(reused ?? .max, reached + 1)...mark,
      .lost,
      of: source.path
    ) {
      .entries($0)
    }
  }

  private func rows(of source: SourceFacts) -> [Objection] {
    guard pool.claim.result.isAlone || source.path == pool.own.path, let database = source.database,
      database.lastRevision > pool.revision
    else { return [] }
    let rows = Array(database.rows.after(pool.revision)) + database.laterRows.after(pool.revision)
    var keys = pool.served.changed(by: rows.map(\.content))
    // A compaction leaves no row of a deleted key.
    if database.isWhole, database.revision > pool.revision, database.index != nil {
      let later = LiveKeys(database.rows)
      keys.formUnion(pool.served.all.map(\.content.key).filter { later[$0] == nil })
    }
    let revisions = [pool.revision + 1...database.lastRevision]
    return [Objection(.lost, .revisions(revisions, olderKeyCount: 0), keys: keys, of: source.path)]
      + (source.isDiscarded && database.revision > pool.revision ? settings(of: database) : [])
  }

  /// Returns the leases, users and roles that a later database has, and the result has not.
  private func settings(of database: DatabaseFacts) -> [Objection] {
    let theirs = Settings(database.buckets)
    return [EtcdBucket.lease, .authUsers, .authRoles].compactMap { bucket in
      let names = theirs.differences(from: pool.history.settings, in: bucket).filter(
        theirs.names(in: bucket).contains
      )
      return names.isEmpty ? nil : Objection(.mayBeLost, bucket, names: names)
    }
  }

  /// Returns what a result gives up that is not said to be the latest state.
  private func laterChanges() -> [Objection] {
    guard case .earlier(let revision, _) = pool.claim.result.state else {
      return [Objection(.mayBeLost, .unreadableRows([2 ... .max]))]
    }
    let sources = pool.sources.filter { $0.isOwn || pool.isOfHistory($0) }
    var keys = Set(sources.flatMap(rows).flatMap(\.keys))
    for log in sources.compactMap(\.log) {
      keys.formUnion(
        last > 0 ? pool.keys(changedBy: log.writes.after(last)) : pool.served.lacking(log.writes)
      )
    }
    let later = [min(revision, .max - 1) + 1 ... .max]
    // The other buckets have no revisions, so only every later entry shows that they are unchanged.
    let end = sources.map(pool.lastMark).reduce(last, max)
    let isLogged =
      last > 0 && logs.hasOwn
      && (end == last || pool.own.log?.runs.covers(last + 1...end) == true)
    let changes = sources.flatMap { $0.log?.changes ?? [] }.filter { $0.index > last }
    let buckets = (Settings.buckets + [.members]).compactMap { bucket -> Objection? in
      let own = changes.filter { $0.bucket == bucket }
      let isCleared = bucket == .alarm && !pool.history.settings.names(in: .alarm).isEmpty
      guard !own.isEmpty || isCleared || !isLogged else { return nil }
      return Objection(.mayBeLost, bucket, names: Array(Set(own.compactMap(\.name))))
    }
    return [Objection(.lost, .revisions(later, olderKeyCount: 0), keys: keys)] + buckets
  }
}
