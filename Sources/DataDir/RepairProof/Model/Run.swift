internal import ByteCoding
package import DataDirCheck
package import EtcdMessages

/// The longest sequence of entries without a gap that leads to one entry, from any of some WALs.
///
/// Two logs that have the same entry have the same entries before it (Raft, section 5.3). Index and
/// term are not enough, since every new cluster counts them alike. So a piece is joined only at an
/// entry with a request, whose id is unique:
///
///     m1    1 ... 40   ////   46 ... 90
///     m2    1 ...................... 70   ////
///     run   1 ......... 45    46 ... 90
package struct Run: Sendable {
  /// Entries of one WAL.
  package struct Piece: Sendable {
    /// The WAL.
    package let log: LogFacts
    /// Their indexes.
    package let indexes: ClosedRange<UInt64>
  }

  /// The pieces, in order.
  package private(set) var pieces: [Piece] = []
  /// Their entries.
  package private(set) var entries: ArraySlice<HashedEntry> = []
  private(set) var writes: ArraySlice<HashedWrite> = []

  /// Follows the entries back from one in a WAL; the run is empty if that lacks it.
  ///
  /// - Complexity: O(*n*) in the entries, for each piece
  package init(endingAt last: UInt64, in log: LogFacts?, among logs: [LogFacts]) {
    var next = log.flatMap { log in
      log.runs.first { $0.contains(last) }.map { Piece(log: log, indexes: $0.lowerBound...last) }
    }
    while let piece = next {
      let (entries, writes) = (piece.log.entries[piece.indexes], piece.log.writes[piece.indexes])
      self.entries = pieces.isEmpty ? entries : entries + self.entries
      self.writes = pieces.isEmpty ? writes : writes + self.writes
      pieces.insert(piece, at: 0)
      next = logs.filter { $0.reader != nil }.compactMap(earlierPiece)
        .min { $0.indexes.lowerBound < $1.indexes.lowerBound }
    }
  }

  private func earlierPiece(of log: LogFacts) -> Piece? {
    guard let first = entries.first?.index, let joint = entries.first(where: \.isUnique),
      let range = log.runs.first(where: { $0.lowerBound < first && joint.index <= $0.upperBound }),
      log.entries[joint.index...joint.index].first?.isSame(as: joint) == true
    else { return nil }
    return Piece(log: log, indexes: range.lowerBound...first - 1)
  }

  /// Whether it has every entry after an index.
  package func follows(_ index: UInt64) -> Bool {
    entries.first.map { $0.index - 1 <= index } ?? false
  }

  /// Reads the entries after an index again, up to the first that is no longer what it was.
  ///
  /// - Returns: The index of the last one that the body has taken.
  /// - Throws: `FileError` if a WAL cannot be read; the error of the body.
  @discardableResult
  package func forEach(
    after index: UInt64,
    through end: UInt64 = .max,
    _ body: (EntryView, RawSpan) throws -> Void
  ) throws -> UInt64 {
    var (last, failure) = (index, (any Error)?.none)
    for piece in pieces where piece.indexes.upperBound > last && last < end {
      try piece.log.reader?(last + 1) { entry, data in
        guard failure == nil, entry.index == last + 1, entry.index <= end,
          has(HashedEntry(entry, data))
        else { return }
        do { try body(entry, data) } catch { failure = error }
        last += 1
      }
      if let failure { throw failure }
    }
    return last
  }

  /// Whether it begins with the first entry of a cluster that had no data.
  var isFounding: Bool { pieces.first?.log.isFounding == true && follows(0) }

  /// Returns the entry at an index.
  func entry(at index: UInt64) -> HashedEntry? {
    guard let first = entries.first?.index, index >= first, index - first < entries.count else {
      return nil
    }
    return entries[entries.startIndex + Int(index - first)]
  }

  /// Whether it has this very entry.
  func has(_ entry: HashedEntry) -> Bool { self.entry(at: entry.index)?.isSame(as: entry) == true }

  /// Returns the first entry of a WAL in whose place it has another one.
  func firstConflict(with log: LogFacts) -> HashedEntry? {
    log.entries.first { entry(at: $0.index)?.isSame(as: $0) == false }
  }
}

/// Something that lies at an index of a log.
protocol Logged {
  var index: UInt64 { get }
}

extension HashedEntry: Logged {}
extension HashedWrite: Logged {}

extension RandomAccessCollection where Element: Logged, Index == Int {
  /// The elements at some indexes of the log, by which the collection is ordered.
  subscript(indexes: ClosedRange<UInt64>) -> SubSequence {
    let first = partitioningIndex { $0.index >= indexes.lowerBound }
    return self[first..<Swift.max(first, partitioningIndex { $0.index > indexes.upperBound })]
  }

  /// Returns the elements after an index of the log.
  func after(_ index: UInt64) -> SubSequence { self[partitioningIndex { $0.index > index }...] }
}
