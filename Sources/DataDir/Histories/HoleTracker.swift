internal import DataDirCheck
internal import WALFormat

/// Measures the damage in a WAL while it is read, and keeps what lies after the last good records.
struct HoleTracker {
  /// A record from which the checksum chain may go on, and the bytes since its end.
  typealias ChainStart = (checksum: UInt32, byteCount: Int)

  private var last = LastHoles()
  private var damage: Damage?
  /// Whether there was damage since the last new entry, even if it is too short to hide an entry.
  private var isInHole = false
  /// The last record whose checksum was tested, and a later one whose checksum was not.
  private var (tested, untested) = (ChainStart?.none, ChainStart?.none)

  /// Where the chain of the next record may begin, if a hole lies before it.
  var chainStarts: [ChainStart] {
    [tested, untested].compactMap { $0 }.filter { $0.byteCount > 0 }
  }

  /// Takes the next step of the reader, and the index of the last entry before it.
  ///
  /// - Returns: Whether the step has skipped bytes that may hide an entry.
  mutating func take(_ step: DecoderStep, after index: UInt64) -> Bool {
    switch step {
    case .record(let record) where record.crcState == .reseeded:
      tested?.byteCount += record.frameByteCount
      untested = (record.crc, 0)
    case .record(let record): (tested, untested) = ((record.crc, 0), nil)
    case .damage(let found): damage = found
    case .skipped(let range):
      guard let damage else { return false }
      if damage.isStray(upTo: range.upperBound) { return false }
      let count = damage.hiddenEntryCount(upTo: range.upperBound)
      tested?.byteCount += range.count
      untested?.byteCount += range.count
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

  /// Records a valid entry, so the holes before it are no longer at the end of the WAL.
  ///
  /// After damage, an old term or index may come from a misdirected write, so it counts as a hole.
  mutating func takeEntry(_ record: DecodedRecord, isRepeated: Bool, after index: UInt64) {
    guard isInHole else { return }
    guard isRepeated else { return (last.afterEntry, isInHole) = ([], false) }
    add(LogHole(byteCount: record.frameByteCount, entryCount: nil), after: index)
  }

  mutating func takeHardState() { if !last.afterState.isEmpty { last.afterState = [] } }

  /// Returns the holes at the end.
  func finish(after index: UInt64) -> LastHoles {
    var found = last
    found.lastIndex = index
    return found
  }

  private mutating func add(_ hole: LogHole, after index: UInt64) {
    isInHole = true
    last.afterState.append((hole, index &+ UInt64(last.afterEntry.count)))
    if hole.entryCount != 0 { last.afterEntry.append(hole) }
  }
}
