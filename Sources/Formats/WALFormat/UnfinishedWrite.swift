package import EtcdMessages

/// Decides whether damage at the end of the WAL can be a write that a power failure interrupted.
///
/// All other damage is corruption: it affects data that was already durable.
///
/// Servers append only to the last segment, and sync after each call that appends. There is one
/// exception: a hard state that only raises the commit index stays in a buffer until the next sync.
/// So a power failure can interrupt at most these writes, in this order:
///
/// 1. hard states that only raise the commit index;
/// 2. the records of one more call: entries with consecutive indexes, a hard state, or both in this
///    order; or one snapshot record.
///
/// Disks write sectors of 512 bytes, each completely or not at all, in any order. A sector that was
/// not written reads as the zeros of the preallocation, or lies past the end of the file. So valid
/// records can follow missing sectors if they fit the order above. Any other record was written
/// after a later sync. Then the missing sectors were durable before, and the damage is corruption.
///
/// The records at the start of a segment (its head) and all previous segments are synced before the
/// segment gets its name. So damage there is never an interrupted write.
///
/// This is true for every release since 2.1. In 2.0 the hard state comes before the entries; this
/// type accepts that order only if the hard state just raises the commit index. The rules are not
/// true for servers with `--unsafe-no-fsync`, nor for disks that report a sync as finished too
/// early.
///
/// > Source: `WAL.Save`, `WAL.SaveSnapshot`, `WAL.cut` in `server/storage/wal/wal.go`, `MustSync`
/// > in raft's `node.go`, `PageWriter` in `pkg/ioutil/pagewriter.go`, etcd@c34dc7e; the same in
/// > v2.3.8, v3.0.0, v3.3.10, v3.4.23, v3.5.16 and v3.6.14.
package struct UnfinishedWrite: Equatable, Sendable {
  /// The reason why a power failure cannot be the cause of the damage.
  package enum CorruptionEvidence: Equatable, Sendable {
    /// The damage is in the head of the segment.
    case head
    /// The bytes at an offset are neither a valid record nor a torn write.
    case bytes(offset: Int)
    /// A record after the damage was written after a later sync.
    case syncedRecord(RecordKind, offset: Int)
  }

  /// The part of the interrupted write that was found after the start of the damage.
  private enum Stage: Equatable {
    /// Nothing, or only hard states that raise the commit index.
    case commits
    /// Entries, which may also be in the missing sectors.
    case entries
    /// All records; any further record belongs to a later write.
    case complete
  }

  /// The reason why this is not an interrupted write; nil while it can be one.
  package private(set) var corruptionEvidence: CorruptionEvidence?
  private var stage = Stage.commits
  /// Index of the last entry before the damage, or of a later snapshot.
  private let lastIndex: UInt64
  /// Index of the last entry found after the damage.
  private var lastMetIndex: UInt64?
  /// The last hard state read, before or after the damage.
  private var state: HardState?
  /// Whether bytes were skipped since the last valid record.
  private var isBehindHole = true

  /// Maximum length of a hard state in the WAL in bytes, with frame header and padding.
  static let stateFrameByteCountMax = 56

  /// Starts at the first damage of the last segment.
  ///
  /// - Parameters:
  ///   - isInHead: Whether the damage is in the head of the segment.
  ///   - lastIndex: Index of the last entry before the damage.
  ///   - state: Last hard state before the damage; nil if the segment holds none.
  package init(isInHead: Bool, lastIndex: UInt64, state: HardState?) {
    self.lastIndex = lastIndex
    self.state = state
    if isInHead { corruptionEvidence = .head }
  }

  /// Checks damage; call it for the first damage too.
  package mutating func take(_ damage: Damage) {
    if !damage.isTorn { refute(.bytes(offset: damage.offset)) }
  }

  /// Records that bytes were skipped because of damage.
  package mutating func skip(byteCount: Int) {
    isBehindHole = true
    guard stage == .commits, byteCount > 0 else { return }
    // Each hard state in the skipped bytes raised the commit index, which is at most the index of
    // the last entry. If these cannot fill the skipped bytes, there were entries too.
    let commit = state?.commit ?? 0
    let stateCountMax = lastIndex > commit ? lastIndex - commit : 0
    let stateCount = UInt64(byteCount - 1) / UInt64(Self.stateFrameByteCountMax) + 1
    if stateCount > stateCountMax { stage = .entries }
  }

  /// Checks an entry after the damage.
  package mutating func takeEntry(index: UInt64, at offset: Int) {
    var isNext = true
    if let last = lastMetIndex {
      isNext = isBehindHole ? index > last : last < .max && index == last + 1
    } else if !isBehindHole {
      // Entries that are missing before a hard state were synced with it.
      isNext = index <= lastIndex || index - lastIndex == 1
    }
    if stage == .complete || !isNext { refute(.syncedRecord(.entry, offset: offset)) }
    stage = .entries
    lastMetIndex = index
    isBehindHole = false
  }

  /// Checks a hard state after the damage.
  package mutating func takeState(_ value: HardState, at offset: Int) {
    switch stage {
    case .commits:
      // A commit after the last entry shows that the missing sectors had entries.
      let isNewVote = state.map { $0.term != value.term || $0.vote != value.vote } ?? false
      if isNewVote || value.commit > lastIndex { stage = .complete }
    case .entries: stage = .complete
    case .complete: refute(.syncedRecord(.state, offset: offset))
    }
    state = value
    isBehindHole = false
  }

  /// Checks a snapshot, metadata or crc record after the damage.
  package mutating func takeOther(_ kind: RecordKind, at offset: Int) {
    if stage != .commits || kind != .snapshot { refute(.syncedRecord(kind, offset: offset)) }
    stage = .complete
    isBehindHole = false
  }

  private mutating func refute(_ reason: CorruptionEvidence) {
    if corruptionEvidence == nil { corruptionEvidence = reason }
  }
}
