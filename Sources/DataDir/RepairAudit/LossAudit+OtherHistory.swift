internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Histories
internal import SchemaFormat

/// The losses of a result that keeps a database which may be of another history than its WAL.
extension LossAudit {
  /// Returns the entries that the result counts as applied without their rows, and the rows in doubt.
  func untracedEntries(in result: RepairResult) throws -> [HashedLoss] {
    guard let writes = try untracedWrites(in: result), case let log = try lineage.own.log(),
      let start = log.runs.first?.lowerBound, let last = log.runs.last?.upperBound
    else { return [] }
    // A WAL that was cut may have had entries up to the index of the other history.
    let mayBeCut = own.parts?.wal?.end != .clean || lineage.own.damage.firstForeignRevision != nil
    let end = mayBeCut ? max(last, result.consistentIndex) : last
    let isAll = writes.count == log.writes.count
    let first = isAll ? start : writes.first?.index ?? end
    let (traced, rows) = (log.writes.prefix { $0.index < first }, try lineage.own.rows().rows)
    let contents = Set(traced.lazy.map(\.content))
    let changed = rows.filter { $0.isTombstone || !contents.contains($0.content) }
    // After a compaction, a key that the other history has deleted has no row.
    let kinds = Dictionary(traced.lazy.map { ($0.content.key, $0.kind) }) { $1 }
    let deleted = Set(kinds.filter { $1 == .put }.keys).subtracting(rows.map(\.content.key))
    let file = lineage.own.layout.database?.path ?? own.path
    return [
      HashedLoss(.mayBeLost, .entries(min(first, end)...end), keys: Set(writes.map(\.content.key))),
      HashedLoss(.doubtful, .unprovenSource(file), keys: deleted.union(changed.map(\.content.key))),
    ]
      + [.lease, .auth, .authUsers, .authRoles, .alarm, .members].map {
        HashedLoss(.mayBeLost, .bucket($0))
      }
  }

  /// Returns the writes that the database may never have applied; nil if it fits the WAL.
  ///
  /// If no write has a row, later writes may have replaced them all, or the database was copied here.
  private func untracedWrites(in result: RepairResult) throws -> [WitnessWrite]? {
    guard let backend = own.parts?.backend, let index = backend.consistentIndex,
      index == result.consistentIndex
    else { return nil }
    let isAhead = index > own.parts?.wal?.lastValidIndex ?? .max
    // A restored database (more revisions than entries) that ends before the WAL may be foreign.
    let isApart = backend.revision - 1 > index && index &+ 1 < own.parts?.wal?.firstIndex ?? 0
    if try isAhead || isApart && isOwn(result)
      || result.revision == backend.revision && mayBeUnrestored(at: index),
      try lineage.own.hasNoRowOfItsLog()
    {
      return try lineage.own.log().writes
    }
    if let fork = lineage.own.damage.firstForeignRevision, isAhead || isOwn(result) {
      let puts = try lineage.own.rows().rows.filter { $0.isReached && !$0.isTombstone }
      let (shared, writes) = (puts.last { $0.sum.main < fork }, try lineage.own.log().writes)
      let last = writes.first { $0.content == shared?.content }?.index ?? 0
      return writes.filter { $0.index > last }
    }
    guard isAhead, case let undone = try lineage.own.undoneWrites(), !undone.isEmpty else {
      return nil
    }
    return undone
  }

  /// Whether the database of a restored member counts puts as applied, and contradicts its WAL.
  private func mayBeUnrestored(at index: UInt64) throws -> Bool {
    // A restore of 3.4 leaves the old members in the database.
    let hasTerm = own.parts?.backend?.term != nil
    let isContradicted = own.findings.contains {
      $0.problem == .databaseBehindSnapshot
        || hasTerm && $0.has(.memberRows) && $0.severity > .notice
    }
    return try isContradicted && own.parts?.wal?.isRestored == true
      && lineage.own.log().writes.contains { $0.index <= index && $0.kind == .put }
  }
}
