internal import ByteCoding
internal import DataDirCheck
internal import Findings
internal import RepairProof
internal import SchemaFormat

/// Finds the keys whose newest row in a source a result does not serve.
struct UnservedRows {
  private let result: ServedState
  /// The databases of the result's history, each with the newest row of each key.
  private let trees: [(database: DatabaseFacts, newest: NewestRows)]
  /// Whether the result begins with a further database that nothing ties to the member.
  private let hasForeignBase: Bool
  /// The keys whose last write in a WAL of this history deletes them.
  private var deletedKeys: Set<UInt64> = []
  private var revokedLeases: Set<Int64> = []

  init(_ result: ServedState, in sources: [SourceFacts]) {
    let trusted = sources.filter(result.isTrusted)
    self.result = result
    trees = trusted.compactMap(\.database).map { ($0, Self.newestRows(of: $0)) }
    hasForeignBase = sources.filter { !$0.isOwn }.flatMap {
      [$0.path, $0.database?.path ?? $0.path]
    }.contains(where: result.doubtedBases.contains)
    for write in trusted.compactMap(\.log).ordered(by: { $0.lastIndex < $1.lastIndex }).lazy
      .flatMap(\.writes)
    {
      switch write.kind {
      case .deletion: deletedKeys.insert(write.content.key)
      case .put, .update: deletedKeys.remove(write.content.key)
      case .revocation: revokedLeases.insert(write.lease)
      case .range: break
      }
    }
  }

  private static func newestRows(of database: DatabaseFacts) -> NewestRows {
    NewestRows(RowList(joining: [database.rows, database.laterRows]))
  }

  /// Returns each such key of a source, with the revision of the change.
  func keys(of source: SourceFacts) -> [(key: UInt64, revision: Int64)] {
    guard let database = source.database else { return [] }
    let newest =
      trees.first { $0.database.path == database.path }?.newest ?? Self.newestRows(of: database)
    let isRival = result.isRival(source)
    // Clients may have read any row of a member's foreign database. A consistent index that is
    // too low does not make a database foreign: its rows match its WAL.
    let mayBeForeign = ![nil, .indexBehindRows].contains(database.contradiction)
    let isServed = source.isOwn && (mayBeForeign || result.setsDatabaseAside)
    let shared =
      isServed ? 0 : database.rows.last { $0.isPut && result.proof.rows.has($0) }?.sum.main ?? 0
    let changed = newest.all.filter { row in
      guard row.content.key != WrittenContent.emptyKey, !result.shows(row.content) else {
        return false
      }
      // Revisions of two histories cannot be compared. But a key counts as overwritten if the
      // result has it at a revision above the last one of this database.
      let isOverwritten = result.newest[row.content.key]?.sum.main ?? 0 > database.lastRevision
      let isForeign =
        isRival && (row.isReached || isServed || !source.isOwn)
        && (row.sum.main > shared
          || row.sum.main > result.compaction && !result.proof.rows.has(row) && !isOverwritten)
      return isForeign || !isOtherCopy(row) && !isReplaced(row, of: database)
    }
    // A compaction leaves no row of a deleted key.
    let lacksAll = isRival && isServed && database.isReadable
    let deleted = result.newest.all.filter { row in
      row.isPut && newest[row.content.key] == nil
        && (lacksAll || result.isTrusted(source) && database.hasCompacted(row))
    }
    return changed.map { ($0.content.key, $0.sum.main) }
      + deleted.map { ($0.content.key, database.revision) }
  }

  /// Whether the result has the same write, and one of the two rows is damaged.
  private func isOtherCopy(_ row: HashedRow) -> Bool {
    result.proof.rows.at(row.revision).contains {
      $0.sum.main <= result.revision && (row.resembles($0) || !row.isReadable)
    }
  }

  /// Whether this history shows a later change of the key of a row.
  private func isReplaced(_ row: HashedRow, of holder: DatabaseFacts) -> Bool {
    let key = row.content.key
    if ([result.newest] + trees.map(\.newest)).contains(where: {
      $0[key]?.revision ?? row.revision > row.revision
    }) {
      return true
    }
    guard result[key] == nil, row.sum.main <= result.revision else { return false }
    if deletedKeys.contains(key) || row.lease != 0 && revokedLeases.contains(row.lease) {
      return true
    }
    // A compaction in another history has removed nothing of this one.
    return (result.isExact || !row.isReached) && row.sum.main <= result.compaction
      || trees.contains { database, _ in
        database.hasCompacted(row) && (!hasForeignBase || database.path == holder.path)
      }
  }
}

extension DatabaseFacts {
  /// Whether an unbroken part of its tree lacks a row that its compaction can have removed.
  fileprivate func hasCompacted(_ row: HashedRow) -> Bool {
    let span = spans[spans.partitioningIndex { $0.upperBound >= row.revision }...].first
    return contradiction == nil && index != nil && row.sum.main <= compaction.scheduled
      && span?.contains(row.revision) == true && !rows.at(row.revision).contains(where: \.isReached)
  }
}
