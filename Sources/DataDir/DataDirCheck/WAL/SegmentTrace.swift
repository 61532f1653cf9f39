internal import EtcdMessages
internal import Findings
package import WALFormat

/// Records that a server reads from one segment, up to the point where it stops.
package struct SegmentTrace: Sendable {
  /// Sequence number and first index in the file name.
  package var name: SegmentName
  /// Checksum in the crc record at the head; nil if the segment does not start with one.
  package var headCRC: UInt32?
  /// Checksum of the chain after the last record; nil without records.
  package var lastCRC: UInt32?
  /// Entries, hard states, snapshots and metadata.
  package var events: [LogEvent] = []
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
      case .entries, .state, .snapshot, .metadata: events.append(event)
      case .damage: return
      case .defect(let finding):
        guard finding.has(.panicsWhenRead) else { continue }
        fault = .undecodableMessage
        return
      }
    }
  }
}
