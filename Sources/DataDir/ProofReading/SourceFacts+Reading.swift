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
    resumption = parts.wal.flatMap(Resumption.init)
    skippedWrites = try source.log().skippedWrites
    snapshotIndex = Self.snapshotIndex(of: report)
    configurations = parts.configurations
    configuredIndex = max(
      parts.lastIndexWithMembers,
      parts.snap?.loaded?.index ?? 0,
      database?.index ?? 0
    )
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
    log = try LogFacts(segment: path, on: files)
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
