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
/// Database and log are each read once, when they are first asked for.
package final class Witnesses: Sendable {
  /// The path, as it was given.
  package let path: String
  /// Its parts.
  package let layout: DataDirLayout
  /// The report on it; nil if it was not verified.
  package let report: TargetReport?
  /// What `verify` has found wrong with the database.
  package let damage: KnownDamage
  private let fileSystem: any FileSystem
  /// Reads and works on them, possibly in parallel.
  package let runner: any WorkRunner
  private let progress: any ProgressSink
  private let pages: WitnessPages?
  private let knownRows = Mutex<RowWitnesses?>(nil)
  private let knownLog = Mutex<LogWitnesses?>(nil)
  private let meta: [[UInt8]: [UInt8]]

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
    try self.init(layout, report, KnownDamage(report), fileSystem, runner, progress, isOlder: false)
  }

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
      try WitnessPages(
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
    let pages = WitnessPages(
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
  package func olderState() throws -> Witnesses? {
    // The pages may have been opened with a meta page that the file does not have.
    guard pages != nil, let part = layout.database else { return nil }
    let file = try DatabaseFile(try fileSystem.open(part.path), name: part.name)
    guard file.metas.allSatisfy({ $0?.isValid == true }) else { return nil }
    return try Witnesses(layout, nil, KnownDamage(), fileSystem, runner, progress, isOlder: true)
  }

  /// Returns the rows.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func rows() throws -> RowWitnesses {
    if let rows = knownRows.withLock({ $0 }) { return rows }
    let marks = (compactRevision, finishedCompactRevision)
    let found = try runner.together { [self] in
      try RowWitnesses(pages, compaction: marks, count: report?.parts?.backend?.rowCount ?? 0) {
        Set(try log().writes.lazy.map(\.content))
      }
    } and: { [self] in
      // The rows of a damaged database are always compared with the entries.
      if pages != nil, damage.isDamaged || damage.hasWrongRows { _ = try log(SilentProgress()) }
    }
    knownRows.withLock { $0 = found }
    return found
  }

  /// Returns the rows on some free pages.
  func rows(on numbers: [UInt64]) throws -> [WitnessRow] {
    try pages?.rows(in: numbers.map { $0..<$0 + 1 }) ?? []
  }

  /// Returns the entries.
  ///
  /// - Throws: `FileError` if the log cannot be read.
  package func log() throws(FileError) -> LogWitnesses { try log(progress) }

  private func log(_ progress: any ProgressSink) throws(FileError) -> LogWitnesses {
    try knownLog.withLock { known throws(FileError) in
      if let known { return known }
      let found = try LogWitnesses(try walk(), progress: progress)
      known = found
      return found
    }
  }

  /// Reads the database again, and calls a body with each row, its fields and its encoded value.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func forEachRow(_ body: (WitnessRow, KeyValueView, RawSpan) -> Void) throws {
    try pages?.forEachRow { row, _, view, value in if let row { body(row, view, value) } }
  }

  /// Returns the encoded values of all rows in the leaf of one row.
  func values(beside row: WitnessRow) throws -> [Revision: [UInt8]] {
    try pages?.values(onPage: row.page) ?? [:]
  }

  /// Reads the log again, and calls a body with each key that a write names.
  ///
  /// - Throws: `FileError` if the log cannot be read.
  package func forEachWrittenKey(_ body: (RawSpan) -> Void) throws(FileError) {
    try forEachWrite { write, data in
      switch write {
      case .put(let key, _, _), .update(let key), .deletion(let key): body(data.extracting(key))
      case .deletions: break
      }
    }
  }

  /// Reads the log again, and calls a body with each write and the data of its entry.
  func forEachWrite(_ body: (LoggedWrite, RawSpan) -> Void) throws(FileError) {
    _ = try walk()?.forEach(progress: progress) { _, step, window in
      guard case .record(let record) = step, record.kind == .entry else { return true }
      let bytes = window.extracting(record.data ?? 0..<0)
      do throws(ProtoError) {
        let data = bytes.extracting(try EntryView(decoding: bytes).data ?? 0..<0)
        LoggedWrite.visit(data) { body($0, data) }
      } catch {
        return true
      }
      return true
    }
  }

  private func walk() throws(FileError) -> WALWalk? {
    guard let path = layout.wal?.path, layout.kind != .segment, try fileSystem.exists(path) else {
      return nil
    }
    return WALWalk(fileSystem, try WALDirectory(fileSystem: fileSystem, path: path))
  }

  /// Returns the pairs of a bucket besides `key` that a server can read, and whether these are all.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func pairs(of bucket: EtcdBucket) throws -> (pairs: [[UInt8]: [UInt8]], isWhole: Bool) {
    try pages?.pairs(of: bucket) ?? ([:], false)
  }
}

extension Witnesses {
  /// Whether `verify` has found an error in its pages or rows.
  package var isDamaged: Bool { damage.isDamaged }

  /// Returns whether its tree is whole and has no error, also if it was not verified.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func isSound() throws -> Bool {
    guard try !isDamaged && rows().shown == [RowWitnesses.start...RowWitnesses.end] else {
      return false
    }
    guard damage.isUnknown else { return true }
    var last = max(compactRevision, 1)
    return try rows().rows.allSatisfy { row in
      defer { last = max(last, row.sum.main) }
      return row.sum.main - 1 <= last
    }
  }

  /// Whether its bytes are proven by the SHA-256 of a backup.
  package var isSealed: Bool { layout.kind == .backup && report?.verdict != .errors }

  /// Index of the last entry that the database has applied; nil if it does not say so.
  package var consistentIndex: UInt64? { integer(.consistentIndex).flatMap { $0 > 0 ? $0 : nil } }

  /// Whether no page of a damaged database is a root, so that only its rows can be read.
  private var isRootless: Bool { damage.isRootLost && meta.isEmpty }

  /// Returns whether lost writes may have exposed a root page from before a restore.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func isRootSuspect() throws -> Bool {
    let start = report?.parts?.wal?.restorePoint
    guard damage.isMixed, let index = consistentIndex, index != start,
      !RootMarks(index: index, compactRevision: compactRevision).isAfterRestore
    else { return false }
    let puts = try log().writes.lazy.filter { $0.kind == .put }
    let indexes = Dictionary(puts.map { ($0.content, $0.index) }) { $1 }
    let made = try rows().rows.compactMap { row in
      indexes[row.content].map { (row: row, index: $0) }
    }
    // Only a restore leaves more revisions than entries.
    guard start != nil || made.contains(where: { $0.row.sum.main - 1 > $0.index }) else {
      return false
    }
    // The tree of a root ends with a row of an entry that it has applied.
    return made.last { $0.row.isReached }?.index ?? .max > index
  }

  /// Term of that entry; nil up to 3.4.
  var term: UInt64? { integer(.term) }

  /// The revision of the last compaction that was begun; 0 for none.
  package var compactRevision: Int64 {
    max(Int64(clamping: integer(.scheduledCompactRev) ?? 0), finishedCompactRevision)
  }

  /// The revision of the last compaction that was finished; 0 for none.
  package var finishedCompactRevision: Int64 { Int64(clamping: integer(.finishedCompactRev) ?? 0) }

  /// Returns the current revision of the database; 1 without one.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func revision() throws -> Int64 {
    let last = try rows().rows.last { [isRootless] in $0.isIntact && ($0.isReached || isRootless) }
    return max(last?.sum.main ?? 1, compactRevision)
  }

  /// Returns whether the database has an alarm or auth, so that any write may have been refused.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  package func mayRefuse() throws -> Bool {
    try !pairs(of: .alarm).pairs.isEmpty
      || pairs(of: .auth).pairs[Array(AuthKey.authEnabled.rawValue.utf8)] == [1]
  }

  /// Returns the ids of the members that database and log name, as text.
  func memberIDs() throws -> Set<[UInt8]> {
    let owner = try log().metadata.map { hexadecimal($0.nodeID) }
    let logged = (report?.parts?.members ?? []).map(\.idText) + [owner].compactMap { $0 }
    return Set(try pairs(of: .members).pairs.keys).union(logged.map { Array($0.utf8) })
  }

  private func integer(_ key: MetaKey) -> UInt64? {
    meta[Array(key.rawValue.utf8)].map { $0.rawSpan.bigEndian(at: 0) }
  }
}
