internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import Histories
internal import RemoteFiles
internal import SystemIO
internal import Unpacking

extension Assay {
  /// Does what `assay digest` does: verifies a path, and writes its report and its checksums to a file.
  ///
  /// A digest that is already there takes part in the verification, and is then replaced. Name the
  /// file among the paths of a later verification to prove the rows that are older than the log, or
  /// to compare this member with others.
  ///
  /// - Parameters:
  ///   - path: A data directory, also of a running member; a database or a backup.
  ///   - file: The digest; no other kind of file is replaced.
  ///   - walDirectory: Directory of the log, if the server runs with `--wal-dir`.
  /// - Returns: What was found. The file is written only if ``Verification/isSound`` is true.
  /// - Throws: ``AssayError`` if the path has no database, or the file cannot be written.
  public func writeDigest(of path: String, to file: String, walDirectory: String? = nil)
    throws(AssayError) -> Verification
  {
    try writeDigest(of: path, to: file, walDirectory: walDirectory, despiteErrors: false)
  }

  /// Does the same, also for a damaged member; its digest proves no row, and replaces no file.
  ///
  /// - Returns: What was found. The file is written unless ``Verification/failures`` says why not.
  /// - Throws: ``AssayError``, also if the file exists although errors are allowed.
  public func writeDigest(
    of path: String,
    to file: String,
    walDirectory: String? = nil,
    despiteErrors: Bool
  ) throws(AssayError) -> Verification {
    try AssayError.describing {
      let isThere = try fileSystem.exists(file)
      if isThere, try Digest(at: file, on: fileSystem) == nil {
        throw AssayError(description: "\(shown(file)): it exists, and is no digest")
      }
      if isThere, despiteErrors {
        throw AssayError(
          description: "\(shown(file)): it exists, and may prove rows; name a new file"
        )
      }
      let earlier = isThere ? [file] : []
      let (result, digest) = try digest(
        of: path,
        after: earlier,
        walDirectory,
        despiteErrors: despiteErrors
      )
      guard let digest else { return result }
      let staged = try StagedOutput(file: file + ".new", on: fileSystem)
      try withExtendedLifetime(staged) {
        try fileSystem.createFile(staged.path, digest)
        try fileSystem.rename(staged.path, to: file)
      }
      try fileSystem.syncDirectory(file.parentDirectory)
      return result
    }
  }

  /// Verifies a path, and returns its digest instead of writing it.
  ///
  /// - Returns: What was found, and the digest; nil if there are errors that are not allowed.
  /// - Throws: ``AssayError`` if the path has no database.
  public func digest(of path: String, walDirectory: String? = nil, despiteErrors: Bool = false)
    throws(AssayError) -> (verification: Verification, digest: [UInt8]?)
  {
    try cancelable { try digest(of: path, after: [], walDirectory, despiteErrors: despiteErrors) }
  }

  /// Verifies a path together with earlier digests, and returns its own if it may be written.
  private func digest(
    of path: String,
    after earlier: [String],
    _ walDirectory: String?,
    despiteErrors: Bool
  ) throws -> (
    Verification, [UInt8]?
  ) {
    if let position = RemotePath(path) {
      let command = fileSystem.remote.shell.running(
        ["assay", "digest", position.path, "-"],
        on: position
      )
      throw AssayError(description: "\(shown(path)): let its host write it: \(command.text) > FILE")
    }
    // A running member is verified and digested at the same moment.
    var assay = self
    let view = frozenFiles ?? FrozenFileSystem(fileSystem)
    (assay.frozenFiles, assay.letsDigestsStand, assay.keepsFacts) = (view, false, true)
    var result = try assay.verify([path] + earlier, walDirectory: walDirectory)
    let report = result.reports.first
    result.dropFacts()
    // After a restore the member id may differ, and then `verify` does not compare the revisions.
    for file in earlier where result.failures.isEmpty && result.isSound {
      guard let last = try Digest(at: file, on: fileSystem)?.revision,
        last > result.reports.first?.facts.revision ?? .max
      else { continue }
      result.failures.append(
        "\(shown(file)): it has later writes, up to revision \(last); if you expect that, delete "
          + "it and write a new one"
      )
    }
    guard result.failures.isEmpty, result.isSound || despiteErrors, let report
    else { return (result, nil) }
    guard report.parts?.backend != nil || despiteErrors && report.parts != nil else {
      throw AssayError(description: "\(shown(path)): it has no database")
    }
    return (result, try digest(of: report, walDirectory, in: view, isConnected: false))
  }

  /// Returns the digest of a path that was verified.
  func digest(
    of report: TargetReport,
    _ walDirectory: String?,
    in view: FrozenFileSystem,
    isConnected: Bool
  )
    throws -> [UInt8]
  {
    var moved = report
    let folder = isConnected ? "" : try absolute(".")
    func full(_ path: String) -> String {
      path.hasPrefix("/") ? path : path == "." ? folder : folder + "/" + path
    }
    moved.path = full(report.path)
    moved.parts?.layout.movePaths(full)
    let files = SectorSkippingFileSystem(view)
    return try view.reading(report.path, walDirectory: walDirectory, progress: progress) {
      let source = try SourceReader(report, on: files, runner: ThreadRunner(), progress: progress)
      return try Digest.encoded(moved, source, host: ThisProcess.hostName, isConnected: isConnected)
    }
  }
}
