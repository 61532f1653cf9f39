internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
package import Environment
internal import Replay
internal import SystemIO

/// Reads, verifies and repairs the files of a stopped etcd member.
///
/// Calls block until they are done, and use all cores. Only a ``PlannedRepair`` writes.
public struct Assay: Sendable {
  let fileSystem: any WritableFileSystem
  let progress: any ProgressSink

  /// Works on the disks of this machine.
  public init() { self.init(DiskFileSystem(), progress: SilentProgress()) }

  /// Works on a file system, and reports the number of bytes read.
  package init(_ fileSystem: any WritableFileSystem, progress: any ProgressSink) {
    self.fileSystem = fileSystem
    self.progress = progress
  }

  /// Does what `assay verify` does: checks each path, and compares two or more as members.
  ///
  /// - Parameters:
  ///   - paths: Data directories, parts of them, databases or backups.
  ///   - walDirectory: Directory of the log, if the server runs with `--wal-dir`.
  ///   - replays: Whether the rows are compared with a replay of the log.
  ///   - redacts: Whether digests take the place of keys and values.
  /// - Returns: What was found. Damage is no error, and neither is a path that cannot be read; both
  ///   are in the result.
  /// - Throws: ``AssayError`` if a file cannot be read a second time for the comparison.
  public func verify(
    _ paths: [String],
    walDirectory: String? = nil,
    replays: Bool = true,
    redacts: Bool = false
  ) throws(AssayError) -> Verification {
    try AssayError.describing {
      try verification(paths, walDirectory: walDirectory, replays: replays)
        .redacted(redacts ? .on : .off)
    }
  }

  private func verification(
    _ paths: [String],
    walDirectory: String?,
    replays: Bool
  ) throws -> Verification {
    // A wrong directory would look like a lost log.
    if let walDirectory { _ = try fileSystem.list(walDirectory) }
    let (fileSystem, runner) = (SectorSkippingFileSystem(fileSystem), ThreadRunner())
    let verifier = Verifier(fileSystem, runner: runner, keepsRowSums: replays, progress: progress)
    let audit = ReplayAudit(fileSystem, runner: runner, progress: progress)
    var result = Verification([])
    for path in paths {
      do {
        var report = try verifier.verify(path, walDirectory: walDirectory)
        if replays { try audit.run(on: &report) }
        report.addUnreadableSectors(of: fileSystem)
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
    result.comparison =
      try MemberComparer(fileSystem, runner: runner, progress: progress).compare(result.reports)
    return result
  }
}
