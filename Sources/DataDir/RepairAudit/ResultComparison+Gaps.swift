internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// What a result that is made of damaged pages lacks, and what it keeps with a doubt.
extension ResultComparison {
  /// Returns the revisions without rows, and the unreadable places that no source makes up for.
  func missingRows(_ writes: AuditedLogs.Writes) throws -> [DataLoss] {
    guard case .joined(let logged) = result.database else { return [] }
    var losses: [DataLoss] = []
    let holes = holes
    if let last = holes.last {
      let subject = DataLoss.Subject.revisions(
        holes,
        olderKeyCount: keyCount(upTo: last.upperBound)
      )
      losses.append(DataLoss(.lost, subject, keys: try keys(in: holes, writes)))
    }
    var open = unreadable[0].map { max($0.lowerBound, 2)...max($0.upperBound, 2) }
    for (source, spans) in zip(sources, unreadable).dropFirst() {
      let isAhead = source.consistentIndex ?? 0 >= result.consistentIndex
      let unknown = spans + (isAhead ? [] : [source.revision...Int64.max])
      open = open.flatMap { span in unknown.compactMap { Self.overlap(span, $0) } }
    }
    open.removeAll { span in
      logged.contains { $0.lowerBound <= span.lowerBound && span.upperBound <= $0.upperBound }
        || holes.contains(where: span.overlaps) && span.lowerBound > result.compactRevision
          && span.upperBound != .max
    }
    if !open.isEmpty {
      losses.append(DataLoss(.mayBeLost, .unreadableRows(open), keys: try keys(in: open, writes)))
    }
    return losses
  }

  /// The revisions that two places share; nil if they only meet at a row that both can read.
  private static func overlap(
    _ one: ClosedRange<Int64>,
    _ other: ClosedRange<Int64>
  ) -> ClosedRange<Int64>? {
    let (low, high) = (max(one.lowerBound, other.lowerBound), min(one.upperBound, other.upperBound))
    let isPoint = one.lowerBound == one.upperBound || other.lowerBound == other.upperBound
    return low < high || low == high && isPoint ? low...high : nil
  }

  /// Revisions above the compaction that lack a change; each has some, numbered from zero.
  private var holes: [ClosedRange<Int64>] {
    var holes: [ClosedRange<Int64>] = []
    var last = Revision(main: max(result.compactRevision, 1), sub: .max - 1)
    for row in sums.lazy.map(\.at.revision) where row.main > max(result.compactRevision, 1) {
      defer { last = row }
      let isNext = row.main == last.main ? row.sub == last.sub &+ 1 : row.sub == 0
      let end = isNext ? row.main - 1 : row.main
      guard !isNext || end > last.main else { continue }
      let first = min(last.main + 1, end)
      if let previous = holes.last, previous.upperBound >= first - 1 {
        holes[holes.count - 1] = previous.lowerBound...end
      } else {
        holes.append(first...end)
      }
    }
    return holes
  }

  /// Number of keys whose last put is not after a revision, so that a lost one may have changed them.
  private func keyCount(upTo main: Int64) -> Int {
    var keys: Set<UInt64> = []
    for (sum, row) in zip(sums, rows) {
      if sum.main <= main, !sum.at.isTombstone {
        keys.insert(row.content.key)
      } else {
        keys.remove(row.content.key)
      }
    }
    return keys.count
  }

  /// Returns the keys that the log writes between the entries of the rows around some revisions,
  /// and those of the transactions that are still to be applied.
  private func keys(
    in spans: [ClosedRange<Int64>],
    _ writes: AuditedLogs.Writes
  ) throws -> Set<[UInt8]> {
    var ranges: [ClosedRange<UInt64>] = []
    var next = 0
    for span in spans.sorted(by: { $0.lowerBound < $1.lowerBound }) {
      while next < sums.count, sums[next].main < span.lowerBound { next += 1 }
      let before = next > 0 ? writes.indexes[rows[next - 1].content.whole] : nil
      let after = sums[next...].firstIndex { $0.main > span.upperBound && !$0.at.isTombstone }
      let end = after.map { writes.indexes[rows[$0].content.whole] ?? 0 }
      let range = ((before ?? 0) + 1, end.map { max($0, 1) - 1 } ?? result.consistentIndex)
      if range.0 <= range.1 { ranges.append(range.0...range.1) }
    }
    // A server applies the later entries to what is left, where a comparison may come out otherwise.
    let later = [min(result.consistentIndex, .max - 1) + 1 ... .max]
    return try logs.keys(writtenBy: ranges).union(logs.keys(writtenBy: later, inTransactions: true))
  }

  // MARK: - Doubts

  /// Returns the rows that are kept although nothing vouches for them.
  func doubtfulRows(_ writes: AuditedLogs.Writes) throws -> [DataLoss] {
    var found: [Int: DataLoss.Doubt] = [:]
    for position in sums.indices {
      if let doubt = doubt(at: position, writes) { found[position] = doubt }
    }
    guard !found.isEmpty else { return [] }
    var keys: [DataLoss.Doubt: [[UInt8]]] = [:]
    var position = 0
    try result.forEachRow { _, value, _ in
      if let doubt = found[position] {
        keys[doubt, default: []].append(value.array(Self.view(value).key))
      }
      position += 1
    }
    return DataLoss.Doubt.allCases.compactMap { doubt in
      keys[doubt].map { DataLoss(.doubtful, .keptRows(doubt), keys: $0) }
    }
  }

  private func doubt(at position: Int, _ writes: AuditedLogs.Writes) -> DataLoss.Doubt? {
    if doubts[position] == .disputed { return .disputed }
    guard result.usesOwnPages else { return nil }
    let row = rows[position]
    switch row.origin {
    case .freePage: return votes[position] > 0 ? nil : .freePage
    case .inferred: return votes[position] > 0 ? nil : .inferred
    case .olderSource: return .olderSource
    case .log: return nil
    case .page: break
    }
    let isLogged = writes.indexes[row.content.whole] != nil
    if let doubt = doubts[position], votes[position] == 0, doubt == .contradicted || !isLogged {
      return doubt
    }
    let isPut = !sums[position].at.isTombstone && !writes.updatedKeys.contains(row.content.key)
    return isPut && !isLogged && votes[position] < 2 && isBetweenLogged(position, writes)
      ? .contradicted : nil
  }

  /// Whether one log has the entries of the rows on both sides of a row, and all between them.
  private func isBetweenLogged(_ position: Int, _ writes: AuditedLogs.Writes) -> Bool {
    func index(_ place: Int) -> (place: Int, index: UInt64)? {
      writes.indexes[rows[place].content.whole].map { (place, $0) }
    }
    guard !writes.indexes.isEmpty,
      let before = (max(position - 8, 0)..<position).reversed().lazy.compactMap(index).first
    else { return false }
    let after = (position + 1..<min(position + 9, rows.count)).lazy.compactMap(index).first
    let (end, main) =
      after.map { ($0.index, sums[$0.place].main) } ?? (result.consistentIndex, result.revision)
    guard end >= before.index, end - before.index >= main - sums[before.place].main else {
      return false
    }
    return logs.reports.compactMap(\.parts?.wal?.entries).flatMap(\.runs).contains { run in
      run.baseIndex < before.index && end <= run.lastIndex
    }
  }
}
