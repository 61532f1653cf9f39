internal import ByteCoding
internal import DataDirCheck
package import DataDirReading
package import Environment
internal import EtcdMessages
internal import SchemaFormat

/// What is at hand of the history of a cluster: a member or a backup, and further ones.
///
/// Any of the databases can be the state with which any of the logs is applied. So a backup and a
/// log give every state between the backup and the end of the log, also behind a compaction.
package final class ClusterHistory {
  /// The paths that are used; the one that was named first is the first.
  package private(set) var layouts: [DataDirLayout]
  /// Paths that are not of this cluster, or of another history.
  package private(set) var unusedPaths: [String] = []
  /// Paths of databases in which a check has found errors; no replay begins with them.
  package var distrustedPaths: Set<String> = []
  /// File system of all paths.
  package let files: any FileSystem
  /// Receives the number of bytes read.
  package let progress: any ProgressSink

  private var directories: [String: LoggedDirectory] = [:]
  private var revisions: [String: Int64?] = [:]

  /// Finds the parts of all paths; with further paths, it reads the logs to see whether they fit.
  ///
  /// - Parameters:
  ///   - path: A data directory, a database or a backup.
  ///   - walDirectory: Directory of its log, if that lies elsewhere.
  ///   - others: Further members and backups.
  ///   - files: File system of all paths.
  ///   - progress: Receives the number of bytes read.
  /// - Throws: `FileError`, `NotEtcd` or ``ReplayError``.
  package init(
    _ path: String,
    walDirectory: String? = nil,
    others: [String] = [],
    in files: any FileSystem,
    progress: any ProgressSink = SilentProgress()
  ) throws {
    (self.files, self.progress) = (files, progress)
    layouts = [try DataDirLayout(path, walDirectory: walDirectory, on: files)]
    for other in others {
      let layout = try DataDirLayout(other, on: files)
      if try belongs(layout) { layouts.append(layout) } else { unusedPaths.append(other) }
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

  /// Returns the index of the last entry in any log; 0 without a log.
  ///
  /// - Throws: `FileError` if a log cannot be read.
  package func lastIndex() throws -> UInt64 { try logs().first?.survey.lastIndex ?? 0 }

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
      found += try directory(layout).databases().filter {
        try $0.consistentIndex <= log.survey.lastIndex && fits($0, log)
      }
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

  /// Returns which writes the end of the history may lack; nil if the logs are whole.
  ///
  /// - Parameter index: The last entry that a state has.
  /// - Returns: The reason as a clause.
  /// - Throws: `FileError` if a file cannot be read.
  package func missing(after index: UInt64) throws -> String? {
    guard let log = try logs().first else {
      return layouts[0].kind == .dataDir ? LoggedDirectory.noLog : nil
    }
    let applied = try layouts.compactMap { try directory($0).ownDatabase()?.consistentIndex }
    return log.missing(after: max(index, applied.max() ?? 0))
      ?? (index < log.survey.lastIndex
        ? "entries \(index + 1) to \(log.survey.lastIndex) of the log cannot be applied" : nil)
  }

  // MARK: - Belonging together

  private func belongs(_ layout: DataDirLayout) throws -> Bool {
    let (own, other) = (try directory(layouts[0]), try directory(layout))
    if let one = own.survey.metadata?.clusterID, let two = other.survey.metadata?.clusterID,
      one != two
    {
      return false
    }
    let ids = try [own, other].map { directory in
      let rows = try directory.ownDatabase()?.buckets[.members] ?? []
      let owner = directory.survey.metadata.map { Array(hexadecimal($0.nodeID).utf8) }
      return Set(rows.map(\.key) + [owner].compactMap { $0 })
    }
    guard ids[0].isEmpty || ids[1].isEmpty || !ids[0].isDisjoint(with: ids[1]) else { return false }
    return try other.ownDatabase().map { try fits($0, own) } ?? true
  }

  private func fits(_ database: StoredDatabase, _ directory: LoggedDirectory) throws -> Bool {
    try directory.log?.continues(database, at: try revision(of: database), directory.survey) ?? true
  }
}

extension EntryLog {
  /// Returns whether a database from elsewhere fits this log where the two overlap.
  ///
  /// Ids follow from names and URLs, so a cluster that was founded again or restored has the same.
  ///
  /// - Parameters:
  ///   - database: The database.
  ///   - revision: Its current revision; nil if it is damaged, and only its term is compared.
  ///   - survey: Which entries of this log count.
  /// - Returns: Whether both may be of one history.
  /// - Throws: `FileError` or `BoltBrowserError`.
  package func continues(
    _ database: StoredDatabase,
    at revision: Int64?,
    _ survey: LogSurvey
  ) throws -> Bool {
    let index = database.consistentIndex
    guard index > survey.baseIndex else { return true }
    guard let run = survey.runs.first(where: { $0.baseIndex < index && index <= $0.lastIndex })
    else {
      guard index > survey.lastIndex else { return true }
      return try !survey.isRestored
        && (revision == nil || !ties(database, from: 0, survey, revision: nil).isUnrelated)
    }
    if let term = database.term, term != run.entries.prefix(through: index).termRuns.last?.term {
      return false
    }
    guard let revision else { return true }
    let found = try ties(database, from: max(revision - 64, 0), run, revision: revision)
    // The rows of another history are those of later entries, or of none.
    guard found.writeIndexes.isEmpty || found.ties.count > 1 || found.contradicted.isEmpty,
      try !found.isUnrelated || !ties(database, from: 0, run, revision: nil).isUnrelated
    else { return false }
    return found.contradicted.count <= 1
      && (!survey.isRestored || found.ties.count > 1
        || found.writeIndexes.isEmpty && database.term ?? 2 > 1)
  }

  /// Ties the rows of a database from a revision on to the entries that it has applied.
  private func ties(
    _ database: StoredDatabase,
    from first: Int64,
    _ survey: LogSurvey,
    revision: Int64?
  ) throws -> LogTies {
    var rows = LogTies.Rows()
    var stream = try RowStream(database.browser)
    try stream.forEach(from: first, progress: SilentProgress()) { row, value in
      rows.append(row.at, row.view, in: value)
      return true
    }
    return try LogTies(rows, self, survey, through: database.consistentIndex, revision: revision)
  }
}
