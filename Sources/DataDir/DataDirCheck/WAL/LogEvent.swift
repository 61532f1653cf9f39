package import EtcdMessages
package import Findings
package import WALFormat

/// Consecutive entries of one term in a segment.
package struct EntryRun: Equatable, Sendable {
  /// Raft index of the first entry.
  package var firstIndex: UInt64
  /// Raft index of the last entry.
  package var lastIndex: UInt64
  /// Term of all entries.
  package var term: UInt64
  /// Position of the first entry among all entry records of the segment.
  var ordinal: Int
  /// Whether the entries are what was written; see `EntryView.isProven(by:)`.
  var isProven: Bool
  /// Offset of the first entry's frame.
  var offset: Int
  /// Whether the first entry is a membership change, such as those that `--force-new-cluster` adds.
  var beginsWithConfChange: Bool
  /// How many of the segment's kept entries belong to this run.
  var keptCount = 0
  /// How many of the segment's v2 requests of clients belong to this run.
  var clientV2Count = 0
}

/// A stretch of bytes that could not be read as records.
package struct DamagedPlace: Equatable, Sendable {
  /// The first damage of the stretch.
  var first: Damage
  /// How many times reading failed before the next valid record or the end.
  var damageCount = 1
  /// Offset after the skipped bytes.
  var end: Int
  /// Whether a valid record of the same segment follows.
  var recordsFollow = false
  /// Whether it is a torn write; what follows in the segment belongs to it.
  var isTorn = false

  /// Whether only one 8-byte word after the end of the log is not zero, such as by flipped bits.
  var isStray: Bool { first.isStray(upTo: end) }

  /// Whether an entry may have been among its bytes.
  var mayHideEntry: Bool {
    !(isStray && !recordsFollow) && (damageCount > 1 || first.hiddenEntryCount(upTo: end) != 0)
  }
}

extension Damage {
  /// Returns whether the bytes up to an offset are zeros, but for the last word.
  package func isStray(upTo end: Int) -> Bool {
    guard case .bytesAfterEnd(let firstNonzero) = kind else { return false }
    return end > firstNonzero && end - (firstNonzero - firstNonzero % 8) <= 8
  }
}

/// A part of a segment that the history of the log needs.
///
/// Consecutive entries make one event, so a segment of a million entries makes only a few events.
package enum LogEvent: Sendable {
  /// Entries were appended, or overwrote others.
  case entries(EntryRun)
  /// The hard state changed; of consecutive states that only raise the commit index, the last one.
  case state(HardState, offset: Int)
  /// A snapshot was taken or received.
  case snapshot(WALSnapshot, offset: Int)
  /// A metadata record.
  case metadata([UInt8], offset: Int)
  /// Bytes could not be read.
  case damage(DamagedPlace)
  /// One record has a defect.
  case defect(Finding)
}

/// Summary of one segment, which ``LogHistory`` joins with the others.
struct SegmentScan: Sendable {
  /// Name, size and counts.
  var summary: SegmentSummary
  /// Checksum in the crc record at the segment's head; nil if it does not start with one.
  var headCRC: UInt32?
  /// Offset after that crc record.
  var headEnd = 0
  /// Checksum of the chain at the segment's end; nil if it is unknown.
  var finalCRC: UInt32?
  /// Checksum of the chain after the last record before any damage; nil without such a record.
  var soundCRC: UInt32?
  /// The error at which a server that reads the segment stops; nil without one.
  var fault: ReadFault?
  /// Events in file order.
  var events: [LogEvent] = []
  /// Number of entry records.
  var entryCount = 0
  /// Entries that the cross checks need, in file order.
  var kept: [LoggedEntry] = []
  /// Raft index and offset of each v2 request of a client, in file order.
  var clientV2: [(index: UInt64, offset: Int)] = []
  /// Number of entries that may have raised the revision.
  var mutationCount = 0
  /// Number of puts that must have raised the revision, unless an alarm or auth refused them.
  var certainPutCount = 0
  /// The last of those puts.
  var recentPuts: [RecentPut] = []
}

/// One segment, whole and up to its first damage.
struct ScannedSegment: Sendable {
  /// Everything that could be read.
  var whole: SegmentScan
  /// The part before the first damage; nil without damage.
  var beforeDamage: SegmentScan?
  /// Tells whether the damage can be a torn write; nil without damage.
  var write: UnfinishedWrite?

  /// What follows its last write.
  var rest: WALEnd.Rest

  /// The scan to use if this is the last segment.
  ///
  /// A torn write ends it: of what follows, only the first damage is kept.
  var asLast: SegmentScan {
    guard var scan = beforeDamage, let write, write.corruptionEvidence == nil else { return whole }
    for case .damage(var place) in whole.events {
      place.isTorn = true
      scan.events.append(.damage(place))
      break
    }
    scan.summary.end = .damaged
    scan.summary.damageCount = whole.summary.damageCount
    return scan
  }
}

extension SegmentScan {
  /// Index of its last entry, or else of the last one before it.
  var lastIndex: UInt64 {
    var last = max(summary.firstIndexInName, 1) - 1
    for event in events {
      if case .entries(let run) = event { last = run.lastIndex }
      if case .snapshot(let snapshot, _) = event { last = max(last, snapshot.index) }
    }
    return last
  }
}
