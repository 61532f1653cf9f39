internal import ByteCoding
internal import DataDirCheck
internal import Findings
internal import SchemaFormat

/// Holds the rows of a database to the puts of a WAL that ends before it.
///
/// No entry ties the two, so the database must have a row of that WAL, and each put that cannot have
/// failed. Only a compaction explains a missing one.
struct EarlierPuts {
  private let rows: RowList
  private let compaction: Int64
  private let puts: [HashedWrite]
  /// Whether an alarm or auth may have refused a put.
  var mayRefuse: Bool
  /// The last revision known to be written before the WAL was cut; nil if it is not truncated.
  ///
  /// A lost entry may have written the same value again, so a later row cannot be matched to a put.
  var lastLoggedRevision: Int64?
  /// Whether the WAL has every write since the cluster was founded.
  private let isFromStart: Bool
  /// Whether it has a gap, or a put that keeps its value: either may have made any row.
  private let mayHideRow: Bool

  /// Takes the puts of a WAL up to an index.
  init(_ log: LogFacts, upTo index: UInt64, _ rows: RowList, compaction: Int64) {
    (self.rows, self.compaction) = (rows, compaction)
    puts = log.writes[0...index].filter { $0.kind == .put }
    isFromStart = log.isFounding
    mayHideRow = log.runs.count > 1 || log.writes.contains { $0.kind == .update }
    mayRefuse = log.changes.contains { $0.bucket == .alarm || $0.bucket == .auth }
  }

  /// The first entry whose put the rows lack; nil if there is none.
  var firstMissingIndex: UInt64? {
    (afterLastRow() + (mayRefuse ? [] : outOfOrder() + withoutSuccessor())).map(\.index).min()
  }

  /// Returns the puts after the last one that has a row; all of them if none has.
  private func afterLastRow() -> [HashedWrite] {
    guard lastLoggedRevision == nil || compaction <= 1 else { return [] }
    let stored = ContentTable(rows, where: \.isPut)
    guard let kept = puts.last(where: { stored[$0.content] != nil }) else { return puts }
    guard let revision = stored[kept.content].map({ rows[$0].sum.main }), revision >= compaction,
      revision == rows.last(where: \.isPut)?.sum.main
    else { return [] }
    let live = LiveKeys(rows)
    return puts.after(kept.index).filter {
      $0.succeeds(at: live[$0.content.key]?.sum.main ?? 0) != false
    }
  }

  /// Returns the puts without a condition that the rows lack, or have in another order.
  private func outOfOrder() -> [HashedWrite] {
    let later = rows[rows.partitioningIndex { $0.sum.main >= compaction }...]
    // For each content its last row that is not passed yet, and for each row the same one before it.
    var last = ContentTable(for: later.indices, content: { [rows] in rows[$0].content })
    let before = later.indices.map { last.insert($0).map(Int32.init) }
    var (end, found, compactedCount) = (later.endIndex, [HashedWrite](), 0)
    var passed = Set<WrittenContent>()
    for put in puts.reversed() {
      var position = last[put.content]
      while let late = position, late >= end {
        position = before[late - later.startIndex].map(Int.init)
        if let position { last.insert(position) }
      }
      // This put has a row that was not compacted, so all later puts must have rows, too.
      let isLast = passed.insert(put.content).inserted
      if let position, isLast, rows[position].sum.main <= lastLoggedRevision ?? .max {
        compactedCount = 0
      }
      guard put.isUnconditional else { continue }
      end = position ?? end
      if position == nil {
        found.append(put)
        compactedCount += compaction > 1 ? 1 : 0
      }
    }
    // The missing puts before all that have a row may have been compacted.
    return found.dropLast(compactedCount)
  }

  /// Returns the puts that expect a row of the database, and do not follow it.
  ///
  /// Another put of the WAL may have come first; so may one before the WAL, unless that has the row.
  private func withoutSuccessor() -> [HashedWrite] {
    guard puts.contains(where: { $0.expectedRevision != nil }) else { return [] }
    var earliest = ContentTable(for: rows.indices, key: { [rows] in rows[$0].content.key })
    // For each row, from the last one back, the next row of its key.
    let successors = rows.indices.reversed().map { earliest.insert($0).map(Int32.init) }
    let written = ContentTable(puts[...])
    return puts.filter { put in
      guard let expected = put.expectedRevision, put.succeeds(at: expected) == true,
        case let start = rows.partitioningIndex(where: { $0.sum.main >= expected }),
        let own = (start..<rows.endIndex).prefix(while: { rows[$0].sum.main == expected })
          .last(where: { rows[$0].content.key == put.content.key }),
        rows[own].isPut
      else { return false }
      guard let next = successors[rows.endIndex - 1 - own].map({ rows[Int($0)] }) else {
        return true
      }
      return next.isPut && !written.contains(next.content) && !mayHideRow
        && (isFromStart || written.contains(rows[own].content))
    }
  }
}
