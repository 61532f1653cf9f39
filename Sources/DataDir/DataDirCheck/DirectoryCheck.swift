internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
package import Environment
internal import Findings
internal import SnapFormat
internal import WALFormat

/// Checks all parts of a data directory, and whether they fit together.
///
/// The database is checked first, because its consistent index says how far the log has been
/// applied; then come the log, the snapshots, and the comparison of all three. Nothing is written,
/// and none of the code that writes these formats is used.
package struct DirectoryCheck<Runner: WorkRunner> {
  let fileSystem: any FileSystem
  let runner: Runner
  let progress: any ProgressSink
  /// Caches hashes of rows and entries for a later comparison or repair.
  package var keeper: (any FactKeeper)?

  /// Prepares a check.
  ///
  /// - Parameters:
  ///   - fileSystem: Where the directories are.
  ///   - runner: Runs the reading of pages and segments, on as many threads as it has.
  ///   - progress: Receives the number of bytes read.
  package init(
    _ fileSystem: any FileSystem,
    runner: Runner,
    progress: any ProgressSink = SilentProgress()
  ) {
    self.fileSystem = fileSystem
    self.runner = runner
    self.progress = progress
  }

  /// Checks the data at a path.
  ///
  /// - Parameters:
  ///   - path: A data directory, a part of one, a database or a backup.
  ///   - walDirectory: Directory of the log if the server runs with `--wal-dir`.
  ///   - follower: Gets the rows and entries while they are read; nil for none.
  /// - Returns: Facts, findings, and what could not be proven.
  /// - Throws: `FileError` if a file cannot be read, or ``NotEtcd``. Damage is in the report.
  /// - Complexity: O(*n*) in the bytes of all files
  package func run(
    _ path: String,
    walDirectory: String? = nil,
    follower: (any CheckFollower)? = nil
  ) throws -> TargetReport {
    let layout = try DataDirLayout(path, walDirectory: walDirectory, on: fileSystem)
    if let path = layout.lockedDatabase?.path, layout.kind == .dataDir, try fileSystem.exists(path),
      try fileSystem.status(path).kind == .directory
    {
      throw NotEtcd(
        message:
          "\(path): is a directory, as after `assay member set-aside`, so etcd does not start. "
          + "Once it has the flags of a member that joins: \(ShellCommand(["rmdir", path]).text)",
        isSetAside: true
      )
    }
    return try checkFiles(of: layout) { () throws in try read(layout, follower) }
  }

  /// Reads every part once.
  private func read(_ layout: DataDirLayout, _ follower: (any CheckFollower)?) throws
    -> TargetReport
  {
    if layout.kind == .segment || layout.kind == .snapshot { return try readLoneFile(layout) }
    var report = TargetReport(path: layout.path, kind: layout.kind)
    var absent = AbsentParts()
    var parts = DirectoryParts(layout: layout)
    var options = WalkOptions.all
    options.rowFacts = follower?.rowFacts(for: layout) ?? .none
    options.keeper = keeper.flatMap { $0.needsHealthyFiles || isLogShort(layout) ? $0 : nil }
    var roots: [RootMarks] = []
    var walk = try checkDatabase(layout, options, &report, &absent, &parts.database, &roots)
    report.add(try errorsOfReplacedDatabase(layout))
    let index = walk?.facts.consistentIndex
    parts.rowSums = walk?.rowSums ?? []
    let isFollowed =
      walk != nil && follower?.begin(parts, contents: walk?.rowContents.take()) == true
    let wal = try checkLog(
      layout,
      consistentIndex: index,
      follower: isFollowed ? follower : nil,
      keeper: walk?.isWhole == true ? options.keeper : keeper,
      &report,
      &absent
    )
    report.add([walk?.checkLaterCommits(roots, beside: wal)].compactMap { $0 })
    walk?.facts.author = wal.map { LoggedAuthor($0, consistentIndex: index) }
    // An empty log is not compared with the other parts; a finding already reports it.
    let log = wal.flatMap { $0.segments.isEmpty ? nil : $0 }
    let snap = try checkSnapshots(layout, wal: log, backend: walk?.facts, &report)
    if let snap, let log, let backend = walk?.facts {
      let received = ReceivedDatabaseCheck(fileSystem: fileSystem, layout: layout, backend: backend)
      report.add(try received.findings(snap, log))
    }
    walk?.facts.author?.read(snap?.loaded)
    report.join(walk, log, snap)
    parts.database = walk.map { .read($0.facts) } ?? parts.database
    parts.wal = wal
    parts.snap = snap
    if absent.log != nil { parts.isLogLinkBroken = try isListed(layout.wal?.path) }
    report.take(parts)
    report.add(absent, parts)
    return report
  }

  /// Whether the size of the last segment suggests that the WAL is truncated.
  private func isLogShort(_ layout: DataDirLayout) -> Bool {
    // The check of the WAL reports a folder that cannot be listed.
    guard let path = layout.wal?.path,
      case .success(let log) = Result(catching: {
        try WALDirectory(fileSystem: fileSystem, path: path)
      })
    else { return false }
    return log.segments.last?.byteCount ?? 0 < SegmentEncoder.segmentByteCount
  }

  private func checkDatabase(
    _ layout: DataDirLayout,
    _ options: WalkOptions,
    _ report: inout TargetReport,
    _ absent: inout AbsentParts,
    _ state: inout DirectoryParts.Database,
    _ roots: inout [RootMarks]
  ) throws(FileError) -> BoltWalk? {
    guard let part = layout.database else { return nil }
    let database: DatabaseFile
    do throws(FileError) {
      database = try DatabaseFile(try fileSystem.open(part.path), name: part.name)
    } catch .notFound {
      absent.database = part.name
      return nil
    }
    guard database.byteCount > 0 || layout.kind != .dataDir else {
      // A server treats an empty file as no file.
      (absent.database, state) = (part.name, .empty)
      return nil
    }
    report.covered.byteCount += database.byteCount
    report.add(try findings(aboutFileOf: database, part, layout.kind))
    // Databases of a server have no SHA-256 trailer. A file with another name may be a backup that
    // lost its trailer.
    let isOwn = SnapName(part.name) != .other
    if layout.isSealable, !isOwn || database.byteCount % 512 != 0 {
      let audit = try BackupAudit(database.file, progress: progress)
      report.add([audit.finding(at: part.name)].compactMap { $0 })
      report.summaries.append((.snap, audit.summaryLine))
      report.covered.readByteCount += database.byteCount - audit.databaseByteCount
    }
    guard var walk = BoltWalk(database, options: options) else {
      state = database.openingFailure.map { .unreadable($0) } ?? .empty
      report.add(database.metaFindings())
      report.addUnproven("the database: no valid meta page leads to its tree")
      return nil
    }
    progress.begin("db", totalByteCount: database.byteCount)
    try walk.run(runner, progress: progress)
    report.covered.readByteCount += walk.readByteCount
    roots = try walk.rootsOfDamagedFile(runner, options.keeper == nil ? keeper : nil)
    report.add([try walk.checkOtherMeta(runner)].compactMap { $0 })
    state = .read(walk.facts)
    return walk
  }

  /// Checks the pages of a `db` that a `.snap.db` replaces, because a server opens it first.
  private func errorsOfReplacedDatabase(_ layout: DataDirLayout) throws(FileError) -> [Finding] {
    guard let old = layout.lockedDatabase, old != layout.database, try fileSystem.exists(old.path)
    else { return [] }
    let file = try DatabaseFile(try fileSystem.open(old.path), name: old.name)
    guard var walk = BoltWalk(file, options: WalkOptions()) else { return [] }
    try walk.run(runner, progress: SilentProgress())
    return walk.findings.filter { $0.severity == .error }
  }

  private func checkLog(
    _ layout: DataDirLayout,
    consistentIndex: UInt64?,
    follower: (any CheckFollower)?,
    keeper: (any FactKeeper)?,
    _ report: inout TargetReport,
    _ absent: inout AbsentParts
  ) throws(FileError) -> WALReport? {
    guard let part = layout.wal else { return nil }
    var scan: WALScan
    do throws(FileError) {
      scan = try WALScan(
        fileSystem: fileSystem,
        directory: part.path,
        displayPrefix: part.name,
        consistentIndex: consistentIndex
      )
    } catch .notFound {
      absent.log = part.name
      return nil
    }
    scan.keeper = keeper
    let wal = try scan.run(runner: runner, follower: follower, progress: progress)
    let foreign = try findings(aboutSegmentsOf: wal, at: part)
    let files = foreign.map(\.place.file)
    report.add(foreign + wal.findings.filter { !files.contains($0.place.file) })
    if layout.kind == .walDir { report.add([wal.segmentFinding()].compactMap { $0 }) }
    report.covered.byteCount += wal.byteCount
    report.covered.readByteCount += wal.byteCount
    return wal
  }

  /// Whether a path is in its folder, as a link is even if its target is missing.
  private func isListed(_ path: String?) throws(FileError) -> Bool {
    guard let path, let slash = path.lastIndex(of: "/") else { return false }
    let (folder, name) = (String(path[..<slash]), path[slash...].dropFirst())
    guard try fileSystem.exists(folder) else { return false }
    return try fileSystem.list(folder).contains { $0.name == name }
  }

  private func checkSnapshots(
    _ layout: DataDirLayout,
    wal: WALReport?,
    backend: BackendFacts?,
    _ report: inout TargetReport
  ) throws(FileError) -> SnapReport? {
    guard let part = layout.snap else { return nil }
    let scanned: SnapReport
    do throws(FileError) {
      scanned = try SnapScanner(fileSystem).scan(part.path, as: part.name)
    } catch .notFound {
      return nil
    }
    for file in scanned.files {
      // A file that cannot be read is an error, not damage.
      if case .unreadable(let error) = file.fault { throw error }
    }
    let snap = SnapAudit(scanned, wal: wal, backend: backend).run()
    report.add(snap.findings)
    report.covered.byteCount += snap.byteCount
    report.covered.readByteCount += snap.byteCount
    return snap
  }
}
