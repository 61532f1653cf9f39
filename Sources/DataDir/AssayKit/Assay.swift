internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Deployments
package import Environment
internal import Findings
internal import RemoteFiles
internal import Replay
internal import SchemaFormat
internal import SystemIO
package import Unpacking

/// Reads, verifies and repairs the files of a stopped etcd member, and verifies a running one.
///
/// Calls block until they are done, and use all cores. Only a ``PlannedRepair`` writes. A path may
/// be compressed or an archive; it is then unpacked once, into space without a name. A path
/// such as `ssh://HOST/PATH` is read on that host.
public struct Assay: Sendable {
  let fileSystem: UnpackingFileSystem
  let progress: any ProgressSink
  /// The view in which running members are frozen; nil for a new one in each call.
  package var frozenFiles: FrozenFileSystem?
  /// Whether the digest of another member is compared as that member.
  var letsDigestsStand = true
  /// Whether the reports of `verify` keep the hashes of their rows and entries.
  var keepsFacts = false

  /// Works on the disks of this machine.
  public init() { self.init(options: Options()) }

  /// Works with some options.
  public init(options: Options) {
    let files = UnpackingFileSystem(version: Version.current, isCanceled: options.isCanceled)
    var shell = RemoteShell()
    (shell.transport, shell.program) = (options.remoteShell, options.remoteAssay)
    files.remote.shell = shell
    self.init(files, progress: options.progress.map(ReportedProgress.init) ?? SilentProgress())
  }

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
    var options = VerifyOptions()
    (options.walDirectory, options.deployment) = (walDirectory, deployment)
    (options.replays, options.redacts) = (replays, redacts)
    return try verify(paths, options: options)
  }

  /// Does the same with all options of `assay verify`.
  ///
  /// - Throws: ``AssayError``, also if a limit cannot be applied to a path.
  public func verify(_ paths: [String], options: VerifyOptions) throws(AssayError) -> Verification {
    try verify(paths, options: options) { _, _ in }
  }

  /// Does the same, and first tells the caller the directories of the first member and of its WAL.
  ///
  /// The command line then fetches the database from the server, for which the library has no client.
  package func verify(
    _ paths: [String],
    options: VerifyOptions,
    preparing prepare: (_ directory: String, _ walDirectory: String?) throws -> Void
  ) throws(AssayError) -> Verification {
    try cancelable {
      let deployment = try deployment(at: options.deployment, unit: options.unit)
      var options = options
      if let deployment { try options.limits.takeQuota(of: deployment) }
      let choice = try BackupChoice(paths, options, self)
      // These options are about the first path, so that must stay where it is.
      let isOrderFree = deployment == nil && options.walDirectory == nil
      let member = try DeployedPaths(
        (isOrderFree ? withLeadingFoldersLast(choice.paths) : choice.paths)
          + [options.backup].compactMap { $0 },
        options.walDirectory,
        deployment: deployment,
        self,
        takesCopy: false
      )
      if let first = member.paths.first { try prepare(first, member.walDirectory) }
      var result = try verification(member, options)
      result.recoverCommand = ShellCommand(
        ["assay", "recover"] + paths + options.words + hostOptions(for: paths)
      )
      try choice.complete(&result)
      if !keepsFacts { result.dropFacts() }
      return result.redacted(options.redacts ? .on : .off)
    }
  }

  /// Moves backup folders from the start of the paths to the end, so that `assay verify *` works.
  ///
  /// A folder in first position is not expanded into its backups.
  private func withLeadingFoldersLast(_ paths: [String]) -> [String] {
    let folders = paths.prefix { path in
      // A path that cannot be read gets its own error.
      guard paths.count > 1, RemotePath(path) == nil,
        case .success(let folder?) = Result(catching: {
          try SourceFolder(path, beside: paths, on: fileSystem)
        })
      else { return false }
      return folder.member == nil && folder.paths.count > 1
    }
    return paths.dropFirst(folders.count) + Array(folders)
  }

  /// Unpacks those of some paths that are compressed, archives or pipes.
  func unpack(_ paths: [String]) {
    for path in paths { _ = fileSystem.unpack(path, progress: progress) }
  }

  /// Whether a path of this host is a directory in which etcd finds no files, as on a new disk.
  func isEmptyDirectory(_ path: String) throws(FileError) -> Bool {
    RemotePath(path) == nil ? try hasNoMember(path) : false
  }

  /// The same on any host.
  func hasNoMember(_ path: String) throws(FileError) -> Bool {
    guard try fileSystem.status(path).kind == .directory else { return false }
    return try fileSystem.list(path).allSatisfy {
      DataDirLayout.isLeftover($0.name) || DataDirLayout.isSetAside($0.name)
    }
  }

  /// Throws if the value of `--wal-dir` cannot be listed, because a typo would look like a lost WAL.
  func requireLogDirectory(_ path: String, of member: String) throws {
    guard try fileSystem.exists(path) else {
      // An unfinished exchange has its own message.
      if try PendingExchange(in: member, on: fileSystem) != nil { return }
      throw AssayError.lostDirectory(path)
    }
    _ = try fileSystem.list(path)
  }

  /// Verifies one path, and returns its replay too if a repair can go on with that.
  func check(
    _ path: String,
    walDirectory: String?,
    replays: Bool,
    keepingFacts need: FactNeed = .never,
    on view: (any FileSystem)? = nil
  ) throws -> (report: TargetReport, replay: FinishedReplay?) {
    let (files, runner) = (SectorSkippingFileSystem(view ?? fileSystem), ThreadRunner())
    let (audit, verifier) = (
      ReplayAudit(files, runner: runner, progress: progress),
      Verifier(files, runner: runner, progress: progress)
    )
    var (report, replay) =
      replays
      ? try audit.verify(path, walDirectory: walDirectory, keepingFacts: need)
      : (try verifier.verify(path, walDirectory: walDirectory, keepingFacts: need), nil)
    report.addUnreadableSectors(of: files)
    report.addDataSetAside(on: files)
    report.addUnfinishedExchange(on: files)
    report.reclaimablePercent = try ReclaimableSpace.percent(
      of: report,
      on: files,
      progress: progress
    )
    if report.verdict != .errors { replay = nil }
    return (report, replay)
  }

  /// Returns the step that makes plain files of a path; nil if it has plain files.
  func unpacking(_ path: String) -> [RecoveryStep]? {
    guard fileSystem.isUnpacked(path) else { return nil }
    let purpose = Purpose.recoverOriginal(how: "unpack it; verify the result for further steps")
    return fileSystem.unpackingCommand(for: path).map { [RecoveryStep($0, purpose)] } ?? []
  }
}

extension Verification {
  /// Frees the hashes of all rows and entries.
  mutating func dropFacts() {
    for position in reports.indices { reports[position].readings = SharedSlot() }
  }
}
