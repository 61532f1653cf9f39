internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
package import Histories
internal import SystemIO
internal import Unpacking

extension Assay {
  /// Does what `assay digest` does: verifies a path, and writes the checksums of its rows to a file.
  ///
  /// A digest that is already there takes part in the verification, and is then replaced. Name the
  /// file among the paths of a later verification to prove the rows that are older than the log.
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
    try AssayError.describing {
      let isThere = try fileSystem.exists(file)
      if isThere, try Digest(at: file, on: fileSystem) == nil {
        throw AssayError(description: "\(shown(file)): it exists, and is no digest")
      }
      let (result, digest) = try digest(of: path, after: isThere ? [file] : [], walDirectory)
      guard let digest else { return result }
      let staged = try StagedOutput(file: file + ".new", on: fileSystem)
      try withExtendedLifetime(staged) {
        try fileSystem.createFile(staged.path, digest.encoded)
        try fileSystem.rename(staged.path, to: file)
      }
      try fileSystem.syncDirectory(file.parentDirectory)
      return result
    }
  }

  /// Verifies a path together with earlier digests, and returns its own unless it has an error.
  package func digest(of path: String, after earlier: [String], _ walDirectory: String?) throws -> (
    Verification, Digest?
  ) {
    // A running member is verified and digested at the same moment.
    var assay = self
    let view = frozenFiles ?? FrozenFileSystem(fileSystem)
    assay.frozenFiles = view
    let result = try assay.verify([path] + earlier, walDirectory: walDirectory)
    guard result.isSound, let report = result.reports.first else { return (result, nil) }
    let digest = try view.reading(path, walDirectory: walDirectory, progress: progress) {
      try Witnesses(report, on: view, runner: ThreadRunner(), progress: progress).map(Digest.init)
    }
    guard report.parts?.backend != nil, let digest else {
      throw AssayError(description: "\(shown(path)): it has no database")
    }
    return (result, digest)
  }
}
