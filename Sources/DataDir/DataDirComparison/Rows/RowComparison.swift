internal import ByteCoding
internal import DataDirCheck
internal import EtcdMessages
internal import Histories
internal import SchemaFormat

/// One of the compared databases.
struct RowSide: Sendable {
  /// Position of the directory in ``Comparison/members``.
  var position: Int
  /// Its rows.
  var source: SourceReader
  /// The current revision.
  var revision: Int64

  /// The compact revision; 0 if nothing was compacted.
  var compactRevision: Int64 { source.compactRevision }

  /// Returns the first row in which it differs from another; nil if there is none.
  ///
  /// They are compared up to the lower of their revisions. Rows that a compaction removed from only
  /// one do not count. Above the higher compact revision, every row must be equal. At that revision,
  /// the existing keys must be equal. If one database ends before the compact revision of the other,
  /// it is compared with the rows that the other one still has.
  ///
  /// - Throws: `FileError` if one cannot be read.
  /// - Complexity: O(*n*) in their rows
  func difference(from other: RowSide) throws -> RowDifference? {
    let (start, end) = (max(compactRevision, other.compactRevision), min(revision, other.revision))
    let found = try keyDifference(other, at: min(start, end)) ?? rowDifference(other, start, end)
    return found.map { RowDifference(sides: (position, other.position), row: $0) }
  }

  /// Returns the oldest row of a key that differs at a revision.
  private func keyDifference(_ other: RowSide, at boundary: Int64) throws -> HashedRow? {
    let (own, theirs) = (try source.liveRows(at: boundary), try other.source.liveRows(at: boundary))
    // A later compaction may have removed the old row of a key that was changed since.
    var rows = own.all.compactMap { row -> HashedRow? in
      guard let match = theirs[row.content.key] else {
        return other.compactRevision > boundary ? nil : row
      }
      return match.isSame(as: row) ? nil : match.sum.main > row.sum.main ? match : row
    }
    if compactRevision <= boundary {
      rows += theirs.all.filter { own[$0.content.key] == nil }
    }
    let oldest = rows.min { ($0.revision, $0.content.key) < ($1.revision, $1.content.key) }
    // After a fork, one side may have deleted and compacted a row that both once had.
    guard let oldest, own[oldest.content.key] == nil || theirs[oldest.content.key] == nil,
      case .otherRow(let fork) = try SourceRelation(source, other.source).evidence
    else { return oldest }
    return rows.filter { $0.sum.main == fork }
      .min { ($0.revision, $0.content.key) < ($1.revision, $1.content.key) } ?? oldest
  }

  /// Returns the first row that differs after one revision, and up to another.
  private func rowDifference(_ other: RowSide, _ start: Int64, _ end: Int64) throws -> HashedRow? {
    let (own, theirs) = (try source.rows().rows, try other.source.rows().rows)
    /// Returns the next reachable row with a revision up to `end`, and advances `position`.
    func next(_ rows: [HashedRow], _ position: inout Int) -> HashedRow? {
      while position < rows.count, rows[position].sum.main <= end {
        position += 1
        if rows[position - 1].isReached { return rows[position - 1] }
      }
      return nil
    }
    var left = own.partitioningIndex { $0.sum.main > start }
    var right = theirs.partitioningIndex { $0.sum.main > start }
    while true {
      let (one, two) = (next(own, &left), next(theirs, &right))
      guard let one, let two else { return one ?? two }
      guard one.isSame(as: two), one.sum.isOfRow(two.sum) else {
        return one.revision <= two.revision ? one : two
      }
    }
  }

  /// Returns what it has at a revision.
  ///
  /// - Throws: `FileError` if it cannot be read.
  func holding(at wanted: Revision) throws -> RowHolding {
    let rows = try source.rows().rows
    let there = rows[rows.partitioningIndex { $0.revision >= wanted }...].prefix {
      $0.revision == wanted
    }
    if let row = there.first(where: \.isReached) { return .row(row, try source.pair(of: row)) }
    return wanted.main > revision
      ? .notReached : wanted.main <= compactRevision ? .compacted : .nothing
  }
}

/// The first row in which two databases differ.
struct RowDifference: Sendable {
  /// Positions of both directories.
  var sides: (first: Int, second: Int)
  /// The row, as one of them has it.
  var row: HashedRow
}

/// What a database has at a revision.
enum RowHolding: Equatable, Sendable {
  /// A put or a deletion; without its bytes if only a digest is at hand.
  case row(HashedRow, KeyValue?)
  /// No row, although the revision is neither compacted nor in the future.
  case nothing
  /// No row; a compaction may have removed it.
  case compacted
  /// No row yet: the database ends before the revision.
  case notReached

  var row: HashedRow? { if case .row(let row, _) = self { row } else { nil } }
  var pair: KeyValue? { if case .row(_, let pair) = self { pair } else { nil } }

  static func == (left: RowHolding, right: RowHolding) -> Bool {
    switch (left, right) {
    case (.row(let one, _), .row(let other, _)): one.isSame(as: other)
    case (.nothing, .nothing), (.compacted, .compacted), (.notReached, .notReached): true
    case (_, _): false
    }
  }
}

extension HashedRow {
  /// Whether both have the same bytes.
  func isSame(as other: HashedRow) -> Bool {
    sum.isEqual(to: other.sum) && content == other.content
  }
}
