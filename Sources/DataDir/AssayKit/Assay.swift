internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
package import Deployments
package import Environment
internal import Findings
internal import Histories
internal import Replay
internal import SchemaFormat
internal import SystemIO
package import Unpacking

/// Reads, verifies and repairs the files of a stopped etcd member, and verifies a running one.
///
/// Calls block until they are done, and use all cores. Only a ``PlannedRepair`` writes. A path may
/// be compressed or an archive; it is then unpacked once, into space without a name.
public struct Assay: Sendable {
  let fileSystem: UnpackingFileSystem
  let progress: any ProgressSink
  /// The view in which running members are frozen; nil for a new one in each call.
  package var frozenFiles: FrozenFileSystem?

  /// Works on the disks of this machine.
  public init() { self.init(UnpackingFileSystem(), progress: SilentProgress()) }

  /// Works with what was unpacked before, and reports the number of bytes read.
  package init(_ fileSystem: UnpackingFileSystem, progress: any ProgressSink) {
    self.fileSystem = fileSystem
    self.progress = progress
  }

  /// Does what `assay verify` does: checks each path, and compares two or more as members.
  ///
  /// - Parameters:
  ///   - paths: Data directories, parts of them, databases, backups or digests.
  ///   - walDirectory: Directory of the first path's log, if the server runs with `--wal-dir`.
  ///   - deployment: Path of the static pod manifest, unit, Compose file, configuration file or
  ///     environment file that starts a member. Its data directory is verified first.
  ///   - replays: Whether the rows are compared with a replay of the log, and a repair is planned.
  ///   - redacts: Whether digests take the place of keys and values.
  /// - Returns: What was found. Damage is no error, and neither is a path that cannot be read; both
  ///   are in the result.
  /// - Throws: ``AssayError`` if the deployment is not understood, or a file cannot be read a second
  ///   time.
  public func verify(
    _ paths: [String],
    walDirectory: String? = nil,
    deployment: String? = nil,
    replays: Bool = true,
    redacts: Bool = false
  ) throws(AssayError) -> Verification {
    try AssayError.describing {
      let read = try deployment.map { try Deployment($0, host: .current, on: fileSystem) }
      return try verify(
        paths,
        walDirectory: walDirectory,
        of: read,
        replays: replays,
        redacts: redacts
      )
    }
  }

  /// Verifies paths together with the member of a deployment that has been read.
  package func verify(
    _ paths: [String],
    walDirectory: String?,
    of deployment: Deployment?,
    replays: Bool,
    redacts: Bool
  ) throws(AssayError) -> Verification {
    try AssayError.describing {
      let member = try DeployedPaths(
        paths,
        walDirectory,
        deployment: deployment,
        self,
        takesCopy: false
      )
      return try verification(member, replays: replays).redacted(redacts ? .on : .off)
    }
  }

  /// Unpacks those of some paths that are compressed, archives or pipes.
  func unpack(_ paths: [String]) {
    for path in paths { _ = fileSystem.unpack(path, progress: progress) }
  }

  /// Verifies one path, and returns its replay too if a repair can go on with that.
  func check(
    _ path: String,
    walDirectory: String?,
    replays: Bool,
    on view: (any FileSystem)? = nil
  ) throws -> (report: TargetReport, replay: FinishedReplay?) {
    let (files, runner) = (SectorSkippingFileSystem(view ?? fileSystem), ThreadRunner())
    var (report, replay) =
      replays
      ? try ReplayAudit(files, runner: runner, progress: progress).verify(
        path,
        walDirectory: walDirectory
      )
      : (
        try Verifier(files, runner: runner, progress: progress).verify(
          path,
          walDirectory: walDirectory
        ), nil
      )
    report.addUnreadableSectors(of: files)
    if report.verdict != .errors { replay = nil }
    return (report, replay)
  }

  private func verification(_ member: DeployedPaths, replays: Bool) throws -> Verification {
    // A wrong directory would look like a lost log.
    if let log = member.walDirectory, !member.isLogOfDeployment { _ = try fileSystem.list(log) }
    let view = frozenFiles ?? FrozenFileSystem(fileSystem)
    var result = Verification([])
    result.remarks = member.remarks
    var (replay, checkCount) = (FinishedReplay?.none, 0)
    var paths = member.paths
    let digests = try Digest.take(from: &paths, on: fileSystem)
    if paths.isEmpty, let first = digests.first {
      let reason = "a digest proves other files; name a data directory or a backup, too"
      throw AssayError(description: "\(shown(first.path)): \(reason)")
    }
    let (files, runner) = (SectorSkippingFileSystem(view), ThreadRunner())
    for (place, path) in paths.enumerated() {
      do {
        let log = place == 0 ? member.walDirectory : nil
        var report = try view.report(path, walDirectory: log, progress: progress) {
          // A replay is large, and it fits only the moment at which it was made.
          replay = nil
          let found = try check(path, walDirectory: log, replays: replays, on: view)
          checkCount += 1
          if checkCount == 1, paths.count == 1 { replay = found.replay }
          return found.report
        }
        if !digests.isEmpty {
          report = try view.reading(path, walDirectory: log, progress: progress) { [report] in
            var proven = report
            try proven.prove(by: digests, on: files, runner: runner, progress: progress)
            return proven
          }
        }
        if report.path != path, report.path + "/" != path {
          result.located.append((path, report.path))
        }
        result.reports.append(report)
      } catch let error as FileError {
        result.failures.append(error.message)
      } catch let error as NotEtcd {
        result.failures.append(error.message)
      }
    }
    result.refuseUnfit(digests.map(\.path))
    let comparer = MemberComparer(files, runner: runner, progress: progress)
    let planner = RepairPlanner(view, runner: runner, progress: progress)
    var setting = replays ? Recovery.Setting(planner, replay: replay.take()) : Recovery.Setting()
    setting.goal.flags = member.flags
    setting.isDeployed = member.deployment != nil
    (setting.isPacked, setting.progress) = (fileSystem.isUnpacked, progress)
    let comparison = try comparer.compare(result.reports)
    result.histories = try HistoryTree(result.reports, on: files, progress: progress)
    let recovery = try Recovery(of: result.reports, comparison: comparison, setting)
    (result.reports, result.comparison) = (recovery.reports, recovery.comparison)
    result.complete(try supervision(of: member, result.reports.first), unpacking: unpacking)
    return result
  }

  private func supervision(of member: DeployedPaths, _ own: TargetReport?) throws -> Supervision {
    guard let deployment = member.deployment, let parts = own?.parts else { return Supervision() }
    let others = parts.members.filter { $0.id != parts.owner?.id && $0.name != deployment["name"] }
    let peerURLs = others.compactMap(\.peerURLs?.first)
    return try Supervision(
      deployment,
      root: member.isOwnFirst ? parts.layout.rootPath : nil,
      otherPeerURLs: peerURLs.isEmpty ? deployment.otherPeerURLs : peerURLs,
      on: fileSystem
    )
  }

  /// Returns the step that makes plain files of a path; nil if it has plain files.
  private func unpacking(_ path: String) -> [RecoveryStep]? {
    guard fileSystem.isUnpacked(path) else { return nil }
    let purpose = Purpose.recoverOriginal(how: "unpack it; verify the result for further steps")
    return fileSystem.unpackingCommand(for: path).map { [RecoveryStep($0, purpose)] } ?? []
  }
}

extension Host {
  /// The machine on which this process runs.
  package static var current: Host {
    Host(name: ThisProcess.hostName, unitPath: ThisProcess.environment("SYSTEMD_UNIT_PATH"))
  }
}
