internal import ByteCoding
internal import DataDirCheck
internal import Findings
internal import Histories
internal import SchemaFormat

/// Places the rows of a result among the entries of the logs, to find what it lacks or has wrong.
///
/// A row that a page has, and whose content only one entry writes, ties its revision to that entry:
///
///     revision   … 6290 ········ 6295 ··· ? ··· 6340 …
///                     │            │              │
///     entry      …  812 ─────────  817   (gap)   901 …
///                        logged
///
/// Between two ties the logs show every write, unless entries are missing there.
struct Timeline {
  private let comparison: ResultComparison
  /// The writes of all logs, in order.
  private var writes: [WitnessWrite] = []
  /// Indexes of the entries that any log has.
  private var runs: [ClosedRange<UInt64>] = []
  /// Entries before this index may never have been committed.
  private var firstSureIndex: UInt64 = 0
  /// Whether an alarm or auth may have refused any write.
  private var mayRefuse = false
  /// Position of the last applied put of each content.
  private var puts: [WrittenContent: (position: Int, isOnly: Bool)] = [:]
  /// Keys with puts that keep the old value or lease, so that no entry shows their rows.
  private var updatedKeys: Set<UInt64> = []
  private var ties: [(main: Int64, index: UInt64)] = []
  /// Revisions of which the logs show every write.
  private var logged: [ClosedRange<Int64>] = []
  /// Revisions in which no page shows that there was no further row.
  private var unshown: [ClosedRange<Int64>] = []
  /// Those of them that the logs do not make up for.
  private(set) var open: [ClosedRange<Int64>] = []
  /// The lowest revision that is lost or in doubt.
  private(set) var firstDoubt = Int64.max

  private var rows: [WitnessRow] { comparison.rows }
  private var applied: UInt64 { comparison.result.consistentIndex }
  private var compacted: Int64 { comparison.bounds.compacted }

  /// Reads the logs.
  init(_ comparison: ResultComparison) throws {
    self.comparison = comparison
    for (place, source) in comparison.sources.enumerated()
    where place == 0 || source.appliedIndex != nil {
      let log = try source.witnesses.log()
      mayRefuse = try mayRefuse || log.mayRefuse || source.witnesses.mayRefuse()
      if place == 0 { firstSureIndex = log.committed.lowerBound }
      let known = runs
      writes += log.writes.filter {
        place == 0 || log.committed.contains($0.index) && !known.holds($0.index)
      }
      runs = (runs + log.runs.compactMap { place == 0 ? $0 : $0.clipped(to: log.committed) })
        .merged()
    }
    writes = writes.ordered { $0.index < $1.index }
    for (position, write) in writes.enumerated() where write.index <= applied {
      if write.kind == .put { puts[write.content] = (position, puts[write.content] == nil) }
      if write.kind == .update { updatedKeys.insert(write.content.key) }
    }
    try findTies()
    guard comparison.original == nil, !comparison.isReplay else { return }
    try findUnshown()
    open = unshown.filter { span in
      !logged.contains { $0.contains(span.lowerBound) && $0.contains(span.upperBound) }
    }
  }

  private mutating func findTies() throws {
    var all: [(main: Int64, index: UInt64)] = []
    for (row, support) in zip(rows, comparison.support) where support.hasPlace || support.isReplayed
    {
      if let put = puts[row.content], put.isOnly {
        all.append((row.sum.main, writes[put.position].index))
      }
    }
    for source in comparison.sources
    where !source.witnesses.isDamaged && source.lastRevision == .max {
      guard let index = source.appliedIndex, index <= applied else { continue }
      all.append((try source.witnesses.revision(), index))
    }
    if let replay = comparison.replay, replay.index <= applied {
      all.append((replay.revision, replay.index))
    }
    if try comparison.sources[0].witnesses.log().restoreIndex == nil { all.append((1, 0)) }
    // An old row may match a later write that had no effect; that needs more revisions than entries.
    for tie in all.sorted(by: >) {
      if let above = ties.last,
        above.index < tie.index || above.index - tie.index < above.main - tie.main
      {
        continue
      }
      ties.append(tie)
    }
    ties.reverse()
    let ends = ties.dropFirst() + [(.max, applied)]
    logged = zip(ties, ends).filter { isCovered(after: $0.index, through: $1.index) }.map {
      $0.main...$1.main
    }
    logged = logged.merged(joinsNeighbors: false)
  }

  private func isCovered(after first: UInt64, through last: UInt64) -> Bool {
    guard first < last else { return true }
    let place = runs.partitioningIndex { $0.upperBound >= last }
    return place < runs.count && runs[place].lowerBound <= first + 1
  }

  /// Finds the places between rows that no source shows.
  private mutating func findUnshown() throws {
    var shown: [ClosedRange<Revision>] = []
    for source in comparison.sources where source.hasAllKeys {
      let witnesses = source.witnesses
      let isAhead = source.appliedIndex ?? 0 >= applied && source.lastRevision == .max
      let last = try min(source.lastRevision, isAhead ? .max : witnesses.revision())
      // What a later compaction has removed may be a row that the result needs.
      let isComparable = witnesses.compactRevision <= min(last, comparison.bounds.last)
      let low =
        isComparable ? RowWitnesses.start : Revision(main: witnesses.compactRevision, sub: .max)
      let high = Revision(main: last, sub: .max)
      for span in try witnesses.rows().shown {
        let end = span.upperBound == RowWitnesses.end ? high : min(span.upperBound, high)
        if max(span.lowerBound, low) < end { shown.append(max(span.lowerBound, low)...end) }
      }
    }
    var reached = Revision(main: 1, sub: .max)
    for span in shown.sorted(by: { $0.lowerBound < $1.lowerBound }) + [
      RowWitnesses.end...RowWitnesses.end
    ] {
      defer { reached = max(reached, span.upperBound) }
      let next = span.lowerBound
      guard next > reached, next != Revision(main: reached.main, sub: reached.sub &+ 1),
        reached.main <= comparison.bounds.last
      else { continue }
      let first = isComplete(reached) ? reached.main + 1 : reached.main
      let last = next.sub == 0 ? next.main - 1 : next.main
      if first <= last { unshown.append(first...last) }
    }
    unshown = unshown.merged()
  }

  /// Whether a row is known to be the last one of its revision.
  private func isComplete(_ revision: Revision) -> Bool {
    let place = rows.partitioningIndex { $0.revision >= revision }
    guard place < rows.count, rows[place].revision == revision, let put = puts[rows[place].content]
    else { return revision.sub == .max }
    let index = writes[put.position].index
    return [put.position - 1, put.position + 1].allSatisfy {
      !writes.indices.contains($0) || writes[$0].index != index
    }
  }

  /// The revisions that an entry can have made.
  private func revisions(of index: UInt64) -> (span: ClosedRange<Int64>, lastIndex: UInt64) {
    let next = ties.partitioningIndex { $0.index >= index }
    let first = next > 0 ? ties[next - 1].main + 1 : 2
    let (last, lastIndex) = next < ties.count ? ties[next] : (.max, applied)
    return (min(first, last)...last, lastIndex)
  }

  // MARK: - What is missing

  /// Returns the revisions without rows, the writes without rows, and the places that nothing shows.
  ///
  /// - Parameter suspects: Keys that may have had a row in such a place.
  /// - Returns: What is lost, and what may be.
  mutating func missingRows(naming suspects: Set<UInt64>) -> [HashedLoss] {
    let holes = comparison.original == nil ? holes : []
    var lost = (spans: holes, keys: Set<UInt64>())
    var unknown = (spans: open.flatMap { $0.subtracting(holes) }, keys: suspects)
    let blind = (holes + open).merged()
    let tail = ties.last?.main ?? 0
    let unsure = unshown.filter { $0.lowerBound <= compacted || $0.upperBound > tail }
    forEachUnseenWrite { write, span, isSure, mayBeDeleted in
      if isSure {
        if !holes.overlaps(span) { lost.spans.append(span) }
        lost.keys.insert(write.content.key)
      } else if blind.overlaps(span) {
        unknown.keys.insert(write.content.key)
      } else if !mayBeDeleted, unsure.overlaps(span) {
        unknown.spans.append(span)
        unknown.keys.insert(write.content.key)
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
      // The last rows of the revision before may be missing, too.
      let first = isComplete(last) || !unshown.holds(last.main) ? last.main + 1 : last.main
      holes.append(min(first, end)...end)
    }
    return holes.merged()
  }

  /// Calls a body with each applied write that is later than the newest row of its key, and that
  /// may have succeeded: its revisions, whether it must have, and whether the key may be deleted.
  private func forEachUnseenWrite(_ body: (WitnessWrite, ClosedRange<Int64>, Bool, Bool) -> Void) {
    var (settled, hasRange, hasRevocation) = (Set<UInt64>(), false, false)
    for write in writes.reversed() where write.index <= applied {
      (hasRange, hasRevocation) = (
        hasRange || write.kind == .range, hasRevocation || write.kind == .revocation
      )
      let key = write.content.key
      guard write.kind != .range, write.kind != .revocation, !settled.contains(key) else {
        continue
      }
      let row = comparison.newest[key].map { rows[$0] }
      let (span, end) = revisions(of: write.index)
      let live = row.map { $0.isTombstone ? 0 : $0.sum.main } ?? 0
      let isLater = row.map { row in
        guard puts[row.content] == nil, row.sum.main >= span.lowerBound else { return false }
        return row.isTombstone || updatedKeys.contains(key) || row.sum.main >= span.upperBound
          || !isCovered(after: write.index, through: end)
      }
      let isKept =
        write.kind == .put ? row?.content == write.content : write.kind == .deletion && live == 0
      guard isLater != true, !isKept else {
        settled.insert(key)
        continue
      }
      let mayBeDeleted =
        live == 0
        && (hasRange || !isCovered(after: write.index, through: applied)
          || hasRevocation
            && (write.isLeased || write.kind == .update || write.expectedRevision != nil))
      let outcome = mayBeDeleted ? nil : write.succeeds(at: live)
      // A write that expects a later revision follows one that is missing, or it has failed.
      guard outcome != false || write.expectedRevision ?? 0 > live else { continue }
      let isSure = outcome == true && !mayRefuse && write.index >= firstSureIndex
      body(write, span, isSure, mayBeDeleted || outcome == false)
      if isSure { settled.insert(key) }
    }
  }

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

  // MARK: - What is in doubt

  /// Returns the rows that are kept although nothing vouches for them.
  mutating func doubtfulRows() -> [HashedLoss] {
    var found: [DataLoss.Doubt: Set<UInt64>] = [:]
    var previous: [UInt64: Int64] = [:]
    let deletions = Deletions(writes.prefix { $0.index <= applied })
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
    let isShown = put != nil || row.isTombstone || updatedKeys.contains(row.content.key)
    let isBetweenTies = isLogged && logged.holds(row.sum.main - 1)
    if !isShown, isBetweenTies { return .contradicted }
    if support.votes > 0 || support.isOnFreePage { return nil }
    if let doubt = support.doubt { return put != nil && doubt != .contradicted ? nil : doubt }
    // No page has it, so it was made from the log. Earlier versions of its key may be compacted.
    guard comparison.result.claim == .latest else { return isShown ? nil : .contradicted }
    guard isShown, isLogged || support.hasPlace, row.sum.main > compacted || support.hasPlace else {
      return .inferred
    }
    guard row.sum.main > ties.last?.main ?? 0, let write = put.map({ writes[$0.position] }) else {
      return nil
    }
    // After the last tie, nothing counts the revisions.
    let outcome = write.succeeds(at: revision, hasLease: !comparison.endedLeases.contains(position))
    return outcome == true && !mayRefuse ? nil : .inferred
  }

  /// Returns a doubt for a row that a compacted tombstone may have deleted.
  private func doubtOfDeletion(at position: Int, _ deletions: Deletions) -> DataLoss.Doubt? {
    let (row, support) = (rows[position], comparison.support[position])
    guard row.sum.main <= compacted, !row.isTombstone, !support.isCurrent, !comparison.isReplay,
      comparison.result.claim == .latest
    else { return nil }
    let sound = comparison.sources.filter { !$0.witnesses.isDamaged }.compactMap(\.appliedIndex)
    let index =
      puts[row.content].map { writes[$0.position].index } ?? (support.votes > 0 ? sound.min() : nil)
    // A later deletion has left its tombstone.
    let next = ties.partitioningIndex { $0.main > compacted }
    let end = next < ties.count ? ties[next].index : applied
    let hasEnded = comparison.endedLeases.contains(position)
    if let index, isCovered(after: index, through: end),
      !deletions.mayHit(row, hasEnded, after: index)
    {
      return nil
    }
    return support.votes > 0 ? .olderSource : support.hasPlace ? .freePage : .inferred
  }
}

/// The last deletions that some entries ask for.
private struct Deletions {
  private var (range, revocation) = (UInt64(0), UInt64(0))
  private var ofKeys: [UInt64: [WitnessWrite]] = [:]

  init(_ writes: ArraySlice<WitnessWrite>) {
    for write in writes {
      switch write.kind {
      case .range: range = write.index
      case .revocation: revocation = write.index
      case .deletion: ofKeys[write.content.key, default: []].append(write)
      case .put, .update: break
      }
    }
  }

  /// Whether one of those after an entry may have deleted a row, whose lease may have ended.
  func mayHit(_ row: WitnessRow, _ hasEnded: Bool, after index: UInt64) -> Bool {
    range > index || hasEnded && revocation > index
      || ofKeys[row.content.key]?.contains {
        $0.index > index && $0.succeeds(at: row.sum.main) != false
      } == true
  }
}
