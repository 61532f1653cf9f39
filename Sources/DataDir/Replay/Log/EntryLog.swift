internal import ByteCoding
package import DataDirCheck
package import DataDirReading
package import Environment
package import EtcdMessages
internal import Findings
internal import ProtoWire
internal import WALFormat

/// The valid entries of a log, in order.
///
/// Segments are read one after the other, as servers read them, and the checksum chain continues
/// from one to the next. Memory use does not depend on the size of the log. Only later records
/// show which entries count, so a survey comes first.
package struct EntryLog: Sendable {
  private let files: any FileSystem
  private let directory: WALDirectory

  /// Opens a log.
  package init(_ directory: WALDirectory, in files: any FileSystem) {
    self.directory = directory
    self.files = files
  }

  /// Finds the entries that no later record has overwritten.
  ///
  /// If the given report shows no damage before the last write, the WAL is not read again.
  ///
  /// - Throws: `FileError` if a segment cannot be read; damage is in the survey.
  /// - Complexity: O(bytes of all segments)
  package func survey(checked wal: WALReport? = nil, progress: any ProgressSink = SilentProgress())
    throws(FileError) -> LogSurvey
  {
    if let wal, let known = try survey(of: wal) { return known }
    var surveyor = LogSurveyor(of: directory)
    _ = try WALWalk(files, directory).forEach(progress: progress) { file, step, window in
      surveyor.take(step, in: file, window)
      return true
    }
    surveyor.finish()
    return surveyor.survey
  }

  /// Creates the survey from a report on the log, without reading the log again.
  ///
  /// - Returns: The survey; nil if the log is damaged before its last write.
  /// - Throws: `FileError` if the first segment cannot be read.
  private func survey(of wal: WALReport) throws(FileError) -> LogSurvey? {
    let isOnlyCut = wal.rest == .short && !wal.findings.contains { $0.severity == .error }
    guard wal.isWhole || isOnlyCut, !wal.tail.isCorrupt, var survey = try opening() else {
      return nil
    }
    survey.isTorn = wal.tail != .clean
    survey.entries = wal.entries
    survey.commit = wal.hardState?.commit ?? 0
    survey.snapshots = wal.snapshots.map(\.snapshot)
    for entry in wal.keptEntries { survey.takeVersion(of: entry.payload) }
    return survey
  }

  /// Surveys the records of term 1, which show whether the directory was restored.
  ///
  /// - Returns: The survey up to the first later entry; nil without a segment.
  /// - Throws: `FileError` if the first segment cannot be read.
  func opening() throws(FileError) -> LogSurvey? {
    guard let segment = directory.segments.first else { return nil }
    var reader = try SegmentReader(fileSystem: files, path: segment.path, seed: 0)
    reader.windowByteCount = 8 << 10
    var surveyor = LogSurveyor(of: directory)
    try reader.forEach { step, window in
      surveyor.take(step, in: segment, window)
      return surveyor.survey.lastTerm < 2 && !surveyor.survey.isRestored
    }
    return surveyor.survey
  }

  /// Calls a closure with each valid entry, in order.
  ///
  /// - Parameters:
  ///   - survey: The survey of the log.
  ///   - progress: Receives the number of bytes read.
  ///   - body: Receives an entry, its data and its place; returns false to stop.
  /// - Returns: Whether the entries were those of the survey; false if the files have changed.
  /// - Throws: `FileError` if a segment cannot be read.
  /// - Complexity: O(bytes of all segments)
  @discardableResult
  package func forEach(
    of survey: LogSurvey,
    progress: any ProgressSink = SilentProgress(),
    _ body: (EntryView, RawSpan, EntryPlace) -> Bool
  ) throws(FileError) -> Bool {
    var start = SegmentStart()
    return try forEach(of: survey, from: &start, progress: progress, body)
  }

  /// The beginning of a segment, from which entries can be read without those before it.
  struct SegmentStart {
    /// Position of the segment in the log.
    var position = 0
    /// Number of entry records in all earlier segments.
    var ordinal = 0
    /// The checksum with which it begins.
    var seed: UInt32? = 0
  }

  /// How far the entries were taken while the check read them.
  struct Cursor {
    /// The segment of the last one.
    var start = SegmentStart()
    /// Its index; 0 for none.
    var lastIndex: UInt64 = 0
    /// Whether later ones are needed.
    var wantsMore = true

    /// Returns whether a log has later entries that are needed.
    func isBehind(_ survey: LogSurvey) -> Bool { wantsMore && lastIndex < survey.lastIndex }
  }

  /// Calls a closure with each valid entry from a segment on.
  ///
  /// - Parameters:
  ///   - survey: The survey of the log.
  ///   - start: The first segment to read; afterwards the last one that was read.
  ///   - progress: Receives the number of bytes read.
  ///   - body: Receives an entry, its data and its place; returns false to stop.
  /// - Returns: Whether the entries were those of the survey; false if the files have changed.
  /// - Throws: `FileError` if a segment cannot be read.
  /// - Complexity: O(bytes of these segments)
  func forEach(
    of survey: LogSurvey,
    from start: inout SegmentStart,
    progress: any ProgressSink,
    _ body: (EntryView, RawSpan, EntryPlace) -> Bool
  ) throws(FileError) -> Bool {
    var ordinal = start.ordinal
    var pieces = survey.entries.pieces.drop { $0.ordinals.upperBound <= ordinal }
    guard !pieces.isEmpty else { return true }
    var isAsSurveyed = true
    let segments = directory.segments[start.position...]
    progress.begin("replay", totalByteCount: segments.reduce(0) { $0 + $1.byteCount })
    for (position, segment) in zip(segments.indices, segments) {
      (start.position, start.ordinal) = (position, ordinal)
      var reader = try SegmentReader(
        fileSystem: files,
        path: segment.path,
        seed: start.seed,
        progress: progress
      )
      var wantsMore = true
      try reader.forEach { step, window in
        guard case .record(let record) = step, record.kind == .entry else { return true }
        defer { ordinal += 1 }
        if let piece = pieces.first, ordinal == piece.ordinals.upperBound { pieces.removeFirst() }
        guard let piece = pieces.first else {
          wantsMore = false
          return false
        }
        guard ordinal >= piece.ordinals.lowerBound else { return true }
        let data = window.extracting(record.data ?? 0..<0)
        let expected = piece.firstIndex + UInt64(ordinal - piece.ordinals.lowerBound)
        do throws(ProtoError) {
          let entry = try EntryView(decoding: data)
          isAsSurveyed = entry.index == expected
          let place = EntryPlace(segment: position, offset: record.offset)
          wantsMore = isAsSurveyed && body(entry, data.extracting(entry.data ?? 0..<0), place)
        } catch {
          isAsSurveyed = false
          wantsMore = false
        }
        return wantsMore
      }
      guard wantsMore else { return isAsSurveyed }
      start.seed = reader.crc
    }
    return isAsSurveyed
  }

  /// Reads an entry again.
  ///
  /// - Returns: The request of the entry; nil if it cannot be read any more.
  /// - Throws: `FileError` if its segment cannot be read.
  func payload(at place: EntryPlace) throws(FileError) -> EntryPayload? {
    guard let (type, data) = try entry(at: place) else { return nil }
    do { return try EntryPayload(decoding: data.rawSpan, type: type) } catch { return nil }
  }

  /// Reads an entry again, and returns its data undecoded; nil if its record is unreadable.
  func entry(at place: EntryPlace) throws(FileError) -> (type: EntryType, data: [UInt8])? {
    let file = try files.open(directory.segments[place.segment].path)
    let head = try file.bytes(at: place.offset, byteCount: FrameHeader.byteCount)
    guard head.count == FrameHeader.byteCount else { return nil }
    let header = FrameHeader(word: head.rawSpan.littleEndian(at: 0))
    let start = place.offset + FrameHeader.byteCount
    let record = try file.bytes(at: start, byteCount: Int(clamping: header.recordByteCount))
    do throws(ProtoError) {
      let bytes = record.rawSpan
      let data = bytes.extracting(try RecordView(decoding: bytes).data ?? 0..<0)
      let entry = try EntryView(decoding: data)
      return (entry.type, data.array(entry.data ?? 0..<0))
    } catch {
      return nil
    }
  }
}

extension EntryLog.SegmentStart {
  /// The beginning of the segment that has a batch; the check has followed the chain up to there.
  init(of batch: EntryBatch) {
    self.init(
      position: batch.segment,
      ordinal: batch.firstOrdinal,
      seed: batch.segment == 0 ? 0 : nil
    )
  }
}

/// The place of an entry in a log, in eight bytes.
///
///      0        16                     64
///     ┌─────────┬──────────────────────┐
///     │ segment │ offset               │
///     └─────────┴──────────────────────┘
///      position  of the frame
///      in the log
package struct EntryPlace: BitwiseCopyable, Hashable, Sendable {
  private let word: UInt64

  /// Creates a place.
  ///
  /// - Precondition: ``canHold(_:)`` is true for the log.
  init(segment: Int, offset: Int) {
    precondition(segment < 0xffff && offset < 1 << 48, "segment \(segment), offset \(offset)")
    word = UInt64(segment) << 48 | UInt64(offset)
  }

  /// Whether there is a place for every entry of a log.
  static func canHold(_ directory: WALDirectory) -> Bool {
    directory.segments.count <= 0xffff
      && directory.segments.allSatisfy { $0.byteCount <= 1 << 48 }
  }

  /// No place, for rows that were written before the first entry.
  static let none = EntryPlace(word: .max)

  private init(word: UInt64) { self.word = word }

  /// Position of the segment among those of the log.
  var segment: Int { Int(word >> 48) }
  /// Byte offset of the frame.
  var offset: Int { Int(word & (1 << 48 - 1)) }
}
