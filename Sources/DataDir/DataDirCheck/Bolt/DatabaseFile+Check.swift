internal import BoltFormat
internal import DataDirReading
package import Environment
internal import Findings

extension DatabaseFile {
  /// Checks the pages of a database, but not its contents.
  package static func check(
    _ path: String,
    on fileSystem: any FileSystem,
    runner: some WorkRunner,
    progress: any ProgressSink = SilentProgress()
  ) throws -> TargetReport {
    let (layout, database) = try find(path, acceptsOtherPrograms: true, on: fileSystem)
    var report = TargetReport(path: path, kind: layout.kind)
    var options = WalkOptions()
    options.copiesPairs = false
    guard var walk = BoltWalk(database, options: options) else {
      report.add(database.metaFindings())
      return report
    }
    progress.begin("db", totalByteCount: database.byteCount)
    try walk.run(runner, progress: progress)
    report.takePages(walk)
    report.add([try walk.checkOtherMeta(runner)].compactMap { $0 })
    return report
  }
}

extension TargetReport {
  /// Adds the results of a walk that checked only the pages.
  mutating func takePages(_ walk: BoltWalk) {
    add(walk.findings)
    facts.pages = walk.highWaterMark
    covered.pageCount = walk.reachedPageCount
    covered.readByteCount = walk.readByteCount
    covered.byteCount = walk.database.byteCount
    summaries.append((.bolt, walk.summaryLine))
  }
}

extension DatabaseFile {
  /// Error of bolt when it opens a database without a valid meta page; nil for an empty file, in
  /// which it creates a new database.
  ///
  /// > Source: bbolt `db.go`, `Open`, `mmap`; `internal/common/meta.go`, `Validate`.
  var openingFailure: String? {
    guard byteCount > 0 else { return nil }
    guard byteCount >= PageSize.byteCountDefault else { return "invalid database" }
    guard byteCount >= 2 * PageSize.byteCountDefault else { return "file size too small" }
    return switch metas[0]?.failures.first {
    case .version: "version mismatch"
    case .checksum: "checksum error"
    case _: "invalid database"
    }
  }
}
