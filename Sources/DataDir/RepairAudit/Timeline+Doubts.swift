internal import ByteCoding
internal import DataDirCheck
internal import Findings
internal import Histories
internal import SchemaFormat

/// The rows that a result keeps although nothing vouches for them.
extension Timeline {
  /// Returns the rows that are kept although nothing vouches for them.
  mutating func doubtfulRows(_ deletions: LoggedDeletions) -> [HashedLoss] {
    var found: [DataLoss.Doubt: Set<UInt64>] = [:]
    var previous: [UInt64: Int64] = [:]
    for (position, row) in rows.enumerated() {
      let before = previous.updateValue(row.isTombstone ? 0 : row.sum.main, forKey: row.content.key)
      let isNewest = comparison.newest[row.content.key] == position
      // No client can read a row that a compaction is going to remove.
      guard isNewest || row.sum.main > compacted else { continue }
      guard
        let doubt = doubt(at: position, after: before ?? 0)
          ?? doubtOfDeletion(at: position, deletions)
      else { continue }
      firstDoubt = min(firstDoubt, row.sum.main)
      found[doubt, default: []].formUnion(isNewest ? [row.content.key] : [])
    }
    return DataLoss.Doubt.allCases.compactMap { doubt in
      found[doubt].map { HashedLoss(.doubtful, .keptRows(doubt), keys: $0) }
    }
  }

  /// Returns why the bytes of a row may be wrong; its key had a revision before, or 0.
  private func doubt(at position: Int, after revision: Int64) -> DataLoss.Doubt? {
    let (row, support) = (rows[position], comparison.support[position])
    if support.doubt == .disputed { return .disputed }
    guard !support.isReplayed, support.votes < 2, comparison.original ?? 0 == 0 else { return nil }
    let (put, isLogged) = (puts[row.content], logged.holds(row.sum.main))
    let isShown = isShown(row)
    if isUnlogged(row) { return .contradicted }
    if support.votes == 0, row.sum.main <= comparison.replay?.revision ?? 0,
      row.sum.main > compacted, !support.isOnFreePage
    {
      return .inferred
    }
    // A disk that has lost writes may have an old overflow page under a sound leaf.
    let isRecent =
      comparison.lineage.own.damage.isMixed && row.sum.main > ties.first { $0.index > 0 }?.main ?? 0
    if support.overflows, !isShown, isRecent, support.doubt == nil, !comparison.isCopy {
      return .damagedPage
    }
    if support.votes > 0 || support.isOnFreePage { return nil }
    if let doubt = support.doubt { return put != nil && doubt != .contradicted ? nil : doubt }
    // No page has it, so it was made from the log. Earlier versions of its key may be compacted.
    if case .earlier(_, let index) = comparison.result.claim {
      let isUnnumbered =
        index == nil && !support.hasPlace && row.sum.main <= comparison.lineage.own.compactRevision
      return !isShown ? .contradicted : isUnnumbered ? .inferred : nil
    }
    guard isShown, isLogged || support.hasPlace, row.sum.main > compacted || support.hasPlace else {
      return .inferred
    }
    if guessed.holds(row.sum.main), !support.isSeen { return .inferred }
    guard let write = put.map({ writes[$0.position] }) else { return nil }
    let outcome = write.succeeds(at: revision, hasLease: !comparison.hasEndedLease(at: position))
    // After the last tie, nothing counts the revisions; before it, two wrong guesses can cancel out.
    let isCounted = row.sum.main <= ties.last?.main ?? 0 && (outcome != false || support.isSeen)
    return isCounted || outcome == true && !mayRefuse ? nil : .inferred
  }

  /// Returns a doubt for a row that a compacted tombstone may have deleted.
  private func doubtOfDeletion(at position: Int, _ deletions: LoggedDeletions) -> DataLoss.Doubt? {
    let (row, support) = (rows[position], comparison.support[position])
    let alive = max(support.lastAlive, row.sum.main)
    guard alive < compacted, !row.isTombstone, !comparison.isReplay,
      comparison.result.claim == .latest
    else { return nil }
    // A later deletion has left its tombstone.
    let place = unseen.partitioningIndex { $0.upperBound > alive }
    guard place < unseen.count else { return nil }
    let first = max(unseen[place].lowerBound, alive + 1)
    let tie = ties.prefix(ties.partitioningIndex { $0.main >= first }).last
    let index = [puts[row.content].map { writes[$0.position].index }, tie?.index].compactMap { $0 }
      .max()
    if let index, isCovered(after: index, through: lastCompactedIndex),
      !deletions.names(row, after: index),
      !deletions.mayDelete(
        row.content.key,
        lease: comparison.rowLeases[position] ?? 0,
        after: index
      )
    {
      return nil
    }
    if support.votes > 0, comparison.sources.count == 1 { return .damagedPage }
    return support.votes > 0 ? .olderSource : support.hasPlace ? .freePage : .inferred
  }
}
