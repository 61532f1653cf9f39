internal import AssayKit
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Deployments
internal import Environment
internal import EtcdMessages
internal import Monitoring
internal import SystemIO
internal import Unpacking

/// What `verify` does around a verification: it chooses the backup, applies the limits, and writes
/// the result in the form that was asked for, also if nothing could be read.
struct NightlyRun {
  private let arguments: ParsedArguments
  private let output: Output
  private let limits: Limits
  private let server: SnapshotStream?
  private let watch = Stopwatch()
  /// The folder that was named, by the path of its newest backup.
  private var folders: [String: String] = [:]
  /// The older backups of the same folder, the newest first, by the path of the newest.
  private var olderBackups: [String: [String]] = [:]

  /// Reads the options.
  init(_ arguments: ParsedArguments, _ output: Output) throws {
    (self.arguments, self.output, limits) = (arguments, output, try arguments.limits())
    if arguments.has(.metricsFile), !arguments.writesMetrics {
      throw UsageError("--output needs -w prometheus")
    }
    if let option = Option.connection.first(where: arguments.has), !arguments.has(.server) {
      throw UsageError("--\(option.name) needs --endpoints")
    }
    server = try arguments.text(.server).map { try SnapshotStream($0, arguments, output.progress) }
  }

  /// Verifies some paths; an error is one of the failures of the result.
  ///
  /// - Throws: ``UsageError``.
  mutating func verify(
    _ given: [String],
    _ body: (Assay, [String], Deployment?) throws -> Verification
  ) throws
    -> Verification
  {
    var assay = Assay(userFiles, progress: output.progress)
    assay.frozenFiles = frozenFiles
    do {
      let (named, deployment) = try arguments.member(at: given, output)
      let paths = try named.map { try newest(at: $0) }
      if let server {
        let member = try DeployedPaths(
          paths,
          arguments.text(.logDirectory),
          deployment: deployment,
          assay,
          takesCopy: false
        )
        try server.freeze(member.paths[0], walDirectory: member.walDirectory)
      }
      var result = try body(assay, paths, deployment)
      if !limits.kinds.isEmpty { result.exceeded = try result.reports.flatMap(exceeded) }
      return result
    } catch let error as UsageError {
      throw error
    } catch {
      return Verification(failure: message(of: error))
    }
  }

  /// Returns the newest backup of a folder if the options ask for it; otherwise the path itself.
  private mutating func newest(at path: String) throws -> String {
    let needsFolder = arguments.has(.newest) || limits.keyDropPercentMax != nil
    guard needsFolder || limits.ageSecondsMax != nil else { return path }
    guard try userFiles.status(path).kind == .directory, !userFiles.isUnpacked(path) else {
      if needsFolder { throw UnreadableInput("\(shown(path)): not a folder of backups") }
      return path
    }
    let backups = try BackupFolder(path, on: userFiles).paths
    (folders[backups[0]], olderBackups[backups[0]]) = (path, Array(backups.dropFirst()))
    if !arguments.has(.quiet) {
      output.remark("assay verify: \(path): checked \(backups[0]) in it")
    }
    return backups[0]
  }

  private func exceeded(by report: TargetReport) throws -> [ExceededLimit] {
    let age = try modifiedSeconds(of: report).map { ThisProcess.timeOfDayMilliseconds / 1_000 - $0 }
    if limits.ageSecondsMax != nil, age == nil {
      throw UnreadableInput("\(shown(report.path)): --max-age needs the file of a backup")
    }
    return limits.exceeded(by: report, ageSeconds: age, earlier: earlierBackup(than: report))
  }

  /// Returns when a backup was written; nil for a directory or a pipe.
  private func modifiedSeconds(of report: TargetReport) throws -> Int64? {
    let disk = DiskFileSystem()
    let path = folders.keys.first { report.path.hasPrefix($0 + "/") } ?? report.path
    guard try disk.exists(path), try disk.status(path).kind == .file else { return nil }
    return try disk.details(path).map { $0.modified / 1_000_000_000 }
  }

  /// Returns the newest older backup whose keys can be counted; says so if there is none.
  private func earlierBackup(than report: TargetReport) -> (path: String, keyCount: Int)? {
    guard limits.keyDropPercentMax != nil else { return nil }
    for path in olderBackups.first(where: { (report.path + "/").hasPrefix($0.key + "/") })?.value
      ?? []
    {
      _ = userFiles.unpack(path, progress: output.progress)
      let keys = Result {
        try ExportedKeys(ofDatabase: path, .all, in: userFiles, progress: output.progress)
      }
      if case .success(let keys) = keys, keys.damage.isEmpty { return (path, keys.keys.count) }
      output.remark("assay verify: \(path): its keys cannot be counted")
    }
    if !arguments.has(.quiet) { output.remark("assay verify: no earlier backup to compare with") }
    return nil
  }

  /// Writes the result, and returns the exit status.
  func show(_ result: Verification) throws -> ExitStatus {
    let exceeded = result.exceeded ?? []
    let isFailed = arguments.fails(result) || !exceeded.isEmpty
    let status: ExitStatus =
      !result.failures.isEmpty ? .unreadable : isFailed ? .errorsFound : .clean
    if arguments.writesMetrics {
      let bytes = try metrics(of: result, status).bytes
      guard let path = arguments.text(.metricsFile) else {
        output.write(bytes)
        return status
      }
      try publish(bytes, as: path)
      // The metrics say that something is wrong, and the report says what.
      if status == .clean { return status }
    }
    if status == .clean, arguments.has(.quiet) { return status }
    if arguments.writeOut == .json || !result.reports.isEmpty {
      _ = output.show(result, arguments, isBrief: !arguments.has(.verbose))
    }
    for limit in exceeded where arguments.writeOut != .json {
      output.line(output.painted("limit exceeded: \(shown(limit.path)): \(limit.text)", .red))
    }
    return status
  }

  private func metrics(of result: Verification, _ status: ExitStatus) throws -> MetricsText {
    let targets = try result.reports.map { report in
      // The name of the newest backup changes each day, and a label must not.
      let folder = folders.first { (report.path + "/").hasPrefix($0.key + "/") }?.value
      let given = result.located.first { $0.found == report.path }?.given
      return VerifyMetrics.Target(
        label: folder ?? given ?? report.path,
        report: report,
        modifiedSeconds: try modifiedSeconds(of: report)
      )
    }
    let file = arguments.text(.metricsFile)?.split(separator: "/").last ?? ""
    return VerifyMetrics(
      check: String(file.hasSuffix(".prom") ? file.dropLast(".prom".count) : file),
      targets: targets,
      limits: limits,
      exceeded: result.exceeded ?? []
    ).text(status: status, durationSeconds: watch.seconds)
  }

  /// Replaces a file in one step, so that node_exporter never reads a part of it.
  private func publish(_ bytes: [UInt8], as path: String) throws {
    let disk = DiskFileSystem()
    if try disk.exists(path) {
      // Nothing but earlier metrics is replaced, whatever is typed.
      let head = try disk.open(path).bytes(at: 0, byteCount: VerifyMetrics.head.count)
      guard head.isEmpty || head == VerifyMetrics.head else {
        throw UnreadableInput("\(shown(path)): it exists, and has no metrics of assay")
      }
    }
    let staged = try StagedOutput(file: path + ".new", on: disk)
    try withExtendedLifetime(staged) {
      try disk.createFile(staged.path, bytes)
      if var details = try disk.details(staged.path) {
        // node_exporter runs as another user, and the metrics hold no key.
        details.permissions = 0o644
        try disk.setOwnership(of: staged.path, to: details)
      }
      try disk.rename(staged.path, to: path)
    }
  }
}
