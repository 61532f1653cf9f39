internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
internal import Findings
internal import SchemaFormat
internal import WALFormat

extension LogFacts {
  /// Reads the WAL of a path; nil if it has no segment.
  package init?(_ source: SourceReader) throws {
    guard let report = source.report, let wal = report.parts?.wal, let last = wal.segments.last
    else { return nil }
    let log = try source.log()
    self.init(log, at: source.layout.wal?.path ?? source.path)
    // Term 1 has the founders, which are no change.
    changes += wal.keptEntries.filter { $0.payload.kind == .confChange && $0.term > 1 }
      .map { ($0.index, .members, nil) }
    commit = min(wal.hardState?.commit ?? 0, WALReport.indexBound)
    lastIndex = min(
      max(wal.lastKnownIndex, max(last.firstIndexInName, 1) - 1),
      WALReport.indexBound
    )
    vote = wal.isHardStateCertain ? wal.hardState : nil
    let isUnreadable = report.findings.contains { finding in
      finding.problem == .unreadableSectors && finding.place.file?.hasSuffix(last.name) == true
        && last.mayGoOn(at: finding.place.offset ?? 0, wal.tail)
    }
    end = isUnreadable ? .cut : report.logEnd ?? .cut
    isTruncated = report.logEnd?.isTruncated == true
    lastState = wal.hardState
    compactions = wal.compactions
    lastHoles = log.lastHoles

    // A stored digest has only hashes, and cannot be read again.
    guard report.origin?.isConnected != false else { return }
    reader = {
      try source.walk(from: $0)?.forEachEntry(progress: source.progress, withMismatched: true, $1)
    }
  }

  /// Reads a single segment, such as one that etcd has kept as `.broken`.
  ///
  /// - Throws: `FileError` if it cannot be read.
  package init(segment path: String, on files: any FileSystem) throws {
    let directory = try WALDirectory(fileSystem: files, file: path)
    let log = try HashedLog(WALWalk(files, directory), progress: SilentProgress())
    self.init(log, at: path)
    commit = log.committed.last ?? 0
    lastIndex = log.entries.last?.index ?? 0
    reader = { _, body in
      try WALWalk(files, directory)
        .forEachEntry(progress: SilentProgress(), withMismatched: true, body)
    }
  }

  private init(_ log: HashedLog, at path: String) {
    self.init(path: path)
    (entries, writes, runs, isFounding) = (log.entries, log.writes, log.runs, log.isFounding)
    (restoreIndex, droppedByForce) = (log.restoreIndex, log.droppedByForce)
    alarms = log.alarms.map { ($0.index, $0.isRaised) }
    if let first = log.committed.first, let last = log.committed.last {
      let doubted = log.beforeDamage.filter { !$0.indexes.isEmpty }.map { ClosedRange($0.indexes) }
      committed = (first...last).subtracting(doubted)
    }
    repairedIndex = log.repairedIndex
    let revocations = log.writes.filter { $0.kind == .revocation }.map { ($0.index, $0.lease) }
    changes =
      (log.grants.map { ($0.index, $0.lease) } + revocations).map {
        ($0, .lease, $1.bigEndianBytes)
      }
      + log.authChanges.map { ($0.index, $0.bucket, $0.name) }
      + log.alarms.map { ($0.index, .alarm, nil) }
    untested = log.untested.map { single, chains in
      let changes = LogFacts(single, at: path).changes
      return UntestedEntry(single.entries[0], single.writes, changes, chains: chains)
    }
  }
}

extension SegmentSummary {
  /// Whether records may go on at an offset whose bytes cannot be read, and none follows it.
  fileprivate func mayGoOn(at offset: Int, _ end: WALTail) -> Bool {
    end != .clean || abs(offset - validByteCount) < FrameHeader.byteCount
  }
}
