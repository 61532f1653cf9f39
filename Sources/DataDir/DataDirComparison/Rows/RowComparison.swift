internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import SchemaFormat

/// One of the compared databases.
struct RowSide: Sendable {
  /// Position of the directory in ``Comparison/members``.
  var position: Int
  /// The rows.
  var rows: RowStream
  /// The current revision.
  var revision: Int64
  /// The compact revision; 0 if nothing was compacted.
  var compactRevision: Int64
}

/// The first row in which two databases differ.
struct RowDifference: Equatable, Sendable {
  /// Positions of both directories.
  var sides: (first: Int, second: Int)
  /// The revision.
  var revision: Revision
  /// Key of the row that differs.
  var key: [UInt8]

  static func == (left: RowDifference, right: RowDifference) -> Bool {
    left.sides == right.sides && left.revision == right.revision && left.key == right.key
  }
}

/// Compares the rows of several databases; each two up to the lower of their revisions.
///
/// Rows that a compaction removed from only one database do not count as a difference. Above the
/// higher of two compact revisions, every row must be equal. At that revision, the existing keys
/// must be equal. If one database ends before the compact revision of the other, it is compared
/// with the rows that the other one still has.
struct RowComparison: Sendable {
  /// The databases.
  private(set) var sides: [RowSide]
  private var sums: [RowSums] = []
  private let progress: any ProgressSink

  /// Reads each database once.
  ///
  /// - Throws: `FileError` if one cannot be read.
  /// - Complexity: O(*n*) in the bytes of all databases
  init(_ sides: [RowSide], progress: any ProgressSink) throws(FileError) {
    self.sides = sides
    self.progress = progress
    let cuts = RowSums.cuts(at: sides.flatMap { [$0.compactRevision, $0.revision] })
    let newest = sides.map(\.compactRevision).max() ?? 0
    for place in sides.indices {
      var sum = RowSums(
        cuts: cuts,
        compactRevision: sides[place].compactRevision,
        boundary: min(newest, sides[place].revision)
      )
      try self.sides[place].rows.forEach(progress: progress) { row, value in
        sum.take(row, value)
        return true
      }
      sum.finish()
      sums.append(sum)
    }
  }

  /// The newest revision that every database has reached.
  var commonRevision: Int64 { sides.map(\.revision).min() ?? 0 }

  /// The first row in which two databases differ; nil if they are equal up to the lower revision.
  ///
  /// - Parameters:
  ///   - first: Position of the first one in `sides`.
  ///   - second: Position of the second one.
  /// - Returns: The difference with the lowest revision.
  /// - Throws: `FileError` if one cannot be read.
  /// - Complexity: O(1) for equal databases at one compaction, else O(*n*) in their rows
  mutating func difference(_ first: Int, _ second: Int) throws(FileError) -> RowDifference? {
    if let old = try keyDifference(first, second) { return old }
    let start = max(sides[first].compactRevision, sides[second].compactRevision)
    let end = min(sides[first].revision, sides[second].revision)
    guard start < end else { return nil }
    let cuts = sums[first].cuts
    for place in cuts.indices where cuts[place] > start && cuts[place] <= end {
      guard sums[first].intervals[place] != sums[second].intervals[place] else { continue }
      let before = place > 0 ? cuts[place - 1] : 0
      return try rowDifference(first, second, in: before + 1...cuts[place])
    }
    return nil
  }
}

// MARK: Keys at a revision

extension RowComparison {
  /// A key that differs between both sides, with the place of its newer row.
  private struct DifferentKey {
    var modRevision: Int64
    var isOfFirst: Bool
    var place: RowPlace
  }

  /// Compares the keys that existed at the higher compact revision.
  private mutating func keyDifference(
    _ first: Int,
    _ second: Int
  ) throws(FileError) -> RowDifference? {
    if sums[first].boundary == sums[second].boundary, sums[first].keys == sums[second].keys {
      return nil
    }
    let newest = max(sides[first].compactRevision, sides[second].compactRevision)
    let boundary = min(newest, sides[first].revision, sides[second].revision)
    let one = try keys(of: first, at: boundary)
    let other = try keys(of: second, at: boundary)
    // A later compaction may have removed the old row of a key that was changed since.
    let mayMiss = (
      first: sides[first].compactRevision > boundary,
      second: sides[second].compactRevision > boundary
    )
    var found: DifferentKey?
    func take(_ state: LiveKeys.State, isOfFirst: Bool) {
      if let found, found.modRevision <= state.modRevision { return }
      found = DifferentKey(
        modRevision: state.modRevision,
        isOfFirst: isOfFirst,
        place: state.place
      )
    }
    for (name, state) in one.states {
      guard let match = other.states[name] else {
        if !mayMiss.second { take(state, isOfFirst: true) }
        continue
      }
      guard match.digest != state.digest else { continue }
      let isOfFirst = state.modRevision >= match.modRevision
      take(isOfFirst ? state : match, isOfFirst: isOfFirst)
    }
    if !mayMiss.first {
      for (name, state) in other.states where one.states[name] == nil {
        take(state, isOfFirst: false)
      }
    }
    guard let found else { return nil }
    let side = found.isOfFirst ? first : second
    let key = try sides[side].rows.keyValue(at: found.place)?.key ?? []
    let rows = try rows(of: side, in: found.modRevision...found.modRevision)
    let revision = rows.first { $0.place == found.place }?.at.revision
    return RowDifference(
      sides: (sides[first].position, sides[second].position),
      revision: revision ?? Revision(main: found.modRevision),
      key: key
    )
  }

  private mutating func keys(of side: Int, at revision: Int64) throws(FileError) -> LiveKeys {
    var keys = LiveKeys()
    try sides[side].rows.forEach(progress: progress) { row, value in
      guard row.main <= revision else { return false }
      keys.take(row, value)
      return true
    }
    return keys
  }
}

// MARK: Rows of an interval

extension RowComparison {
  /// A row with a digest instead of its bytes.
  private struct DigestedRow {
    var at: RevisionKey
    var digest: UInt64
    var place: RowPlace
  }

  private mutating func rowDifference(
    _ first: Int,
    _ second: Int,
    in revisions: ClosedRange<Int64>
  ) throws(FileError) -> RowDifference? {
    let one = try rows(of: first, in: revisions)
    let other = try rows(of: second, in: revisions)
    let same = zip(one, other).prefix { $0.digest == $1.digest }.count
    let candidates = (
      same < one.count ? one[same] : nil, same < other.count ? other[same] : nil
    )
    let isOfFirst: Bool
    switch candidates {
    case (nil, nil): return nil
    case (_, nil): isOfFirst = true
    case (nil, _): isOfFirst = false
    case (let left?, let right?): isOfFirst = left.at.revision <= right.at.revision
    }
    guard let row = isOfFirst ? candidates.0 : candidates.1 else { return nil }
    let key = try sides[isOfFirst ? first : second].rows.keyValue(at: row.place)?.key
    return RowDifference(
      sides: (sides[first].position, sides[second].position),
      revision: row.at.revision,
      key: key ?? []
    )
  }

  private mutating func rows(
    of side: Int,
    in revisions: ClosedRange<Int64>
  ) throws(FileError) -> [DigestedRow] {
    var found: [DigestedRow] = []
    try sides[side].rows.forEach(from: revisions.lowerBound, progress: progress) { row, value in
      guard row.main <= revisions.upperBound else { return false }
      found.append(
        DigestedRow(at: row.at, digest: RowSums.digest(row, value), place: row.place)
      )
      return true
    }
    return found
  }
}

// MARK: What each database has at a revision

/// What a database has at a revision.
enum RowHolding: Equatable, Sendable {
  /// A put.
  case put(KeyValue)
  /// A deletion of a key.
  case deletion(key: [UInt8])
  /// No row, although the revision is neither compacted nor in the future.
  case nothing
  /// No row; a compaction may have removed it.
  case compacted
  /// No row yet: the database ends before the revision.
  case notReached
}

extension RowComparison {
  /// What each database has at a revision, in the order of `sides`.
  ///
  /// - Throws: `FileError` if one cannot be read.
  mutating func holdings(at revision: Revision) throws(FileError) -> [RowHolding] {
    var holdings: [RowHolding] = []
    for side in sides.indices {
      var row: StreamedRow?
      try sides[side].rows.forEach(from: revision.main, progress: progress) { next, _ in
        if next.at.revision == revision { row = next }
        return next.at.revision < revision
      }
      if let row, let value = try sides[side].rows.keyValue(at: row.place) {
        holdings.append(row.at.isTombstone ? .deletion(key: value.key) : .put(value))
      } else if revision.main > sides[side].revision {
        holdings.append(.notReached)
      } else {
        let isCompacted = revision.main <= sides[side].compactRevision
        holdings.append(isCompacted ? .compacted : .nothing)
      }
    }
    return holdings
  }
}
