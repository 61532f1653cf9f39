internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Histories
internal import SchemaFormat

/// The entries that `--force-new-cluster` has dropped may have been applied and acknowledged.
///
/// Only a later database shows that. A result that takes this part of its history from the WAL alone
/// may lack them, and then gives all later writes other revisions.
extension LossAudit {
  /// Returns the losses of such entries; the comparison is nil if the result has the member's database.
  func droppedEntries(in result: RepairResult, _ rows: ResultComparison?) throws -> [HashedLoss] {
    guard own.parts?.wal?.entries.droppedByForce.isEmpty == false else { return [] }
    let log = try lineage.own.log()
    return try log.droppedByForce.flatMap { range -> [HashedLoss] in
      var isPending =
        result.consistentIndex < range.lowerBound && range.lowerBound <= result.lastIndex
      var isReplayed = rows?.isReplay == true && range.lowerBound <= result.consistentIndex
      if case .earlier(_, let index) = result.claim {
        (isPending, isReplayed) = (false, range.lowerBound <= index ?? 0)
      }
      guard isPending || isReplayed else { return [] }
      let isFollowed =
        !isPending
        && own.parts?.backend?.consistentIndex ?? 0 >= range.lowerBound
      let buckets = try bucketChanges(in: range).filter { loss in
        guard case .bucket(let bucket) = loss.subject, bucket != .members else { return false }
        return try !isFollowed || !lineage.own.pairs(of: bucket).isWhole
      }
      let mayLackRows =
        try log.writes.contains { range.contains($0.index) }
        && (isPending || rows?.sharesRow(from: range.lowerBound, of: log) != true)
      guard mayLackRows || !buckets.isEmpty else { return [] }
      // An alarm or a permission can decide the outcome of any later write.
      let decidesAll = log.mayRefuse && buckets.contains { $0.subject != .bucket(.lease) }
      let open = log.writes.filter {
        range.contains($0.index)
          || $0.index > range.upperBound && (decidesAll || $0.succeeds(at: -1) != true)
      }
      let all = range.lowerBound...max(range.upperBound, open.last?.index ?? 0)
      return buckets + [HashedLoss(.mayBeLost, .entries(all), keys: Set(open.map(\.content.key)))]
    }
  }
}

extension ResultComparison {
  /// Whether the member's pages confirm a row that was written at or after `index`.
  fileprivate func sharesRow(from index: UInt64, of log: LogWitnesses) throws -> Bool {
    let puts = log.writes.lazy.filter { $0.kind == .put }
    let first = Dictionary(puts.map { ($0.content, $0.index) }) { first, _ in first }
    let others = Set(differences.lazy.filter { $0.source == 0 }.map(\.row.revision))
    return try original != nil
      || lineage.own.rows().rows.contains {
        first[$0.content] ?? 0 >= index && !others.contains($0.revision)
      }
  }
}
