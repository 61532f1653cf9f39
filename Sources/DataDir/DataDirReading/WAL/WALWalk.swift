internal import ByteCoding
package import Environment
internal import EtcdMessages
package import WALFormat

/// Reads a log record by record, in order, with one checksum chain across all segments.
///
/// Listings and statistics use this; ``WALScan`` makes the report. It does not stop at damage,
/// which is a step like any other.
package struct WALWalk: Sendable {
  /// How much of a log was read.
  package struct Coverage: Equatable, Sendable {
    /// Number of segments, the last one possibly read in part.
    package var segmentCount = 0
    /// Bytes of those segments.
    package var byteCount = 0
    /// Number of valid records.
    package var recordCount = 0
    /// How many times the next record could not be read.
    package var damageCount = 0
    /// Bytes skipped because of damage.
    package var skippedByteCount = 0
    /// Whether the walk reached the end of the last segment.
    package var isComplete = false
  }

  /// An entry record that is well-formed, and whose checksum is not known to be right.
  package struct UntestedRecord {
    /// The encoded entry.
    package let bytes: [UInt8]
    /// The checksum that the record has.
    package let crc: UInt32
    /// Length of its frame.
    package let frameByteCount: Int
  }

  private let fileSystem: any FileSystem
  private let directory: WALDirectory

  /// Prepares a walk through a log.
  package init(_ fileSystem: any FileSystem, _ directory: WALDirectory) {
    self.fileSystem = fileSystem
    self.directory = directory
  }

  /// Calls `body` with every step of every segment.
  ///
  /// - Parameters:
  ///   - progress: Receives the number of bytes read.
  ///   - body: Called with the segment, the step and the window that holds a record's data; returns
  ///     false to stop.
  /// - Returns: How much was read.
  /// - Throws: `FileError` if a segment cannot be read.
  package func forEach(
    progress: any ProgressSink = SilentProgress(),
    _ body: (SegmentFile, DecoderStep, RawSpan) -> Bool
  ) throws(FileError) -> Coverage {
    var coverage = Coverage()
    var seed: UInt32? = 0
    progress.begin("wal", totalByteCount: directory.segments.reduce(0) { $0 + $1.byteCount })
    for segment in directory.segments {
      var reader = try SegmentReader(
        fileSystem: fileSystem,
        path: segment.path,
        seed: seed,
        progress: progress
      )
      coverage.segmentCount += 1
      coverage.byteCount += reader.fileByteCount
      var wantsMore = true
      try reader.forEach { step, window in
        coverage.count(step)
        wantsMore = body(segment, step, window)
        return wantsMore
      }
      guard wantsMore else { return coverage }
      seed = reader.crc
    }
    coverage.isComplete = true
    return coverage
  }

  /// Returns an entry record whose checksum cannot be tested, or does not follow.
  ///
  /// The fault may lie in the records before it, so a copy of those can still prove this one.
  ///
  /// - Returns: nil for any other step, and if the record cannot be read again.
  package func untestedRecord(at step: DecoderStep, _ window: RawSpan, in segment: SegmentFile)
    -> UntestedRecord?
  {
    if case .record(let record) = step, record.kind == .entry, record.crcState == .reseeded {
      let bytes = window.array(record.data ?? 0..<0)
      return UntestedRecord(bytes: bytes, crc: record.crc, frameByteCount: record.frameByteCount)
    }
    guard case .damage(let damage) = step, case .crcMismatch(.entry, let crc, _) = damage.kind,
      let end = damage.frameEnd
    else { return nil }
    let data = Result { () -> [UInt8] in
      let frame = try fileSystem.open(segment.path)
        .bytes(at: damage.offset, byteCount: end - damage.offset)
      guard frame.count == end - damage.offset else { return [] }
      let length = FrameHeader(word: frame.rawSpan.littleEndian(at: 0)).recordByteCount
      let record = Array(frame.dropFirst(FrameHeader.byteCount).prefix(Int(length)))
      return Array(record[try RecordView(decoding: record.rawSpan).data ?? 0..<0])
    }
    guard case .success(let bytes) = data, !bytes.isEmpty else { return nil }
    return UntestedRecord(bytes: bytes, crc: crc, frameByteCount: end - damage.offset)
  }
}

extension WALWalk.Coverage {
  fileprivate mutating func count(_ step: DecoderStep) {
    switch step {
    case .record: recordCount += 1
    case .damage: damageCount += 1
    case .skipped(let range): skippedByteCount += range.count
    case .needs, .end: break
    }
  }
}
