internal import DataDirReading
package import Environment

/// What `snapshot status` prints of a database, and the findings.
///
/// > Source: formats.md §4.2; upstream `etcdutl/snapshot/v3_snapshot.go`, `Status`.
package struct SnapStatus: Sendable {
  /// CRC-32C over names, keys and values of all top-level buckets, in order.
  package var hash: UInt32
  /// Main revision of the last row; 0 without rows.
  package var revision: Int64
  /// Number of keys in all top-level buckets, as 3.4 and 3.5 count them.
  package var totalKey: Int
  /// Bytes of the database's pages up to the high-water mark.
  package var totalSize: UInt64
  /// Findings about the pages and the sha256 trailer.
  package var report: TargetReport

  /// Reads a database, a backup, or the database of a data directory.
  ///
  /// - Throws: `FileError` or ``NotEtcd`` if there is no database, or if neither meta page is
  ///   valid.
  /// - Complexity: O(*n*) in the size of the file
  package init(
    _ path: String,
    on fileSystem: any FileSystem,
    runner: some WorkRunner,
    progress: any ProgressSink = SilentProgress()
  ) throws {
    var options = WalkOptions()
    options.copiesPairs = false
    let (layout, walk) = try BoltWalk.finished(
      path,
      options: options,
      on: fileSystem,
      runner,
      progress
    )
    report = TargetReport(path: path, kind: layout.kind)
    let database = walk.database
    if layout.isSealable, database.byteCount % 512 != 0 {
      let audit = try BackupAudit(database.file, progress: progress)
      report.add([audit.finding(at: database.name)].compactMap { $0 })
    }
    report.takePages(walk)
    hash = walk.statusHash
    revision = walk.statusRevision
    totalKey = walk.statusPairCount
    let size = walk.highWaterMark.multipliedReportingOverflow(by: UInt64(database.pageByteCount))
    totalSize = size.overflow ? .max : size.partialValue
  }
}
