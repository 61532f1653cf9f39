internal import AssayKit
internal import ByteCoding
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import Findings
internal import Monitoring
internal import SystemIO
internal import Unpacking

/// Runs a verification, and writes its result in the form that was asked for, also if nothing could
/// be read.
struct NightlyRun {
  private let arguments: ParsedArguments
  private let output: Output
  private let limits: Limits
  private let server: SnapshotStream?
  private let watch = Stopwatch()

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
  func verify(_ given: [String], _ options: VerifyOptions, page: String?) throws -> Verification {
    var (assay, options) = (Assay(userFiles, progress: output.progress), options)
    assay.frozenFiles = frozenFiles
    (options.limits, options.takesNewest) = (limits, arguments.has(.newest))
    do {
      let isNamed = !given.isEmpty || options.deployment ?? options.unit != nil
      let paths = isNamed ? given : try options.takeMemberOfThisHost(output)
      // A wrong --html is an error before anything is checked.
      if let page, try userFiles.exists(page) { throw FileError.alreadyExists(path: page) }
      guard let server else { return try assay.verify(paths, options: options) }
      return try assay.verify(paths, options: options, preparing: server.freeze)
    } catch let error as UsageError {
      throw error
    } catch {
      return Verification(failure: message(of: error))
    }
  }

  /// Writes the result, and returns the exit status.
  func show(_ result: Verification) throws -> ExitStatus {
    let exceeded = result.exceededLimits ?? []
    let isFailed = arguments.fails(result) || !exceeded.isEmpty
    let status: ExitStatus =
      !result.failures.isEmpty ? .unreadable : isFailed ? .errorsFound : .clean
    if arguments.writesMetrics {
      let bytes = metrics(of: result, status).bytes
      guard let path = arguments.text(.metricsFile) else {
        output.write(bytes)
        return status
      }
      try publish(bytes, as: path)
      // The metrics say that something is wrong, and the report says what.
      if status == .clean { return status }
    }
    if status == .clean, arguments.has(.quiet) { return status }
    if arguments.writeOut == .json || !result.targets.isEmpty || !result.plan.options.isEmpty {
      _ = output.show(result, arguments, isBrief: !arguments.has(.verbose))
    }
    for limit in exceeded where arguments.writeOut != .json {
      output.line(output.painted("limit exceeded: \(shown(limit.path)): \(limit.text)", .red))
    }
    return status
  }

  private func metrics(of result: Verification, _ status: ExitStatus) -> MetricsText {
    let file = arguments.text(.metricsFile)?.split(separator: "/").last ?? ""
    return VerifyMetrics(
      check: String(file.hasSuffix(".prom") ? file.dropLast(".prom".count) : file),
      targets: result.targets,
      limits: limits,
      exceeded: result.exceededLimits ?? []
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
