internal import DataDirAdvice
package import DataDirCheck
package import DataDirReading
package import Environment
package import Findings
internal import Replay
internal import SchemaFormat
package import WALStore

/// A database to make new files from: a backup, a database file, or that of a data directory.
///
/// It was read from end to end, and is locked against a server that starts meanwhile.
package struct CheckedDatabase: Sendable {
  /// Path of the file.
  package let path: String
  /// What else is at the path that was given, such as a log.
  package let layout: DataDirLayout
  /// Size of the database in the file, without a checksum at its end.
  package let byteCount: Int
  /// What was found at the path that was given.
  package let report: TargetReport
  /// Facts about the database.
  package let facts: BackendFacts
  /// Errors that were accepted.
  let acceptedProblems: [Problem]
  private let lock: any FileLock

  /// Errors of a database that lacks rows, and that etcd serves nevertheless.
  package static let missingRows: [Problem] = [.rowChain, .changeNumbers, .missingRevisions]

  /// Checks a database.
  ///
  /// - Parameters:
  ///   - path: A backup, a database file or a data directory.
  ///   - walDirectory: Directory of the log if it is not in the data directory.
  ///   - fileSystem: File system of the path.
  ///   - runner: Runs the reading of pages.
  ///   - ignoresChecksum: Whether the SHA-256 checksum of a backup may be wrong.
  ///   - acceptsLoss: Whether rows may be missing, as in a database that was salvaged.
  ///   - progress: Receives the number of bytes read.
  /// - Throws: `FileError`, `NotEtcd`, or ``DatabaseRefusal``.
  package init(
    _ path: String,
    walDirectory: String? = nil,
    on fileSystem: any WritableFileSystem,
    runner: some WorkRunner,
    ignoresChecksum: Bool = false,
    acceptsLoss: Bool = false,
    progress: any ProgressSink = SilentProgress()
  ) throws {
    let layout = try DataDirLayout(path, walDirectory: walDirectory, on: fileSystem)
    self.layout = layout
    guard let part = layout.database else { throw DatabaseRefusal.noDatabase(path: path) }
    self.path = part.path
    let locked = layout.lockedDatabase?.path ?? part.path
    let guarded = try fileSystem.exists(locked) ? locked : part.path
    // The check would mistake our lock for that of a server, so lock only after it. It reports any change.
    try Self.locked(guarded, on: fileSystem).unlock()
    let report = try ReplayAudit(fileSystem, runner: runner, progress: progress)
      .verify(path, walDirectory: walDirectory, keepingFacts: .always).report
    lock = try Self.locked(guarded, on: fileSystem)
    self.report = report
    let accepted = acceptsLoss ? Self.missingRows : []
    acceptedProblems = accepted
    let refused = report.findings.first { finding in
      if finding.isOne(of: accepted) { return false }
      return switch finding.problem.layer {
      case .bolt, .mvcc: finding.severity == .error
      case _ where finding.refutesRows: !acceptsLoss
      case .snap: layout.kind != .dataDir && finding.severity == .error && !ignoresChecksum
      case .cross, .wal, .members: false
      }
    }
    if let refused { throw DatabaseRefusal.damaged(refused) }
    guard let facts = report.parts?.backend, facts.isWhole,
      facts.bucketNames.contains(EtcdBucket.key.rawValue)
    else {
      throw DatabaseRefusal.noDatabase(path: path)
    }
    self.facts = facts
    byteCount = Int(facts.pageCount) * facts.pageByteCount
  }

  /// Takes a lock that keeps servers from opening the database.
  private static func locked(
    _ path: String,
    on fileSystem: any WritableFileSystem
  ) throws -> any FileLock {
    do {
      return try fileSystem.lock(path, .shared)
    } catch {
      guard case .locked = error else { throw error }
      throw DatabaseRefusal.inUse(path: path)
    }
  }

  /// The first error in a row that a restore keeps, such as one of a user; nil if there is none.
  var faultOfKeptRows: Finding? {
    report.findings.first { $0.severity == .error && $0.isOfKeptBucket }
  }

  /// Whether it lies in a data directory without a WAL, as that of a member with `--wal-dir` does.
  package var lacksLog: Bool {
    layout.kind == .dataDir && report.parts?.wal?.segments.isEmpty ?? true
  }

  /// The release whose files fit the database.
  package var release: WALRelease {
    switch facts.schemaVersion?.minor ?? 5 {
    case ...4: .v3_4
    case 5...6: .v3_5
    default: .v3_7
    }
  }

  /// Number of entries of the log that the database lacks, as after a crash.
  package var unappliedEntryCount: UInt64 {
    let (last, applied) = (report.facts.walLastIndex ?? 0, facts.consistentIndex ?? 0)
    return last > applied ? last - applied : 0
  }

  /// The highest revision that the database knows.
  var lastRevision: Int64 {
    max(
      facts.lastRowRevision ?? 0,
      facts.finishedCompactRevision ?? 0,
      facts.scheduledCompactRevision ?? 0
    )
  }

  /// Ends the lock; the database must not be used any more.
  package func close() { lock.unlock() }
}

/// Why nothing is made from a database.
package enum DatabaseRefusal: Error, Sendable {
  /// There is no database at the path, or an empty one.
  case noDatabase(path: String)
  /// A server has the database open.
  case inUse(path: String)
  /// The database is damaged.
  case damaged(Finding)
}
