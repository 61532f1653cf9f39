internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import WALFormat

/// Summarizes the records of one segment in a ``SegmentScan``.
///
/// It does not know the previous segments; ``LogHistory`` does the checks that need them.
struct SegmentScanner {
  /// Most findings about single records that are kept of one segment.
  static let defectCountMax = 10_000

  /// The result so far.
  var scan: SegmentScan
  /// Path of the segment as findings name it.
  let file: String
  /// Entries after this index do not count as mutations.
  let consistentIndex: UInt64?

  /// The current run of entries, not yet an event.
  var run: EntryRun?
  /// The last hard state.
  var state: (value: HardState, offset: Int)?
  /// Whether `state` is not yet an event.
  var isStatePending = false
  /// The result before the first damage.
  private var beforeDamage: SegmentScan?
  /// Tells whether the damage can be a torn write; nil without damage.
  var write: UnfinishedWrite?
  private var place: DamagedPlace?
  /// Offset of the first damage; nil without damage.
  private(set) var firstDamage: Int?
  private var lastDamage: Damage?
  private var rest = WALEnd.Rest.zeros
  /// Whether etcd stays in this segment, although the last record has filled it.
  ///
  /// It compares the limit with the bytes that it has flushed, and up to 128 KiB are still in its buffer.
  private var staysInSegment = false
  /// Offset after the last hard state, with which a write ends.
  private var writeStart = 0
  private var defectCount = 0

  /// Creates a scanner for a segment.
  init(_ name: SegmentName, fileName: String, file: String, consistentIndex: UInt64?) {
    self.file = file
    self.consistentIndex = consistentIndex
    scan = SegmentScan(
      summary: SegmentSummary(
        name: fileName,
        sequence: name.sequence,
        firstIndexInName: name.firstIndex,
        byteCount: 0,
        validByteCount: 0,
        recordCount: 0,
        entryIndexes: nil
      )
    )
  }

  /// Reads the segment, and shows each step to an observer, too.
  mutating func read(
    _ reader: inout SegmentReader,
    _ observe: (DecoderStep, RawSpan) -> Void
  ) throws(FileError) {
    scan.summary.byteCount = reader.fileByteCount
    try reader.forEach { step, window in
      take(step, window)
      observe(step, window)
      return true
    }
    scan.finalCRC = reader.crc
  }

  /// The result of the whole segment.
  var result: ScannedSegment {
    ScannedSegment(whole: scan, beforeDamage: beforeDamage, write: write, rest: rest)
  }

  private mutating func take(_ step: DecoderStep, _ window: RawSpan) {
    switch step {
    case .record(let record):
      closePlace(recordsFollow: true)
      take(record, window)
    case .damage(let damage):
      flush()
      if write == nil { beginDamage() }
      write?.take(damage)
      firstDamage = firstDamage ?? damage.offset
      lastDamage = damage
      if place == nil {
        place = DamagedPlace(first: damage, end: damage.offset)
      } else {
        place?.damageCount += 1
      }
    case .skipped(let range):
      place?.end = range.upperBound
      write?.skip(byteCount: range.count)
    case .end(let end):
      rest = rest(at: end)
      closePlace(recordsFollow: false)
      flush()
      scan.summary.end = end
    case .needs:
      break
    }
  }

  /// Returns what follows the last write.
  private func rest(at end: SegmentEnd) -> WALEnd.Rest {
    let (byteCount, reserve) = (scan.summary.byteCount, SegmentEncoder.segmentByteCount)
    let stop: WALEnd.Rest = byteCount < reserve ? .short : .full
    if end == .endOfFile, byteCount >= reserve, staysInSegment { return .zeros }
    guard scan.summary.validByteCount < reserve, end != .endOfFile else { return stop }
    guard end == .damaged, let place, let lastDamage else { return .zeros }
    // A write past the preallocated size extends the file, so a torn one can end at EOF.
    if lastDamage.endsWithFile { return byteCount >= reserve ? .zeros : .short }
    return byteCount - place.end >= FrameHeader.byteCount ? .zeros : stop
  }

  private mutating func take(_ record: DecodedRecord, _ window: RawSpan) {
    scan.summary.recordCount += 1
    scan.summary.validByteCount = record.end
    staysInSegment =
      record.kind == .snapshot
      || record.offset < SegmentEncoder.segmentByteCount && record.end - writeStart < 128 << 10
    if record.kind == .state { writeStart = record.end }
    if firstDamage == nil { scan.soundCRC = record.crc }
    if let framingError = record.framingError { add(framingError, record) }
    let data = window.extracting(record.data ?? 0..<0)
    switch record.kind {
    case .entry: takeEntry(data, record)
    case .state: takeState(data, record)
    case .snapshot: takeSnapshot(data, record)
    case .metadata:
      flush()
      write?.takeOther(.metadata, at: record.offset)
      scan.events.append(.metadata(data.array(), offset: record.offset))
    case .crc:
      write?.takeOther(.crc, at: record.offset)
      guard record.offset == 0 else { return }
      scan.headCRC = record.crc
      scan.headEnd = record.end
    }
  }
}

/// Collects events and findings.
extension SegmentScanner {
  /// Keeps the result before the first damage.
  private mutating func beginDamage() {
    beforeDamage = scan
    write = UnfinishedWrite(
      isInHead: scan.summary.isHeadIncomplete,
      lastIndex: scan.lastIndex,
      state: state?.value
    )
  }

  /// Adds the current run and the current state to the events.
  mutating func flush() {
    if let run { scan.events.append(.entries(run)) }
    run = nil
    if isStatePending, let state { scan.events.append(.state(state.value, offset: state.offset)) }
    isStatePending = false
  }

  private mutating func closePlace(recordsFollow: Bool) {
    guard var place else { return }
    place.recordsFollow = recordsFollow
    scan.summary.damageCount += 1
    scan.events.append(.damage(place))
    self.place = nil
  }

  private mutating func add(_ framingError: FramingError, _ record: DecodedRecord) {
    switch framingError {
    case .nonzeroPadding(let offset):
      add(
        .nonzeroPadding,
        record,
        observed: "a byte other than 0 at offset \(offset)",
        expected: "zeros up to offset \(record.end)"
      )
    case .flags(let found, let expected):
      add(
        .frameFlags,
        record,
        observed: "0x" + String(found, radix: 16),
        expected: "0x" + String(expected, radix: 16)
      )
    }
  }

  /// Adds a finding about a record, up to a limit.
  mutating func add(
    _ problem: Problem,
    _ record: DecodedRecord,
    index: UInt64? = nil,
    observed: String,
    expected: String
  ) {
    guard defectCount < Self.defectCountMax else { return }
    defectCount += 1
    let place = Place(file: file, offset: record.offset, index: index)
    scan.events.append(
      .defect(Finding(problem, at: place, observed: observed, expected: expected))
    )
  }
}

extension Damage {
  /// Whether the file ends inside a frame whose first bytes are as a server writes them.
  fileprivate var endsWithFile: Bool {
    switch kind {
    case .partialHeader, .beyondEnd: isTorn
    case .tooLong, .wrongPadding, .undecodable, .crcMismatch, .chainBreak, .unknownType,
      .bytesAfterEnd:
      false
    }
  }
}
