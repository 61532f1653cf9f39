internal import BoltFormat
internal import ByteCoding
internal import Environment
internal import EtcdMessages
internal import Histories
internal import ProtoWire
internal import SchemaFormat

/// The rows of a damaged tree, joined with those that other sources have for its gaps and errors.
///
/// Each row keeps its origin. A record of the log beats rows that members agree on; these beat one
/// page of a tree; that beats a free page.
struct RowHistory {
  /// Where a row comes from, the weakest first.
  enum Origin: Comparable {
    /// A page that the tree does not reach.
    case freePage
    /// The log, without a proof of the row's numbers.
    case inferred
    /// A database from before the last compaction.
    case olderSource
    /// A page that the tree of a database reaches.
    case page
    /// A record of the log.
    case log
  }

  /// A row that the tree lacks, or has wrong.
  struct Addition {
    /// Where the bytes of a row are.
    enum Place {
      /// In a page that the tree does not reach.
      case unreached(UnreachedRow)
      /// In a leaf of another database.
      case other(database: Int, leaf: Int, row: Int)
      /// In memory.
      case made(RevisionKey, [UInt8])
    }

    var place: Place
    var origin: Origin
  }

  /// Another database of the same history.
  struct Other {
    var rows: SalvagedTreeRows
    /// Whether a SHA-256 proves its bytes.
    var isSealed: Bool
    /// Its rows are of this history up to this revision.
    var lastRevision: Int64
    /// Whether its consistent index is one of the same log.
    var sharesLog: Bool
  }

  /// The rows of the damaged tree.
  let tree: SalvagedTreeRows
  private let unreached: UnreachedRows
  private let others: [Other]
  /// Rows that take the place of those in the tree, or lie in its gaps.
  var additions: [Revision: Addition] = [:]

  /// The revision after the last entry that counts as applied; later rows are left out.
  var lastRevision = Int64.max
  /// Rows that are left out, because later rows of their keys do not follow from them.
  var superseded: Set<Revision> = []
  /// The first revision above the compaction whose row does not follow from the one before it.
  var firstBreak: Int64?

  /// The compact revision.
  var compactRevision: Int64 { tree.tree.compactRevision }

  /// Joins a tree with its free pages and with other databases.
  init(_ tree: SalvagedTreeRows, _ unreached: UnreachedRows, _ others: [Other]) throws {
    (self.tree, self.unreached, self.others) = (tree, unreached, others)
    for row in unreached.rows {
      additions[row.revision] = Addition(place: .unreached(row), origin: .freePage)
    }
    if !others.isEmpty { try takeRowsOfOthers() }
  }

  /// Calls a body with each row and its encoded value, in revision order.
  ///
  /// - Complexity: O(*n*) in the bytes of the rows
  func forEachRow(
    _ body: (RevisionKey, KeyValueView, RawSpan, Origin) throws -> Void
  ) throws {
    var reader = AdditionReader(unreached: UnreachedPageReader(unreached), others: others)
    var added = additions.sorted { $0.key < $1.key }[...]
    func send(_ at: RevisionKey, _ value: RawSpan, _ origin: Origin) throws {
      guard at.revision.main <= lastRevision, !superseded.contains(at.revision) else { return }
      try body(at, try KeyValueView(decoding: value), value, origin)
    }
    /// Sends the additions up to a revision; returns whether one is at that revision.
    func sendAdded(through end: Revision) throws -> Bool {
      var last: Revision?
      while let (revision, addition) = added.first, revision <= end {
        added.removeFirst()
        if let (at, value) = try reader.read(addition.place) {
          try send(at, value.rawSpan, addition.origin)
        }
        last = revision
      }
      return last == end
    }
    for leaf in tree.leaves {
      let (page, rows) = try tree.rows(of: leaf)
      for row in rows where try !sendAdded(through: row.revision) {
        try send(row.at, page.rawSpan.extracting(row.element.value), .page)
      }
    }
    _ = try sendAdded(through: SalvagedTreeRows.end)
  }

  // MARK: - Other databases

  /// Goes through all trees at once, and takes at each revision the row with the most votes.
  private mutating func takeRowsOfOthers() throws {
    var own = try RowCursor(tree)
    var cursors = try others.map { try RowCursor($0.rows, through: $0.lastRevision) }
    while let revision = cursors.compactMap(\.revision).min() {
      while let next = own.revision, next < revision { try own.advance() }
      let holders = cursors.indices.filter { cursors[$0].revision == revision }
      let ownHash = own.revision == revision ? own.hash : nil
      func votes(_ hash: UInt64) -> Int {
        holders.filter { cursors[$0].hash == hash }
          .reduce(hash == ownHash ? 1 : 0) { $0 + (others[$1].isSealed ? 2 : 1) }
      }
      if ownHash == nil || holders.contains(where: { cursors[$0].hash != ownHash }),
        let best = holders.max(by: { votes(cursors[$0].hash) < votes(cursors[$1].hash) }),
        ownHash.map({ votes(cursors[best].hash) > votes($0) }) ?? fillsGap(revision, from: holders)
      {
        let isCurrent = holders.contains {
          min(others[$0].rows.revision, others[$0].lastRevision) >= compactRevision
        }
        additions[revision] = Addition(
          place: .other(database: best, leaf: cursors[best].leaf, row: cursors[best].row),
          origin: isCurrent || ownHash != nil ? .page : .olderSource
        )
      }
      for holder in holders { try cursors[holder].advance() }
    }
  }

  /// Whether a row that the tree lacks belongs to it.
  private func fillsGap(_ revision: Revision, from holders: [Int]) -> Bool {
    guard tree.isMissing(revision) else { return false }
    // After the last row, only a database that is not ahead shows what the tree had.
    let isLast = tree.leaves.last.map { revision.main > $0.last.main } ?? true
    return !isLast || revision.main <= compactRevision
      || holders.contains {
        !others[$0].sharesLog
          || others[$0].rows.tree.consistentIndex ?? .max <= tree.tree.consistentIndex ?? 0
      }
  }
}

extension SalvagedTreeRows {
  /// The highest revision that the tree shows.
  var revision: Int64 { max(leaves.last?.last.main ?? 0, tree.compactRevision, 1) }
}

/// A position in the rows of a tree.
private struct RowCursor {
  private let source: SalvagedTreeRows
  private let last: Int64
  private var page: (bytes: [UInt8], rows: [LeafRows.Row]) = ([], [])
  private(set) var leaf = -1
  private(set) var row = 0
  /// Hash of the row's key and value.
  private(set) var hash: UInt64 = 0

  init(_ source: SalvagedTreeRows, through last: Int64 = .max) throws(FileError) {
    (self.source, self.last) = (source, last)
    try advance()
  }

  /// Revision of the row; nil after the last one.
  var revision: Revision? {
    row < page.rows.count && page.rows[row].revision.main <= last ? page.rows[row].revision : nil
  }

  mutating func advance() throws(FileError) {
    row += 1
    while row >= page.rows.count, leaf + 1 < source.leaves.count {
      (leaf, row) = (leaf + 1, 0)
      (page.bytes, page.rows) = try source.rows(of: source.leaves[leaf])
    }
    guard row < page.rows.count else { return }
    let (bytes, element) = (page.bytes, page.rows[row].element)
    hash =
      bytes.rawSpan.extracting(element.key).tableHash &* 31
      &+ bytes.rawSpan.extracting(element.value).tableHash
  }
}

/// Reads additions, most of which lie on the same page as the one before.
private struct AdditionReader {
  var unreached: UnreachedPageReader
  let others: [RowHistory.Other]
  var last: (database: Int, leaf: Int, page: [UInt8], rows: [LeafRows.Row])?

  /// Returns the key and the encoded value of a row; nil if it can no longer be read.
  mutating func read(_ place: RowHistory.Addition.Place) throws(FileError) -> (
    RevisionKey, [UInt8]
  )? {
    switch place {
    case .made(let at, let value): return (at, value)
    case .unreached(let row):
      return try unreached.find(row).map { ($1.at, Array($0[$1.element.value])) }
    case .other(let database, let leaf, let row):
      if last?.database != database || last?.leaf != leaf {
        let rows = others[database].rows
        let (page, found) = try rows.rows(of: rows.leaves[leaf])
        last = (database, leaf, page, found)
      }
      guard let last, row < last.rows.count else { return nil }
      return (last.rows[row].at, Array(last.page[last.rows[row].element.value]))
    }
  }
}
