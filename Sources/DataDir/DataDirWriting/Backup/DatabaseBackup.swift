internal import BoltStore
internal import DataDirAdvice
internal import DataDirCheck
package import Environment
internal import Findings
internal import Replay
internal import SchemaFormat

/// What a backup holds.
package struct BackupSummary: Sendable {
  /// Current revision.
  package var revision: Int64
  /// Entries of the log that were applied; nil for none.
  package var appliedEntries: ClosedRange<UInt64>?
  /// Errors of the database that the backup has, too.
  package var keptErrors: [String] = []
  /// Users whose password must be set again.
  package var usersWithoutPassword: [String] = []
}

/// Makes a backup from the files of a member, as `etcdctl snapshot save` makes it from a server.
///
/// It holds the state that the member has after its next start: the entries of the log that the
/// database lacks are applied to the copy. The source is only read.
///
/// > Source: formats.md §4.1; `client/v3/snapshot/v3_snapshot.go`, `Save`, in etcd.
package struct DatabaseBackup<Runner: WorkRunner> {
  private let source: CheckedDatabase
  private let fileSystem: any WritableFileSystem
  private let runner: Runner
  private let progress: any ProgressSink
  private let continuation: DatabaseContinuation?

  /// Prepares a backup.
  ///
  /// - Parameters:
  ///   - source: The database, with the log beside it.
  ///   - fileSystem: File system of the backup.
  ///   - runner: Runs the verification.
  ///   - progress: Receives the number of bytes written and read.
  /// - Throws: `FileError`.
  package init(
    of source: CheckedDatabase,
    on fileSystem: any WritableFileSystem,
    runner: Runner,
    progress: any ProgressSink = SilentProgress()
  ) throws {
    self.source = source
    self.fileSystem = fileSystem
    self.runner = runner
    self.progress = progress
    continuation =
      try source.report.parts?.wal?.segments.isEmpty == false
      ? DatabaseContinuation(
        source.layout,
        after: source.facts.consistentIndex ?? 0,
        in: fileSystem,
        progress: progress
      ) : nil
  }

  /// Which acknowledged writes the backup may lack; nil if it has all that the member had.
  package var missing: String? {
    guard let continuation else { return "there is no log, which may hold later writes" }
    return continuation.missing
  }

  /// Whether the log ends in a torn write.
  ///
  /// After a power cut, no client was told that this write had succeeded.
  package var endsInTornWrite: Bool { continuation?.survey.isTorn ?? false }

  /// Entries that the backup holds although the member did not know that they were committed.
  ///
  /// A client may have been told that they succeeded. If not, the other members may have replaced
  /// them. Nil for none, and for the single member of a cluster, which commits all it has.
  package var uncertainEntries: ClosedRange<UInt64>? {
    guard let continuation, let entries = continuation.entries,
      source.report.facts.members.count > 1
    else { return nil }
    let commit = continuation.survey.commit
    guard commit < entries.upperBound else { return nil }
    return max(entries.lowerBound, commit + 1)...entries.upperBound
  }

  /// Writes the backup; the file gets its name when it is complete, durable and verified.
  ///
  /// - Parameter target: Path of the backup; does not exist.
  /// - Returns: What the backup holds.
  /// - Throws: `FileError`, `ReplayError`, ``MemberFilesError`` or ``RestoreError``.
  package func write(to target: String) throws -> BackupSummary {
    let file = try NewFile(target, on: fileSystem)
    try FileCopy(fileSystem, progress: progress)
      .copy(source.path, to: file.path, byteCount: source.byteCount)
    var summary = BackupSummary(revision: source.facts.revision)
    if let continuation, let entries = continuation.entries {
      summary.usersWithoutPassword = try apply(continuation, to: file.path)
      summary.appliedEntries = entries
    }
    try DatabaseSeal(fileSystem: fileSystem, progress: progress).seal(file.path)
    try file.complete { path in
      let report = try Verifier(fileSystem, runner: runner, progress: progress).verify(path)
      let known = Set(source.report.findings.map(\.problem))
      for error in report.findings where error.severity == .error {
        guard known.contains(error.problem) else {
          throw RestoreError.unverified(path: path, reason: error.problem.title)
        }
        summary.keptErrors.append(error.problem.title)
      }
      summary.revision = report.facts.revision ?? summary.revision
    }
    return summary
  }

  /// Applies the log's later entries to the copy; returns users whose password is lost.
  private func apply(_ continuation: DatabaseContinuation, to copy: String) throws -> [String] {
    let before = try StoredDatabase(try fileSystem.open(copy), path: copy, name: copy)
    let outcome = try continuation.apply(to: before, .file(copy, on: fileSystem))
    try DatabaseEdit.run(on: copy, of: fileSystem) { edit throws(BoltStoreError) in
      for (bucket, rows) in outcome.buckets.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
        try edit.replace(before.buckets[bucket] ?? [], by: rows, in: bucket)
      }
    }
    return outcome.usersWithoutPassword
  }
}

extension DatabaseContinuation.Sink {
  /// Stores new rows in a database file.
  static func file(_ path: String, on fileSystem: any WritableFileSystem) -> Self {
    Self(
      append: { rows in
        try DatabaseEdit.run(on: path, of: fileSystem) { edit throws(BoltStoreError) in
          try edit.append(rows)
        }
      },
      reopen: { try StoredDatabase(try fileSystem.open(path), path: path, name: path) }
    )
  }
}
