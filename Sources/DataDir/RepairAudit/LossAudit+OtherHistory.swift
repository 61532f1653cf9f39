internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Histories
internal import SchemaFormat

/// The losses of a result that keeps a database which may be of another history than its WAL.
extension LossAudit {
  /// Returns the doubts about a database that nothing ties to the end of its WAL.
  ///
  /// - Parameters:
  ///   - result: A result with the rows of that database.
  ///   - isLossy: Whether it has other losses; without any, a doubt needs a contradiction.
  /// - Returns: The doubts.
  /// - Throws: `FileError` if a file cannot be read.
  func doubtsAboutHistory(of result: RepairResult, isLossy: Bool) throws -> [HashedLoss] {
    let index = lineage.own.consistentIndex ?? 0
    guard result.isAlone, let wal = own.parts?.wal,
      result.claim == .mixed || result.claim == .latest && index == result.consistentIndex,
      try isLossy || isContradicted(at: index), let fork = try lineage.possibleFork(),
      case let log = try lineage.own.log(), let last = log.runs.last?.upperBound
    else { return [] }
    let rows = try lineage.own.rows().rows
    let later = rows.filter { $0.sum.main > fork.revision }.map(\.content.key)
    // After a compaction, a key that the other history has deleted has no row.
    let shared = log.writes.prefix { $0.index <= fork.entry }
    let kinds = Dictionary(shared.lazy.map { ($0.content.key, $0.kind) }) { $1 }
    let deleted = Set(kinds.filter { $1 == .put }.keys).subtracting(rows.map(\.content.key))
    let file = lineage.own.layout.database?.path ?? own.path
    var losses = [HashedLoss(.doubtful, .unprovenSource(file), keys: deleted.union(later))]
    if case let first = max(UInt64(fork.entry) + 1, log.runs[0].lowerBound),
      first <= min(index, last)
    {
      // A WAL that was cut may have had entries up to the index of the other history.
      let range = first...(wal.end == .clean ? last : max(last, index))
      let keys = log.writes.dropFirst(shared.count).map(\.content.key)
      losses.append(HashedLoss(.mayBeLost, .entries(range), keys: Set(keys)))
    }
    if fork.revision == 0, !wal.beginsWithoutDatabase {
      losses.append(HashedLoss(.mayBeLost, .unreadableRows([2 ... .max])))
    }
    return losses + HashedLoss.ofAllBuckets
  }

  /// Returns the audit of a replaced database whose last entries a later term has overwritten.
  ///
  /// etcd has then run on a truncated WAL, although no row may prove that; otherwise nil.
  func auditOfEarlierTerm(beside result: RepairResult) -> SetAsideAudit? {
    guard result.isAlone, result.claim == .latest, lineage.own.damage.firstSkippedIndex != nil,
      own.findings.contains(where: { $0.severity == .error && $0.has(.foundByReplay) })
    else { return nil }
    return SetAsideAudit(keeping: .wal, of: lineage)
  }

  /// Returns whether an earlier state of a restored member may have rows of another history.
  func mayBeOfOtherHistory(_ rows: ResultComparison) throws -> Bool {
    guard rows.isJoined, rows.result.claim != .latest,
      try mayBeUnrestored(at: lineage.own.consistentIndex ?? 0)
    else { return false }
    return try lineage.possibleFork().map { $0.revision < rows.bounds.last } ?? false
  }

  /// Whether the database cannot be the one that etcd has last written beside this WAL.
  private func isContradicted(at index: UInt64) throws -> Bool {
    try mayBeUnrestored(at: index)
      || lineage.own.damage.hasWholeTree
        && own.findings.contains { $0.problem == .databaseBehindSnapshot }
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
