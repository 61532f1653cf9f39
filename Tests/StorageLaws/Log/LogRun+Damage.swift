import ByteCoding
import Environment
import PropertyTesting
import WALFormat
import WALStore

extension LogRun {
  /// Closes the log, damages what is durable, and checks that a start neither goes on nor writes.
  func damageAndStart() throws {
    try log.close()
    let needed = try open().snapshotIndex
    try log.close()
    let segments = LogFiles(files, Self.path).segments
    let first = segments.lastIndex { $0.name.firstIndex <= needed } ?? 0
    if segments.count - first > 2, choices.bool() {
      let lost = choices.element(of: segments[first...].dropFirst().dropLast())
      choices.note("\(lost.path) is lost")
      choices.sometimes("a segment was lost")
      try files.remove(lost.path)
    } else {
      try flipBit(in: choices.element(of: segments[first...]))
    }
    let damaged = files.files
    do {
      throw Falsified("a start finds \(try open()) in a damaged log")
    } catch is WALError {}
    try choices.hold(files.files == damaged, "a start that fails has changed the log")
  }

  private func flipBit(in segment: LogFiles.Segment) throws {
    let record = choices.element(of: segment.records.filter { !$0.data.isEmpty })
    var bytes = segment.bytes
    let offset = choices.element(of: record.data)
    bytes[offset] ^= 1 << choices.int(in: 0...7)
    choices.note("a bit flips at \(offset) of \(segment.path)")
    // A record whose part in some sector is all zero looks like a torn write, to etcd as well.
    let end = record.frame.upperBound
    let lastSector = (end - 1) - (end - 1) % RecordDecoder.sectorByteCount
    if bytes.rawSpan.isZero(max(lastSector, record.frame.lowerBound)..<end) {
      try choices.discard()
    }
    files.set(segment.path, bytes)
  }
}
