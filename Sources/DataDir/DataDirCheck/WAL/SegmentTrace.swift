package import EtcdMessages
internal import Findings
package import WALFormat

/// Records that a server reads from one segment, up to the point where it stops.
package struct SegmentTrace: Sendable {
  /// Records whose order matters to the server.
  package enum Event: Sendable {
    /// Entries with these indexes, one after the other.
    case entries(first: UInt64, last: UInt64)
    /// A snapshot record.
    case snapshot(WALSnapshot)
    /// A metadata record.
    case metadata([UInt8])
  }

  /// Sequence number and first index in the file name.
  package var name: SegmentName
  /// Checksum in the crc record at the head; nil if the segment does not start with one.
  package var headCRC: UInt32?
  /// Checksum of the chain after the last record; nil without records.
  package var lastCRC: UInt32?
  /// Entries, snapshots and metadata.
  package var events: [Event] = []
  /// The last hard state; nil if there is none.
  package var state: HardState?
  /// What stops the server; nil if it reads on in the next segment.
  package var fault: ReadFault?

  /// Creates the trace from the part of a scan that a server would read.
  init(_ scan: SegmentScan) {
    name = SegmentName(
      sequence: scan.summary.sequence,
      firstIndex: scan.summary.firstIndexInName
    )
    headCRC = scan.headCRC
    lastCRC = scan.soundCRC
    fault = scan.fault
    for event in scan.events {
      switch event {
      case .entries(let run): append(run)
      case .state(let found, _): state = found
      case .snapshot(let snapshot, _): events.append(.snapshot(snapshot))
      case .metadata(let bytes, _): events.append(.metadata(bytes))
      case .damage: return
      case .defect(let finding):
        guard finding.has(.panicsWhenRead) else { continue }
        fault = .undecodableMessage
        return
      }
    }
  }

  /// Joins entries with those before them; a busy log has a hard state after each.
  private mutating func append(_ run: EntryRun) {
    if case .entries(let first, let last)? = events.last, last < .max, last + 1 == run.firstIndex {
      events[events.count - 1] = .entries(first: first, last: run.lastIndex)
    } else {
      events.append(.entries(first: run.firstIndex, last: run.lastIndex))
    }
  }
}
