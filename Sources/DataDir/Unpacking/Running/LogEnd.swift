internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import ProtoWire
internal import WALFormat

/// The end of the last complete record in a WAL to which a server appends.
///
/// A record that is being written looks like damage. Only a second reading tells them apart: it gets
/// past a write, but not past damage.
struct LogEnd {
  /// A place in the WAL.
  struct Position: Comparable {
    var sequence: UInt64
    var offset: Int

    static func < (left: Position, right: Position) -> Bool {
      (left.sequence, left.offset) < (right.sequence, right.offset)
    }
  }

  /// The place after the last record.
  private(set) var position = Position(sequence: 0, offset: 0)
  /// Index of the last entry, or of a later snapshot.
  private(set) var lastIndex: UInt64 = 0
  /// Indexes of the snapshot records.
  private(set) var snapshotIndexes: Set<UInt64> = []
  /// Whether nothing but later writes of the server follows ``position``.
  private(set) var isCertain = true

  /// Reads segments.
  ///
  /// - Parameters:
  ///   - segments: All segments, in order.
  ///   - first: The reading begins with the segment that has this entry.
  ///   - known: The end that an earlier reading found; damage before it is passed.
  ///   - isTooNew: Whether the WAL is to end before the record of the snapshot with an index.
  /// - Throws: `FileError` if a segment cannot be read.
  init(
    of segments: [PinnedFile],
    fromIndex first: UInt64,
    known: Position?,
    isTooNew: (UInt64) -> Bool
  ) throws(FileError) {
    let start = segments.lastIndex { $0.segment?.firstIndex ?? 0 <= first } ?? 0
    var isOver = false
    for file in segments[start...] where !isOver {
      guard let name = file.segment, let content = file.content else { continue }
      position = Position(sequence: name.sequence, offset: 0)
      lastIndex = max(name.firstIndex, 1) - 1
      var reader = SegmentReader(content, path: file.path, seed: nil)
      try reader.forEach { step, window in
        switch step {
        case .record(let record):
          isOver = !take(record, in: window, isTooNew)
          if isOver { isCertain = true }
        case .damage, .skipped:
          guard let known else {
            isCertain = false
            break
          }
          isOver = position >= known && name == segments.last?.segment
          if isOver { isCertain = position > known }
        case .needs, .end: break
        }
        return !isOver
      }
    }
  }

  /// Moves past a record; returns false if the WAL is to end before it.
  private mutating func take(
    _ record: DecodedRecord,
    in window: RawSpan,
    _ isTooNew: (UInt64) -> Bool
  ) -> Bool {
    let data = window.extracting(record.data ?? 0..<0)
    do throws(ProtoError) {
      if record.kind == .entry { lastIndex = try EntryView(decoding: data).index }
      if record.kind == .snapshot {
        let index = try WALSnapshot(decoding: data).index
        if isTooNew(index) { return false }
        snapshotIndexes.insert(index)
        lastIndex = max(lastIndex, index)
      }
    } catch {
      // The record is complete, and the checks report what it holds.
    }
    position.offset = record.offset + record.frameByteCount
    return true
  }
}
