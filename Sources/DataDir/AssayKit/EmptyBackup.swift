internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Findings

/// Tells a member that was restored from an empty backup from one that has lost the restored keys.
enum EmptyBackup {
  /// Whether the database has only what the WAL has made since a restore.
  private static func hasNothingOfBackup(_ report: TargetReport) -> Bool {
    report.findings.contains { $0.problem == .restoredDataMissing }
  }

  /// C8: makes it a warning that a database has nothing of its backup, if that may have been empty.
  ///
  /// Only a member without any snapshot file has surely lost `member/snap`: etcd purges all but
  /// the newest with `--max-snapshots 1`, and clients may compare with older revisions.
  /// The error stays beside other damage, and if another path has keys.
  static func allow(in report: inout TargetReport, among reports: [TargetReport]) {
    guard hasNothingOfBackup(report), report.count(.error) == 1, let parts = report.parts,
      parts.snap?.candidates.isEmpty == false || report.facts.minor ?? 0 >= 8,
      reports.allSatisfy({ hasNothingOfBackup($0) || $0.parts?.backend?.rowCount == 0 })
    else { return }
    report.revise { finding in
      guard finding.problem == .restoredDataMissing else { return }
      finding.severity = .warning
      finding.consequence =
        "that is right if the backup was empty. Otherwise member/snap was deleted, and etcd serves "
        + "without the restored keys. To tell, name the backup that was restored, too"
    }
    report.start = TargetReport.forecasts(
      parts,
      report.findings,
      writer: report.facts.forecastVersion
    )
  }
}
