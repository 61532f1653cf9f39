internal import DataDirAdvice
internal import DataDirCheck
package import Environment
internal import Findings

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
  /// What the log beside the database adds to it.
  package let log: UnappliedLog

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
    log = try UnappliedLog(of: source, on: fileSystem, progress: progress)
  }

  /// Writes the backup; the file gets its name when it is complete, durable and verified.
  ///
  /// - Parameter target: Path of the backup; does not exist.
  /// - Returns: What the backup holds.
  /// - Throws: `FileError`, `ReplayError`, ``MemberFilesError`` or ``RestoreError``.
  package func write(to target: String) throws -> BackupSummary {
    let file = try StagedOutput(file: target, on: fileSystem)
    try FileCopy(fileSystem, progress: progress)
      .copy(source.path, to: file.path, byteCount: source.byteCount)
    var summary = try log.apply(to: file.path)
    try DatabaseSeal(fileSystem: fileSystem, progress: progress).seal(file.path)
    try file.complete { path in
      let report = try Verifier(fileSystem, runner: runner, progress: progress)
        .verify(path, follower: RowSumKeeper())
      try report.requireNoError(in: path, besides: source.report.findings.map(\.problem))
      try log.holdToProof(report)
      summary.keptErrors += report.findings.filter { $0.severity == .error }.map(\.problem.title)
      summary.revision = report.facts.revision ?? summary.revision
    }
    return summary
  }
}
