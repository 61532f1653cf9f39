package import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
internal import Findings

/// Checks snapshots: one `.snap` file, a directory with such files, or a backup.
package struct SnapCheck<Runner: WorkRunner> {
  private let verifier: Verifier<Runner>

  /// Creates a checker.
  package init(
    _ fileSystem: any FileSystem,
    runner: Runner,
    progress: any ProgressSink = SilentProgress()
  ) {
    verifier = Verifier(fileSystem, runner: runner, progress: progress)
  }

  /// Checks the snapshots at a path.
  ///
  /// The whole directory is verified, because the log and the database decide which snapshot is
  /// used. The report has only the findings about snapshots and backups.
  ///
  /// - Throws: `FileError` or ``NotEtcd`` if the path cannot be read or is not etcd's.
  package func check(_ path: String) throws -> TargetReport {
    let whole = try verifier.verify(path)
    guard whole.kind == .dataDir || whole.kind == .snapDir else { return whole }
    var report = TargetReport(path: whole.path, kind: whole.kind)
    report.facts = whole.facts
    report.covered = whole.covered
    report.unproven = whole.unproven
    report.summaries = whole.summaries.filter { $0.layer == .snap }
    report.add(whole.findings.filter { $0.problem.layer == .snap })
    return report
  }
}
