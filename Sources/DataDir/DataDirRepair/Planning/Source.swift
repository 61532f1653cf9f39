internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Replay
internal import SchemaFormat

/// A path besides the one that is repaired: another member, an older copy, or a backup.
///
/// A damaged source still gives what is sound in it.
struct Source {
  /// The report on it.
  let report: TargetReport
  /// Its parts.
  let parts: DirectoryParts
  /// Its log, and which of its entries count; nil if it has none.
  let entries: (log: EntryLog, survey: LogSurvey)?

  /// Examines a path; nil if it is not of the same cluster and history as the damaged one.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  init?(_ report: TargetReport, for own: DirectoryParts, on fileSystem: any FileSystem) throws {
    guard let parts = report.parts, parts.layout.database?.path != own.layout.database?.path else {
      return nil
    }
    (self.report, self.parts) = (report, parts)
    entries = try parts.entries(on: fileSystem)
    if let cluster = parts.wal?.metadata?.clusterID, let known = own.wal?.metadata?.clusterID,
      known != 0
    {
      guard cluster == known else { return nil }
    } else {
      guard hasMember(of: own) else { return nil }
    }
    guard try isContinued(by: own, on: fileSystem) else { return nil }
  }

  /// Path of its database; nil if it has none.
  var databasePath: String? {
    if case .absent = parts.database { nil } else { parts.layout.database?.path }
  }

  /// Whether its database can take the place of another one as it is.
  var hasSoundDatabase: Bool {
    parts.backend?.isWhole == true && !report.concernsDatabase
      && !report.findings.contains {
        $0.severity == .error && $0.isOne(of: [.backupDigest, .backupSize])
      }
  }

  /// Whether a backup has a member of the damaged directory; it has no cluster id.
  private func hasMember(of own: DirectoryParts) -> Bool {
    let known = own.members.map(\.id) + [own.wal?.metadata?.nodeID].compactMap { $0 }
    return known.isEmpty || parts.members.contains { known.contains($0.id) }
  }

  /// Whether the database fits the damaged member's log where they overlap.
  private func isContinued(by own: DirectoryParts, on fileSystem: any FileSystem) throws -> Bool {
    guard entries == nil, let backend = parts.backend, backend.consistentIndex != nil,
      let path = databasePath, let (log, survey) = try own.entries(on: fileSystem)
    else { return true }
    let database = try StoredDatabase(try fileSystem.open(path), path: path, name: path)
    return try log.continues(database, at: backend.isWhole ? backend.revision : nil, survey)
  }
}

/// A source whose log proves what another member's log held.
struct Witness {
  /// Its parts.
  let parts: DirectoryParts
  /// Its log.
  let log: EntryLog
  /// The entries of that log.
  let survey: LogSurvey
  /// Ids of member and cluster.
  let metadata: MemberMetadata

  /// Examines a source; nil unless it is another member, and its log has no error.
  init?(_ source: Source, for own: DirectoryParts) {
    let isLogWrong = source.report.findings.contains { finding in
      finding.severity == .error && (finding.problem.layer == .wal || finding.has(.logEndsEarly))
    }
    guard !isLogWrong, let entries = source.entries, let metadata = source.parts.wal?.metadata,
      metadata.nodeID != own.wal?.metadata?.nodeID
    else { return nil }
    (parts, log, survey, self.metadata) = (source.parts, entries.log, entries.survey, metadata)
  }

  /// Term and index of the last entry; the greater one is more up to date.
  ///
  /// > Source: Raft, section 5.4.1.
  var lastEntry: (term: UInt64, index: UInt64) { (survey.lastTerm, survey.lastIndex) }
}

extension DirectoryParts {
  /// Reads the log once; nil if there is none.
  func entries(on fileSystem: any FileSystem) throws(FileError) -> (
    log: EntryLog, survey: LogSurvey
  )? {
    guard wal?.segments.isEmpty == false, let path = layout.wal?.path else { return nil }
    let log = EntryLog(try WALDirectory(fileSystem: fileSystem, path: path), in: fileSystem)
    return (log, try log.survey())
  }
}
