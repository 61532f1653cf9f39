internal import ByteCoding
internal import DataDirAdvice
package import DataDirCheck
internal import DataDirReading
internal import Environment
package import Findings
internal import Histories
internal import ProofReading
internal import Replay
internal import SchemaFormat

extension TargetReport {
  /// The errors that do not follow from others.
  package var errorCauses: [Problem] {
    groups.map(\.first).filter { $0.severity == .error }.map(\.problem)
  }

  /// One line for each warning that rows may be wrong; a copy keeps such rows unchanged.
  package var rowWarnings: [String] {
    findings.filter(\.doubtsRows).map {
      "warning: \($0.problem.title): \(shown(path)) \($0.place.text)"
    }
  }

  /// Throws if the output at a path has an error that is none of some known problems.
  func requireNoError(in path: String, besides known: [Problem]) throws {
    for error in findings where error.severity == .error && !error.isOne(of: known) {
      throw RestoreError.unverified(path: path, reason: error.problem.title)
    }
  }
}

extension Finding {
  /// Whether another file of the member contradicts well-formed rows that a restore keeps.
  package var refutesRows: Bool {
    guard severity == .error, problem != .stateChanged || isOfKeptBucket else { return false }
    return has(.foundByReplay) || has(.rowsBeyondLog)
      || isOne(of: [.receivedDatabaseUnused, .databaseUnrestored, .databaseForeign, .tornCopy])
  }

  /// Whether it is about leases, alarms, users, roles or the cluster version.
  ///
  /// A restore keeps these, and replaces the rows about members and the log.
  var isOfKeptBucket: Bool {
    [EtcdBucket.lease, .alarm, .cluster, .auth, .authUsers, .authRoles]
      .contains { $0.rawValue == place.bucket }
  }
}

extension ExportedKeys {
  /// Returns a warning for each sign in the sources that the keys may be wrong or incomplete.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  func doubts(by history: ClusterHistory, at moment: LogMoment, withAllBuckets: Bool) throws
    -> [String]
  {
    let missing = moment == .end ? try history.missing(after: index ?? 0, revision: revision) : []
    let errors = try history.sources.compactMap { source in
      let isRead = databasePath != nil && databasePath == source.layout.database?.path
      return try source.report?.findings.first { finding in
        guard finding.severity == .error, withAllBuckets || !finding.isOfKeptBucket else {
          return false
        }
        if isRead, finding.isOne(of: [.backupDigest, .backupSize]) { return true }
        // Rows that cannot be read are listed already.
        if isRead { return finding.refutesRows || finding.hidesRows && !lacksRows }
        // Keys from the WAL alone lack the rows that no entry has made.
        return try finding.problem == .rowsUnlogged
          || moment == .end && missing.isEmpty && finding.problem == .orphanRows
            && source.lastRowRevision() > revision
      }.map { "\(shown(source.path)): \($0.problem.title); `assay repair` may give better keys" }
    }
    let differences = databasePath == nil ? [] : history.differences
    return errors + differences + missing.map { "writes may be missing: \($0)" }
  }

  /// Checks that they are the last state of the sources.
  func proof(in history: ClusterHistory) throws -> CopyProof {
    let base = try databasePath.flatMap { path in
      try history.sources.first { $0.layout.database?.path == path }
        ?? SourceReader(
          try Verifier(history.files, runner: SerialRunner(), progress: history.progress).verify(
            path
          ),
          on: history.files,
          progress: history.progress
        )
    }
    return try CopyProof(of: base, through: index ?? 0, in: history.sources)
  }
}

extension Finding {
  /// Whether rows may be missing or out of date, although a reader may not notice that.
  fileprivate var hidesRows: Bool {
    [.bolt, .mvcc].contains(problem.layer) && problem != .freelist && !has(.deletable)
  }
}
