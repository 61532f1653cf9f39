internal import DataDirCheck
internal import Findings
internal import SchemaFormat

/// The run continues the base, and both are of the member's history.
///
/// Equal ids and indexes prove neither: every cluster that is set up the same way has them.
struct LinkClause {
  private let pool: Pool
  private let logs: IntactLogs
  private var start: Claim.Start { pool.claim.start }

  init(_ pool: Pool, _ logs: IntactLogs) { (self.pool, self.logs) = (pool, logs) }

  /// Returns nil if the rows of the base are in doubt, so that it cannot be held to the entries.
  func objections(baseHolds: Bool) -> [Objection]? {
    guard let base = pool.claim.base.source, let database = base.database else {
      guard case .empty = pool.claim.base else { return nil }
      return isOfMember ? [] : doubts(about: pool.run.pieces.first?.log.path ?? pool.own.path)
    }
    let path = base.isOwn ? database.path : base.path
    guard isOfMember, continuesBase(base, database) else { return doubts(about: path) }
    guard baseHolds else { return nil }
    // Two backups with the same rows may differ in the other buckets.
    if case .restored(_, let isVouchedFor) = pool.claim.base {
      let unconfirmed = isVouchedFor ? [] : pool.own.database?.damagedBuckets ?? []
      return Settings.buckets.filter(unconfirmed.contains).map {
        Objection(.mayBeLost, .bucket($0))
      }
    }
    guard !hasLaterRow else { return doubts(about: path) }
    guard let first = pool.overlap.noOps.last(where: { $0.isExplained == false })?.index else {
      return []
    }
    return [Objection(.lost, .entries(first...start.index))] + doubts(about: path)
  }

  /// Whether the WAL beside a database has another term or other members, and none of its rows.
  private func isStranger(_ database: DatabaseFacts, in source: SourceFacts) -> Bool {
    guard !pool.claim.setsLogAside, let log = source.log, let index = database.index else {
      return false
    }
    let term = log.entries[index...index].first?.term
    let hasOtherTerm = term != nil && database.term ?? term != term
    return (hasOtherTerm || !database.hasMembersOfLog) && source.hasNoRowOfItsLog
  }

  /// Whether the base lacks the writes before its index, and has one after it: its root page is old.
  private var hasLaterRow: Bool {
    guard let row = start.rows.last(where: \.isPut), row.sum.main > start.compaction else {
      return false
    }
    return pool.overlap.makers.isEmpty && pool.overlap.noOps.contains { $0.isExplained != true }
      && pool.run.writes.after(start.index).contains { $0.content == row.content }
  }

  /// Whether the member's own files are of this history, or the others decide what that is.
  ///
  /// All clusters that were restored from one backup have its rows, so these rows prove no link.
  /// Only the member's own WAL shows which later rows belong to its history.
  private var isOfMember: Bool {
    if logs.areOthersEnough { return true }
    if pool.own.log?.restoreIndex != nil, pool.run.pieces.contains(where: \.log.isFounding) {
      return false
    }
    if isOfRun(pool.own.log) { return !mayBeForcedInHole }
    guard pool.isOfHistory(pool.own), let own = pool.own.database else { return false }
    if pool.history.rows.last?.sum.main ?? 0 <= own.lastRevision { return true }
    guard !pool.own.isRestored, let index = own.index else { return false }
    return pool.own.log?.writes[0...index].contains { $0.content == own.newestPut?.content } == true
  }

  /// Whether the member's WAL lacks the result's last entry, and has a higher term after the gap.
  ///
  /// The gap may hide a start with `--force-new-cluster`, which discards the other members' entries.
  private var mayBeForcedInHole: Bool {
    guard let log = pool.own.log, let last = pool.run.entries.last,
      log.entry(at: last.index) == nil, !log.entries[0...last.index].isEmpty
    else { return false }
    return log.entries.after(last.index).first?.term ?? 0 > last.term
  }

  private func continuesBase(_ base: SourceFacts, _ database: DatabaseFacts) -> Bool {
    if case .restored(_, let isVouchedFor) = pool.claim.base {
      // After `--bump-revision`, the revisions no longer show which backup was restored.
      let isShown = start.revision == database.revision && isConfirmedByMember && !hidesRestore
      return pool.own.log?.restoreIndex == start.index && (isVouchedFor || isShown)
    }
    guard !isStranger(database, in: base) else { return false }
    // A database is not that of the WAL beside it if it is older than a snapshot there, since etcd
    // commits before it takes one.
    let isCurrent = base.snapshotIndex <= start.index
    guard !pool.run.pieces.isEmpty else { return isCurrent }
    if let term = database.term, pool.run.entry(at: start.index)?.term ?? term != term {
      return false
    }
    // An earlier repair may have given up a write before the entries that it has copied.
    let crossesRepair = pool.run.pieces.dropFirst().contains { piece in
      start.index + 1 < piece.indexes.lowerBound
        && piece.indexes.lowerBound <= piece.log.repairedIndex
    }
    guard !crossesRepair else { return false }
    if isCurrent, isOfRun(base.log) { return true }
    return start.index > pool.repairedIndex && (overlapsRun || isConfirmedByMember)
  }

  /// Whether a WAL supplies entries to the run, or shares an entry with it.
  private func isOfRun(_ log: LogFacts?) -> Bool {
    pool.run.pieces.contains { $0.log.path == log?.path } || pool.sharesEntry(log)
  }

  /// Whether the run wrote the newest row of the base, and each write without a row is explained.
  ///
  /// A write between two consecutive revisions needs no explanation: it cannot have made a revision.
  private var overlapsRun: Bool {
    let overlap = pool.overlap
    guard let row = start.rows.last(where: \.isPut) else { return false }
    let isWritten = pool.run.writes[0...start.index].contains {
      $0.content == row.content && !overlap.hasAlarm(at: $0.index)
    }
    let (first, last) = (overlap.makers.last?.index ?? .max, overlap.makers.first?.index ?? 0)
    return isWritten
      && overlap.noOps.allSatisfy { $0.isExplained == true || first < $0.index && $0.index < last }
  }

  /// Whether the member's tree has a row of the base, and the revisions that the run makes of it.
  private var isConfirmedByMember: Bool {
    guard let tree = pool.own.database, tree.contradiction == nil, !pool.own.hasNoRowOfItsLog,
      pool.claim.base.source?.path != pool.own.path
    else { return false }
    let shared = tree.rows.keeping { $0.isReached && $0.isPut && pool.history.rows.has($0) }
    let isLevel =
      tree.showsEnd && isOfRun(pool.own.log)
      && tree.index.flatMap { pool.history.moments[$0]?.revision } == tree.revision
    return (shared.first?.sum.main ?? .max <= start.revision || start.rows.isEmpty)
      && (shared.last?.sum.main ?? 0 > start.revision || isLevel)
  }

  /// Whether rows near the restore point are missing, and a conditional write lies in that range.
  ///
  /// That write may have failed, so a backup one revision off can produce the same later rows.
  private var hidesRestore: Bool {
    guard let tree = pool.own.database else { return true }
    let rows = pool.history.rows
    let before = start.rows.last(where: tree.hasIntact)?.sum.main ?? 0
    let after = rows.after(start.revision).first(where: tree.hasIntact)?.sum.main ?? .max
    let isLost = rows.after(before).prefix { $0.sum.main < after }.contains { row in
      row.sum.main > tree.compaction.scheduled || row.isSame(as: pool.served[row.content.key])
    }
    let end = pool.history.entry(making: after) ?? .max
    return isLost && pool.run.writes.contains { $0.index < end && !$0.isUnconditional }
  }

  /// Any key of the result may be foreign, and any key of the member may be missing.
  private func doubts(about path: String) -> [Objection] {
    [Objection(.doubtful, .unprovenSource(path)), .anything]
  }
}
