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

  /// A snapshot that the leader has sent.
  private struct Received: Equatable, Sendable {
    var index: UInt64
    /// Whether it has a later term than the log, whose uncommitted entries may then be wrong.
    var isOfOtherLog: Bool
    /// Number of entry records before it, if it takes the place of the log; else nil.
    var ordinal: Int?
  }

  /// All parts in file order; new entries go to the last one.
  private var parts: [LogPart] = []
  /// Each undamaged section of the WAL, read as a separate log; empty if there is no damage.
  private var stretches: [ValidEntries] = []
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

  private var valid: LogPart? {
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

  /// Every sequence of entries without a gap, also those that do not count, in order.
  package var runs: [ValidEntries] {
    let found = stretches.isEmpty ? keptParts : stretches.flatMap(\.keptParts).inOrder()
    return found.map { part in
      var run = ValidEntries()
      (run.parts, run.writtenIndex) = ([part], part.lastIndex)
      return run
    }
  }

  /// The parts, without the entries that later ones or a snapshot have replaced.
  private var keptParts: [LogPart] {
    var (kept, next) = ([LogPart](), UInt64.max)
    for var part in parts.reversed() {
      let end = part.isAbandoned ? min(next, part.commit) : next
      next = min(next, part.baseIndex)
      if end < part.lastIndex { part.removeEntries(from: end + 1) }
      if !part.isEmpty { kept.append(part) }
    }
    return kept.reversed()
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
    if let last = stretches.indices.last {
      // A new leader can overwrite from an index before this section. Start a new section then.
      let isBefore = indexes.lowerBound <= stretches[last].parts.last?.baseIndex ?? 0
      if isBefore { stretches.append(ValidEntries()) }
      stretches[stretches.count - 1].take(indexes, term: term, ordinal: ordinal)
    }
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
      parts.append(LogPart(after: first - 1))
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
    if let last = stretches.indices.last { stretches[last].take(snapshot: index, term: term) }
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
    if let last = stretches.indices.last { stretches[last].take(commit: index) }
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
  package mutating func takeDamage() {
    if stretches.isEmpty { stretches = [self] }
    if stretches.last != ValidEntries() { stretches.append(ValidEntries()) }
    isAfterDamage = true
  }

  /// Passes the gaps that the newest snapshot covers.
  private mutating func choosePart() {
    while partPosition + 1 < parts.count, parts[partPosition + 1].baseIndex <= snapshotIndex {
      partPosition += 1
    }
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
