internal import DataDirCheck
package import Findings

/// Why a log is not repaired, and what to do instead.
package struct WALRefusal: Sendable {
  /// Reason for the refusal.
  package enum Reason: Sendable {
    /// Only the log was given, but the database decides whether the log may be cut.
    case logAlone
    /// An error that would remain after the repair.
    case error(Finding)
    /// After the repair etcd would still not start, or not serve everything.
    case start(StartForecast)
  }

  /// Reason for the refusal.
  package var reason: Reason
  /// What to do instead, as a phrase without a full stop.
  package var advice: String

  /// The refusal of a log without its database.
  static let logAlone = WALRefusal(
    reason: .logAlone,
    advice: "give the data directory, with --wal-dir if its log is elsewhere"
  )

  private init(reason: Reason, advice: String) {
    self.reason = reason
    self.advice = advice
  }

  /// Creates the refusal of a repair; nil if the result would have no error.
  ///
  /// - Parameters:
  ///   - result: Report on the directory as it would be after the repair.
  ///   - before: Report on the directory as it is.
  init?(_ result: TargetReport, before: TargetReport) {
    if let error = result.firstError {
      self.init(reason: .error(error), advice: Self.advice(on: error, before))
      return
    }
    // The directory does not say which patch release it belongs to, so all of them count.
    let version = result.facts.etcdVersion
    let own = result.start.filter { version == nil || $0.release.hasPrefix(version ?? "") }
    guard let start = own.first(where: { $0.severity == .error }) else { return nil }
    self.init(reason: .start(start), advice: Self.adviceOnLog(before))
  }

  private static func advice(on error: Finding, _ report: TargetReport) -> String {
    switch error.problem.layer {
    case .wal, .snap, .cross, .members: adviceOnLog(report)
    case .bolt, .mvcc: "repair the database first: `assay verify` says how"
    }
  }

  /// Returns the advice for a log with missing entries: get them from other members, or restore the
  /// database, which holds what they wrote.
  private static func adviceOnLog(_ report: TargetReport) -> String {
    let backend = report.parts?.backend
    let missing = report.parts?.wal.flatMap {
      MissingEntries($0, consistentIndex: backend?.consistentIndex)
    }
    guard let backend, backend.pairs("members").count <= 1 else {
      let replace =
        "replace the member: remove it from the cluster, add it again, and start it with an empty "
        + "directory"
      return replace
        + (missing.map {
          "; a cut is safe only if another member's log holds the entries up to "
            + "\($0.consistentIndex)"
        } ?? "")
    }
    // If the database is behind the log, restoring it may lose more than cutting the log.
    guard let missing else { return "run the commands that `assay verify \(report.path)` prints" }
    return "restore a new cluster from the database, with `snapshot restore --skip-hash-check`: "
      + "it holds what the \(missing.count) missing entries wrote"
  }
}
