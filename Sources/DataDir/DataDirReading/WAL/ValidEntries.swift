package import EtcdMessages
package import WALFormat

/// The entries of a log that count: those that a server has after it has read the log.
///
/// The records are taken in the order of the files. An entry counts if it follows the one before
/// it. An entry whose index the log already has replaces that entry and all after it. After a gap
/// nothing counts, unless a committed snapshot covers the gap: a server starts from the newest
/// snapshot and ignores what comes before.
///
/// A snapshot that the leader has sent takes the place of the whole log if the log has another entry
/// at its index: those entries, and all after them, were never committed.
///
/// No server reads beyond damage, but this does where nothing can be missing: two entries of one
/// term with consecutive indexes are neighbors in every log that has both. Anything else is treated
/// as if it came after a gap, except a second copy of a committed entry, which is ignored.
///
/// > Source: formats.md §2.6, §2.11, §2.12; `WAL.ReadAll` and `ValidSnapshotEntries` in
/// > etcd@c34dc7e; raft thesis §3.5, Log Matching.
///
/// > Deviation: `ReadAll` does not see a replacement at or before the snapshot from which it
/// > starts. So a server may find replaced entries after the snapshot again, until it writes new
/// > ones. Here they stay replaced, as they were for the member that wrote the log. The same holds
/// > for entries after a snapshot that the leader has sent.
package struct ValidEntries: Equatable, Sendable {
  /// What new entries do to the entries before them.
  package enum Effect: Equatable, Sendable {
    /// The new entries continue the log after its last entry.
    case follow
    /// The new entries replace those from this index on.
    case replace(from: UInt64)
    /// The new entries start a new part, because entries may be missing before them.
    case begin
    /// The new entries do not count, because a snapshot or the start of the part comes after them.
    case none
  }

  /// Entries that stand next to each other in the files, with consecutive indexes.
  package struct Piece: Equatable, Sendable {
    /// Index of the first entry.
    package var firstIndex: UInt64
    /// Positions among all entry records of the log.
    package var ordinals: Range<Int>

    /// Indexes of the entries.
    package var indexes: ClosedRange<UInt64> {
      firstIndex...firstIndex + UInt64(ordinals.count - 1)
    }
  }

  /// Entries without a gap.
  fileprivate struct Part: Equatable, Sendable {
    /// Index before the first entry.
    var baseIndex: UInt64
    var lastIndex: UInt64
    var termRuns: [TermRun] = []
    var pieces: [Piece] = []
    /// The highest commit index that a hard state has recorded within this part.
    var commit: UInt64 = 0
    /// Whether a later leader's snapshot has replaced it; entries after `commit` then do not count.
    var isAbandoned = false
  }

  /// A snapshot that the leader has sent.
  private struct Received: Equatable, Sendable {
    var index: UInt64
    /// Whether it has a later term than the log, whose uncommitted entries may then be wrong.
    var isOfOtherLog: Bool
    /// Number of entry records before it, if it takes the place of the log; else nil.
    var ordinal: Int?
  }

  /// All parts in file order; new entries go to the last one.
  private var parts: [Part] = []
  /// Position of the part that counts; the later ones come after gaps that no snapshot covers.
  package private(set) var partPosition = 0
  /// Index of the newest committed snapshot, from which a server starts; 0 without one.
  package private(set) var snapshotIndex: UInt64 = 0
  /// The last snapshot that was not committed when it was written, and the number of entry records
  /// before it.
  private var received: Received?
  private var commit: UInt64 = 0
  private var isAfterDamage = false
  /// Index after which the next entry is expected; nil before the first entry and snapshot.
  ///
  /// It is that of the last entry written, valid or not, or of a snapshot beyond it.
  package private(set) var writtenIndex: UInt64?

  /// The entries that `--force-new-cluster` has replaced, although the member may have applied them.
  package private(set) var droppedByForce: [Piece] = []

  /// Creates the entries of an empty log.
  package init() {}

  private var valid: Part? {
    guard parts.indices.contains(partPosition) else { return nil }
    let part = parts[partPosition]
    return part.lastIndex >= snapshotIndex && part.lastIndex > part.baseIndex ? part : nil
  }

  /// Indexes of the valid entries; nil for none.
  package var indexes: ClosedRange<UInt64>? { valid.map { $0.baseIndex + 1...$0.lastIndex } }
  /// Index of the entry before the first valid one; if there is none, the index of the snapshot.
  package var baseIndex: UInt64 { valid?.baseIndex ?? snapshotIndex }
  /// Index of the last valid entry; if there is none, the index of the snapshot.
  package var lastIndex: UInt64 { valid?.lastIndex ?? snapshotIndex }
  /// Terms of the valid entries, by index.
  package var termRuns: [TermRun] { valid?.termRuns ?? [] }
  /// Places of the valid entries, by index.
  package var pieces: [Piece] { valid?.pieces ?? [] }

  /// The last committed entry before the valid ones, which a snapshot has replaced; nil for none.
  package var commitBeforeSnapshot: UInt64? { parts.prefix(partPosition).map(\.commit).max() }

  /// Indexes of the last entries that do not count because of a gap or damage; nil without a gap.
  package var laterIndexes: ClosedRange<UInt64>? {
    guard let last = parts.last, partPosition + 1 < parts.count else { return nil }
    return last.baseIndex + 1...last.lastIndex
  }

  /// Every sequence of entries without a gap, also those that do not count, in file order.
  package var runs: [ValidEntries] {
    parts.indices.compactMap { place in
      var part = parts[place]
      // Later entries with the same indexes have replaced these.
      let next = parts[(place + 1)...].map(\.baseIndex).min() ?? .max
      let end = part.isAbandoned ? min(next, part.commit) : next
      guard end > part.baseIndex, part.lastIndex > part.baseIndex else { return nil }
      if end < part.lastIndex { part.removeEntries(from: end + 1) }
      var run = ValidEntries()
      (run.parts, run.writtenIndex) = ([part], part.lastIndex)
      return run
    }
  }

  /// Reinserts the first `count` dropped entries before the entries that overwrote them.
  package mutating func restore(_ count: Int, of piece: Piece) {
    guard
      let place = pieces.firstIndex(where: { $0.ordinals.lowerBound > piece.ordinals.lowerBound })
    else { return }
    let kept = Piece(firstIndex: piece.firstIndex, ordinals: piece.ordinals.prefix(count))
    parts[partPosition].pieces.insert(kept, at: place)
  }

  /// Returns the term of the entry before an index, if that is the last one written.
  package func term(before index: UInt64) -> UInt64? {
    guard let last = parts.last, last.lastIndex == index &- 1 else { return nil }
    return last.termRuns.last?.term
  }

  /// Takes entries of one term that follow each other.
  ///
  /// - Parameters:
  ///   - indexes: Their indexes.
  ///   - term: Their term.
  ///   - ordinal: Position of the first among all entry records of the log.
  ///   - isConfChange: Whether the first is a membership change.
  /// - Returns: What they did to the entries before.
  /// - Complexity: O(1), amortized
  @discardableResult
  package mutating func take(
    _ indexes: ClosedRange<UInt64>,
    term: UInt64,
    ordinal: Int,
    isConfChange: Bool = false
  ) -> Effect {
    let ignored = max(snapshotIndex, parts.last?.baseIndex ?? 0)
    // Nothing can follow the greatest number, so no log gets that far.
    let end = min(indexes.upperBound, .max - 1)
    guard end > ignored else { return .none }
    var first = max(indexes.lowerBound, ignored + 1)
    // Behind damage, a second copy of a committed entry comes from a misdirected write.
    while isAfterDamage, first <= min(commit, end), parts.last?.term(at: first) == term {
      first += 1
    }
    guard first <= end else { return .none }
    let start = ordinal + Int(first - indexes.lowerBound)
    let piece = Piece(firstIndex: first, ordinals: start..<start + Int(end - first) + 1)
    // Entries up to its index show that the member never used the snapshot.
    if let index = received?.index, first <= index {
      received = Received(index: index, isOfOtherLog: false)
    }
    let isProven = !isAfterDamage || self.term(before: first) == term
    isAfterDamage = false
    writtenIndex = end
    guard let last = parts.last?.lastIndex, first <= last + 1, isProven else {
      parts.append(Part(baseIndex: first - 1, lastIndex: first - 1))
      append(piece, term)
      choosePart()
      return .begin
    }
    // This is `--force-new-cluster`: after an election, the first new entry would be a no-op.
    if isConfChange, let part = parts.last, first > part.commit,
      part.term(at: first) ?? .max <= term
    {
      droppedByForce += part.pieces(from: first)
    }
    if first <= last { parts[parts.count - 1].removeEntries(from: first) }
    append(piece, term)
    return first <= last ? .replace(from: first) : .follow
  }

  private mutating func append(_ piece: Piece, _ term: UInt64) {
    parts[parts.count - 1].append(piece, term)
  }

  /// Takes a snapshot record; the term does not matter if the snapshot is known to be committed.
  package mutating func take(snapshot index: UInt64, term: UInt64 = 0) {
    if index > writtenIndex ?? 0 { writtenIndex = index }
    // If the terms are equal, the same leader wrote the last entry, so the log was right.
    let lastTerm = parts.last.flatMap { $0.term(at: min(index, $0.lastIndex)) }
    let isOfOtherLog = lastTerm ?? term < term && !isAfterDamage
    if index <= commit {
      if isOfOtherLog { parts[parts.count - 1].isAbandoned = true }
      snapshotIndex = max(snapshotIndex, index)
      choosePart()
    } else {
      let own = parts.last?.term(at: index)
      let differs = own != nil && own != term
      received = Received(
        index: index,
        isOfOtherLog: isOfOtherLog,
        ordinal: differs ? parts.last?.pieces.last?.ordinals.upperBound : nil
      )
    }
  }

  /// Takes the commit index of a hard state.
  ///
  /// - Returns: ``Effect/begin`` if a snapshot has taken the place of the log, else ``Effect/none``.
  @discardableResult
  package mutating func take(commit index: UInt64) -> Effect {
    commit = max(commit, index)
    guard let snapshot = received, snapshot.index <= commit else {
      if let last = parts.last, index <= last.lastIndex, !last.isAbandoned {
        parts[parts.count - 1].commit = max(last.commit, index)
      }
      return .none
    }
    received = nil
    if snapshot.isOfOtherLog, let last = parts.lastIndex(where: { $0.baseIndex < snapshot.index }) {
      parts[last].isAbandoned = true
    }
    snapshotIndex = max(snapshotIndex, snapshot.index)
    var effect = Effect.none
    if let last = parts.last, let ordinal = snapshot.ordinal {
      parts.append(last.entries(after: snapshot.index, fromOrdinal: ordinal))
      effect = .begin
    }
    choosePart()
    return effect
  }

  /// Whether damage that may hide entries follows the last entry.
  package var endsInHole: Bool { isAfterDamage }

  /// Notes that records could not be read, so that entries may be missing here.
  package mutating func takeDamage() { isAfterDamage = true }

  /// Passes the gaps that the newest snapshot covers.
  private mutating func choosePart() {
    while partPosition + 1 < parts.count, parts[partPosition + 1].baseIndex <= snapshotIndex {
      partPosition += 1
    }
  }
}

extension ValidEntries.Part {
  /// Returns the term of an entry; nil if it is not in this part.
  fileprivate func term(at index: UInt64) -> UInt64? {
    guard index > baseIndex, index <= lastIndex else { return nil }
    return termRuns.last { $0.firstIndex <= index }?.term
  }

  /// Returns the places of the entries from an index on.
  fileprivate func pieces(from index: UInt64) -> [ValidEntries.Piece] {
    pieces.reversed().prefix { $0.indexes.upperBound >= index }.reversed().map { piece in
      let first = max(piece.firstIndex, index)
      return .init(
        firstIndex: first,
        ordinals: piece.ordinals.dropFirst(Int(first - piece.firstIndex))
      )
    }
  }

  /// Returns the part that begins after an index, with the entries that were written last.
  fileprivate func entries(after index: UInt64, fromOrdinal ordinal: Int) -> Self {
    var later = Self(baseIndex: index, lastIndex: index)
    for piece in pieces where piece.ordinals.upperBound > ordinal {
      let start = max(piece.ordinals.lowerBound, ordinal)
      let first = piece.firstIndex + UInt64(start - piece.ordinals.lowerBound)
      guard first > index else { continue }
      later.pieces.append(.init(firstIndex: first, ordinals: start..<piece.ordinals.upperBound))
      later.lastIndex = first + UInt64(piece.ordinals.upperBound - start) - 1
    }
    guard later.lastIndex > index else { return later }
    let runs = termRuns.filter { $0.firstIndex > index + 1 }
    later.termRuns = [TermRun(firstIndex: index + 1, term: term(at: index + 1) ?? 0)] + runs
    return later
  }

  fileprivate mutating func append(_ piece: ValidEntries.Piece, _ term: UInt64) {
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

  fileprivate mutating func removeEntries(from index: UInt64) {
    while let last = termRuns.last, last.firstIndex >= index { termRuns.removeLast() }
    while let last = pieces.last, last.firstIndex >= index { pieces.removeLast() }
    if let last = pieces.last {
      let end = last.ordinals.lowerBound + Int(index - last.firstIndex)
      pieces[pieces.count - 1].ordinals = last.ordinals.lowerBound..<end
    }
    lastIndex = index - 1
  }
}

extension EntryView {
  /// Whether this is what was written.
  ///
  /// The checksum of the first record after skipped bytes cannot be tested. The type of a record has
  /// no checksum: if it is damaged, a hard state may be read as an entry; then the entry's type is
  /// the term of the hard state, and the entry has no data.
  package func isProven(by record: DecodedRecord) -> Bool {
    guard record.crcState != .reseeded else { return false }
    return type == .normal || data != nil && (type == .confChange || type == .confChangeV2)
  }

  /// Whether these are the intact bytes of a hard state, in a record with a damaged type.
  package func isHardState(in record: DecodedRecord) -> Bool {
    record.crcState != .reseeded && type != .normal && data == nil
  }
}

/// A run of log entries with one term: indexes from `firstIndex` up to the next run.
package struct TermRun: Equatable, Sendable {
  /// First index of the run.
  package var firstIndex: UInt64
  /// Term of every entry in it.
  package var term: UInt64

  /// Creates a run.
  package init(firstIndex: UInt64, term: UInt64) {
    self.firstIndex = firstIndex
    self.term = term
  }
}
