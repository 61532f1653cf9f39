internal import ByteCoding
package import DataDirReading
package import EtcdMessages
package import Findings
package import WALFormat

/// Summary of one segment file.
package struct SegmentSummary: Equatable, Sendable {
  /// File name.
  package var name: String
  /// Sequence number in the name.
  package var sequence: UInt64
  /// Raft index in the name: the one after the last entry when the segment was created.
  package var firstIndexInName: UInt64
  /// Size of the file in bytes.
  package var byteCount: Int
  /// Offset after the last valid record.
  package var validByteCount: Int
  /// Number of valid records.
  package var recordCount: Int
  /// Lowest and highest entry index; nil without entries.
  package var entryIndexes: ClosedRange<UInt64>?
  /// How the records end.
  package var end: SegmentEnd = .endOfFile
  /// Number of places where records could not be read.
  package var damageCount = 0

  /// Whether some of the first records of a segment are missing.
  package var isHeadIncomplete: Bool {
    recordCount < SegmentName(sequence: sequence, firstIndex: firstIndexInName).headRecordCount
  }

  /// Creates a summary.
  package init(
    name: String,
    sequence: UInt64,
    firstIndexInName: UInt64,
    byteCount: Int,
    validByteCount: Int,
    recordCount: Int,
    entryIndexes: ClosedRange<UInt64>?
  ) {
    self.name = name
    self.sequence = sequence
    self.firstIndexInName = firstIndexInName
    self.byteCount = byteCount
    self.validByteCount = validByteCount
    self.recordCount = recordCount
    self.entryIndexes = entryIndexes
  }
}

/// A snapshot record of the log.
package struct LoggedSnapshot: Equatable, Sendable {
  /// The record.
  package var snapshot: WALSnapshot
  /// Segment file name.
  package var file: String
  /// Offset of its frame.
  package var offset: Int

  /// Creates a logged snapshot.
  package init(snapshot: WALSnapshot, file: String, offset: Int) {
    self.snapshot = snapshot
    self.file = file
    self.offset = offset
  }
}

/// An entry that is kept for the cross checks, such as a membership change.
package struct LoggedEntry: Sendable {
  /// Raft index.
  package var index: UInt64
  /// Raft term.
  package var term: UInt64
  /// The request.
  package var payload: EntryPayload

  /// Creates an entry.
  package init(index: UInt64, term: UInt64, payload: EntryPayload) {
    self.index = index
    self.term = term
    self.payload = payload
  }
}

/// Place of a client's v2 request, one that is not about members or the cluster version.
package struct ClientV2Request: Equatable, Sendable {
  /// Raft index.
  package var index: UInt64
  /// Position of its segment in ``WALReport/segments``.
  package var segment: Int
  /// Offset of its frame.
  package var offset: Int

  /// Creates a place.
  package init(index: UInt64, segment: Int, offset: Int) {
    self.index = index
    self.segment = segment
    self.offset = offset
  }
}

/// What etcd reads after the last valid record; see ``WALEnd`` for what may be lost.
package enum WALTail: Equatable, Sendable {
  /// At the end of a record, or in preallocated zeros.
  case clean
  /// In a torn write; etcd's own repair cuts it off.
  case torn(file: String, offset: Int)
  /// In damage that is not a torn tail; etcd refuses to start.
  case corrupt(file: String, offset: Int)
}

/// The part of a log before its first damage.
package struct SoundPart: Equatable, Sendable {
  /// Name of the segment with the damage.
  package var file: String
  /// Offset after the last valid record before the damage.
  package var offset: Int
  /// Index of the last entry or snapshot.
  package var lastIndex: UInt64
  /// Commit index of the last hard state.
  package var commit: UInt64
}

/// Contents of a write-ahead log, without overwritten entries.
///
/// The cross checks use this report and do not read the files.
package struct WALReport: Sendable {
  /// Directory relative to the directory that was checked.
  package var directory: String
  /// Segments in name order.
  package var segments: [SegmentSummary] = []
  /// Findings, ordered by place.
  package var findings: [Finding] = []
  /// Node and cluster id of the metadata records.
  package var metadata: MemberMetadata?
  /// The entries that count.
  package var entries = ValidEntries()
  /// Last hard state.
  package var hardState: HardState?
  /// How the log began.
  var origin = LogOrigin()
  /// Snapshot records in file order.
  package var snapshots: [LoggedSnapshot] = []
  /// Entries about membership, versions, downgrades, auth, alarms and compactions, by index.
  package var keptEntries: [LoggedEntry] = []
  /// Places of clients' v2 requests; there can be millions, so the requests are not kept.
  package var clientV2Requests: [ClientV2Request] = []
  /// Number of entries up to the consistent index that may each have raised the revision by one.
  package var mutationCount = 0
  /// Number of those that must have raised it: puts that only an alarm or auth can refuse.
  package var certainPutCount = 0
  /// The last of those puts, by index.
  package var recentPuts: [RecentPut] = []
  /// Whether entries were overwritten, so that the numbers of entries are upper bounds.
  package var hasOverwrites = false
  /// Number of valid records in all segments.
  package var recordCount = 0
  /// Bytes read.
  package var byteCount = 0
  /// What follows the last valid record.
  package var tail: WALTail = .clean
  /// What the last segment has after its last write.
  package var rest = WALEnd.Rest.zeros
  /// The last entry before a truncation, if etcd has gone on from there; otherwise nil.
  package var resumedIndex: UInt64?
  /// The entries that etcd has logged after that truncation, and has skipped as applied already.
  package var skippedIndexes: ClosedRange<UInt64>?
  /// The entries whose checksum is right, and whose request cannot be read or applied.
  package var unusableIndexes: [UInt64] = []
  /// The part before the first damage; nil without damage.
  package var soundPart: SoundPart?
  /// What a server reads of each segment, in name order.
  package var traces: [SegmentTrace] = []
  /// Names of files in the directory that are not segments.
  package var foreignNames: [String] = []
  /// Names of the other files in the directory that have records, such as `.broken` copies.
  package var strayNames: [String] = []
  /// What a digest says of the entries before the valid ones, which ``entries`` then lacks.
  var digestedCommitBeforeSnapshot: UInt64?
  /// Whether nothing is damaged or missing, so that the report has everything that was written.
  package var isWhole = false

  /// Creates an empty report.
  package init(directory: String) { self.directory = directory }

  /// Index of the first entry; nil without entries.
  package var firstIndex: UInt64? { entries.indexes?.lowerBound }
  /// Index of the last entry; nil without entries.
  package var lastIndex: UInt64? { entries.indexes?.upperBound }
  /// Terms of the entries, by index.
  package var termRuns: [TermRun] { entries.termRuns }
  /// The last committed entry before the valid ones, which a snapshot has replaced; nil for none.
  package var commitBeforeSnapshot: UInt64? {
    digestedCommitBeforeSnapshot ?? entries.commitBeforeSnapshot
  }
  /// The term of an entry; nil if the log does not have it.
  ///
  /// - Complexity: O(log *n*) in the number of runs
  package func term(at index: UInt64) -> UInt64? {
    guard entries.indexes?.contains(index) == true else { return nil }
    let termRuns = termRuns
    let low = termRuns.partitioningIndex { $0.firstIndex > index }
    return low > 0 ? termRuns[low - 1].term : nil
  }
}

extension WALTail {
  /// Whether it is damage that a server does not cut off.
  package var isCorrupt: Bool { if case .corrupt = self { true } else { false } }
}

extension WALReport {
  /// Whether the last hard state is known, and with it the last vote.
  ///
  /// After damage, it is certain only if its commit index is higher than that of the last hard state
  /// before the damage. Otherwise a newer one may have been damaged.
  package var isHardStateCertain: Bool {
    guard let hardState, !tail.isCorrupt, rest == .zeros || rest == .shortened else { return false }
    return soundPart.map { hardState.commit > $0.commit } ?? true
  }

  /// Highest index for which the log shows that an entry exists, even if the entry is damaged.
  package var lastKnownIndex: UInt64 {
    max(lastValidIndex, entries.laterIndexes?.upperBound ?? 0, hardState?.commit ?? 0)
  }

  /// Indexes from here on must come from damage, because no log becomes that long.
  package static let indexBound: UInt64 = 1 << 62
}

/// A log in one line.
extension WALReport {
  /// Number of segments and records, the entries, the term and the commit index.
  package var summaryLine: String {
    var parts = [
      counted(segments.count, "segment"), counted(recordCount, "record"),
    ]
    if let firstIndex, let lastIndex {
      var text = "entries \(firstIndex)…\(lastIndex)"
      if let later = entries.laterIndexes {
        text += " before \(soundPart == nil ? "a gap" : "the damage"), "
        text += "\(later.lowerBound)…\(later.upperBound) after it"
      }
      parts.append(text)
    } else {
      parts.append("no entries")
    }
    if let hardState { parts.append("term \(hardState.term), commit \(hardState.commit)") }
    return parts.joined(separator: ", ")
  }
}
