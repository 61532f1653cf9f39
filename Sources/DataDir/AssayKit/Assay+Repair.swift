internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
package import DataDirRepair
package import DataDirWriting
package import Deployments
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import RemoteFiles
package import Replay
internal import SchemaFormat
internal import SystemIO
internal import Unpacking

extension Assay {
  /// Does what `assay repair` does before it writes: finds the result that loses least.
  ///
  /// - Parameters:
  ///   - path: A data directory, a database or a backup.
  ///   - others: Directories of other members, and backups; all that is sound in them is used.
  ///   - walDirectory: Directory of the log, if the server runs with `--wal-dir`.
  /// - Returns: The plan.
  /// - Throws: ``AssayError`` if a path cannot be read.
  public func planRepair(
    of path: String,
    using others: [String] = [],
    walDirectory: String? = nil
  ) throws(AssayError) -> PlannedRepair {
    try planRepair(of: path, using: others, walDirectory: walDirectory, goal: RepairGoal())
  }

  /// Does the same with all options of `assay repair`.
  ///
  /// - Parameters:
  ///   - paths: What is repaired, unless a deployment names it; then other members, backups, folders
  ///     of backups, and digests.
  ///   - options: What the repair is to reach.
  /// - Returns: The plan.
  /// - Throws: ``AssayError`` if a path cannot be read, or no file leads to the point.
  public func planRepair(_ paths: [String], options: RepairOptions) throws(AssayError)
    -> PlannedRepair
  {
    try cancelable {
      var goal = try options.goal
      let deployment = try deployment(at: options.deployment, unit: options.unit)
      guard !paths.isEmpty || deployment != nil else {
        throw AssayError(description: "no path is named")
      }
      let member = try DeployedPaths(paths, options.walDirectory, deployment: deployment, self)
      try member.requireAllSources()
      (goal.flags, goal.member) = (member.flags, member.record)
      goal.deploymentOptions = options.deploymentOptions
      goal.hostOptions = hostOptions(for: member.paths)
      var repair = try planRepair(
        of: member.paths[0],
        using: Array(member.paths.dropFirst()),
        walDirectory: member.walDirectory,
        mayLackLog: member.isLogOfDeployment,
        goal: goal
      )
      goal.keepsRevision = false
      if !goal.options.isEmpty, repair.plan.report.kind != .dataDir {
        throw AssayError.needsDirectory
      }
      repair.remarks = member.remarks + member.notes
      return repair
    }
  }

  /// Reads the file that starts a member, or finds it by its unit; nil if neither is named.
  package func deployment(at path: String?, unit: String?) throws -> Deployment? {
    let found = path ?? unit.flatMap { Deployment.file(ofUnit: $0, host: .current, on: fileSystem) }
    if let unit, found == nil {
      throw AssayError(description: "\(shown(unit)): no such unit; give --deployment")
    }
    return try found.map { try Deployment($0, unit: unit, host: .current, on: fileSystem) }
  }

  /// Returns the member that some paths and a deployment name, and its `--wal-dir`.
  package func member(among paths: [String], walDirectory: String?, _ deployment: Deployment?)
    throws -> (path: String, walDirectory: String?)
  {
    let member = try DeployedPaths(paths, walDirectory, deployment: deployment, self)
    return (member.paths[0], member.walDirectory)
  }

  /// Plans the repair of a path that needs no deployment.
  package func planRepair(
    of path: String,
    using others: [String],
    walDirectory: String?,
    mayLackLog: Bool = false,
    goal: RepairGoal
  ) throws(AssayError) -> PlannedRepair {
    try cancelable {
      unpack([path] + others)
      let walDirectory = walDirectory.map { log in
        RemotePath(path).map { RemotePath(log)?.text ?? RemotePath(host: $0.host, path: log).text }
          ?? log
      }
      if let empty = try others.first(where: isEmptyDirectory) {
        throw AssayError(
          description: "\(shown(empty)): it is empty; mount its disk, or leave it out"
        )
      }
      if !others.isEmpty, walDirectory == nil, try isEmptyDirectory(path),
        try fileSystem.setAsidePaths(in: path).isEmpty
      {
        let verify = ShellCommand(["assay", "verify", path] + others).text
        throw AssayError(
          description:
            "\(shown(path)): it is empty, so there is nothing to repair; mount its disk. "
            + "If that is lost, this says how to restore or replace the member: \(verify)"
        )
      }
      for other in others { beginRemoteCheck(other) }
      if let walDirectory, !mayLackLog { try requireLogDirectory(walDirectory, of: path) }
      // The other members may be serving, and must stand still from the plan to the last check.
      let view = FrozenFileSystem(fileSystem)
      var plan = try RepairPlanner(view, runner: ThreadRunner(), progress: progress)
        .plan(path, walDirectory: walDirectory, others: others, goal: goal) { other, check in
          guard let remote = try remoteReport(other) else {
            return try view.report(other, progress: progress, check)
          }
          // A damaged remote source is read in full here, to find its usable parts.
          return remote.verdict == .errors ? try check() : remote
        }
      if plan.keepsHealthyMember, !goal.goesOnAlone,
        let refusal = try objection(to: plan, on: view)
      {
        plan.verdict = .refused(refusal)
      }
      return PlannedRepair(
        plan: plan,
        staleKeys: try ChangedKeys(plan).stale(),
        fileSystem: fileSystem,
        progress: progress
      )
    }
  }

  /// Returns why a member with sound files must not simply start beside the others; nil if it may.
  private func objection(to plan: RepairPlan, on fileSystem: any FileSystem) throws
    -> RepairRefusal?
  {
    func compare(_ others: [TargetReport]) throws -> MembersReport? {
      try MemberComparer(fileSystem, progress: progress).compare(
        ([plan.report] + others).compactMap {
          try SourceReader($0, on: fileSystem, runner: ThreadRunner(), progress: progress)
        }
      )
    }
    let members = plan.otherReports.filter {
      $0.kind == .dataDir && $0.facts.memberID != plan.report.facts.memberID
    }
    let cluster = members.isEmpty ? nil : try compare(members)
    if cluster?.isUndecided == true { return .historiesDiffer }
    // A repair already takes the later writes of others, so only an unchanged member can lack them.
    if case .repair = plan.verdict { return nil }
    if let own = cluster?.members.first, let id = plan.report.parts?.wal?.metadata?.nodeID {
      if own.standing == .removed { return .removed(member: id) }
      if own.hasNewLog { return .newLog }
    }
    let last = plan.report.parts?.wal?.lastValidIndex ?? .max
    let backups = plan.otherReports.filter {
      $0.kind != .dataDir && $0.parts?.backend?.consistentIndex ?? 0 > last
    }
    guard !backups.isEmpty, let found = try compare(members + backups),
      let later = found.laterBackup, later.isAheadOfQuorum
    else { return nil }
    let path = found.members[later.position].path
    return later.isProven ? .behindBackup(path) : .unprovenSource(path)
  }

  /// Expands each backup folder in `named` into its files; other paths stay unchanged.
  package func sources(_ named: [String], of path: String) throws
    -> (paths: [String], remarks: [String])
  {
    let all = try DeployedPaths([path] + named, nil, deployment: nil, self)
    try all.requireAllSources()
    return (Array(all.paths.dropFirst()), all.remarks)
  }

  /// Verifies the paths, and rebuilds the keys at a point in time from their undamaged parts.
  package func state(
    at moment: LogMoment,
    of path: String,
    using others: [String],
    walDirectory: String?
  ) throws -> (keys: ExportedKeys, remarks: [(path: String, reason: String)]) {
    let files = SectorSkippingFileSystem(fileSystem)
    let sources = try ([path] + others).enumerated().map { position, path in
      let report = try check(path, walDirectory: position == 0 ? walDirectory : nil, replays: true)
        .report
      guard let source = try SourceReader(report, on: files, progress: progress) else {
        throw AssayError(description: "\(shown(path)): it has no database and no whole WAL")
      }
      return source
    }
    let audit = ReplayAudit(files, showsContents: false, progress: progress)
    let further = try sources.dropFirst().flatMap { try audit.parts(of: $0, beside: sources[0]) }
    let related = try RelatedSources(sources[0], further)
    let keys = try EarlierState(at: moment, of: related).read(in: files, progress: progress)
    return (keys, ClusterHistory(related, in: files, progress: progress).remarks)
  }
}

extension RepairPlan {
  /// Whether the member has no error, and the plan does not choose one of its histories.
  fileprivate var keepsHealthyMember: Bool {
    switch verdict {
    case .sound, .refused(.undecided): true
    case .repair: report.verdict != .errors && goal.keptHistory == nil
    case .refused: false
    }
  }
}
