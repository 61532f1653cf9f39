internal import ByteCoding
package import Environment
package import WALFormat

/// Reads one segment file from start to end through a window of bounded size.
///
/// The window holds 1 MiB, or one record if that is larger. It is filled again from the first byte
/// that is still needed, so a record across its edge is read twice, and no bytes are moved.
package struct SegmentReader {
  /// Usual size of the window in bytes.
  package static let windowByteCount = 1 << 20

  private let file: any ReadableFile
  private let path: String
  private let progress: any ProgressSink
  private var decoder: RecordDecoder
  /// The last range of stored bytes; between such ranges are holes of a sparse file.
  private var data = 0..<0
  /// Size of the window in bytes; less for a reader that wants only the first records.
  package var windowByteCount = Self.windowByteCount
  /// Bytes read or skipped as a hole so far, each counted once.
  package private(set) var byteCount = 0

  /// Opens a segment.
  ///
  /// - Parameters:
  ///   - fileSystem: Where the segment is.
  ///   - path: Path of the segment.
  ///   - seed: Checksum of the chain before the segment; see ``RecordDecoder/init(fileByteCount:seed:)``.
  ///   - progress: Receives the number of bytes read.
  /// - Throws: ``FileError`` if the segment cannot be opened.
  package init(
    fileSystem: any FileSystem,
    path: String,
    seed: UInt32?,
    progress: any ProgressSink = SilentProgress()
  ) throws(FileError) {
    self.init(try fileSystem.open(path), path: path, seed: seed, progress: progress)
  }

  /// Reads a segment that is open already.
  package init(
    _ file: any ReadableFile,
    path: String,
    seed: UInt32?,
    progress: any ProgressSink = SilentProgress()
  ) {
    self.file = file
    self.path = path
    self.progress = progress
    decoder = RecordDecoder(fileByteCount: file.byteCount, seed: seed)
  }

  /// Size of the segment file in bytes.
  package var fileByteCount: Int { decoder.fileByteCount }
  /// Checksum of the chain after the last record read; nil if it is unknown.
  package var crc: UInt32? { decoder.runningCRC }

  /// Calls `body` with every step and the window that holds a record's data.
  ///
  /// The last step is always `end`, unless `body` returns false to stop.
  package mutating func forEach(
    _ body: (DecoderStep, RawSpan) -> Bool
  ) throws(FileError) {
    var window = [UInt8](
      repeating: 0,
      count: min(windowByteCount, max(decoder.fileByteCount, 8))
    )
    var filled = 0
    var start = 0
    while true {
      let step = decoder.next(in: window.rawSpan.extracting(0..<filled), at: start)
      switch step {
      case .needs(let range):
        if try passHole(at: range.lowerBound) { continue }
        if range.count > window.count {
          window = [UInt8](repeating: 0, count: range.count + windowByteCount)
        }
        start = range.lowerBound
        filled = try fill(&window, from: start, atLeast: range.count)
      case .record, .damage, .skipped:
        guard body(step, window.rawSpan.extracting(0..<filled)) else { return }
      case .end:
        _ = body(step, window.rawSpan.extracting(0..<0))
        return
      }
    }
  }

  /// Skips the hole at an offset, if the decoder does not need its zeros.
  private mutating func passHole(at offset: Int) throws(FileError) -> Bool {
    guard !data.contains(offset) else { return false }
    data = try file.nextData(from: offset) ?? fileByteCount..<fileByteCount
    guard data.lowerBound > offset, decoder.passHole(upTo: data.lowerBound) else { return false }
    count(upTo: data.lowerBound)
    return true
  }

  /// Counts the bytes up to an offset as read.
  private mutating func count(upTo end: Int) {
    let fresh = max(0, end - byteCount)
    byteCount += fresh
    progress.advance(byteCount: fresh)
  }

  private mutating func fill(
    _ window: inout [UInt8],
    from start: Int,
    atLeast needed: Int
  ) throws(FileError) -> Int {
    let wanted = min(window.count, decoder.fileByteCount - start)
    let found = try file.read(at: start, into: &window, from: 0, byteCount: wanted)
    guard found >= needed else {
      throw .failed(path: path, operation: "read", reason: "the file shrank while it was read")
    }
    count(upTo: start + found)
    return found
  }
}
