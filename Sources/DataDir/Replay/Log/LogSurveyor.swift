internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import ProtoWire
internal import WALFormat

/// Builds a ``LogSurvey`` from the records of a log, one after the other.
struct LogSurveyor {
  private(set) var survey = LogSurvey()
  /// The last segment, the only one that can end in a torn write.
  let lastSegment: SegmentName?
  /// Position of the next entry.
  private var ordinal = 0
  /// Damage since the last valid entry.
  private var damage: (place: LogPlace, observed: String)?
  /// What stands before each part of the entries.
  private var breaks: [LogSurvey.Ending] = []
  /// The first damage of the last segment, and the survey before it.
  private var tail: (write: UnfinishedWrite, before: LogSurvey)?
  /// Number of records read in the current segment.
  private var recordCount = 0
  /// The last hard state in the current segment.
  private var state: HardState?

  init(of directory: WALDirectory) { lastSegment = directory.segments.last?.name }

  /// Handles a step of the decoder.
  mutating func take(_ step: DecoderStep, in file: SegmentFile, _ window: RawSpan) {
    switch step {
    case .record(let record):
      recordCount += 1
      let place = LogPlace(file: file.fileName, offset: record.offset)
      let data = window.extracting(record.data ?? 0..<0)
      do throws(ProtoError) {
        try take(record, data, at: place)
      } catch {
        meet(error.description, at: place)
      }
    case .damage(let found):
      let isFirst = tail == nil && file.name == lastSegment
      if isFirst { beginTail(in: file) }
      tail?.write.take(found)
      meet(found.kind.observed, at: LogPlace(file: file.fileName, offset: found.offset))
      if isFirst {
        let (ending, last) = (ending, lastEnding)
        tail?.before.ending = ending
        tail?.before.lastEnding = last
      }
    case .skipped(let range): tail?.write.skip(byteCount: range.count)
    case .end:
      recordCount = 0
      state = nil
    case .needs: break
    }
  }

  private mutating func take(
    _ record: DecodedRecord,
    _ data: RawSpan,
    at place: LogPlace
  ) throws(ProtoError) {
    switch record.kind {
    case .entry:
      defer { ordinal += 1 }
      let entry = try EntryView(decoding: data)
      tail?.write.takeEntry(index: entry.index, at: record.offset)
      guard entry.isProven(by: record) else {
        return meet("an entry that may not be what was written", at: place)
      }
      take(entry, at: place)
      takeVersion(from: data.extracting(entry.data ?? 0..<0), entry.type)
    case .state where record.isInPlaceOfMetadata, .snapshot where record.isInPlaceOfMetadata: return
    case .state:
      let state = try HardState(decoding: data)
      self.state = state
      tail?.write.takeState(state, at: record.offset)
      survey.commit = max(survey.commit, state.commit)
      // A snapshot of the leader has replaced the entries.
      if survey.entries.take(commit: state.commit) == .begin { breaks.append(.log) }
      survey.origin.take(state)
    case .snapshot:
      tail?.write.takeOther(.snapshot, at: record.offset)
      let snapshot = try WALSnapshot(decoding: data)
      survey.snapshots.append(snapshot)
      survey.origin.take(snapshot)
      survey.entries.take(snapshot: snapshot.index, term: snapshot.term)
    case .metadata:
      tail?.write.takeOther(.metadata, at: record.offset)
      if survey.metadata == nil { survey.metadata = try MemberMetadata(decoding: data) }
    case .crc: tail?.write.takeOther(.crc, at: record.offset)
    }
  }

  private mutating func takeVersion(from data: RawSpan, _ type: EntryType) {
    // Decoding every entry would be slow; these are short, and have a text such as 3.4.0.
    let dot = UInt8(ascii: ".")
    guard (5...96).contains(data.byteCount),
      (0..<data.byteCount - 2).contains(where: {
        data.byte(at: $0) == dot && data.byte(at: $0 + 2) == dot
      })
    else { return }
    // The replay reports an entry that does not decode.
    do { survey.takeVersion(of: try EntryPayload(decoding: data, type: type)) } catch { return }
  }

  private mutating func meet(_ observed: String, at place: LogPlace) {
    if damage == nil { damage = (place, observed) }
    survey.entries.takeDamage()
  }

  private mutating func take(_ entry: EntryView, at place: LogPlace) {
    let last = survey.entries.writtenIndex
    switch survey.entries.take(
      entry.index...entry.index,
      term: entry.term,
      ordinal: ordinal,
      isConfChange: entry.type != .normal
    ) {
    case .none, .replace: break
    case .begin:
      if let damage {
        breaks.append(.damage(place: damage.place, observed: damage.observed))
      } else if let last {
        breaks.append(.gap(place: place, observed: "entry \(entry.index) after \(last)"))
      } else {
        breaks.append(.log)
      }
      damage = nil
    case .follow: damage = nil
    }
  }

  /// Keeps the survey before the first damage of the last segment.
  private mutating func beginTail(in file: SegmentFile) {
    let write = UnfinishedWrite(
      isInHead: recordCount < file.name.headRecordCount,
      lastIndex: survey.entries.writtenIndex ?? 0,
      state: state
    )
    tail = (write, survey)
    tail?.before.isTorn = true
  }

  /// What comes after the valid entries so far.
  private var ending: LogSurvey.Ending {
    let next = survey.entries.partPosition + 1
    return breaks.indices.contains(next) ? breaks[next] : lastEnding
  }

  /// What comes after the last entry so far.
  private var lastEnding: LogSurvey.Ending {
    damage.map { .damage(place: $0.place, observed: $0.observed) } ?? .log
  }

  /// Completes the survey at the end of the log.
  mutating func finish() {
    if let tail, tail.write.corruptionEvidence == nil {
      // A server cuts off the torn write with all that follows.
      survey = tail.before
    } else {
      (survey.ending, survey.lastEnding) = (ending, lastEnding)
    }
  }
}
