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
  let comparison: ResultComparison
  /// The writes of all logs, in order.
  private(set) var writes: [WitnessWrite] = []
  /// Indexes of the entries that any log has.
  private var runs: [ClosedRange<UInt64>] = []
  /// Entries before this index may never have been committed.
  private(set) var firstSureIndex: UInt64 = 0
  /// Whether an alarm or auth may have refused any write.
  private(set) var mayRefuse = false
  /// Position of the last applied put of each content.
  private(set) var puts: [WrittenContent: (position: Int, isOnly: Bool)] = [:]
  /// Keys with puts that keep the old value or lease, so that no entry shows their rows.
  private(set) var updatedKeys: Set<UInt64> = []
  private(set) var ties: [(main: Int64, index: UInt64)] = []
  /// The entries that a row ties; the other ties are the ends of databases.
  private var rowIndexes: Set<UInt64> = []
  /// Revisions of which the logs show every write.
  private(set) var logged: [ClosedRange<Int64>] = []
  /// Revisions in which no page shows that there was no further row.
  private(set) var unshown: [ClosedRange<Int64>] = []
  /// Revisions in which no tree shows that.
  private(set) var outsideTrees: [ClosedRange<Int64>] = []
  /// Compacted revisions of which no page has a row.
  private(set) var unseen: [ClosedRange<Int64>] = []
  /// Revisions inside a whole leaf of the member's database.
  private(set) var withinLeaves: [ClosedRange<Int64>] = []
  /// Compacted revisions in which a leaf may be an old one.
  private(set) var oldLeaves: [ClosedRange<Int64>] = []
  /// Revisions that neither pages nor logs show.
  private(set) var open: [ClosedRange<Int64>] = []
  /// Revisions of which it is not certain which entries have made them.
  var guessed: [ClosedRange<Int64>] = []
  /// The lowest revision that is lost or in doubt.
  var firstDoubt = Int64.max
  /// The first revision of a write that must have succeeded, and that the result lacks.
  var firstMissedWrite: Int64?

  var rows: [WitnessRow] { comparison.rows }
  var applied: UInt64 { comparison.result.consistentIndex }
  var compacted: Int64 { comparison.bounds.compacted }

  /// Reads the logs.
  init(_ comparison: ResultComparison) throws {
    self.comparison = comparison
    mayRefuse = try comparison.sources.contains { try $0.witnesses.mayRefuse() }
    for (place, source) in comparison.logged.enumerated() {
      let log = try source.log()
      mayRefuse = mayRefuse || log.mayRefuse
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
    let seen = (rows + comparison.differences.map(\.row)).map { $0.sum.main...$0.sum.main }
    unseen = (2...max(compacted, 2)).subtracting(seen.merged())
    guard !comparison.isCopy else { return }
    unshown = try findUnshown(\.shown)
    outsideTrees = try findUnshown(\.shownByTree)
    withinLeaves = try comparison.lineage.own.rows().withinLeaves
    oldLeaves = try findOldLeaves()
    open = (unshown + oldLeaves).merged().flatMap { $0.subtracting(logged) }
  }

  private mutating func findTies() throws {
    var all: [(main: Int64, index: UInt64)] = []
    for (row, support) in zip(rows, comparison.support) where support.isSeen || support.isReplayed {
      if let put = puts[row.content], put.isOnly {
        all.append((row.sum.main, writes[put.position].index))
      }
    }
    for row in comparison.differences.lazy.filter({ $0.position == nil }).map(\.row) {
      guard let put = puts[row.content], put.isOnly else { continue }
      all.append((row.sum.main, writes[put.position].index))
    }
    rowIndexes = Set(all.map(\.index))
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

  func isCovered(after first: UInt64, through last: UInt64) -> Bool {
    guard first < last else { return true }
    let place = runs.partitioningIndex { $0.upperBound >= last }
    return place < runs.count && runs[place].lowerBound <= first + 1
  }

  /// Finds the places between rows that no source shows.
  private func findUnshown(_ spans: (RowWitnesses) -> [ClosedRange<Revision>]) throws
    -> [ClosedRange<Int64>]
  {
    var (shown, unshown) = ([ClosedRange<Revision>](), [ClosedRange<Int64>]())
    for source in comparison.sources where source.hasAllKeys {
      let witnesses = source.witnesses
      let isAhead = source.appliedIndex ?? 0 >= applied && source.lastRevision == .max
      let last = try min(source.lastRevision, isAhead ? .max : witnesses.revision())
      // What a later compaction has removed may be a row that the result needs.
      let isComparable = witnesses.compactRevision <= min(last, comparison.bounds.last)
      let low =
        isComparable ? RowWitnesses.start : Revision(main: witnesses.compactRevision, sub: .max)
      let high = Revision(main: last, sub: .max)
      for span in spans(try witnesses.rows()) {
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
    return unshown.merged()
  }

  /// Finds the compacted revisions in which a leaf may be an old one, without any sign of that.
  ///
  /// Lost writes are recent, so these lie in the time of the log, unless a row shows otherwise.
  private func findOldLeaves() throws -> [ClosedRange<Int64>] {
    let own = comparison.lineage.own
    guard own.damage.isMixed else { return [] }
    var first = ties.first { $0.index > 0 }?.main ?? 2
    // A whole tree can be older than the last compaction, but a leaf not older than the others.
    let level = min(own.finishedCompactRevision, try own.rows().lastGapOfTree)
    var kept: Set<UInt64> = []
    for (row, support) in zip(rows, comparison.support).reversed() where row.sum.main <= level {
      if !kept.insert(row.content.key).inserted, support.votes > 0, row.sum.main < first {
        first = 2
      }
    }
    return first <= compacted ? [first...compacted] : []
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
  func revisions(of index: UInt64) -> (span: ClosedRange<Int64>, lastIndex: UInt64) {
    let next = ties.partitioningIndex { $0.index >= index }
    let first = next > 0 ? ties[next - 1].main + 1 : 2
    let (last, lastIndex) = next < ties.count ? ties[next] : (.max, applied)
    // No entry makes more than one revision.
    let least = next < ties.count ? last - Int64(clamping: lastIndex - index) : first
    return (min(max(first, least), last)...last, lastIndex)
  }

  /// Whether the rows show that an entry has made no revision: those around it follow each other.
  func hasFailed(_ index: UInt64) -> Bool {
    let next = ties.partitioningIndex { $0.index >= index }
    guard next > 0, next < ties.count, ties[next].index > index else { return false }
    let distance = ties[next].main - ties[next - 1].main
    return distance == 0 || distance == 1 && rowIndexes.contains(ties[next].index)
  }

  /// Whether the logs have the entry that must have written a row, and none does.
  func isUnlogged(_ row: WitnessRow) -> Bool {
    !isShown(row) && logged.covers(row.sum.main - 1...row.sum.main)
  }

  /// Whether an applied entry writes a row, or may do so without showing it.
  func isShown(_ row: WitnessRow) -> Bool {
    puts[row.content] != nil || row.isTombstone || updatedKeys.contains(row.content.key)
  }

  /// Whether a row was written after an entry.
  func isLater(_ row: WitnessRow, than index: UInt64) -> Bool {
    if let put = puts[row.content] { return writes[put.position].index > index }
    let (span, end) = revisions(of: index)
    guard row.sum.main >= span.lowerBound else { return false }
    // No entry writes it, so it is older than the log if that has no gap.
    return row.isTombstone || updatedKeys.contains(row.content.key)
      || row.sum.main >= span.upperBound
      || !isCovered(after: index, through: end)
  }

  /// The last entry that can have made a revision which is compacted.
  var lastCompactedIndex: UInt64 {
    let next = ties.partitioningIndex { $0.main >= compacted }
    return next < ties.count ? ties[next].index : applied
  }
}
