internal import ByteCoding
internal import DataDirCheck
internal import Findings
internal import Histories
internal import SchemaFormat

/// What a result lacks of the history.
extension Timeline {
  /// A write that is later than the newest row of its key, and that may have taken effect.
  private struct UnseenWrite {
    /// How much speaks for it.
    enum Odds: Comparable {
      /// It may have failed, or a deletion that nothing shows may have followed.
      case open
      /// Nothing in the logs explains that the result lacks it.
      case likely
      /// The result must have it.
      case sure
    }

    var key: UInt64
    /// The revisions that it can have made.
    var span: ClosedRange<Int64>
    var odds: Odds
    /// What it puts; nil for any other write.
    var put: WrittenContent?
    /// The revision that it expects of its key; nil for none.
    var expected: Int64?
  }

  /// Returns the revisions without rows, the writes without rows, and the places that nothing shows.
  mutating func missingRows(_ deletions: LoggedDeletions) -> [HashedLoss] {
    let (holes, tail) = (comparison.isCopy ? [] : holes, ties.last?.main ?? 0)
    var lost = (spans: holes, keys: Set<UInt64>())
    var unknown = (spans: open.flatMap { $0.subtracting(holes) }, keys: Set<UInt64>())
    let blind = (holes + open).merged()
    // Rows that no applied entry writes are of later commits; nothing tells where those ended.
    if !comparison.isCopy, let first = firstRevisionOfLaterCommits {
      unknown.spans.append(first ... .max)
    }
    // One leaf is stale, so others may be; in the compacted range, missing rows leave no gap.
    if !comparison.isCopy, comparison.lineage.own.damage.hasOldLeaf, compacted > 1 {
      unknown.spans.append(2...compacted)
    }
    // Between two ties above the compaction, the count of revisions shows which writes have failed.
    let uncounted = outsideTrees.filter { $0.lowerBound <= compacted || $0.upperBound > tail }
    // A write that no page has, although a leaf has the revisions around it, had no lasting effect.
    let read = Set(comparison.differences.lazy.map(\.row.content))
    let unseen =
      unseenWrites(deletions).filter { write in
        write.odds == .sure || write.put.map(read.contains) != false
          || !withinLeaves.covers(write.span)
      } + unseenDeletions(deletions) + unreachedRows(deletions)
    let hasOldLeaf = unseen.contains { $0.odds == .sure && !uncounted.overlaps($0.span) }
    for write in unseen {
      let isInOldLeaf = oldLeaves.overlaps(write.span) && (hasOldLeaf || write.odds == .likely)
      if write.odds == .sure {
        if !holes.overlaps(write.span) { lost.spans.append(write.span) }
        lost.keys.insert(write.key)
        firstMissedWrite = min(firstMissedWrite ?? .max, write.span.lowerBound)
      } else if blind.overlaps(write.span) {
        unknown.keys.insert(write.key)
      } else if write.expected.map(blind.holds) == true, unshown.overlaps(write.span) {
        // It compares with a row that is lost, so another write may have been counted in its place.
        guessed.append(write.span)
        unknown.spans.append(write.span)
        unknown.keys.insert(write.key)
      } else if isInOldLeaf || uncounted.overlaps(write.span) {
        unknown.spans.append(write.span)
        unknown.keys.insert(write.key)
      }
    }
    guessed = guessed.merged()
    guard !lost.spans.isEmpty || !unknown.spans.isEmpty else { return [] }
    firstDoubt = (lost.spans + unknown.spans).reduce(firstDoubt) { min($0, $1.lowerBound) }
    unknown.keys.formUnion(keysOfLaterComparisons)
    if unknown.spans.isEmpty { lost.keys.formUnion(unknown.keys) }
    let last = holes.last?.upperBound ?? 0
    let older = comparison.newest.values.count {
      rows[$0].sum.main <= last && !rows[$0].isTombstone
    }
    let losses = [
      HashedLoss(.lost, .revisions(lost.spans.merged(), olderKeyCount: older), keys: lost.keys),
      HashedLoss(
        .mayBeLost,
        .unreadableRows(unknown.spans.merged()),
        keys: unknown.keys.subtracting(lost.keys)
      ),
    ]
    return zip(losses, [lost.spans, unknown.spans]).filter { !$1.isEmpty }.map(\.0)
  }

  /// The revision from which on the last rows are not those of the applied entries; nil for none.
  private var firstRevisionOfLaterCommits: Int64? {
    let tail = ties.last?.main ?? 0
    let last = rows.indices.reversed().prefix { rows[$0].sum.main > tail }
    if last.contains(where: { isUnlogged(rows[$0]) }) { return tail + 1 }
    if comparison.lineage.own.damage.isMixed {
      let pending = Set(writes.lazy.filter { $0.index > applied && $0.kind == .put }.map(\.content))
      let early = last.last { !isShown(rows[$0]) && pending.contains(rows[$0].content) }
      if let early { return rows[early].sum.main }
    }
    let free = last.prefix { comparison.support[$0].votes == 0 && comparison.support[$0].hasPlace }
    return ties.isEmpty ? free.last { !isShown(rows[$0]) }.map { rows[$0].sum.main } : nil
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

  /// Returns the applied writes that name a key, and that its newest row does not show.
  private func unseenWrites(_ deletions: LoggedDeletions) -> [UnseenWrite] {
    var byKey: [UInt64: [WitnessWrite]] = [:]
    var settled: Set<UInt64> = []
    for write in writes.reversed()
    where write.index <= applied && write.kind != .range && write.kind != .revocation {
      let key = write.content.key
      guard !settled.contains(key), !hasFailed(write.index) else { continue }
      let row = comparison.newest[key].map { rows[$0] }
      if let row, row.content == write.content || isLater(row, than: write.index) {
        settled.insert(key)
      } else {
        byKey[key, default: []].append(write)
      }
    }
    return byKey.flatMap { key, writes in unseen(writes.reversed(), of: key, deletions) }
  }

  /// Follows the writes of a key that come after its newest row, and returns those that would last.
  private func unseen(_ writes: [WitnessWrite], of key: UInt64, _ deletions: LoggedDeletions)
    -> [UnseenWrite]
  {
    let live = comparison.newest[key].map { rows[$0].isTombstone ? 0 : rows[$0].sum.main } ?? 0
    let lastAlive = comparison.newest[key].map { comparison.support[$0].lastAlive } ?? 0
    let (lastRevocation, end) = (deletions.revocations.values.max() ?? 0, lastCompactedIndex)
    // The revisions that the key may have; before the log, a compacted row may have had any.
    var possible =
      [live...live]
      + (live == 0
        ? [2...max(2, min(compacted, revisions(of: writes[0].index).span.upperBound))] : [])
    var (found, isKnown) = ([UnseenWrite](), true)
    for write in writes {
      let span = revisions(of: write.index).span
      let expected = write.expectedRevision
      if let expected, !possible.contains(where: { $0.contains(expected) }) {
        // A range or a lease may have deleted the key, and entries may be missing.
        let mayBeUnseen = expected > max(live, 1) && !logged.holds(expected)
        guard expected == 0 ? live == 0 : mayBeUnseen else { continue }
        // A compaction has kept the row, so nothing has followed it.
        if live > 0, isKnown, span.upperBound <= lastAlive { continue }
      }
      let outcome = write.succeeds(
        at: isKnown ? live : -1,
        hasLease: comparison.leases.contains(write.lease)
      )
      let isSure = outcome == true && isCertain(write.index)
      if write.kind == .deletion, live == 0, isSure || expected != nil {
        (found, possible, isKnown) = ([], [0...0], true)
        continue
      }
      (possible, isKnown) = (
        (isSure ? [] : possible) + [write.kind == .deletion ? 0...0 : span], false
      )
      if live == 0,
        write.kind == .deletion || deletions.lastIndex(of: key, lease: write.lease) > write.index
      {
        if write.kind != .deletion { found = [] }
        continue
      }
      // The key may have had an older lease, which has ended since.
      let mayHaveEnded =
        live == 0 && lastRevocation > write.index && (write.kind == .update || expected != nil)
      let mayBeDeleted =
        live == 0
        && (deletions.mayDelete(key, lease: write.lease, after: write.index)
          || !isCovered(after: write.index, through: end))
      let odds: UnseenWrite.Odds =
        mayBeDeleted || outcome == false
        ? .open : isSure && !mayHaveEnded && write.lease == 0 ? .sure : .likely
      let put = write.kind == .put ? write.content : nil
      found.append(UnseenWrite(key: key, span: span, odds: odds, put: put, expected: expected))
    }
    return found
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
        odds: isCertain(index) ? .sure : .likely
      )
    }
  }

  /// Returns the newest rows of keys that only pages outside of the trees have.
  ///
  /// Where a tree shows its revisions, such a row was compacted. Elsewhere only the log can say so.
  private func unreachedRows(_ deletions: LoggedDeletions) -> [UnseenWrite] {
    var last: [UInt64: ResultComparison.Difference] = [:]
    for difference in comparison.differences {
      let row = difference.row
      guard row.sum.main <= comparison.bounds.last,
        last[row.content.key]?.row.revision ?? RowWitnesses.start < row.revision
      else { continue }
      last[row.content.key] = difference
    }
    let revoked = Set(deletions.revocations.keys.map(WitnessRow.hash(ofLease:)))
    return last.compactMap { key, difference in
      let (row, kept) = (difference.row, comparison.newest[key].map { rows[$0].revision })
      if difference.isRemoved, kept == nil, row.sum.main <= compacted { return nil }
      guard outsideTrees.holds(row.sum.main),
        kept.map({ $0 < row.revision }) ?? !row.isTombstone
      else { return nil }
      let put = puts[row.content].map { writes[$0.position] }
      let index = put?.index ?? 0
      let hasEnded = row.isLeased && put == nil && revoked.contains(row.leaseHash)
      let isDeleted =
        deletions.names(row, after: index)
        || deletions.lastIndex(of: key, lease: put?.lease ?? 0) > index
      return kept == nil && (isDeleted || hasEnded)
        ? nil : UnseenWrite(key: key, span: row.sum.main...row.sum.main, odds: .likely)
    }
  }

  /// Whether an entry was committed, and neither a user nor an alarm can have refused it.
  private func isCertain(_ index: UInt64) -> Bool { !mayRefuse && index >= firstSureIndex }

  /// Keys of the entries that a server is still to apply, whose comparisons may come out otherwise.
  var keysOfLaterComparisons: [UInt64] {
    var (seen, mayBeShifted) = (Set<UInt64>(), false)
    return writes.filter { write in
      guard write.index > applied, write.kind != .range, write.kind != .revocation else {
        return false
      }
      let isFirst = seen.insert(write.content.key).inserted
      // One other outcome shifts all later revisions, with which other transactions compare.
      if write.expectedRevision != nil, mayBeShifted || !isFirst { return mayBeShifted }
      let row = comparison.newest[write.content.key].map { rows[$0] }
      let isOpen = write.succeeds(at: row.map { $0.isTombstone ? 0 : $0.sum.main } ?? 0) != true
      mayBeShifted = mayBeShifted || isOpen
      return isOpen
    }.map(\.content.key)
  }
}
