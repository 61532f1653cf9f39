internal import DataDirCheck
internal import EtcdMessages
internal import WALFormat

/// The log as a server reads it at start: hard state, entries and metadata after a snapshot.
///
/// > Source: upstream `server/storage/wal/wal.go`, `ValidSnapshotEntries`, `openAtIndex`, `ReadAll`,
/// > and `wal.Repair`.
struct LogAtStart: Equatable, Sendable {
  /// Snapshot from which reading starts; all zero if there is none.
  struct Start: Equatable, Sendable {
    /// Index of the last entry in the snapshot.
    var index: UInt64 = 0
    /// Term of that entry.
    var term: UInt64 = 0
  }

  /// Where reading started.
  var start: Start
  /// Bytes of the first metadata record; nil if there is none.
  var metadata: [UInt8]?
  /// The last hard state.
  var state = HardState()
  /// Number of entries after the start, without overwritten ones.
  var entryCount: UInt64 = 0

  /// Index of the last entry, or of the snapshot.
  var lastIndex: UInt64 { start.index + entryCount }

  /// Snapshot records that a server considers: those up to the commit index.
  ///
  /// - Throws: ``StartEnd`` if damage in the log ends the start.
  static func committedSnapshots(
    in traces: [SegmentTrace],
    _ release: StartRelease
  ) throws(StartEnd) -> [WALSnapshot] {
    var snapshots: [WALSnapshot] = []
    var commit: UInt64 = 0
    var chain = ServerChain()
    for (place, trace) in traces.enumerated() {
      try chain.enter(trace, release)
      for case .snapshot(let snapshot) in trace.events { snapshots.append(snapshot) }
      commit = trace.state?.commit ?? commit
      guard let fault = trace.fault else { continue }
      // A record of an unknown type ends the search without an error; the error comes later, when
      // the entries are read.
      if case .unknownType = fault { break }
      switch fault.reading(release, isLast: place == traces.count - 1) {
      case .unexpectedEnd: return snapshots.filter { $0.index <= commit }
      case .error(let message): throw .refuses(message)
      case .panic(let message): throw .panics(message)
      }
    }
    return snapshots.filter { $0.index <= commit }
  }

  /// Reads the entries after a snapshot, with the single repair that a server tries.
  ///
  /// - Throws: ``StartEnd`` if damage in the log ends the start.
  init(
    _ traces: [SegmentTrace],
    from start: Start,
    _ release: StartRelease
  ) throws(StartEnd) {
    self.start = start
    guard let first = traces.lastIndex(where: { $0.name.firstIndex <= start.index }) else {
      throw .refuses(
        release.line >= .v3_6
          ? "wal: file not found which matches the snapshot index '\(start.index)'"
          : "wal: file not found"
      )
    }
    try Self.checkSequence(traces[first...], release)
    var chain = ServerChain()
    for (place, trace) in traces.enumerated().dropFirst(first) {
      try chain.enter(trace, release)
      for event in trace.events { try take(event, release) }
      state = trace.state ?? state
      guard let fault = trace.fault else { continue }
      let isLast = place == traces.count - 1
      switch fault.reading(release, isLast: isLast) {
      // The server cuts off a torn write.
      case .unexpectedEnd where isLast: break
      case .unexpectedEnd: throw .refuses("unexpected EOF")
      case .error(let message): throw .refuses(message)
      case .panic(let message): throw .panics(message)
      }
    }
  }

  private static func checkSequence(
    _ traces: ArraySlice<SegmentTrace>,
    _ release: StartRelease
  ) throws(StartEnd) {
    var last: UInt64 = 0
    for trace in traces {
      guard last == 0 || trace.name.sequence == last &+ 1 else {
        throw .refuses(
          release.line >= .v3_6 ? "do not increase continuously" : "wal: file not found"
        )
      }
      last = trace.name.sequence
    }
  }

  private mutating func take(_ event: SegmentTrace.Event, _ release: StartRelease) throws(StartEnd)
  {
    switch event {
    case .entries(let first, let last):
      guard last > start.index else { return }
      let before = max(first, start.index + 1) - start.index - 1
      guard before <= entryCount else { throw .refuses("wal: slice bounds out of range") }
      entryCount = last - start.index
    case .metadata(let bytes):
      guard metadata == nil || metadata == bytes else {
        throw .refuses("wal: conflicting metadata found")
      }
      metadata = bytes
    case .snapshot(let snapshot):
      guard snapshot.index == start.index, snapshot.term != start.term else { return }
      throw .refuses("wal: snapshot mismatch")
    }
  }
}

/// Checksum chain across segments.
private struct ServerChain {
  private var crc: UInt32 = 0

  /// Continues the checksum chain in the next segment.
  mutating func enter(_ trace: SegmentTrace, _ release: StartRelease) throws(StartEnd) {
    if let head = trace.headCRC, crc != 0, head != crc {
      throw .refuses(release.line >= .v3_6 ? "walpb: crc mismatch" : "wal: crc mismatch")
    }
    crc = trace.lastCRC ?? crc
  }
}
