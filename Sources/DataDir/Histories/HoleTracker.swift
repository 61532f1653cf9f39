internal import DataDirCheck
internal import WALFormat

/// Measures the damage in a WAL while it is read, and keeps what lies after the last good records.
struct HoleTracker {
  /// The bytes that were skipped directly before the current record, and the checksum before them.
  private(set) var beforeRecord: (byteCount: Int, checksum: UInt32)?
  private var last = LastHoles()
  private var damage: Damage?
  private var skippedByteCount = 0
  private var checksum: UInt32?

  /// Takes the next step of the reader, and the index of the last entry before it.
  ///
  /// - Returns: Whether the step has skipped bytes that may hide an entry.
  mutating func take(_ step: DecoderStep, after index: UInt64) -> Bool {
    switch step {
    case .record(let record):
      beforeRecord = skippedByteCount > 0 ? checksum.map { (skippedByteCount, $0) } : nil
      skippedByteCount = 0
      checksum = record.crc
    case .damage(let found): damage = found
    case .skipped(let range):
      guard let damage else { return false }
      if damage.isStray(upTo: range.upperBound) { return false }
      let count = damage.hiddenEntryCount(upTo: range.upperBound)
      skippedByteCount += range.count
      add(LogHole(byteCount: range.count, entryCount: count), after: index)
      return count != 0
    case .needs, .end: break
    }
    return false
  }

  /// Takes a record that was read, and cannot be used.
  mutating func leaveOut(_ record: DecodedRecord, entryCount: Int, after index: UInt64) {
    add(LogHole(byteCount: record.frameByteCount, entryCount: entryCount), after: index)
  }

  mutating func takeEntry() { if !last.afterEntry.isEmpty { last.afterEntry = [] } }

  mutating func takeHardState() { if !last.afterState.isEmpty { last.afterState = [] } }

  /// Returns the holes at the end.
  func finish(after index: UInt64) -> LastHoles {
    var found = last
    found.lastIndex = index
    return found
  }

  private mutating func add(_ hole: LogHole, after index: UInt64) {
    last.afterState.append((hole, index &+ UInt64(last.afterEntry.count)))
    if hole.entryCount != 0 { last.afterEntry.append(hole) }
  }
}
