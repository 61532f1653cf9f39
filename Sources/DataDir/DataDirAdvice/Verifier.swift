package import DataDirCheck
package import Environment
internal import Findings
internal import Histories

/// Checks a data directory, and predicts how each release starts on it.
package struct Verifier<Runner: WorkRunner> {
  private let check: DirectoryCheck<Runner>
  private let fileSystem: any FileSystem

  /// Creates a verifier; the parameters are those of `DirectoryCheck`.
  package init(
    _ fileSystem: any FileSystem,
    runner: Runner,
    progress: any ProgressSink = SilentProgress()
  ) {
    self.fileSystem = fileSystem
    check = DirectoryCheck(fileSystem, runner: runner, progress: progress)
  }

  /// Verifies the data at a path.
  ///
  /// - Parameters:
  ///   - path: A data directory, a part of one, a database or a backup.
  ///   - walDirectory: Directory of the log if the server runs with `--wal-dir`.
  ///   - follower: Gets the rows and entries while they are read; nil for none.
  ///   - need: When the hashes of rows and entries are handed on with the report.
  /// - Returns: Facts, forecasts, findings, and what could not be proven.
  /// - Throws: `FileError` if a file cannot be read, or `NotEtcd`. Damage is in the report.
  /// - Complexity: O(*n*) in the bytes of all files
  package func verify(
    _ path: String,
    walDirectory: String? = nil,
    follower: (any CheckFollower)? = nil,
    keepingFacts need: FactNeed = .never
  ) throws -> TargetReport {
    var check = check
    let facts = need == .never ? nil : HandedFacts(needsHealthyFiles: need == .always)
    check.keeper = facts
    var report = try check.run(path, walDirectory: walDirectory, follower: follower)
    facts?.hand(to: report)
    report.addEntriesCutOff(on: fileSystem)
    Truncation.add(to: &report)
    try report.addPutOnMissingLease(on: fileSystem)
    if follower == nil { Truncation.explainDifferences(in: &report) }
    report.forecastStart()
    let isReplayable = report.isReplayable
    report.revise { if $0.problem == .missingBucket { $0.isInLog = isReplayable } }
    return report
  }
}
