internal import ByteCoding
internal import DataDirCheck
internal import Findings
internal import Histories
internal import SchemaFormat

/// What a result lacks of the history.
extension Timeline {
  /// Returns the revisions without rows, the writes without rows, and the places that nothing shows.
  ///
  /// - Parameters:
  ///   - suspects: Keys that may have had a row in such a place.
  ///   - deletions: Those of the logs.
  /// - Returns: What is lost, and what may be.
  mutating func missingRows(naming suspects: Set<UInt64>, _ deletions: LoggedDeletions)
    -> [HashedLoss]
  {
    let holes = comparison.isCopy ? [] : holes
    var lost = (spans: holes, keys: Set<UInt64>())
    var unknown = (spans: open.flatMap { $0.subtracting(holes) }, keys: suspects)
    let blind = (holes + open).merged()
    let tail = ties.last?.main ?? 0
    // Rows that no applied entry writes are of later commits; nothing tells where those ended.
    if rows.reversed().prefix(while: { $0.sum.main > tail }).contains(where: isUnlogged),
      !comparison.isCopy
    {
      unknown.spans.append(tail + 1 ... .max)
    }
    let unsure = unshown.filter { $0.lowerBound <= compacted || $0.upperBound > tail }
    for write in unseenWrites(deletions) + unseenDeletions(deletions) {
      if write.isSure {
        if !holes.overlaps(write.span) { lost.spans.append(write.span) }
        lost.keys.insert(write.key)
        firstMissedWrite = min(firstMissedWrite ?? .max, write.span.lowerBound)
      } else if blind.overlaps(write.span) {
        unknown.keys.insert(write.key)
      } else if write.isLikely, unsure.overlaps(write.span) {
        unknown.spans.append(write.span)
        unknown.keys.insert(write.key)
      }
    }
    guard !lost.spans.isEmpty || !unknown.spans.isEmpty else { return [] }
    firstDoubt = (lost.spans + unknown.spans).reduce(firstDoubt) { min($0, $1.lowerBound) }
    unknown.keys.formUnion(keysOfLaterComparisons)
    if unknown.spans.isEmpty { lost.keys.formUnion(unknown.keys) }
    var losses: [HashedLoss] = []
    if !lost.spans.isEmpty {
      let last = holes.last?.upperBound ?? 0
      let older = comparison.newest.values.count {
        rows[$0].sum.main <= last && !rows[$0].isTombstone
      }
      losses.append(
        HashedLoss(.lost, .revisions(lost.spans.merged(), olderKeyCount: older), keys: lost.keys)
      )
    }
    if !unknown.spans.isEmpty {
      let keys = unknown.keys.subtracting(lost.keys)
      losses.append(HashedLoss(.mayBeLost, .unreadableRows(unknown.spans.merged()), keys: keys))
    }
    return losses
  }

  /// Revisions above the compaction that lack a change; each has some, numbered from zero.
  private var holes: [ClosedRange<Int64>] {
    var holes: [ClosedRange<Int64>] = []
    var last = Revision(main: max(compacted, 1), sub: .max - 1)
    for row in rows.lazy.map(\.revision) where row.main > max(compacted, 1) {
      defer { last = row }
      let isNext = row.main == last.main ? row.sub == last.sub &+ 1 : row.sub == 0
      let end = isNext ? row.main - 1 : row.main
      guard !isNext || end > last.main else { continue }
      holes.append(min(last.main + 1, end)...end)
    }
    return holes.merged()
  }

  /// An applied write that is later than the newest row of its key, and that may have succeeded.
  private struct UnseenWrite {
    var key: UInt64
    /// The revisions that it can have made.
    var span: ClosedRange<Int64>
    /// Whether the result must have it.
    var isSure: Bool
    /// Whether nothing in the logs explains that the result does not have it.
    var isLikely: Bool
    /// Whether it depends on its key to exist.
    var expectsKey = false
  }

  /// Returns such writes that name their key.
  private func unseenWrites(_ deletions: LoggedDeletions) -> [UnseenWrite] {
    var (found, settled, deleted) = ([UnseenWrite](), Set<UInt64>(), Set<UInt64>())
    let leased = Set(writes.lazy.filter { $0.kind == .put && $0.lease != 0 }.map(\.content.key))
    let isMixed = comparison.lineage.own.damage.isMixed
    let (lastRevocation, end) = (deletions.revocations.values.max() ?? 0, lastCompactedIndex)
    for write in writes.reversed()
    where write.index <= applied && write.kind != .range && write.kind != .revocation {
      let key = write.content.key
      guard !settled.contains(key) else { continue }
      let row = comparison.newest[key].map { rows[$0] }
      let live = row.map { $0.isTombstone ? 0 : $0.sum.main } ?? 0
      let isKept =
        write.kind == .put ? row?.content == write.content : write.kind == .deletion && live == 0
      guard !isKept, row.map({ !isLater($0, than: write.index) }) ?? true else {
        settled.insert(key)
        if live == 0 { deleted.insert(key) }
        continue
      }
      // The key may have had an older lease, which has ended since.
      let mayHaveEnded =
        live == 0 && lastRevocation > write.index
        && (write.kind == .update || write.expectedRevision != nil)
      let mayBeDeleted =
        live == 0
        && (deletions.mayDelete(key, lease: write.lease, after: write.index)
          || !isCovered(after: write.index, through: end)
          || mayHaveEnded && (write.kind == .update || leased.contains(key)))
      let hasLease = comparison.leases.contains(write.lease)
      let outcome = mayBeDeleted ? nil : write.succeeds(at: live, hasLease: hasLease)
      // A write that expects a later revision follows one that is missing, or it has failed.
      guard outcome != false || write.expectedRevision ?? 0 > live else { continue }
      let isSure = outcome == true && !mayHaveEnded && write.lease == 0 && isCertain(write.index)
      let span = revisions(of: write.index).span
      // The compaction would have removed a row that the write supersedes.
      let isCurrent =
        live > compacted
        || comparison.newest[key].map { comparison.support[$0].isCurrent } == true && !isMixed
      found.append(
        UnseenWrite(
          key: key,
          span: span,
          isSure: isSure,
          isLikely: !mayBeDeleted && (outcome != false || !isCurrent),
          expectsKey: write.expectedRevision ?? 0 > 0
        )
      )
      if isSure { settled.insert(key) }
    }
    // After a deletion, a write that expects its key has failed.
    return found.filter { !deleted.contains($0.key) || !$0.expectsKey }
  }

  /// Returns the deletions of ranges and leases that have not deleted a key of the result.
  private func unseenDeletions(_ deletions: LoggedDeletions) -> [UnseenWrite] {
    guard !comparison.isCopy else { return [] }
    return comparison.newest.compactMap { key, position in
      let index = deletions.lastIndex(of: key, lease: comparison.rowLeases[position] ?? 0)
      guard index > 0, !rows[position].isTombstone, !isLater(rows[position], than: index) else {
        return nil
      }
      return UnseenWrite(
        key: key,
        span: revisions(of: index).span,
        isSure: isCertain(index),
        isLikely: true
      )
    }
  }

  /// Whether an entry was committed, and neither a user nor an alarm can have refused it.
  private func isCertain(_ index: UInt64) -> Bool { !mayRefuse && index >= firstSureIndex }

  /// Keys of the entries that a server is still to apply, whose comparisons may come out otherwise.
  private var keysOfLaterComparisons: [UInt64] {
    var seen: Set<UInt64> = []
    return writes.filter { write in
      guard write.index > applied, write.kind != .range, write.kind != .revocation,
        seen.insert(write.content.key).inserted || write.expectedRevision == nil
      else { return false }
      let row = comparison.newest[write.content.key].map { rows[$0] }
      return write.succeeds(at: row.map { $0.isTombstone ? 0 : $0.sum.main } ?? 0) != true
    }.map(\.content.key)
  }
}
