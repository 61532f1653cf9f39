internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
package import Environment
internal import Findings
internal import Replay
package import SchemaFormat

/// Plans the repair of a data directory.
package struct RepairPlanner<Runner: WorkRunner> {
  let fileSystem: any FileSystem
  private let runner: Runner
  private let progress: any ProgressSink

  /// Creates a planner.
  ///
  /// - Parameters:
  ///   - fileSystem: File system with the directory; only read.
  ///   - runner: Runs the checks, possibly in parallel.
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

  /// Verifies a directory and plans its repair.
  ///
  /// - Parameters:
  ///   - path: The data directory, or a single database or backup.
  ///   - walDirectory: Directory of the log, if the server runs with `--wal-dir`.
  ///   - others: Data directories of other members of the cluster, which may prove what the damaged
  ///     one held.
  ///   - peerURLs: New peer URLs of members whose hosts have moved. The name of a record is that of
  ///     the member, or its id; other fields do not matter.
  /// - Returns: The plan, or why there is none.
  /// - Throws: `FileError` or `NotEtcd` if a directory cannot be read.
  package func plan(
    _ path: String,
    walDirectory: String? = nil,
    others: [String] = [],
    peerURLs: [MemberRecord] = []
  ) throws -> RepairPlan {
    var (report, replay) = try fileSystem.verify(
      path,
      walDirectory: walDirectory,
      runner,
      progress
    )
    var last: (changes: FileChanges, report: TargetReport)?
    let verify = { (changes: FileChanges) throws -> TargetReport in
      if let last, last.changes == changes { return last.report }
      // Two replays at the same time would need too much memory.
      try replay?.giveUpRun()
      let view = ChangedView(base: fileSystem, changes: changes)
      let result = try view.verify(path, walDirectory: walDirectory, runner, progress).report
      last = (changes, result)
      return result
    }
    if let plan = try filePlan(report, verify) { return plan }
    guard report.kind == .dataDir, let parts = report.parts else {
      let reason = "only a whole data directory can be repaired, and this is not one"
      return RepairPlan(
        report,
        .refused(RepairRefusal(reason: reason, advice: "name the directory that holds `member`"))
      )
    }
    guard !report.needsNoRepair || !peerURLs.isEmpty else { return RepairPlan(report, .sound) }
    var witnesses: [Witness] = []
    var unusedPaths: [String] = []
    for other in others {
      let found = try fileSystem.verify(other, runner, progress).report
      if let witness = try Witness(found, for: parts, on: fileSystem) {
        witnesses.append(witness)
      } else {
        unusedPaths.append(other)
      }
    }
    let search = try PlanSearch(
      report: report,
      parts: parts,
      witnesses: witnesses,
      fileSystem: fileSystem,
      peerURLs: peerURLs,
      verify: verify
    )
    let databases = try search.databaseChanges().filter { change in
      try isDatabaseSound(parts, change.changes, replay)
    }
    var plan =
      try (peerURLs.isEmpty ? search.lightPlan(databases) : nil)
      ?? search.heavyPlan(databases) {
        try Replayer(fileSystem, runner: runner, progress: progress)
          .rebuild(parts.layout, path: path, continuing: replay)
      }
    plan.unusedPaths = unusedPaths
    return plan
  }

  /// Checks a database alone, as it would be after some changes.
  ///
  /// Most candidates fail here, before the whole directory is verified with them.
  private func isDatabaseSound(
    _ parts: DirectoryParts,
    _ changes: FileChanges,
    _ replay: FinishedReplay?
  ) throws -> Bool {
    guard let path = parts.layout.database?.path else { return false }
    let view = ChangedView(base: fileSystem, changes: changes)
    if let replay, try replay.hasSameDamage(as: try view.open(path), path: path) { return false }
    return try Verifier(view, runner: runner, progress: progress).verify(path).isDatabaseSound
  }
}

extension FileSystem {
  /// Verifies a directory, and compares its rows with its log.
  ///
  /// - Returns: The report, and the replay if the log can give the whole database.
  func verify(
    _ path: String,
    walDirectory: String? = nil,
    _ runner: some WorkRunner,
    _ progress: any ProgressSink
  ) throws -> (report: TargetReport, replay: FinishedReplay?) {
    var report = try Verifier(self, runner: runner, keepsRowSums: true, progress: progress)
      .verify(path, walDirectory: walDirectory)
    let audit = ReplayAudit(self, runner: runner, showsContents: false, progress: progress)
    let replay = try audit.run(on: &report)
    // They are only for the audit, and large.
    report.parts?.rowSums = []
    return (report, replay)
  }
}

extension TargetReport {
  /// Whether a single database has no error that needs another one.
  fileprivate var isDatabaseSound: Bool {
    !rootFindings.contains {
      $0.severity == .error && !$0.has(.deletable) && !$0.has(.memberRows)
    }
  }
}
