internal import BoltFormat
internal import ByteCoding
package import DataDirCheck
package import DataDirReading
package import Environment
package import EtcdMessages
internal import Findings
internal import ProtoWire
package import SchemaFormat
internal import Synchronization
internal import WALFormat

/// The rows and entries at one path, which show what history it is of.
///
/// Database and log are each read once, when they are first asked for. Those on another host are
/// known from their digest.
package final class SourceReader: Sendable {
  /// The path, as it was given.
  package let path: String
  /// Its parts.
  package let layout: DataDirLayout
  /// The report on it; nil if it was not verified.
  package let report: TargetReport?
  /// What `verify` has found wrong with the database.
  package let damage: KnownDamage
  let fileSystem: any FileSystem
  /// Reads and works on them, possibly in parallel.
  package let runner: any WorkRunner
  let progress: any ProgressSink
  private let pages: RowPages?
  private let knownRows = Mutex<HashedRows?>(nil)
  private let knownLog = Mutex<HashedLog?>(nil)
  private let knownOverlap = Mutex<LogOverlap?>(nil)
  /// How it is related to other sources.
  let relations = KnownRelations()
  /// The pairs of bucket `meta`.
  let meta: [[UInt8]: [UInt8]]

  /// Opens a path that was verified; nil for a single segment or snapshot.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package convenience init?(
    _ report: TargetReport,
    on fileSystem: any FileSystem,
    runner: any WorkRunner = SerialRunner(),
    progress: any ProgressSink
  ) throws {
    guard let layout = report.parts?.layout else { return nil }
    if let digest = try DigestContents(of: report) {
      try self.init(layout, report, digest, fileSystem, progress)
    } else {
      let damage = KnownDamage(report)
      try self.init(layout, report, damage, fileSystem, runner, progress, isOlder: false)
    }
  }

  private init(
    _ layout: DataDirLayout,
    _ report: TargetReport,
    _ digest: DigestContents,
    _ fileSystem: any FileSystem,
    _ progress: any ProgressSink
  ) throws {
    (path, self.layout, self.report, damage) = (report.path, layout, report, digest.damage)
    (self.fileSystem, runner, self.progress) = (fileSystem, SerialRunner(), progress)
    meta = digest.meta
    if report.origin?.isConnected == true, report.parts?.backend != nil, let part = layout.database
    {
      let file = try DatabaseFile(try fileSystem.open(part.path), name: part.name)
      pages = RowPages(
        file: file,
        browser: try BoltBrowser(file: file.file, path: part.path),
        damage: damage,
        runner: runner,
        progress: progress
      )
    } else {
      pages = nil
    }
    let marks = damage.isMixed ? nil : (compactRevision, finishedCompactRevision)
    knownRows.withLock {
      $0 = HashedRows(digest.rows.rows, shown: digest.rows.shown, compaction: marks)
    }
    knownLog.withLock { $0 = digest.log }
  }

  private static func pairs(of bucket: EtcdBucket, in report: TargetReport) -> [[UInt8]: [UInt8]] {
    let pairs = report.parts?.backend?.pairs(bucket) ?? []
    let valid = pairs.filter { bucket.accepts($0.key.rawSpan, $0.value.rawSpan) }
    return Dictionary(valid.map { ($0.key, $0.value) }) { $1 }
  }

  /// Whether its files are on another host, so that to read all of them is slow or impossible.
  package var isFar: Bool { report?.origin != nil }

  /// The report on its WAL, if a check on this host has made that.
  package var checkedLog: WALReport? { isFar ? nil : report?.parts?.wal }

  /// Opens a path that was not verified.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package convenience init(
    _ layout: DataDirLayout,
    on fileSystem: any FileSystem,
    runner: any WorkRunner = SerialRunner(),
    progress: any ProgressSink
  ) throws {
    try self.init(layout, nil, KnownDamage(), fileSystem, runner, progress, isOlder: false)
  }

  private init(
    _ layout: DataDirLayout,
    _ report: TargetReport?,
    _ damage: KnownDamage,
    _ fileSystem: any FileSystem,
    _ runner: any WorkRunner,
    _ progress: any ProgressSink,
    isOlder: Bool
  ) throws {
    (path, self.layout, self.report) = (report?.path ?? layout.path, layout, report)
    (self.fileSystem, self.runner, self.progress) = (fileSystem, runner, progress)
    guard let part = layout.database, try fileSystem.exists(part.path),
      try fileSystem.status(part.path).kind == .file
    else {
      (pages, meta, self.damage) = (nil, [:], damage)
      return
    }
    var file = try DatabaseFile(try fileSystem.open(part.path), name: part.name)
    var browser = try file.activeMeta.map { _ in try BoltBrowser(file: file.file, path: part.path) }
    var damage = damage
    if let last = damage.uncheckedCompactRevision,
      try RowPages(
        file: file,
        browser: browser,
        damage: damage,
        runner: runner,
        progress: progress
      )
      .hasOldLeaf(upTo: last)
    {
      damage.noteOldLeaf()
    }
    self.damage = damage
    if damage.isDamaged,
      let tree = try RootSearch(path: part.path, damage, fileSystem: fileSystem).trees().first
    {
      (file, browser) = (tree.file, tree.browser)
    }
    if isOlder, let active = file.activeMeta { try browser?.follow(meta: 1 - active) }
    let pages = RowPages(
      file: file,
      browser: browser,
      damage: damage,
      runner: runner,
      progress: progress
    )
    (self.pages, meta) = (pages, try pages.pairs(of: .meta).pairs)
  }

  /// Returns the database as it was before its last commit; nil if no meta page leads there.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func olderState() throws -> SourceReader? {
    // The pages may have been opened with a meta page that the file does not have.
    guard pages != nil, let part = layout.database else { return nil }
    let file = try DatabaseFile(try fileSystem.open(part.path), name: part.name)
    guard file.metas.allSatisfy({ $0?.isValid == true }) else { return nil }
    return try SourceReader(layout, nil, KnownDamage(), fileSystem, runner, progress, isOlder: true)
  }

  private var readings: KnownReadings {
    report?.readings.value { KnownReadings() } ?? KnownReadings()
  }

  private var leftOut: KnownReadings.LeftOut { KnownReadings.LeftOut(report?.parts?.wal) }

  /// Returns the rows.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func rows() throws -> HashedRows { try rows(progress) }

  private func rows(_ progress: any ProgressSink) throws -> HashedRows {
    var pages = pages
    pages?.progress = progress
    if let rows = knownRows.withLock({ $0 }) { return rows }
    let marks = (compactRevision, finishedCompactRevision)
    let found = try readings.rows(with: damage, leftOut) {
      pages?.known = readings.takeLeaves()
      return try runner.together {
        try HashedRows(pages, compaction: marks, count: report?.parts?.backend?.rowCount ?? 0) {
          try log().writes
        }
      } and: { [self, hasPages = pages != nil] in
        // The rows of a damaged database are always compared with the entries.
        if hasPages, damage.isDamaged || damage.hasWrongRows { _ = try log(SilentProgress()) }
      }
    }
    knownRows.withLock { $0 = found }
    return found
  }

  /// Returns the rows on some free pages.
  package func rows(on numbers: [UInt64]) throws -> [HashedRow] {
    try pages?.rows(in: numbers.map { $0..<$0 + 1 }) ?? []
  }

  /// Returns the entries.
  ///
  /// - Throws: `FileError` if the log cannot be read.
  package func log() throws(FileError) -> HashedLog { try log(progress) }

  /// Reads the entries on another core, while some work runs that does not need them yet.
  ///
  /// - Throws: The error of the work; `FileError` if the log cannot be read.
  package func readingLog<Value>(during work: () throws -> Value) throws -> Value {
    try runner.together(work) { [self] in _ = try log(SilentProgress()) }
  }

  /// Prefetches the rows and the WAL entries on other threads while `work` runs.
  package func readingRowsAndLog<Value>(during work: () throws -> Value) throws -> Value {
    try runner.together(work) { [self] in _ = try readingLog { try rows(SilentProgress()) } }
  }

  private func log(_ progress: any ProgressSink) throws(FileError) -> HashedLog {
    try knownLog.withLock { known throws(FileError) in
      if let known { return known }
      let found = try readings.log(without: leftOut) { () throws(FileError) in
        try HashedLog(try walk(), checked: report?.parts?.wal, progress: progress)
      }
      known = found
      return found
    }
  }

  /// Returns which rows the entries have made.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func overlap() throws -> LogOverlap {
    if let known = knownOverlap.withLock({ $0 }) { return known }
    let found = try ForeignRowSearch(self).overlap
    knownOverlap.withLock { $0 = found }
    return found
  }

  /// Reads the database again, and calls a body with each row, its fields and its encoded value.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func forEachRow(_ body: (HashedRow, KeyValueView, RawSpan) -> Void) throws {
    try pages?.forEachRow { row, _, view, value in if let row { body(row, view, value) } }
  }

  /// Calls a body with each row, without keeping them unless they are known already.
  func forEachHashedRow(_ body: (HashedRow) -> Void) throws {
    guard isFar else { return try forEachRow { row, _, _ in body(row) } }
    for row in try rows().rows { body(row) }
  }

  /// Returns the key and the value of a row; nil if only a digest is at hand.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func pair(of row: HashedRow) throws -> KeyValue? {
    try values(beside: row)[row.revision].flatMap { KeyValue(ifValid: $0) }
  }

  /// Returns the key of a row; from a digest, the first digits of its SHA-256 after a `#`.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func name(of row: HashedRow) throws -> [UInt8] {
    try pair(of: row)?.key ?? Self.name(ofHash: row.content.key)
  }

  /// Returns what stands for a key of which only the hash is known.
  package static func name(ofHash hash: UInt64) -> [UInt8] {
    Array(("#" + hexadecimal(hash, digits: 16)).utf8)
  }

  /// Returns the encoded values of all rows in the leaf of one row.
  func values(beside row: HashedRow) throws -> [Revision: [UInt8]] {
    try pages?.values(onPage: row.page) ?? [:]
  }

  /// Reads the log again, and calls a body with each key that a write names.
  ///
  /// - Throws: `FileError` if the log cannot be read.
  package func forEachWrittenKey(
    from index: UInt64 = 0,
    until isDone: () -> Bool = { false },
    _ body: (RawSpan) -> Void
  )
    throws(FileError)
  {
    try walk(from: index)?.forEachWrittenKey(progress: progress, until: isDone, body)
  }

  /// Reads the log again, and calls a body with each write and the data of its entry.
  ///
  /// Segments before the one with an index are left out.
  func forEachWrite(
    from index: UInt64,
    until isDone: () -> Bool,
    _ body: (LoggedWrite, RawSpan) -> Void
  ) throws(FileError) {
    try walk(from: index)?.forEachEntry(progress: progress, until: isDone) { _, data in
      LoggedWrite.visit(data) { body($0, data) }
    }
  }

  /// The same with each entry that can be read, also one that was overwritten later.
  package func forEachEntry(from index: UInt64, _ body: (EntryView, RawSpan) -> Void)
    throws(FileError)
  {
    try walk(from: index)?.forEachEntry(progress: progress, body)
  }

  func walk(from index: UInt64 = 0) throws(FileError) -> WALWalk? {
    guard let path = layout.wal?.path, layout.kind != .segment, try fileSystem.exists(path) else {
      return nil
    }
    let log = try WALDirectory(fileSystem: fileSystem, path: path)
    return WALWalk(fileSystem, index == 0 ? log : log.beginning(at: index))
  }

  /// Returns the pairs of a bucket besides `key` that a server can read, and whether these are all.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func pairs(of bucket: EtcdBucket) throws -> (pairs: [[UInt8]: [UInt8]], isWhole: Bool) {
    if pages == nil, isFar, let report { return (Self.pairs(of: bucket, in: report), false) }
    return try pages?.pairs(of: bucket) ?? ([:], false)
  }

  /// Returns all leases in the file; if it is damaged, this includes revoked ones on free pages.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func knownLeases() throws -> [[UInt8]: [UInt8]] {
    let hidden = isDamaged ? try pages?.leasesOnAnyPage() ?? [:] : [:]
    return try hidden.merging(pairs(of: .lease).pairs) { $1 }
  }
}
