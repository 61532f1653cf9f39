package import DataDirCheck
internal import DataDirReading
package import Environment
internal import Findings
internal import SchemaFormat

/// Compares the result of a repair with all sources; what it finds is the loss.
///
/// It reads the sources itself, and knows nothing of how the result was planned. So a mistake of a
/// plan shows as a loss, and no plan can declare itself harmless.
package struct LossAudit {
  /// The report on what is repaired.
  let own: TargetReport
  /// Reports on other members of its cluster, and on its backups.
  let others: [TargetReport]
  /// Whether the report has compared the rows with a replay of the log.
  private let isReplayed: Bool
  /// File system with all of them.
  let fileSystem: any FileSystem
  let progress: any ProgressSink

  /// Prepares an audit.
  package init(
    of own: TargetReport,
    others: [TargetReport] = [],
    isReplayed: Bool = true,
    on fileSystem: any FileSystem,
    progress: any ProgressSink = SilentProgress()
  ) {
    self.own = own
    self.others = others
    self.isReplayed = isReplayed
    self.fileSystem = fileSystem
    self.progress = progress
  }

  /// Returns what a result lacks or may have wrong, the worst first.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  /// - Complexity: O(*n* log *n*) in the rows of all sources; O(1) for the member's own sound
  ///   database with its own log
  package func losses(of result: RepairResult) throws -> [DataLoss] {
    var losses = try entryLosses(of: result) + unexplainedFindings(in: result)
    if !hasNothingToCompare(result) {
      let sources = try ([own] + others).map { try AuditedDatabase($0, on: fileSystem) }
      var rows = try ResultComparison(result, sources, logs: logs, progress: progress)
      losses += try rows.losses(checksLog: dropsEvidence(result))
      losses += try BucketAudit(result, sources).losses()
    }
    return DataLoss.Kind.allCases.flatMap { kind in losses.filter { $0.kind == kind } }
  }

  /// The logs of all sources.
  var logs: AuditedLogs {
    AuditedLogs(reports: [own] + others, fileSystem: fileSystem, progress: progress)
  }

  /// Whether a new log takes the place of entries with which nobody has compared the rows.
  private func dropsEvidence(_ result: RepairResult) -> Bool {
    result.newLogStoreIndex != nil && (!isReplayed || own.parts?.wal?.soundPart != nil)
  }

  private func hasNothingToCompare(_ result: RepairResult) -> Bool {
    let isTouched = own.findings.contains { $0.problem == .unreadableSectors }
    return result.database == .own && others.isEmpty && !dropsEvidence(result) && !isTouched
  }

  /// Errors which say that the rows as a whole are not what they should be.
  private func unexplainedFindings(in result: RepairResult) -> [DataLoss] {
    let problems: [Problem] = [
      .revisionAboveLog, .surplusRevisions, .writesSkipped, .revisionBelowLog, .lastWritesMissing,
      .indexBehindRows, .databaseForeign, .backupDigest, .tornCopy,
    ]
    guard result.usesOwnPages else { return [] }
    return own.groups.map(\.first).filter { $0.severity == .error && $0.isOne(of: problems) }
      .filter { $0.problem != .lastWritesMissing || !hasLastWritesFromLog(result) }
      .map { DataLoss(.doubtful, .database($0.problem)) }
  }

  /// Whether the log has shown all revisions that its last puts can have made.
  private func hasLastWritesFromLog(_ result: RepairResult) -> Bool {
    guard case .joined(let logged) = result.database,
      let oldest = own.parts?.wal?.recentPuts.first?.index, oldest <= result.lastIndex
    else { return false }
    let first = result.revision - Int64(clamping: result.lastIndex - oldest)
    return logged.contains {
      $0.lowerBound <= max(first, result.compactRevision + 1) && $0.upperBound >= result.revision
    }
  }
}
