import ByteCoding
import Environment
import EtcdMessages
import PropertyTesting
import ProtoWire
import WALFormat

/// The segments of a log, as the decoder of the checkers reads them.
struct LogFiles {
  /// A record, and where it lies.
  struct Record {
    var kind: RecordKind?
    var frame: Range<Int>
    var data: Range<Int>
  }

  /// A segment.
  struct Segment {
    var path: String
    var name: SegmentName
    var bytes: [UInt8]
    var records: [Record] = []
  }

  /// The first index and the hard state with which a segment must begin.
  struct Head: Equatable {
    var firstIndex: UInt64
    var state: HardState?
  }

  /// The segments, oldest first.
  private(set) var segments: [Segment] = []

  init(_ files: InMemoryFileSystem, _ directory: String) {
    for (path, bytes) in files.files.sorted(by: { $0.key < $1.key }) {
      guard let name = SegmentName(String(path.trimmingPrefix(directory + "/"))) else { continue }
      var segment = Segment(path: path, name: name, bytes: bytes)
      var decoder = RecordDecoder(fileByteCount: bytes.count, seed: nil)
      while case let start = decoder.offset,
        case .record(let record) = decoder.next(in: bytes.rawSpan, at: 0)
      {
        let frame = start..<decoder.offset
        segment.records.append(Record(kind: record.kind, frame: frame, data: record.data ?? 0..<0))
      }
      segments.append(segment)
    }
  }

  /// Index of the last snapshot record.
  func recordedSnapshotIndex() throws -> UInt64 {
    for segment in segments.reversed() {
      guard let record = segment.records.last(where: { $0.kind == .snapshot }) else { continue }
      return try WALSnapshot(decoding: segment.bytes.rawSpan.extracting(record.data)).index
    }
    return 0
  }

  /// Checks that only zeros follow the last record; new records could join up with anything else.
  func checkTail(_ choices: Choices) throws {
    guard let last = segments.last else { return }
    try choices.hold(
      last.bytes.rawSpan.isZero((last.records.last?.frame.upperBound ?? 0)..<last.bytes.count),
      "after a start, \(last.path) has old bytes behind its last record"
    )
  }

  /// Checks the name and the hard state of each segment; a start needs both after a purge.
  func checkHeads(_ promised: [UInt64: Head], _ choices: Choices) throws {
    for segment in segments {
      guard let head = promised[segment.name.sequence] else { continue }
      var found = Head(firstIndex: segment.name.firstIndex)
      if head.state != nil, let third = segment.records.dropFirst(2).first, third.kind == .state {
        found.state = try HardState(decoding: segment.bytes.rawSpan.extracting(third.data))
      }
      try choices.equal(found, head, "the head of \(segment.path)")
    }
  }
}
