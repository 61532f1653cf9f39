internal import ByteCoding

/// Consecutive raft entries of a WAL: their terms, and the positions of their records.
struct LogPart: Equatable, Sendable {
  /// Raft index of the first entry, minus one.
  private(set) var baseIndex: UInt64
  private(set) var lastIndex: UInt64
  private(set) var termRuns: [TermRun] = []
  var pieces: [ValidEntries.Piece] = []
  /// The highest commit index that a hard state has recorded within this part.
  var commit: UInt64 = 0
  /// Whether a snapshot from a later leader replaced this part, and so its uncommitted entries.
  var isAbandoned = false

  /// Creates a part without entries.
  init(after index: UInt64) { (baseIndex, lastIndex) = (index, index) }

  var isEmpty: Bool { lastIndex <= baseIndex }

  /// Returns the term of an entry; nil if it is not in this part.
  func term(at index: UInt64) -> UInt64? {
    guard index > baseIndex, index <= lastIndex else { return nil }
    return termRuns[..<termRuns.partitioningIndex { $0.firstIndex > index }].last?.term
  }

  /// Returns the places of the entries from an index on.
  func pieces(from index: UInt64) -> [ValidEntries.Piece] {
    pieces.reversed().prefix { $0.indexes.upperBound >= index }.reversed().map { piece in
      let first = max(piece.firstIndex, index)
      return .init(
        firstIndex: first,
        ordinals: piece.ordinals.dropFirst(Int(first - piece.firstIndex))
      )
    }
  }

  /// Returns the part that begins after an index, with the entries that were written last.
  func entries(after index: UInt64, fromOrdinal ordinal: Int) -> Self {
    var later = Self(after: max(index, baseIndex))
    for piece in pieces where piece.ordinals.upperBound > ordinal {
      let start = max(piece.ordinals.lowerBound, ordinal)
      let first = piece.firstIndex + UInt64(start - piece.ordinals.lowerBound)
      guard first > index else { continue }
      later.pieces.append(.init(firstIndex: first, ordinals: start..<piece.ordinals.upperBound))
      later.lastIndex = first + UInt64(piece.ordinals.upperBound - start) - 1
    }
    if !later.isEmpty { later.termRuns = termRuns(from: later.baseIndex + 1) }
    return later
  }

  /// Returns the part without the entries up to an index.
  func entries(after index: UInt64) -> Self {
    guard index > baseIndex else { return self }
    guard index < lastIndex else { return Self(after: index) }
    var later = self
    later.baseIndex = index
    (later.pieces, later.termRuns) = (pieces(from: index + 1), termRuns(from: index + 1))
    return later
  }

  private func termRuns(from index: UInt64) -> [TermRun] {
    [TermRun(firstIndex: index, term: term(at: index) ?? 0)]
      + termRuns.filter { $0.firstIndex > index }
  }

  mutating func append(_ piece: ValidEntries.Piece, _ term: UInt64) {
    if termRuns.last?.term != term {
      termRuns.append(TermRun(firstIndex: piece.firstIndex, term: term))
    }
    if let last = pieces.last, last.ordinals.upperBound == piece.ordinals.lowerBound {
      pieces[pieces.count - 1].ordinals = last.ordinals.lowerBound..<piece.ordinals.upperBound
    } else {
      pieces.append(piece)
    }
    lastIndex = piece.firstIndex + UInt64(piece.ordinals.count - 1)
  }

  /// Appends `next` if it starts at the next index, in the same term, and later in the WAL.
  ///
  /// - Returns: Whether it did.
  mutating func join(_ next: Self) -> Bool {
    guard let end = pieces.last?.ordinals.upperBound, let start = next.pieces.first?.ordinals.first,
      end <= start, next.baseIndex == lastIndex, next.termRuns.first?.term == termRuns.last?.term
    else { return false }
    pieces += next.pieces
    termRuns += next.termRuns.dropFirst()
    lastIndex = next.lastIndex
    return true
  }

  mutating func removeEntries(from index: UInt64) {
    while let last = termRuns.last, last.firstIndex >= index { termRuns.removeLast() }
    while let last = pieces.last, last.firstIndex >= index { pieces.removeLast() }
    if let last = pieces.last {
      let end = last.ordinals.lowerBound + Int(index - last.firstIndex)
      pieces[pieces.count - 1].ordinals = last.ordinals.lowerBound..<end
    }
    lastIndex = index - 1
  }
}

extension [LogPart] {
  /// Sorts the parts by raft index, and removes overlaps.
  ///
  /// A misdirected write moves records, so file order does not show which entry is newer. The higher
  /// term wins instead, because terms never decrease in a raft log.
  func inOrder() -> Self {
    var found = Self()
    for var part in filter({ !$0.isEmpty }).ordered(by: { $0.baseIndex < $1.baseIndex }) {
      guard var last = found.popLast() else {
        found.append(part)
        continue
      }
      let end = Swift.min(part.lastIndex, last.lastIndex)
      if let new = part.term(at: end), let old = last.term(at: end),
        (new, part.lastIndex) >= (old, last.lastIndex)
      {
        last.removeEntries(from: Swift.max(part.baseIndex, last.baseIndex) + 1)
      }
      part = part.entries(after: last.lastIndex)
      if part.commit <= part.baseIndex, let term = last.termRuns.last?.term {
        let first = part.termRuns.first { $0.term >= term }?.firstIndex
        part = part.entries(after: first.map { $0 - 1 } ?? part.lastIndex)
      }
      let isJoined = last.join(part)
      found += (isJoined ? [last] : [last, part]).filter { !$0.isEmpty }
    }
    return found
  }
}
