internal import ByteCoding
internal import DataDirCheck
internal import Findings
internal import Histories
internal import SchemaFormat

/// The rows of the sources that a result lacks or has otherwise, although nothing supersedes them.
struct VanishedRows {
  /// The sources that have some, each with the keys that clients would find wrong.
  private var keys: [Int: Set<UInt64>] = [:]
  /// Rows in a damaged file that lie beyond all that the result leads to.
  private var beyond = (last: Int64(0), keys: Set<UInt64>())
  /// The first revision that the result cannot reach, if only an overflow page shows a later one.
  private var firstUnreached: Int64?
  /// The lowest revision of such a row up to that of the result; nil for none.
  private(set) var firstRevision: Int64?
  /// Whether the member's damaged database has rows of another history than its WAL.
  private(set) var hasForeignRows = false
  /// The last tombstone of each key that the result lacks.
  private var deletions: [UInt64: Revision] = [:]
  /// The highest revision up to the compact revision for which no source has a row.
  private var lastUnseen: Int64?
  /// The revision of the newest row of each key in the member's tree; empty until it is needed.
  private var ownNewest: [UInt64: Revision] = [:]
  private var knownWrites: Writes?
  private var knownPending: PendingWrites?

  /// What the logs ask for, as far as it concerns the keys and values that differ.
  private struct Writes {
    /// Whether those of the result are among these.
    var hasResult = false
    /// The contents of all puts, and the hashes of their keys and values.
    var (puts, parts) = (Set<WrittenContent>(), Set<UInt64>())
    /// Keys whose last applied write is a deletion.
    var deleted: Set<UInt64> = []
    var (hasRange, hasRevocation) = (false, false)
  }

  /// Judges each difference, and notes in the comparison which rows of the result are disputed.
  init(_ comparison: inout ResultComparison) throws {
    let bounds = comparison.bounds
    for row in comparison.differences.lazy.map(\.row)
    where row.isTombstone && row.sum.main <= bounds.last {
      deletions[row.content.key] = max(deletions[row.content.key] ?? row.revision, row.revision)
    }
    for difference in comparison.differences {
      // The marker row of `--bump-revision` is not data. A rollback writes a new one.
      if difference.row.content.key == WrittenContent.emptyKey, difference.position == nil,
        comparison.result.claim != .latest
      {
        continue
      }
      let (row, source) = (difference.row, comparison.sources[difference.source].witnesses)
      if try isCompactedAtStart(difference, comparison) {
        comparison.compactedAtStart.append(row.revision)
        continue
      }
      if try isForeign(difference, &comparison) {
        hasForeignRows = true
        keys[0, default: []].insert(row.content.key)
        continue
      }
      if try hasWrongSubRevision(difference, &comparison) { continue }
      if let position = difference.position {
        guard try !isDamage(row, of: source, at: position, &comparison) else { continue }
        if difference.source > 0 || !row.isReached {
          comparison.support[position].doubt = .disputed
          // The result has another key at this revision, so it lacks the source's write.
          guard comparison.rows[position].content.key != row.content.key, source.isDamaged else {
            continue
          }
        }
      } else if row.sum.main > bounds.last {
        guard comparison.result.claim == .latest,
          try !comesBack(row, of: difference.source, comparison)
        else { continue }
        if source.isDamaged {
          beyond.last = max(beyond.last, row.sum.main)
          beyond.keys.insert(row.content.key)
          continue
        }
      } else if row.sum.main <= bounds.compacted {
        guard try isMissed(row, of: comparison.sources[difference.source], comparison) else {
          continue
        }
      } else if !row.isIntact || row.isTombstone && source.isDamaged && comparison.isCopy {
        continue
      }
      firstRevision = min(firstRevision ?? .max, row.sum.main)
      try comparison.readResult()
      let isSuperseded = try isSuperseded(difference, comparison)
      keys[difference.source, default: []].formUnion(isSuperseded ? [] : [row.content.key])
    }
    firstUnreached = try firstRevisionBeforeLooseRow(comparison)
  }

  private mutating func firstRevisionBeforeLooseRow(_ comparison: ResultComparison) throws -> Int64?
  {
    let (own, result) = (comparison.lineage.own, comparison.result)
    guard result.claim == .latest, result.isAlone, own.isDamaged || own.damage.hasWrongRows,
      case let later = try own.looseRevisions().filter({ $0 > comparison.bounds.last }),
      !later.isEmpty
    else { return nil }
    let reached = try pending(comparison).lastRevision
    // A row far beyond the result is likely from before a restore, or inside a client's value.
    guard later.contains(where: { $0 > reached && $0 - reached <= 1_000 }) else { return nil }
    // Some of the pending entries may fail, and make no revision.
    let sure = try comparison.lineage.history().moment(afterEntry: result.lastIndex).revisions
    return max(min(sure.lowerBound, reached), comparison.bounds.last) + 1
  }

  /// Whether the replay has another key at the revision of an intact row that no entry writes.
  ///
  /// Damage leaves the key or the value of a row.
  private mutating func isForeign(
    _ difference: ResultComparison.Difference,
    _ comparison: inout ResultComparison
  ) throws -> Bool {
    let row = difference.row
    guard comparison.isReplay, difference.source == 0, comparison.lineage.own.isDamaged,
      let position = difference.position, row.isIntact, !row.isTombstone,
      try !writes(comparison).parts.contains(row.content.value)
    else { return false }
    try comparison.readResult()
    return comparison.rows[position].content.key != row.content.key
  }

  /// Whether the result has the same put under another sub revision, which no other field confirms.
  private func hasWrongSubRevision(
    _ difference: ResultComparison.Difference,
    _ comparison: inout ResultComparison
  ) throws -> Bool {
    let row = difference.row
    guard difference.position == nil, row.revision.sub > 0, !row.isTombstone,
      row.sum.main > comparison.bounds.compacted, row.sum.main <= comparison.bounds.last,
      comparison.sources[difference.source].witnesses.isDamaged
    else { return false }
    try comparison.readResult()
    let rows = comparison.rows
    return rows[rows.partitioningIndex { $0.sum.main >= row.sum.main }...]
      .prefix { $0.sum.main == row.sum.main }.contains { $0.content == row.content }
  }

  /// Whether the result only leaves out a row that etcd would remove in its first compaction.
  private mutating func isCompactedAtStart(
    _ difference: ResultComparison.Difference,
    _ comparison: ResultComparison
  ) throws -> Bool {
    let (main, result) = (difference.row.sum.main, comparison.result)
    return try difference.position == nil && result.claim == .latest
      && main > comparison.bounds.compacted && result.compaction.scheduled >= result.revision
      && isSuperseded(difference, comparison)
  }

  /// Whether the result has a later row of a key; revisions of another history do not compare.
  private mutating func isSuperseded(
    _ difference: ResultComparison.Difference,
    _ comparison: ResultComparison
  ) throws -> Bool {
    let (row, own) = (difference.row, comparison.lineage.own)
    guard let kept = comparison.newest[row.content.key],
      comparison.rows[kept].revision > row.revision
    else { return false }
    guard difference.source == 0, row.isReached, !row.isTombstone, !own.isDamaged,
      try !writes(comparison).puts.contains(row.content)
    else { return true }
    if ownNewest.isEmpty {
      let rows = try own.rows().rows.lazy.filter(\.isReached)
      ownNewest = Dictionary(rows.map { ($0.content.key, $0.revision) }) { $1 }
    }
    return ownNewest[row.content.key] != row.revision
  }

  /// Number of keys whose newest row only a damaged file or the member's own has.
  var ownKeyCount: Int { (keys[0] ?? []).union(beyond.keys).count }

  /// Adds keys of the member's own database that the result changes.
  mutating func addOwn(_ changed: Set<UInt64>) {
    if !changed.isEmpty { keys[0, default: []].formUnion(changed) }
  }

  /// Returns the losses.
  func losses(of comparison: ResultComparison) -> [HashedLoss] {
    let sources = comparison.sources
    let losses = keys.sorted { $0.key < $1.key }.map { source, keys in
      let isLost = source > 0 || sources[0].appliedIndex ?? 0 > comparison.result.lastIndex
      return HashedLoss(
        isLost ? .lost : .changed,
        .rows(of: sources[source].witnesses.path),
        keys: keys
      )
    }
    guard case let (last, keys) = beyond, !keys.isEmpty else {
      guard let firstUnreached else { return losses }
      return losses + [HashedLoss(.mayBeLost, .unreadableRows([firstUnreached ... .max]))]
    }
    // The log ends too early, and nothing tells where the history did.
    return losses + [
      HashedLoss(
        .lost,
        .revisions([comparison.bounds.last + 1...last], olderKeyCount: 0),
        keys: keys
      ),
      HashedLoss(.mayBeLost, .unreadableRows([last ... .max])),
    ]
  }

  private mutating func writes(_ comparison: ResultComparison) throws -> Writes {
    var found = Writes()
    found.hasResult = !comparison.rows.isEmpty
    if let knownWrites, knownWrites.hasResult == found.hasResult { return knownWrites }
    var asked: Set<UInt64> = []
    for difference in comparison.differences {
      asked.formUnion([difference.row.content.key, difference.row.content.value])
      guard found.hasResult, let position = difference.position else { continue }
      asked.insert(comparison.rows[position].content.key)
    }
    var applied = comparison.result.consistentIndex
    if case .earlier(_, let index?) = comparison.result.claim { applied = index }
    var lastIndexes: [UInt64: UInt64] = [:]
    for write in try comparison.lineage.logs.map({ try $0.log().writes }).joined() {
      let (key, isApplied) = (write.content.key, write.index <= applied)
      found.hasRange = found.hasRange || isApplied && write.kind == .range
      found.hasRevocation = found.hasRevocation || isApplied && write.kind == .revocation
      guard asked.contains(key) || asked.contains(write.content.value) else { continue }
      if write.kind == .put {
        found.puts.insert(write.content)
        found.parts.formUnion([key, write.content.value])
      }
      // The WALs come one after the other, and that of a lagging member has only older writes.
      guard isApplied, write.index >= lastIndexes[key] ?? 0,
        write.kind == .deletion || write.kind == .put && write.succeeds(at: -1) == true
      else { continue }
      lastIndexes[key] = write.index
      if write.kind == .put { found.deleted.remove(key) } else { found.deleted.insert(key) }
    }
    knownWrites = found
    return found
  }

  /// Whether bytes prove that the row of a source is wrong, and not that of the result.
  private mutating func isDamage(
    _ row: WitnessRow,
    of source: Witnesses,
    at position: Int,
    _ comparison: inout ResultComparison
  ) throws -> Bool {
    let (support, sum) = (comparison.support[position], comparison.sums[position])
    if source.damage.hasWholeTree, row.isReached, !row.isTouched, !row.isTombstone,
      support.votes < 2,
      try sum.byteCount != row.sum.byteCount
        || writes(comparison).parts.isDisjoint(with: [row.content.key, row.content.value])
    {
      try comparison.readResult()
      let kept = comparison.rows[position].content
      // In a whole tree, damage leaves the key or the value.
      if kept.key != row.content.key, kept.value != row.content.value,
        try !writes(comparison).puts.contains(row.content)
      {
        return false
      }
    }
    // Nothing but its place proves a tombstone, and damage proves nothing for the row it has hit.
    if source.isDamaged && (row.isTombstone || !row.isIntact) { return true }
    if try comparison.outvotes(row, at: position) { return true }
    var writes = try writes(comparison)
    // Damage keeps the size of a row, and leaves its key or its value.
    if support.isReplayed, sum.byteCount == row.sum.byteCount, !writes.puts.contains(row.content),
      !writes.parts.isDisjoint(with: [row.content.key, row.content.value])
    {
      return true
    }
    try comparison.readResult()
    let kept = comparison.rows[position]
    if kept.content == row.content { return sum.isOfRow(row.sum) }
    // An old copy counts against a row of the tree only if that may have an old overflow page.
    if !row.isReached, support.votes > 0, !support.overflows { return true }
    writes = try self.writes(comparison)
    let isNear = kept.content.key == row.content.key || kept.content.value == row.content.value
    return (isNear || source.isDamaged) && writes.puts.contains(kept.content)
      && !writes.puts.contains(row.content)
  }

  /// Whether a row beyond the result is written again when a server starts on it.
  private mutating func comesBack(_ row: WitnessRow, of place: Int, _ comparison: ResultComparison)
    throws -> Bool
  {
    let (source, result) = (comparison.sources[place], comparison.result)
    // The leader sends a member what it lacks, and its free pages may be those of a sender.
    if !result.isAlone && (place > 0 || !row.isReached) || place > 0 && source.appliedIndex == nil {
      return true
    }
    let distance = UInt64(row.sum.main - comparison.bounds.last)
    let damage = source.witnesses.damage
    if !damage.isDamaged, source.appliedIndex ?? 0 > result.lastIndex { return false }
    // The entry of such a row counts as applied, so no start writes it again.
    if !damage.isDamaged || !damage.isMixed && !row.isTombstone, row.isRefuted, row.isReached,
      !comparison.isCopy, source.appliedIndex == result.consistentIndex
    {
      return false
    }
    // Damage to the revision of a tombstone does not show.
    let count = result.lastIndex - min(result.lastIndex, result.consistentIndex)
    if damage.isDamaged, row.isTombstone, distance > count, distance - count > 1_000 { return true }
    if damage.isDamaged, row.isTombstone, try isMovedByOneBit(row, of: source.witnesses, comparison)
    {
      return true
    }
    let isExact = row.isIntact && (!row.isReached || damage.isMixed)
    return try pending(comparison).canMake(row, isExact: isExact)
  }

  /// Whether the result has the same tombstone at a revision that differs in one bit, and that the
  /// page of the source should have in its place.
  private func isMovedByOneBit(
    _ row: WitnessRow,
    of source: Witnesses,
    _ comparison: ResultComparison
  ) throws -> Bool {
    let (own, rows) = (try source.rows().rows, comparison.rows)
    return (0..<63).contains { bit in
      let revision = Revision(main: row.sum.main ^ 1 << bit, sub: row.revision.sub)
      let kept = rows[rows.partitioningIndex { $0.revision >= revision }...].first
      guard let kept, kept.revision == revision, kept.content == row.content else { return false }
      let before = own[..<own.partitioningIndex { $0.revision > revision }].last(where: \.isReached)
      return before?.page == row.page && before?.revision != revision
    }
  }

  private mutating func pending(_ comparison: ResultComparison) throws -> PendingWrites {
    if let knownPending { return knownPending }
    let result = comparison.result
    var (writes, known) = ([WitnessWrite](), [ClosedRange<UInt64>]())
    let overwritten = try comparison.lineage.firstOverwrittenIndex()
    for (place, log) in try comparison.lineage.logs.map({ try $0.log() }).enumerated() {
      let last = min(result.lastIndex, place == 0 ? (overwritten ?? .max) - 1 : .max)
      writes += log.writes.filter {
        $0.index > result.consistentIndex && $0.index <= last && !known.holds($0.index)
      }
      known = (known + log.runs.filter { $0.lowerBound <= last }.map { $0.clamped(to: 0...last) })
        .merged()
    }
    let found = PendingWrites(
      writes.ordered { $0.index < $1.index },
      after: comparison.bounds.last,
      rows: comparison.differences.map(\.row)
    )
    knownPending = found
    return found
  }

  /// Whether a compaction would have kept a row that the result lacks, or the result has brought
  /// back what a tombstone has deleted.
  private mutating func isMissed(
    _ row: WitnessRow,
    of relative: HistorySource,
    _ comparison: ResultComparison
  ) throws -> Bool {
    let (key, compacted) = (row.content.key, comparison.bounds.compacted)
    // A row that a fork has kept may have been replaced in this history after the fork.
    let (source, shared) = (relative.witnesses, relative.lastRevision)
    let isCompacted = min(source.finishedCompactRevision, shared) >= compacted
    guard !comparison.isReplay else { return isCompacted && !source.isDamaged && !row.isTombstone }
    guard row.isIntact, !comparison.isCopy || !source.isDamaged || !row.isTombstone else {
      return false
    }
    if let kept = comparison.newest[key].map({ comparison.rows[$0] }) {
      guard kept.revision < row.revision else { return false }
      return !kept.isTombstone || !row.isTombstone && deletions[key] ?? row.revision <= row.revision
    }
    guard row.isReached, !row.isTombstone else { return false }
    if let deletion = deletions[key], deletion > row.revision, deletion.main <= compacted {
      return false
    }
    let writes = try writes(comparison)
    let mayBeDeleted =
      writes.deleted.contains(key) || writes.hasRange || writes.hasRevocation && row.lease != 0
    guard !source.isDamaged else {
      // An old leaf has rows that were deleted since.
      return isCompacted && !comparison.isCopy && !(source.damage.isMixed && mayBeDeleted)
    }
    if isCompacted { return true }
    // A transaction may have deleted it at a revision of which the compaction has kept a put.
    if comparison.isCopy || comparison.result.claim.isOfEntry, writes.deleted.contains(key) {
      return false
    }
    // It was not deleted if every later revision has rows, and none of them is its tombstone.
    if lastUnseen == nil {
      let seen = Set(comparison.sums.lazy.map(\.main)).union(
        comparison.differences.lazy.map(\.row.sum.main)
      )
      lastUnseen = sequence(first: compacted) { $0 - 1 }.first { !seen.contains($0) }
    }
    return max(row.sum.main, min(source.compactRevision, shared)) >= lastUnseen ?? .max
  }
}
