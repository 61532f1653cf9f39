internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
internal import Findings
package import Histories
package import RepairProof
internal import SchemaFormat
internal import SnapFormat
internal import WALFormat

extension SourceFacts {
  /// Reads a path that was verified.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in its bytes, unless its rows and entries were read before
  package init(_ source: SourceReader) throws {
    self.init(path: source.path)
    guard let report = source.report, let parts = report.parts else { return }
    (isDirectory, isRunning) = (report.kind == .dataDir, report.isRunning)
    memberID = parts.wal?.metadata?.nodeID ?? report.facts.memberID.flatMap { parseHexID($0) }
    database = try source.readingLog { try DatabaseFacts(source) }
    log = try LogFacts(source)
    snapshotIndex = Self.snapshotIndex(of: report)
    configurations = parts.configurations
    usesV2 = try source.usesV2()
    v2Snapshots = (parts.snap?.candidates ?? []).compactMap { file in
      guard file.fault == nil, case .snapshot(_, let index) = file.kind else { return nil }
      return file.metadata?.index ?? index
    }
  }

  /// Reads a single segment, such as one that etcd has kept as `.broken`.
  ///
  /// - Throws: `FileError` if it cannot be read.
  package init(segment path: String, on files: any FileSystem) throws {
    self.init(path: path)
    let directory = try WALDirectory(fileSystem: files, file: path)
    let entries = try HashedLog(WALWalk(files, directory), progress: SilentProgress())
    var found = LogFacts(entries, at: path)
    (found.commit, found.lastIndex) = (
      entries.committed.last ?? 0, entries.entries.last?.index ?? 0
    )
    found.reader = { _, body in
      try WALWalk(files, directory).forEachEntry(progress: SilentProgress(), body)
    }
    log = found
  }

  /// A snapshot that the member has received and not installed is a source of its own.
  private static func snapshotIndex(of report: TargetReport) -> UInt64 {
    let snap = report.parts?.snap
    let damaged = (snap?.files ?? []).compactMap { file -> UInt64? in
      guard file.metadata == nil, case .snapshot(_, let index) = file.kind else { return nil }
      return snap?.hasDatabaseSnapshot(index: index) == true ? nil : index
    }
    let found = report.findings.filter { $0.isOne(of: [.behindDigest, .commitBeyondLog]) }
      .compactMap(\.place.index)
    return min((damaged + found).reduce(snap?.lastUsedIndex ?? 0, max), WALReport.indexBound)
  }
}

extension DirectoryParts {
  /// The members after the last committed entry, and after each later change.
  fileprivate var configurations: [[MemberRecord]] {
    let changes = (wal?.keptEntries ?? []).compactMap { entry -> (LoggedEntry, ConfChange)? in
      if case .confChange(let change) = entry.payload { (entry, change) } else { nil }
    }
    // `--force-new-cluster` appends changes without a request id, in the last term.
    let term = wal?.termRuns.last?.term ?? 0
    let forced = changes.first { $1.id == 0 && $0.term == term && term > 1 }?.0.index
    let last = forced.map { $0 - 1 } ?? max(wal?.lastValidIndex ?? 0, backend?.consistentIndex ?? 0)
    let commit = min(max(wal?.hardState?.commit ?? 0, backend?.consistentIndex ?? 0), last)
    let indexes = [commit] + changes.map(\.0.index).filter { $0 > commit && $0 <= last }
    let logged = indexes.map { logsMembers(at: $0) ? membership(at: $0).members : members }
    return logged.filter { $0.contains { !$0.isLearner } }
  }
}

extension LogFacts {
  /// Reads the WAL of a path; nil if it has no segment.
  fileprivate init?(_ source: SourceReader) throws {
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
    (goesOnBehindTear, vote) = (
      wal.hasRecordsBehindTear, wal.isHardStateCertain ? wal.hardState : nil
    )
    let isUnreadable = report.findings.contains { finding in
      finding.problem == .unreadableSectors && finding.place.file?.hasSuffix(last.name) == true
        && last.mayGoOn(at: finding.place.offset ?? 0, wal.end)
    }
    // Damage may hide the last entries, unless an entry follows it.
    let endsInDamage =
      wal.end == .clean
      && report.findings.contains { $0.problem.layer == .wal && $0.severity == .error }
      && wal.soundPart.map { $0.lastIndex >= log.entries.last?.index ?? 0 } == true
    isTorn = wal.end != .clean
    hasEnd = !wal.end.isCorrupt && !wal.endsWithFullSegment && !isUnreadable && !endsInDamage
    // A stored digest has only hashes, and cannot be read again.
    guard report.origin?.isConnected != false else { return }
    reader = { try source.forEachEntry(from: $0, $1) }
  }

  fileprivate init(_ log: HashedLog, at path: String) {
    self.init(path: path)
    (entries, writes, runs, isFounding) = (log.entries, log.writes, log.runs, log.isFounding)
    (restoreIndex, droppedByForce) = (log.restoreIndex, log.droppedByForce)
    alarms = log.alarms.map { ($0.index, $0.isRaised) }
    repairedIndex = log.lastCopiedIndex ?? log.repairIndex ?? 0
    let revocations = log.writes.filter { $0.kind == .revocation }.map { ($0.index, $0.lease) }
    changes =
      (log.grants.map { ($0.index, $0.lease) } + revocations).map {
        ($0, .lease, $1.bigEndianBytes)
      }
      + log.authChanges.map { ($0.index, $0.bucket, $0.name) }
      + log.alarms.map { ($0.index, .alarm, nil) }
  }
}

extension SegmentSummary {
  /// Whether records may go on at an offset whose bytes cannot be read, and none follows it.
  fileprivate func mayGoOn(at offset: Int, _ end: WALEnd) -> Bool {
    end != .clean || abs(offset - validByteCount) < FrameHeader.byteCount
  }
}
