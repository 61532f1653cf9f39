internal import ByteCoding
package import DataDirCheck
package import DataDirReading
internal import Synchronization
package import WALFormat

/// The hashes of the leaves and entries that a check has read, until a ``SourceReader`` takes them.
package final class HandedFacts: FactKeeper {
  private struct Log {
    var hasher: LogHasher
    /// The checksum after the last record; nil after damage.
    var crc: UInt32?
    /// Whether the next step is the first of a segment that follows another.
    var isAtHead = false
  }

  package let needsHealthyFiles: Bool
  private let leaves = Mutex<HashedLeaves?>(nil)
  private let log = Mutex<Log?>(nil)

  /// Prepares for one check.
  package init(needsHealthyFiles: Bool) { self.needsHealthyFiles = needsHealthyFiles }

  package func take(page: UInt64, _ bytes: RawSpan, pageByteCount: Int) {
    guard let leaf = HashedLeaves.Leaf(page: page, bytes, pageByteCount: pageByteCount) else {
      return
    }
    leaves.withLock { leaves in
      if leaves == nil { leaves = HashedLeaves() }
      leaves?.insert(leaf)
    }
  }

  package func beginLog(_ walk: WALWalk) { log.withLock { $0 = Log(hasher: LogHasher(walk)) } }

  /// Hashes a step, and drops all entry hashes if the CRC chain breaks between two segments.
  ///
  /// A check decodes each segment separately, so it continues past such a break.
  package func take(_ step: DecoderStep, _ window: RawSpan, in segment: SegmentFile) {
    log.withLock { log in
      let record: DecodedRecord? = if case .record(let record) = step { record } else { nil }
      if log?.isAtHead == true, record?.kind != .crc || record?.crc != log?.crc { log = nil }
      if case .end = step { log?.isAtHead = true } else { log?.isAtHead = false }
      if log?.isAtHead == false { log?.crc = record?.crc }
      log?.hasher.take(step, window, in: segment)
    }
  }

  /// Gives the facts to all readers of the report of that check.
  package func hand(to report: TargetReport) {
    let (leaves, log) = (leaves.withLock { $0.take() }, log.withLock { $0.take() })
    var hasher = log?.hasher
    _ = report.readings.value { KnownReadings(leaves: leaves, log: hasher?.finish()) }
  }
}
