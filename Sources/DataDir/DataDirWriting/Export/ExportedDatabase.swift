internal import BoltFormat
internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
package import Environment
internal import EtcdMessages
internal import Findings
internal import LeaseCore
internal import ProtoWire
internal import Replay
internal import SchemaFormat

/// Writes keys as a backup, from which a cluster can be restored.
///
/// Each key has one row, with its revision, version and lease, as after a compaction. Users, roles
/// and leases are included, alarms are not.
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
  /// - Throws: `FileError`, ``MemberFilesError`` or ``RestoreError``.
  package func write(_ keys: ExportedKeys, to target: String) throws {
    let file = try StagedOutput(file: target, on: fileSystem)
    try writeDatabase(keys, at: keys.revision, to: file.path)
    try DatabaseSeal(fileSystem: fileSystem, progress: progress).seal(file.path)
    try file.complete { path in
      let report = try Verifier(fileSystem, runner: runner, progress: progress).verify(path)
      try report.requireNoError(in: path, besides: [])
    }
  }

  /// Writes a durable database without a checksum.
  ///
  /// - Parameters:
  ///   - keys: The keys.
  ///   - revision: Its current and compact revision; not below that of the keys.
  ///   - path: The new file; does not exist.
  /// - Throws: `FileError` or ``MemberFilesError``.
  package func writeDatabase(_ keys: ExportedKeys, at revision: Int64, to path: String) throws {
    let rows = keys.keys.sorted { $0.modified < $1.modified }
    var buckets = try keys.buckets()
    buckets[.alarm] = []
    let mark = RevisionKey(revision: Revision(main: revision)).encoded
    let marks = [MetaKey.finishedCompactRev, .scheduledCompactRev].map { key in
      StoredRow(Array(key.rawValue.utf8), mark)
    }
    let others = (buckets[.meta] ?? []).filter { row in !marks.contains { $0.key == row.key } }
    // No entry leads to a part of the keys; so nobody takes it for the database of a member.
    let position = [MetaKey.consistentIndex, .term].map { Array($0.rawValue.utf8) }
    buckets[.meta] =
      marks
      + others.map { row in
        keys.isPart && position.contains(row.key)
          ? StoredRow(row.key, row.value.map { _ in 0 }) : row
      }
    progress.begin("export", total: rows.count, in: .things("keys"))
    try PendingRows.writeDatabase(path, PageSize.byteCountDefault, on: fileSystem) { database in
      var (batch, leases) = (
        PendingRows(database, Array(EtcdBucket.key.rawValue.utf8)), Set<Int64>()
      )
      for row in rows {
        let pair = try keys.pair(of: row)
        if pair.lease != 0 { leases.insert(pair.lease) }
        try batch.put(RevisionKey(revision: row.modified).encoded, pair.encoded(as: .gogo))
        progress.advance(by: 1)
      }
      try batch.flush()
      buckets[.lease] = Self.rows(of: leases, and: buckets[.lease] ?? [])
      for bucket in EtcdBucket.allCases where bucket != .key {
        var batch = PendingRows(database, Array(bucket.rawValue.utf8))
        for row in buckets[bucket] ?? [] { try batch.put(row.key, row.value) }
        try batch.flush()
      }
    }.sync()
  }

  /// Adds the leases that have ended since the keys had them, or these keys would stay for ever.
  private static func rows(of leases: Set<Int64>, and known: [StoredRow]) -> [StoredRow] {
    let keys = Set(known.map(\.key))
    let ended = leases.sorted().map { id in
      LeaseChange.put(.with { ($0.id, $0.ttl) = (id, DataLoss.shortLeaseSeconds) })
    }
    return known + ended.filter { !keys.contains($0.key) }.map { StoredRow($0.key, $0.value ?? []) }
  }
}
