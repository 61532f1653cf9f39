internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProtoWire
internal import SchemaFormat

/// A source, and how far it is of the history that is repaired.
struct AuditedSource {
  let witnesses: Witnesses
  /// Its rows count up to this revision.
  var lastRevision = Int64.max
  /// The last entry of this history that its database has applied; nil if its log is another.
  var appliedIndex: UInt64?
  /// Whether it has all keys, so that the absence of a row is a proof.
  var hasAllKeys = true
}

/// Compares the rows of a result with those of every source: none may vanish.
struct ResultComparison {
  /// What the sources say of a row of the result.
  struct Support {
    /// How many trees have the same bytes; a sealed one counts twice.
    var votes: UInt8 = 0
    /// Whether the replay, or a free page, has the same bytes.
    var (isReplayed, isOnFreePage) = (false, false)
    /// Whether a tree has it in which any deletion before the last compaction would show.
    var isCurrent = false
    /// Whether any page has a row at its revision.
    var hasPlace = false
    /// What speaks against it.
    var doubt: DataLoss.Doubt?
  }

  /// A row of a source that the result lacks or has otherwise.
  private struct Difference {
    var source: Int
    var row: WitnessRow
    /// Position of the result's row at the same revision; nil if there is none.
    var position: Int?
  }

  let result: RepairResult
  let replay: ReplayedLog?
  private let lineage: Lineage
  /// The sources of this history, the member itself first.
  private(set) var sources: [AuditedSource] = []
  /// Checksums of the result's rows, in order.
  private(set) var sums: [RowSum] = []
  /// The rows themselves; empty until they are needed, because a replay is slow.
  private(set) var rows: [WitnessRow] = []
  /// Position of the newest row of each key.
  private(set) var newest: [UInt64: Int] = [:]
  /// Positions of rows whose lease the result does not have.
  private(set) var endedLeases: Set<Int> = []
  private(set) var support: [Support] = []
  /// Whether the rows are exactly those of the replay.
  private(set) var isReplay = false
  /// The source without damage that has exactly these rows after the same entry; nil for none.
  private(set) var original: Int?
  /// The lowest revision that is lost or in doubt.
  var firstDoubt = Int64.max
  private var differences: [Difference] = []
  /// Sources that the result has rows of, although nothing proves that they are of this history.
  private var unprovenPaths: [String] = []

  /// The revision of the state, and the one up to which only the last row of each key is kept.
  let bounds: (last: Int64, compacted: Int64)

  /// The last revision up to which the rows are complete and right; nil if there is none.
  var provenRevision: Int64? {
    firstDoubt > max(bounds.compacted, 1) ? min(firstDoubt - 1, bounds.last) : nil
  }

  /// Whether the result rests on the member's own pages.
  var usesOwnPages: Bool { result.claim == .latest && !isReplay && original ?? 0 == 0 }

  /// Reads the result and the sources.
  init(_ result: RepairResult, _ lineage: Lineage, _ replay: ReplayedLog?) throws {
    (self.result, self.lineage, self.replay) = (result, lineage, replay)
    // A compaction that only the result has begun has not removed anything.
    let begun = lineage.relatives.map(\.source.compactRevision).reduce(
      lineage.own.compactRevision,
      max
    )
    let compacted = max(result.compaction.finished, min(result.compaction.scheduled, begun))
    bounds =
      if case .earlier(let last, _) = result.claim { (last, last) } else {
        (result.revision, compacted)
      }
    if let known = result.rowSums { sums = known } else { try readResult() }
    support = Array(repeating: Support(), count: sums.count)
    if let replay {
      let count = replay.rowSums.count { sum in
        guard let position = position(of: sum), isSame(position, sum) else { return false }
        support[position].isReplayed = true
        return true
      }
      isReplay =
        count == sums.count && count == replay.rowSums.count
        && replay.index == result.consistentIndex
    }
    try compare(AuditedSource(witnesses: lineage.own, appliedIndex: lineage.own.consistentIndex))
    for relative in lineage.relatives where relative.lastRevision > 0 && !relative.isUnproven {
      try compare(try source(relative))
    }
    for relative in lineage.relatives where relative.isUnproven {
      var source = try source(relative)
      if try givesRows(relative.source) {
        unprovenPaths.append(relative.source.path)
        source.lastRevision = .max
      }
      if source.lastRevision > 0 { try compare(source) }
    }
    // Nothing proves that a database which was copied under a restored log is its origin.
    if result.consistentIndex < lineage.own.consistentIndex ?? 0, !lineage.own.isDamaged,
      try result.consistentIndex == lineage.own.log().restoreIndex, differences.isEmpty
    {
      unprovenPaths.append(lineage.own.layout.database?.path ?? lineage.own.path)
    }
    if original == nil, !isReplay, let older = try lineage.own.olderState(),
      older.consistentIndex == result.consistentIndex, try older.rows().rows.count == sums.count
    {
      let before = (sources, support, differences)
      try compare(AuditedSource(witnesses: older, appliedIndex: older.consistentIndex))
      if original == nil { (sources, support, differences) = before }
    }
  }

  private func source(_ relative: Lineage.Relative) throws -> AuditedSource {
    var source = AuditedSource(witnesses: relative.source, lastRevision: relative.lastRevision)
    switch relative.use {
    case .everything, .unproven: source.appliedIndex = relative.source.consistentIndex
    case .origin: source.appliedIndex = try lineage.own.log().restoreIndex
    case .someRows: source.hasAllKeys = false
    case .rows, .nothing: break
    }
    return source
  }

  /// Whether the result has rows of a source that no other has.
  private func givesRows(_ source: Witnesses) throws -> Bool {
    try source.rows().rows.contains { row in
      guard let position = position(of: row.sum), isSame(position, row.sum) else { return false }
      return support[position].votes == 0 && !support[position].isReplayed
    }
  }

  mutating func readResult() throws {
    guard rows.isEmpty else { return }
    var (rows, ended) = ([WitnessRow](), Set<Int>())
    let leases = Set(
      (result.buckets[.lease] ?? [:]).keys.map { $0.rawSpan.bigEndian(at: 0, as: UInt64.self) }
    )
    try result.forEachRow { at, value in
      let view = Self.view(value)
      if view.lease != 0, !leases.contains(UInt64(bitPattern: view.lease)) {
        ended.insert(rows.count)
      }
      rows.append(WitnessRow(at, view, in: value))
    }
    (self.rows, sums, endedLeases) = (rows, rows.map(\.sum), ended)
    newest = Dictionary(rows.indices.lazy.map { (rows[$0].content.key, $0) }) { $1 }
  }

  /// The fields of a row; none if it does not decode, which the check of the result then reports.
  static func view(_ value: RawSpan) -> KeyValueView {
    do throws(ProtoError) { return try KeyValueView(decoding: value) } catch {
      return KeyValueView()
    }
  }

  /// Returns the position of the result's row at a revision, tombstone or not.
  private func position(of sum: RowSum) -> Int? {
    let revision = sum.at.revision
    let place = sums.partitioningIndex { $0.at.revision >= revision }
    return place < sums.count && sums[place].at.revision == revision ? place : nil
  }

  private func isSame(_ position: Int, _ sum: RowSum) -> Bool {
    sums[position].isOfRow(sum) && sums[position].isEqual(to: sum)
  }

  private mutating func compare(_ source: AuditedSource) throws {
    let witnesses = source.witnesses
    let isCurrent =
      try source.lastRevision >= bounds.compacted
      && (witnesses.compactRevision >= bounds.compacted
        || !witnesses.isDamaged && witnesses.revision() >= bounds.compacted)
    let (all, before) = (try witnesses.rows().rows, differences.count)
    for row in all.prefix(while: { $0.sum.main <= source.lastRevision }) {
      let position = position(of: row.sum)
      if let position { support[position].hasPlace = true }
      guard let position, isSame(position, row.sum) else {
        differences.append(Difference(source: sources.count, row: row, position: position))
        continue
      }
      if row.isReached { support[position].isCurrent = support[position].isCurrent || isCurrent }
      if !row.isIntact {
        let doubt: DataLoss.Doubt = row.isTouched ? .damagedPage : .freePage
        support[position].doubt = row.isRefuted ? .contradicted : support[position].doubt ?? doubt
      } else if row.isReached {
        let votes = Int(support[position].votes) + (witnesses.isSealed ? 2 : 1)
        support[position].votes = UInt8(clamping: votes)
      } else {
        support[position].isOnFreePage = true
      }
    }
    let isWhole = !witnesses.isDamaged && source.hasAllKeys && all.count == sums.count
    if isWhole, differences.count == before, original == nil,
      source.appliedIndex ?? 0 == result.consistentIndex,
      all.last?.sum.main ?? 0 <= source.lastRevision
    {
      original = sources.count
    }
    sources.append(source)
  }

  /// Returns the losses of rows.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  mutating func losses() throws -> [HashedLoss] {
    var losses = unprovenPaths.map { HashedLoss(.doubtful, .unprovenSource($0)) }
    if !unprovenPaths.isEmpty { firstDoubt = 0 }
    if !isReplay { try readResult() }
    if result.claim == .mixed { return losses + [HashedLoss(.doubtful, .mixedTimes)] }
    var (changed, suspects) = (try vanishedRows(), Set<UInt64>())
    if case .earlier(let revision, let index) = result.claim {
      let later = try keysChanged(after: revision, index: index)
      losses.append(
        HashedLoss(.lost, .revisions([revision + 1 ... .max], olderKeyCount: 0), keys: later)
      )
    }
    if isReplay {
      try changed[0, default: []].formUnion(changesBeyondDatabase())
      if changed[0]?.isEmpty == true, firstDoubt == .max { changed[0] = nil }
    }
    for (source, keys) in changed.sorted(by: { $0.key < $1.key }) {
      let isLost = source > 0 || sources[0].appliedIndex ?? 0 > result.lastIndex
      losses.append(
        HashedLoss(isLost ? .lost : .changed, .rows(of: sources[source].witnesses.path), keys: keys)
      )
    }
    guard !isReplay || support.contains(where: { $0.doubt == .disputed }) else { return losses }
    try readResult()
    var timeline = try Timeline(self)
    if result.claim == .latest, !isReplay {
      suspects = keysOnlyInFreePages(between: timeline.open)
      losses += timeline.missingRows(naming: suspects)
    }
    losses += timeline.doubtfulRows()
    firstDoubt = min(firstDoubt, timeline.firstDoubt)
    return losses
  }

  // MARK: - Rows that the result lacks

  /// Returns the sources with rows that the result lacks or has otherwise, with the keys that
  /// clients would find wrong.
  private mutating func vanishedRows() throws -> [Int: Set<UInt64>] {
    var found: [Int: Set<UInt64>] = [:]
    var deletions: [UInt64: Revision] = [:]
    for row in differences.lazy.map(\.row) where row.isTombstone {
      deletions[row.content.key] = max(deletions[row.content.key] ?? row.revision, row.revision)
    }
    var context = (
      firstWithoutGap: Int64?.none, parts: Set<UInt64>?.none, puts: Set<WrittenContent>()
    )
    for difference in differences {
      let (row, source) = (difference.row, sources[difference.source])
      if let position = difference.position {
        guard try !isDamage(difference, at: position, &context.parts, &context.puts) else {
          continue
        }
        if difference.source > 0 || !row.isReached {
          support[position].doubt = .disputed
          continue
        }
      } else if row.sum.main > bounds.last {
        guard result.claim == .latest, try !comesBack(row, of: difference.source) else { continue }
      } else if row.sum.main <= bounds.compacted {
        guard try isMissed(row, of: source, deletions, &context.firstWithoutGap) else { continue }
      } else if !row.isIntact
        || row.isTombstone && source.witnesses.isDamaged && (isReplay || original != nil)
      {
        continue
      }
      firstDoubt = min(firstDoubt, row.sum.main)
      try readResult()
      let isSuperseded = newest[row.content.key].map { rows[$0].revision > row.revision } ?? false
      found[difference.source, default: []].formUnion(isSuperseded ? [] : [row.content.key])
    }
    return found
  }

  /// Whether bytes prove that the row of a source is wrong, and not that of the result.
  private mutating func isDamage(
    _ difference: Difference,
    at position: Int,
    _ parts: inout Set<UInt64>?,
    _ puts: inout Set<WrittenContent>
  ) throws -> Bool {
    let (row, isDamaged) = (difference.row, sources[difference.source].witnesses.isDamaged)
    // Nothing but its place proves a tombstone, and damage proves nothing for the row it has hit.
    if isDamaged && (row.isTombstone || !row.isIntact) || support[position].votes >= 2 {
      return true
    }
    if !row.isReached, support[position].votes > 0, !rows.isEmpty, !rows[position].overflows {
      return true
    }
    if parts == nil {
      let writes = try sources.filter { $0.appliedIndex != nil || $0.witnesses === lineage.own }
        .flatMap { try $0.witnesses.log().writes }.filter { $0.kind == .put }
      puts = Set(writes.map(\.content))
      parts = Set(writes.flatMap { [$0.content.key, $0.content.value] })
    }
    // Damage keeps the size of a row, and leaves its key or its value.
    if support[position].isReplayed, sums[position].byteCount == row.sum.byteCount,
      !puts.contains(row.content),
      parts?.isDisjoint(with: [row.content.key, row.content.value]) == false
    {
      return true
    }
    try readResult()
    let kept = rows[position].content
    if kept == row.content { return sums[position].isOfRow(row.sum) }
    let isNear = kept.key == row.content.key || kept.value == row.content.value || isDamaged
    return isNear && puts.contains(kept) && !puts.contains(row.content)
  }

  /// Whether a row beyond the result is written again when a server starts on it.
  private func comesBack(_ row: WitnessRow, of place: Int) throws -> Bool {
    if place > 0, !result.isAlone || sources[place].appliedIndex == nil { return true }
    guard row.isIntact else { return true }
    let pending = result.lastIndex - min(result.consistentIndex, result.lastIndex)
    let index = sources[place].appliedIndex ?? result.lastIndex
    guard UInt64(row.sum.main - bounds.last) <= pending else { return false }
    if !row.isReached || index > result.consistentIndex { return true }
    // A page of a later commit has taken the place of another.
    let writes = try lineage.own.log().writes
    let later = writes[writes.partitioningIndex { $0.index > result.consistentIndex }...]
    return sources[place].witnesses.isDamaged
      && (row.isTombstone
        || later.contains { $0.content == row.content && $0.index <= result.lastIndex })
  }

  /// Whether a compaction would have kept a row that the result lacks, or the result has brought
  /// back what a tombstone has deleted.
  private func isMissed(
    _ row: WitnessRow,
    of source: AuditedSource,
    _ deletions: [UInt64: Revision],
    _ firstWithoutGap: inout Int64?
  ) throws -> Bool {
    let witnesses = source.witnesses
    let isCompacted = witnesses.finishedCompactRevision >= bounds.compacted
    guard !isReplay else { return isCompacted && !witnesses.isDamaged && !row.isTombstone }
    guard row.isIntact, original == nil || !witnesses.isDamaged || !row.isTombstone else {
      return false
    }
    if let kept = newest[row.content.key].map({ rows[$0] }) {
      return kept.revision < row.revision && !(kept.isTombstone && row.isTombstone)
        && deletions[row.content.key].map { $0 <= row.revision || !kept.isTombstone } ?? true
    }
    guard row.isReached, !row.isTombstone else { return false }
    if let deletion = deletions[row.content.key], deletion > row.revision,
      deletion.main <= bounds.compacted
    {
      return false
    }
    if isCompacted { return try !witnesses.isDamaged || original == nil && !isDeletedByLog(row) }
    // It was not deleted if every later revision has rows, and none of them is its tombstone.
    if firstWithoutGap == nil {
      let seen = Set(sums.lazy.map(\.main)).union(differences.lazy.map(\.row.sum.main))
      var first = bounds.compacted
      while seen.contains(first) { first -= 1 }
      firstWithoutGap = first
    }
    return !witnesses.isDamaged
      && max(row.sum.main, witnesses.compactRevision) >= firstWithoutGap ?? .max
  }

  /// Whether the log asks for the deletion of a key, so that its row lies on an old page.
  private func isDeletedByLog(_ row: WitnessRow) throws -> Bool {
    let last = try lineage.own.log().writes.last { write in
      write.index <= result.consistentIndex && write.content.key == row.content.key
    }
    return last?.kind == .deletion
  }

  /// Returns the keys that the result lacks, and that a free page has where rows may be missing.
  private func keysOnlyInFreePages(between spans: [ClosedRange<Int64>]) -> Set<UInt64> {
    var last: [UInt64: WitnessRow] = [:]
    for row in differences.lazy.map(\.row)
    where last[row.content.key]?.revision ?? RowWitnesses.start < row.revision {
      last[row.content.key] = row
    }
    return Set(
      last.values.filter { row in
        let kept = newest[row.content.key].map { rows[$0].revision }
        return spans.holds(row.sum.main) && (kept.map { $0 < row.revision } ?? !row.isTombstone)
      }.map(\.content.key)
    )
  }

  /// Returns the keys that any source has changed after a revision.
  private func keysChanged(after revision: Int64, index: UInt64?) throws -> Set<UInt64> {
    var keys = Set(differences.lazy.map(\.row).filter { $0.sum.main > revision }.map(\.content.key))
    let applied = sources.filter { !$0.witnesses.isDamaged }.compactMap(\.appliedIndex).max()
    let kept = Set(rows.lazy.map(\.content))
    for source in sources where source.appliedIndex != nil || source.witnesses === lineage.own {
      let writes = try source.witnesses.log().writes
      // Without a sound database, nothing tells the entry of the revision but the rows.
      let last = index ?? applied ?? writes.last { kept.contains($0.content) }?.index ?? 0
      let later = writes.filter { $0.index > last && $0.kind != .range && $0.kind != .revocation }
      keys.formUnion(later.map(\.content.key))
    }
    return keys
  }

  /// Returns the keys of an undamaged database that a replay changes although no later entry does.
  ///
  /// etcd has then refused what the replay carries out, or a restore has undone it.
  private mutating func changesBeyondDatabase() throws -> Set<UInt64> {
    let own = lineage.own
    guard !own.isDamaged, let report = own.report, let backend = report.parts?.backend,
      let index = backend.consistentIndex, backend.rowCount > 0, result.revision > backend.revision
    else { return [] }
    // A restore sets the index back to the entries that add the members.
    let isRestored = index > 0 && index <= backend.pairs(.members).count
    let later = try own.log().writes.map(\.index).filter {
      $0 > index && $0 <= result.consistentIndex
    }
    let isStale = report.findings.contains { $0.problem == .indexBehindRows } && !isRestored
    guard result.revision - backend.revision > (isRestored ? 0 : Set(later).count), !isStale else {
      return []
    }
    try readResult()
    let changed = Set(rows.lazy.filter { $0.sum.main > backend.revision }.map(\.content.key))
    let live = Dictionary(try own.rows().rows.lazy.map { ($0.content.key, !$0.isTombstone) }) { $1 }
    return changed.filter { live[$0] == true }
  }
}
