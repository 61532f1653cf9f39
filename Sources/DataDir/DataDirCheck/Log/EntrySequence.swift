internal import ByteCoding
package import EtcdMessages

/// Entries of a ``ClusterLog`` without a gap, and the WALs from which they are read.
package struct EntrySequence: Sendable {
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
  /// The writes that these ask for.
  package private(set) var writes: ArraySlice<HashedWrite> = []

  /// Creates a sequence without entries.
  package init() {}

  init(_ pieces: [Piece]) {
    self.pieces = pieces
    guard let first = pieces.first else { return }
    entries = first.log.entries[first.indexes]
    writes = first.log.writes[first.indexes]
    for piece in pieces.dropFirst() {
      entries += piece.log.entries[piece.indexes]
      writes += piece.log.writes[piece.indexes]
    }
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
          has(HashedEntry(entry, data)), piece.indexes.contains(entry.index)
        else { return }
        do { try body(entry, data) } catch { failure = error }
        last += 1
      }
      if let failure { throw failure }
    }
    return last
  }

  /// Whether it begins with the first entry of a cluster that had no data.
  package var isFounding: Bool { pieces.first?.log.isFounding == true && follows(0) }

  /// Returns the entry at an index.
  package func entry(at index: UInt64) -> HashedEntry? {
    guard let first = entries.first?.index, index >= first, index - first < entries.count else {
      return nil
    }
    return entries[entries.startIndex + Int(index - first)]
  }

  /// Whether it has this very entry.
  package func has(_ entry: HashedEntry) -> Bool {
    self.entry(at: entry.index)?.isSame(as: entry) == true
  }

  /// Returns the first entry of a WAL in whose place it has another one.
  package func firstConflict(with log: LogFacts) -> HashedEntry? {
    log.entries.first { entry(at: $0.index)?.isSame(as: $0) == false }
  }
}

/// Something that lies at an index of a log.
package protocol Logged {
  /// The raft index.
  var index: UInt64 { get }
}

extension HashedEntry: Logged {}
extension HashedWrite: Logged {}

extension RandomAccessCollection where Element: Logged, Index == Int {
  /// The elements at some indexes of the log, by which the collection is ordered.
  package subscript(indexes: ClosedRange<UInt64>) -> SubSequence {
    let first = partitioningIndex { $0.index >= indexes.lowerBound }
    return self[first..<Swift.max(first, partitioningIndex { $0.index > indexes.upperBound })]
  }

  /// Returns the elements after an index of the log.
  package func after(_ index: UInt64) -> SubSequence {
    self[partitioningIndex { $0.index > index }...]
  }
}
