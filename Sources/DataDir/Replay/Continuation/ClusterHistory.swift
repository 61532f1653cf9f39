internal import ByteCoding
internal import DataDirAdvice
package import DataDirCheck
package import DataDirReading
package import Environment
internal import EtcdMessages
internal import Findings
package import Histories
internal import SchemaFormat

/// What is at hand of the history of a cluster: a member or a backup, and further ones.
///
/// Any of the databases can be the state with which any of the logs is applied. So a backup and a
/// log give every state between the backup and the end of the log, also behind a compaction.
package final class ClusterHistory {
  /// The sources that are used; the one that was named first is the first.
  package let sources: [SourceReader]
  /// The file layouts of these sources.
  package var layouts: [DataDirLayout] { sources.map(\.layout) }
  /// Further paths that are not used, or not proven to be of this history, each with the reason.
  package let remarks: [(path: String, reason: String)]
  /// File system of all paths.
  package let files: any FileSystem
  /// Receives the number of bytes read.
  package let progress: any ProgressSink

  /// Paths of the databases in which `verify` has found errors.
  package let damagedPaths: Set<String>
  /// Paths of the databases to skip, both for reading keys and as the base of a replay.
  package private(set) var excludedPaths: Set<String> = []
  /// Paths of the databases that may be of another history.
  let unprovenPaths: Set<String>

  private let related: RelatedSources
  private var directories: [String: LoggedDirectory] = [:]
  private var revisions: [String: Int64?] = [:]

  /// Verifies all paths, and finds out whether the further ones fit the first.
  ///
  /// - Parameters:
  ///   - path: A data directory, a database or a backup.
  ///   - walDirectory: Directory of its log, if that lies elsewhere.
  ///   - others: Further members and backups.
  ///   - files: File system of all paths.
  ///   - runner: Runs the verification.
  ///   - progress: Receives the number of bytes read.
  ///   - confirm: Runs the check of a path. For a running member it may run it again on a later
  ///     moment: up to 3.5.5, a commit may have a wrong consistent index that the next one corrects.
  /// - Throws: `FileError`, `NotEtcd` or ``ReplayError``.
  package convenience init(
    _ path: String,
    walDirectory: String? = nil,
    others: [String] = [],
    in files: any FileSystem,
    runner: some WorkRunner = SerialRunner(),
    progress: any ProgressSink = SilentProgress(),
    confirming confirm: (DataDirLayout, () throws -> TargetReport) throws -> TargetReport = {
      try $1()
    }
  ) throws {
    let own = try DataDirLayout(path, walDirectory: walDirectory, on: files)
    let audit = ReplayAudit(files, runner: runner, showsContents: false, progress: progress)
    let all = try ([own] + others.map { try DataDirLayout($0, on: files) }).map { layout in
      let report = try confirm(layout) {
        try audit.verify(layout.path, walDirectory: layout.outerLogPath, keepingFacts: .always)
          .report
      }
      return try SourceReader(report, on: files, runner: runner, progress: progress)
        ?? SourceReader(layout, on: files, runner: runner, progress: progress)
    }
    let further = try all.dropFirst().flatMap { try audit.parts(of: $0, beside: all[0]) }
    self.init(try RelatedSources(all[0], further), in: files, progress: progress)
  }

  /// Uses the first source, and those that have its log or may have it.
  package init(_ related: RelatedSources, in files: any FileSystem, progress: any ProgressSink) {
    (self.related, self.files, self.progress) = (related, files, progress)
    let used = related.relatives.filter(\.mayShareLog)
    sources = [related.own] + used.map(\.source)
    damagedPaths = Set(sources.filter(\.hasDatabaseError).compactMap(\.layout.database?.path))
    unprovenPaths = Set(
      used.filter { !$0.relation.sharesLog }.compactMap(\.source.layout.database?.path)
    )
    remarks = related.relatives.filter { !$0.mayShareLog || $0.remark != nil }.map { relative in
      let reason = relative.remark ?? "its indexes may be those of another log, as before a restore"
      return (relative.source.path, (relative.mayShareLog ? "" : "not used: ") + reason)
    }
  }

  /// Returns the same history without some of its databases.
  package func excluding(_ paths: Set<String>) -> ClusterHistory {
    let rest = ClusterHistory(related, in: files, progress: progress)
    (rest.directories, rest.revisions) = (directories, revisions)
    rest.excludedPaths = excludedPaths.union(paths)
    return rest
  }

  /// A warning for each source that differs from the first in a row, if neither has errors.
  package var differences: [String] {
    let isSound = { (source: SourceReader) in
      source.layout.database.map { !self.damagedPaths.contains($0.path) } == true
    }
    return related.relatives.compactMap { relative in
      guard let revision = relative.relation.differingRevision, relative.relation.kind == .same,
        isSound(related.own), isSound(relative.source)
      else { return nil }
      return "\(shown(related.own.path)) and \(shown(relative.source.path)) differ in a row at "
        + "revision \(revision); `assay repair` with both may give better keys"
    }
  }

  /// Returns a path with its log, which is read only once.
  func directory(_ layout: DataDirLayout) throws -> LoggedDirectory {
    if let known = directories[layout.path] { return known }
    let source = sources.first { $0.layout.path == layout.path }
    var read = try LoggedDirectory(
      layout,
      checked: source?.checkedLog,
      in: files,
      progress: progress
    )
    if source?.report?.parts?.hasRareOutcomes == true, source?.hasDatabaseError == false {
      try read.followDatabase()
    }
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
    guard database.damage.isEmpty, !excludedPaths.contains(path) else { return nil }
    if let known = revisions[path] { return known }
    let report = sources.first { $0.layout.database?.path == path }?.report
    if let report, let backend = report.parts?.backend, backend.isWhole,
      !report.findings.contains(where: \.concernsDatabase)
    {
      return backend.revision
    }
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
      $0.consistentIndex >= log.continuing(after: $0.consistentIndex).survey.baseIndex
        && $0.damage.isEmpty
        && !excludedPaths.contains($0.browser.path)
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
    try [
      UnnamedLog(beside: layouts[0], on: files)?.missing(after: index),
      missingEntries(after: index),
      unreadWrites(after: index, revision: revision),
    ].compactMap { $0 }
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

  /// Names a damaged database that has rows after a revision, or applied an entry after an index.
  private func unreadWrites(after index: UInt64, revision: Int64) throws -> String? {
    for source in sources where source.layout.kind == .dataDir {
      guard let path = source.layout.database?.path, source.isDamaged || damagedPaths.contains(path)
      else { continue }
      let (last, applied) = (try source.lastRowRevision(), source.consistentIndex ?? 0)
      let help = "; `assay repair` may keep them"
      if last > revision {
        return "\(shown(path)) is damaged, and has rows up to revision \(last)" + help
      }
      // The root page with this index may be on a free page, which a normal read does not reach.
      if try applied > index && directory(source.layout).ownDatabase()?.consistentIndex != applied
        && !source.isRootSuspect()
      {
        return "\(shown(path)) is damaged, and has applied entries up to \(applied)" + help
      }
    }
    return nil
  }
}

extension SourceReader {
  /// Whether `verify` has found an error in the database, or in the checksum of a backup.
  fileprivate var hasDatabaseError: Bool {
    let causes = report?.groups.flatMap(\.causes).filter { $0.severity == .error } ?? []
    let isWrong = causes.contains {
      $0.concernsDatabase || $0.isOne(of: [.backupDigest, .backupSize])
    }
    return (isWrong || isDamaged) && !damage.onlyShowsLaterWrites
  }
}
