internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
package import DataDirReading
package import Environment
internal import EtcdMessages
package import Histories
internal import SchemaFormat

/// What is at hand of the history of a cluster: a member or a backup, and further ones.
///
/// Any of the databases can be the state with which any of the logs is applied. So a backup and a
/// log give every state between the backup and the end of the log, also behind a compaction.
package final class ClusterHistory {
  /// The paths that are used; the one that was named first is the first.
  package let layouts: [DataDirLayout]
  /// Further paths that are not used, or not proven to be of this history, each with the reason.
  package let remarks: [(path: String, reason: String)]
  /// Paths of databases in which a check has found errors; no replay begins with them.
  package var distrustedPaths: Set<String> = []
  /// File system of all paths.
  package let files: any FileSystem
  /// Receives the number of bytes read.
  package let progress: any ProgressSink

  /// Paths of the databases that may be of another history.
  let unprovenPaths: Set<String>

  /// The sources in which a check has found a damaged database.
  private let damagedSources: [Witnesses]
  private var directories: [String: LoggedDirectory] = [:]
  private var revisions: [String: Int64?] = [:]

  /// Finds the parts of all paths; with further paths, it reads them to see whether they fit.
  ///
  /// - Parameters:
  ///   - path: A data directory, a database or a backup.
  ///   - walDirectory: Directory of its log, if that lies elsewhere.
  ///   - others: Further members and backups.
  ///   - files: File system of all paths.
  ///   - progress: Receives the number of bytes read.
  /// - Throws: `FileError`, `NotEtcd` or ``ReplayError``.
  package convenience init(
    _ path: String,
    walDirectory: String? = nil,
    others: [String] = [],
    in files: any FileSystem,
    progress: any ProgressSink = SilentProgress()
  ) throws {
    let own = try DataDirLayout(path, walDirectory: walDirectory, on: files)
    let all = try ([own] + others.map { try DataDirLayout($0, on: files) }).map { layout in
      try Witnesses(layout, on: files, progress: progress)
    }
    self.init(try Lineage(all[0], Array(all.dropFirst())), in: files, progress: progress)
  }

  /// Uses the first source, and those that have its log or may have it.
  package init(_ lineage: Lineage, in files: any FileSystem, progress: any ProgressSink) {
    (self.files, self.progress) = (files, progress)
    let used = lineage.relatives.filter { $0.use == .everything || $0.use == .unproven }
    layouts = [lineage.own.layout] + used.map(\.source.layout)
    damagedSources = ([lineage.own] + used.map(\.source)).filter(\.isDamaged)
    unprovenPaths = Set(used.filter(\.isUnproven).compactMap(\.source.layout.database?.path))
    remarks = lineage.relatives.filter { $0.use != .everything }.map { relative in
      let reason = relative.remark ?? "it is from before the restore that began this WAL"
      return (relative.source.path, (relative.use == .unproven ? "" : "not used: ") + reason)
    }
  }

  /// Returns a path with its log, which is read only once.
  func directory(_ layout: DataDirLayout) throws -> LoggedDirectory {
    if let known = directories[layout.path] { return known }
    let read = try LoggedDirectory(layout, in: files, progress: progress)
    directories[layout.path] = read
    return read
  }

  /// The paths that have a log, the most up-to-date first.
  func logs() throws -> [LoggedDirectory] {
    try layouts.map(directory).filter { $0.log != nil }.ordered {
      ($0.survey.lastTerm, $0.survey.lastIndex) > ($1.survey.lastTerm, $1.survey.lastIndex)
    }
  }

  /// Returns the last WAL index that a replay from `index` can reach; 0 without a WAL.
  ///
  /// - Throws: `FileError` if a log cannot be read.
  package func lastIndex(after index: UInt64) throws -> UInt64 {
    try logs().first?.continuing(after: index).survey.lastIndex ?? 0
  }

  /// Returns whether the most up-to-date log ends in a torn write.
  ///
  /// - Throws: `FileError` if a log cannot be read.
  package func endsInTornWrite() throws -> Bool { try logs().first?.survey.isTorn ?? false }

  /// Orders some paths by the last entry that their databases have applied, the highest first.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func newestFirst(
    _ some: [DataDirLayout]
  ) throws -> [(layout: DataDirLayout, index: UInt64)] {
    try some.map { ($0, try directory($0).ownDatabase()?.consistentIndex ?? 0) }
      .ordered { $0.1 > $1.1 }
  }

  /// Returns the revision with which a server would start; nil if the database is damaged.
  func revision(of database: StoredDatabase) throws -> Int64? {
    let path = database.browser.path
    guard database.damage.isEmpty, !distrustedPaths.contains(path) else { return nil }
    if let known = revisions[path] { return known }
    var found: Int64?
    do {
      var stream = try RowStream(database.browser)
      try stream.forEach(progress: progress) { _, _ in true }
      found = stream.damage.isEmpty ? stream.currentRevision : nil
    } catch is BoltBrowserError {
      found = nil
    }
    revisions[path] = found
    return found
  }

  /// Returns the databases from which a log goes on, the latest first.
  func bases(of log: LoggedDirectory) throws -> [StoredDatabase] {
    var found = try log.databases()
    for layout in layouts where layout.path != log.path {
      found += try directory(layout).databases().filter { $0.consistentIndex <= log.lastKnownIndex }
    }
    return found.filter {
      $0.consistentIndex >= log.survey.baseIndex && $0.damage.isEmpty
        && !distrustedPaths.contains($0.browser.path)
    }.ordered { $0.consistentIndex > $1.consistentIndex }
  }

  /// Tells which parts of the history there are.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func reach() throws -> HistoryReach {
    var reach = HistoryReach()
    reach.firstIndex = try logs().map { $0.survey.baseIndex &+ 1 }.min()
    for layout in layouts where layout.database != nil {
      let database = try directory(layout).ownDatabase()
      reach.databases.append(
        HistoryReach.Database(
          path: layout.database?.path ?? layout.path,
          index: database?.consistentIndex ?? 0,
          compactRevision: database?.scheduledCompactRevision ?? 0,
          revision: try database.flatMap(revision)
        )
      )
    }
    return reach
  }

  /// Returns each reason why the end of the history may lack writes, as a clause.
  ///
  /// - Parameters:
  ///   - index: The last entry that a state has.
  ///   - revision: Its revision.
  /// - Returns: The reasons; none if no file shows a later write.
  /// - Throws: `FileError` if a file cannot be read.
  package func missing(after index: UInt64, revision: Int64) throws -> [String] {
    try [missingEntries(after: index), unreadRows(after: revision)].compactMap { $0 }
      + layouts.compactMap { try directory($0).laterDatabase(than: index) }
  }

  private func missingEntries(after index: UInt64) throws -> String? {
    guard let log = try logs().first?.continuing(after: index) else {
      return layouts[0].kind == .dataDir ? LoggedDirectory.noLog : nil
    }
    // A database received from the leader has every write that this member has acknowledged.
    if try log.unusedDatabase()?.consistentIndex == index,
      log.missing(after: log.survey.lastIndex) == nil
    {
      return nil
    }
    let applied = try layouts.compactMap { try directory($0).ownDatabase()?.consistentIndex }
    return log.missing(after: max(index, applied.max() ?? 0))
      ?? (index < log.survey.lastIndex
        ? "entries \(index + 1) to \(log.survey.lastIndex) of the WAL cannot be applied" : nil)
  }

  /// Names a database that is too damaged to be read, and has rows after a revision; nil for none.
  private func unreadRows(after revision: Int64) throws -> String? {
    for layout in layouts where layout.kind == .dataDir {
      guard let path = layout.database?.path, let source = try damagedSource(layout),
        case let last = try source.lastRowRevision(), last > revision
      else { continue }
      return
        "\(shown(path)) is damaged, and has rows up to revision \(last); `assay repair` may keep them"
    }
    return nil
  }

  /// Returns the source for a directory if its database is damaged; verifies it if necessary.
  private func damagedSource(_ layout: DataDirLayout) throws -> Witnesses? {
    if let known = damagedSources.first(where: { $0.layout == layout }) { return known }
    let own = try directory(layout).ownDatabase()
    guard let path = layout.database?.path, try files.exists(path),
      own?.damage.isEmpty != true || own?.consistentIndex == 0
    else { return nil }
    let report = try Verifier(files, runner: SerialRunner(), progress: progress)
      .verify(layout.path, walDirectory: layout.outerLogPath)
    return try Witnesses(report, on: files, progress: progress).flatMap { $0.isDamaged ? $0 : nil }
  }
}
