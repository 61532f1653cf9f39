internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Findings

extension TargetReport {
  /// Whether the database has only what the WAL has made since a restore.
  private var hasNothingOfBackup: Bool { findings.contains { $0.problem == .restoredDataMissing } }

  /// C8: makes it a warning that a database has nothing of its backup, if that may have been empty.
  ///
  /// Only a member without any snapshot file has surely lost `member/snap`: etcd purges all but
  /// the newest with `--max-snapshots 1`, and clients may compare with older revisions.
  /// The error stays beside other damage, and if another path has keys.
  mutating func allowEmptyBackup(among reports: [TargetReport]) {
    guard hasNothingOfBackup, count(.error) == 1, let parts,
      parts.snap?.candidates.isEmpty == false || facts.minor ?? 0 >= 8,
      reports.allSatisfy({ $0.hasNothingOfBackup || $0.parts?.backend?.rowCount == 0 })
    else { return }
    revise { finding in
      guard finding.problem == .restoredDataMissing else { return }
      finding.severity = .warning
      finding.consequence =
        "that is right if the backup was empty. Otherwise member/snap was deleted, and etcd serves "
        + "without the restored keys. To tell, name the backup that was restored, too"
    }
    start = Self.forecasts(parts, findings, writer: facts.forecastVersion)
  }
}
