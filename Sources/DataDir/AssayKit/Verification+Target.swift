internal import DataDirCheck
internal import Findings

extension Verification {
  /// The figures of a path that could be read; one that the files do not show is nil.
  public struct Target: Sendable {
    /// The path as it was named, which may be a folder around ``path``.
    public let namedPath: String
    /// The directory or file that was verified.
    public let path: String
    /// Revision of its database.
    public let revision: Int64?
    /// Number of keys at that revision.
    public let keyCount: Int?
    /// Size of the database, as etcd compares it with the quota.
    public let databaseByteCount: Int?
    /// Number of active alarms.
    public let alarmCount: Int
    /// When the file of a backup was written, in seconds since 1970.
    public let writtenSeconds: Int64?
    /// Number of its findings of each level, as the text counts them: without their consequences.
    public let findingCounts: [Issue.Level: Int]

    init(_ report: TargetReport, named: String, writtenSeconds: Int64?) {
      (namedPath, path, self.writtenSeconds) = (named, report.path, writtenSeconds)
      (revision, keyCount) = (report.facts.revision, report.facts.keys)
      (databaseByteCount, alarmCount) = (report.databaseByteCount, report.alarmCount)
      let groups = report.groups
      findingCounts = [
        .error: groups.count(.error), .warning: groups.count(.warning),
        .notice: groups.count(.notice),
      ]
    }
  }
}
