internal import BoltFormat
internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
package import Environment
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import Replay
internal import SchemaFormat

/// Writes keys as a backup, from which a cluster can be restored.
///
/// Each key has one row, with its revision, version and lease, as after a compaction at the last of
/// these revisions. Users, roles and leases are included, alarms are not.
package struct ExportedDatabase<Runner: WorkRunner> {
  private let fileSystem: any WritableFileSystem
  private let runner: Runner
  private let progress: any ProgressSink

  /// Prepares the export.
  package init(
    on fileSystem: any WritableFileSystem,
    runner: Runner,
    progress: any ProgressSink
  ) {
    self.fileSystem = fileSystem
    self.runner = runner
    self.progress = progress
  }

  /// Writes the backup, which gets its name when it is complete, durable and verified.
  ///
  /// - Parameters:
  ///   - keys: The keys.
  ///   - target: The new file; does not exist.
  /// - Returns: The current revision of the backup.
  /// - Throws: `FileError`, ``MemberFilesError`` or ``RestoreError``.
  package func write(_ keys: ExportedKeys, to target: String) throws -> Int64 {
    let file = try StagedOutput(file: target, on: fileSystem)
    let rows = keys.keys.sorted { $0.modified < $1.modified }
    let revision = rows.last?.modified.main ?? 1
    var buckets = try keys.buckets()
    buckets[.alarm] = []
    let mark = RevisionKey(revision: Revision(main: revision)).encoded
    let marks = [MetaKey.finishedCompactRev, .scheduledCompactRev].map { key in
      StoredRow(Array(key.rawValue.utf8), mark)
    }
    let others = (buckets[.meta] ?? []).filter { row in !marks.contains { $0.key == row.key } }
    buckets[.meta] = others + marks
    progress.begin("export", total: rows.count, in: .things("keys"))
    try PendingRows.writeDatabase(file.path, PageSize.byteCountDefault, on: fileSystem) {
      database in
      for bucket in EtcdBucket.allCases {
        var batch = PendingRows(database, Array(bucket.rawValue.utf8))
        if bucket == .key {
          for row in rows {
            let value = try keys.pair(of: row).encoded(as: .gogo)
            try batch.put(RevisionKey(revision: row.modified).encoded, value)
            progress.advance(by: 1)
          }
        } else {
          for row in buckets[bucket] ?? [] { try batch.put(row.key, row.value) }
        }
        try batch.flush()
      }
    }
    try DatabaseSeal(fileSystem: fileSystem, progress: progress).seal(file.path)
    try file.complete { path in
      let report = try Verifier(fileSystem, runner: runner, progress: progress).verify(path)
      if let error = report.findings.first(where: { $0.severity == .error }) {
        throw RestoreError.unverified(path: path, reason: error.problem.title)
      }
    }
    return revision
  }
}
