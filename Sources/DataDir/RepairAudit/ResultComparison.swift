internal import ByteCoding
internal import DataDirCheck
internal import Environment
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import SchemaFormat

/// Compares the rows of a result with those of every database among the sources.
struct ResultComparison {
  /// A row of the result.
  struct ResultRow {
    var content: WrittenContent
    var origin: RepairResult.Origin
  }

  /// A row of a source that the result lacks or has otherwise.
  private struct Difference {
    var source: Int
    var sum: RowSum
    var key: [UInt8]
    var content: WrittenContent
    /// Position of the result's row at the same revision; nil if there is none.
    var position: Int?
  }

  let result: RepairResult
  /// The databases, the member's own first.
  let sources: [AuditedDatabase]
  let logs: AuditedLogs
  private let progress: any ProgressSink
  /// Checksums of the result's rows, in order.
  private(set) var sums: [RowSum] = []
  /// Contents of the result's rows; empty until they are needed, because a replay is slow.
  private(set) var rows: [ResultRow] = []
  /// For each row of the result, how many sources have the same bytes; a sealed one counts twice.
  private(set) var votes: [UInt8] = []
  /// Positions of rows of the result that a source has, but not without a doubt.
  private(set) var doubts: [Int: DataLoss.Doubt] = [:]
  /// For each source, the places that cannot be read.
  private(set) var unreadable: [[ClosedRange<Int64>]] = []
  private var differences: [Difference] = []

  /// Reads the result and the sources.
  init(
    _ result: RepairResult,
    _ sources: [AuditedDatabase],
    logs: AuditedLogs,
    progress: any ProgressSink
  ) throws {
    (self.result, self.sources, self.logs, self.progress) = (result, sources, logs, progress)
    if let known = result.rowSums { sums = known } else { try readResult() }
    votes = [UInt8](repeating: 0, count: sums.count)
    for source in sources.indices { try compare(source) }
  }

  /// Returns the losses of rows.
  ///
  /// - Parameter checksLog: Whether each row is compared with the log, because `verify` has not.
  /// - Returns: What is lost, changed or in doubt.
  /// - Throws: `FileError` if a source cannot be read.
  mutating func losses(checksLog: Bool) throws -> [DataLoss] {
    var losses = try unprovenDifferences() + changesBeyondDatabase()
    guard result.usesOwnPages || !doubts.isEmpty else { return losses }
    let needsLog = result.isJoined || checksLog || !doubts.isEmpty
    let writes = needsLog ? try logs.writes(only: nil) : AuditedLogs.Writes()
    losses += try missingRows(writes) + doubtfulRows(writes)
    return losses
  }

  private mutating func readResult() throws {
    guard rows.isEmpty else { return }
    var (sums, rows) = ([RowSum](), [ResultRow]())
    try result.forEachRow { at, value, origin in
      let key = at.encoded
      let crc = CRC32C.update(CRC32C.checksum(key.rawSpan), value)
      sums.append(RowSum(at, crc: crc, byteCount: key.count + value.byteCount))
      rows.append(ResultRow(content: WrittenContent(Self.view(value), in: value), origin: origin))
    }
    (self.sums, self.rows) = (sums, rows)
  }

  /// The fields of a row; none if it does not decode, which the check of the result then reports.
  static func view(_ value: RawSpan) -> KeyValueView {
    do throws(ProtoError) { return try KeyValueView(decoding: value) } catch {
      return KeyValueView()
    }
  }

  /// Returns the position of the result's row at a revision, tombstone or not.
  private func position(of sum: RowSum, after hint: Int) -> Int? {
    let revision = sum.at.revision
    if hint + 1 < sums.count, sums[hint + 1].at.revision == revision { return hint + 1 }
    var (low, high) = (0, sums.count)
    while low < high {
      let middle = (low + high) / 2
      if sums[middle].at.revision < revision { low = middle + 1 } else { high = middle }
    }
    return low < sums.count && sums[low].at.revision == revision ? low : nil
  }

  // MARK: - Differences

  private mutating func compare(_ place: Int) throws {
    let source = sources[place]
    let (refuted, weight) = (source.refutedRevisions, UInt8(source.isSealed ? 2 : 1))
    let expectsLater = isExpectedLater(source, isOwn: place == 0)
    let compacted = source.report.parts?.backend?.finishedCompactRevision ?? 0
    let keepsOlder = compacted >= result.compactRevision && !source.isDamaged
    var hint = -1
    let spans = try source.forEachRow(progress: progress) { row, value in
      let position = position(of: row.sum, after: hint)
      hint = position ?? hint
      let isRefuted = !refuted.isEmpty && refuted.contains(row.sum.at.revision)
      if let position, sums[position].isOfRow(row.sum), sums[position].isEqual(to: row.sum) {
        if isRefuted || row.isTouched {
          doubts[position] = isRefuted ? .contradicted : .damagedPage
        } else {
          votes[position] = UInt8(clamping: Int(votes[position]) + Int(weight))
        }
        return
      }
      if position == nil {
        if row.sum.main > result.revision, expectsLater { return }
        if row.sum.main <= result.compactRevision, row.sum.at.isTombstone || !keepsOlder { return }
      }
      // Nothing but its place proves a tombstone, and damage proves nothing for the row it has hit.
      if source.isDamaged, row.sum.at.isTombstone, !result.isJoined || position != nil { return }
      if position != nil, row.isTouched || isRefuted && source.isDamaged { return }
      differences.append(
        Difference(
          source: place,
          sum: row.sum,
          key: value.array(row.view.key),
          content: WrittenContent(row.view, in: value),
          position: position
        )
      )
    }
    unreadable.append(spans)
  }

  /// Whether the rows that a source has beyond the result come back when a server starts on it.
  private func isExpectedLater(_ source: AuditedDatabase, isOwn: Bool) -> Bool {
    if !isOwn, !result.isAlone { return true }
    let index = source.consistentIndex ?? result.lastIndex
    return index > result.consistentIndex && index <= result.lastIndex
  }

  /// Returns the differences for which no bytes prove that the source is wrong.
  private mutating func unprovenDifferences() throws -> [DataLoss] {
    var open = differences.filter { $0.position.map { votes[$0] < 2 } ?? true }
    guard !open.isEmpty else { return [] }
    let hashes = open.flatMap { [$0.content.whole, $0.content.key, $0.content.value] }
    var writes = try logs.writes(only: Set(hashes))
    if result.database == .replayed {
      // Damage keeps the size of a row, and leaves its key or its value.
      open.removeAll { row in
        guard let position = row.position, sums[position].byteCount == row.sum.byteCount else {
          return false
        }
        return writes.indexes[row.content.whole] == nil
          && !writes.parts.isDisjoint(with: [row.content.key, row.content.value])
      }
    }
    if open.contains(where: { $0.position != nil }) {
      try readResult()
      let kept = open.compactMap(\.position).map { rows[$0].content.whole }
      writes = try logs.writes(only: Set(hashes + kept))
      open.removeAll { isRefuted($0, by: writes) }
    }
    var keys: [Int: [[UInt8]]] = [:]
    for row in open {
      if row.source > 0, let position = row.position {
        doubts[position] = .disputed
      } else {
        keys[row.source, default: []].append(row.key)
      }
    }
    return keys.sorted { $0.key < $1.key }.map { source, keys in
      let isLost = source > 0 || sources[0].consistentIndex ?? 0 > result.lastIndex
      return DataLoss(isLost ? .lost : .changed, .rows(of: sources[source].report.path), keys: keys)
    }
  }

  /// Whether the result has what the log wrote and the source has not, or both have the same write.
  private func isRefuted(_ row: Difference, by writes: AuditedLogs.Writes) -> Bool {
    guard let position = row.position else { return false }
    let kept = rows[position].content
    if kept.whole == row.content.whole { return sums[position].isOfRow(row.sum) }
    let isNear = kept.key == row.content.key || kept.value == row.content.value
    return isNear && writes.indexes[kept.whole] != nil && writes.indexes[row.content.whole] == nil
  }

  /// Returns the keys of an undamaged database that a replay changes although no later entry does.
  ///
  /// etcd has then refused what the replay carries out, or a restore has undone it.
  private func changesBeyondDatabase() throws -> [DataLoss] {
    let own = sources[0]
    guard result.database == .replayed, unreadable[0].isEmpty, result.revision > own.revision,
      let index = own.consistentIndex, let backend = own.report.parts?.backend, backend.rowCount > 0
    else { return [] }
    // A restore sets the index back to the entries that add the members.
    let isRestored = index > 0 && index <= backend.pairs(.members).count
    let later = isRestored ? 0 : try logs.writeCount(after: index, through: result.consistentIndex)
    let isStale = own.report.findings.contains { $0.problem == .indexBehindRows } && !isRestored
    guard result.revision - own.revision > later, !isStale else { return [] }
    var keys: Set<[UInt8]> = []
    try result.forEachRow { at, value, _ in
      if at.revision.main > own.revision { keys.insert(value.array(Self.view(value).key)) }
    }
    var live: Set<[UInt8]> = []
    _ = try own.forEachRow(progress: progress) { row, value in
      let key = value.array(row.view.key)
      if row.sum.at.isTombstone { live.remove(key) } else if keys.contains(key) { live.insert(key) }
    }
    return live.isEmpty ? [] : [DataLoss(.changed, .rows(of: own.report.path), keys: live)]
  }
}
