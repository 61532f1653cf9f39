internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import ProtoWire
internal import WALFormat

/// Builds a ``HashedLog`` from the steps of a WAL, one after the other.
struct LogHasher: Sendable {
  private let walk: WALWalk?
  /// The entries that the check of the WAL has found to be of no use.
  private let unusable: Set<UInt64>
  private let skipped: ClosedRange<UInt64>?
  private var log = HashedLog()
  private var valid = ValidEntries()
  private var holes = HoleTracker()
  private var commit: UInt64 = 0
  /// Like `commit`, but a hard state counts only for the entries that were read before it.
  ///
  /// A misdirected write can put a hard state in front of entries that were overwritten later.
  private var followingCommit: UInt64 = 0
  /// The highest (term, index) pair read so far.
  private var newest: (term: UInt64, index: UInt64) = (0, 0)
  /// Every entry so far, also those that were replaced; their writes, and the first of each.
  private var (all, allWrites, firstWrites) = ([HashedEntry](), [HashedWrite](), [Int]())
  /// Whether the last record was the empty snapshot with which every WAL begins.
  private var isEmpty = false
  /// Whether the entries up to the next hard state are those that a repair has copied.
  private var isCopied = false
  private var isAfterDamage = false

  private var written: UInt64 { valid.writtenIndex ?? 0 }

  init(_ walk: WALWalk?, checked: WALReport? = nil) {
    (self.walk, skipped) = (walk, checked?.skippedIndexes)
    unusable = Set(checked?.unusableIndexes ?? [])
  }

  mutating func take(_ step: DecoderStep, _ window: RawSpan, in segment: SegmentFile) {
    if isAfterDamage, let record = walk?.untestedRecord(at: step, window, in: segment) {
      log.keep(record, holes)
    }
    if holes.take(step, after: written) { passHole() }
    if case .damage = step { isAfterDamage = true }
    guard case .record(let record) = step else { return }
    let bytes = window.extracting(record.data ?? 0..<0)
    if record.kind != .snapshot { isEmpty = false }
    do throws(ProtoError) {
      switch record.kind {
      case .entry: try takeEntry(bytes, record)
      case .state where !record.isInPlaceOfMetadata: take(try HardState(decoding: bytes), record)
      case .snapshot where !record.isInPlaceOfMetadata: take(try WALSnapshot(decoding: bytes))
      case .metadata: if log.metadata == nil { log.metadata = try MemberMetadata(decoding: bytes) }
      case .crc, .snapshot, .state: break
      }
    } catch { leaveOut(record, entryCount: 1) }
  }

  /// Returns the log after the last step.
  mutating func finish() -> HashedLog {
    firstWrites.append(allWrites.count)
    log.lastHoles = holes.finish(after: written)
    log.keep(valid, of: all, allWrites, firstWrites)
    log.noteCommit(commit, after: valid.baseIndex)
    return log
  }

  private mutating func takeEntry(_ bytes: RawSpan, _ record: DecodedRecord) throws(ProtoError) {
    let entry = try EntryView(decoding: bytes)
    let data = bytes.extracting(entry.data ?? 0..<0)
    if skipped?.contains(entry.index) == true { return log.skip(entry, data, record, &valid) }
    guard entry.isProven(by: record), !unusable.contains(entry.index) else {
      return leaveOut(record, entryCount: entry.isHardState(in: record) ? 0 : 1)
    }
    if isAfterDamage, entry.index <= commit { valid.takeDamage() }
    isAfterDamage = false
    followingCommit = min(followingCommit, max(entry.index, 1) - 1)
    let isNew = (entry.term, entry.index) > newest
    if isNew { newest = (entry.term, entry.index) }
    holes.takeEntry(record, isRepeated: !isNew, after: written)
    let (one, isChange) = (entry.index...entry.index, entry.type != .normal)
    valid.take(one, term: entry.term, ordinal: all.count, isConfChange: isChange)
    firstWrites.append(allWrites.count)
    all.append(log.take(entry, data, record.frameByteCount, into: &allWrites))
  }

  private mutating func take(_ state: HardState, _ record: DecodedRecord) {
    // No hard state has term 0, but an entry reads as one if the type of its record is damaged.
    guard state.term > 0 else { return leaveOut(record, entryCount: 1) }
    if record.crcState == .verified, state.term >= log.lastTerm { holes.takeHardState() }
    if record.crcState == .verified { log.origin.take(state) }
    (commit, log.lastTerm) = (max(commit, state.commit), max(log.lastTerm, state.term))
    followingCommit = max(followingCommit, state.commit)
    valid.take(commit: state.commit)
    if isCopied { (log.lastCopiedIndex, isCopied) = (all.last?.index, false) }
  }

  private mutating func take(_ snapshot: WALSnapshot) {
    valid.take(snapshot: snapshot.index, term: snapshot.term)
    log.origin.take(snapshot)
    if isEmpty {
      (log.repairIndex, isCopied) = (snapshot.index, snapshot.confState?.voters.count == 1)
    }
    isEmpty = snapshot.index == 0
  }

  private mutating func leaveOut(_ record: DecodedRecord, entryCount: Int) {
    holes.leaveOut(record, entryCount: entryCount, after: written)
    if entryCount > 0 { passHole() }
  }

  private mutating func passHole() {
    valid.takeDamage()
    if let last = all.last { log.noteDamage(after: last, commit: followingCommit) }
  }
}
