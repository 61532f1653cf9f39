internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import Findings
package import Histories
internal import SchemaFormat

// Checks a backup, an export or a restore against the report on its source. The result has no WAL,
// snapshots or free pages, so a later `verify` could not detect a loss that only these show.

extension TargetReport {
  /// The errors that do not follow from others.
  package var errorCauses: [Problem] {
    groups.map(\.first).filter { $0.severity == .error }.map(\.problem)
  }

  /// Returns a warning if any file shows an entry after `index`; otherwise nil.
  func laterEntries(than index: UInt64) -> String? {
    guard kind == .dataDir else { return nil }
    let onFreePages = findings.filter { $0.problem == .commitBeyondLog }.compactMap(\.place.index)
    let shown = marks(isAlone: facts.members.count { !$0.isLearner } <= 1) + onFreePages
    guard let last = shown.filter({ $0 < WALReport.indexBound }).max(), last > index else {
      return nil
    }
    return "the member had reached entry \(last), and the result ends with entry \(index)"
  }
}

extension Finding {
  /// Errors of rows that another file of the member contradicts.
  private static let refutedRows: [Problem] = [
    .rowChanged, .rowLost, .rowUnmade, .writeLost, .receivedDatabaseUnused, .databaseUnrestored,
    .writesSkipped, .surplusRevisions, .rowsUnlogged, .stateChanged, .indexBehindRows,
    .refusedWriteApplied, .databaseForeign, .tornCopy,
  ]

  /// Whether another file of the member contradicts well-formed rows that a restore keeps.
  package var refutesRows: Bool {
    severity == .error && isOne(of: Self.refutedRows)
      && (problem != .stateChanged || isOfKeptBucket)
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
  /// Returns a warning for each finding of a source that may make the keys wrong or incomplete.
  ///
  /// - Throws: `FileError` if its database cannot be read.
  package func doubts(by source: Witnesses) throws -> [String] {
    guard let report = source.report else { return [] }
    let isRead = databasePath != nil && databasePath == source.layout.database?.path
    let error = try report.findings.first { finding in
      guard finding.severity == .error, hasAllBuckets || !finding.isOfKeptBucket else {
        return false
      }
      if isRead, finding.isOne(of: [.backupDigest, .backupSize]) { return true }
      if isRead { return finding.refutesRows || finding.hidesRows }
      // Keys from the WAL alone lack the rows that no entry has made.
      return try finding.problem == .rowsUnlogged
        || isLatest && finding.problem == .orphanRows && source.lastRowRevision() > revision
    }
    let later = isLatest ? index.flatMap(report.laterEntries) : nil
    return [
      error.map {
        "\(shown(source.path)): \($0.problem.title); `assay repair` may give better keys"
      },
      later.map { "writes may be missing: \($0)" },
    ].compactMap { $0 }
  }
}

extension Finding {
  /// Whether rows may be missing or out of date, although a reader may not notice that.
  fileprivate var hidesRows: Bool {
    [.bolt, .mvcc].contains(problem.layer) && problem != .freelist && !has(.deletable)
  }
}
