internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
package import Findings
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
    if case .earlier(let revision, let index) = result.database {
      return try changes(after: revision, index: index) + lostV2Keys(in: result)
    }
    var losses = try entryLosses(of: result) + unexplainedFindings(in: result)
    if !hasNothingToCompare(result) {
      let sources = try ([own] + others).map { try AuditedDatabase($0, on: fileSystem) }
      var rows = try ResultComparison(result, sources, logs: logs, progress: progress)
      losses += try rows.losses(checksLog: dropsEvidence(result))
      losses += try BucketAudit(result, sources).losses()
    }
    return DataLoss.Kind.allCases.flatMap { kind in losses.filter { $0.kind == kind } }
  }

  /// Returns the keys that the member's own database has lost or has wrong, and a result has.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  /// - Complexity: O(*n* log *n*) in the rows; memory grows with them
  package func mendedKeys(of result: RepairResult) throws -> [[UInt8]] {
    guard result.database != .own, var last = own.parts?.backend?.revision else { return [] }
    var sound: [Revision: UInt32] = [:]
    let gaps = try AuditedDatabase(own, on: fileSystem).forEachRow(progress: progress) { row, _ in
      sound[row.sum.at.revision] = row.sum.crc
    }
    // If the last leaf is lost, the database does not show where its rows ended.
    if !sound.isEmpty, gaps.last?.upperBound == .max { last = .max }
    var keys: Set<[UInt8]> = []
    try result.forEachRow { at, value, _ in
      let key = value.array(ResultComparison.view(value).key)
      let crc = CRC32C.update(CRC32C.checksum(at.encoded.rawSpan), value)
      // Only the newest row of a key is what clients read.
      if at.isTombstone || at.revision.main > last || sound[at.revision] == crc {
        if at.revision.main <= last || at.isTombstone { keys.remove(key) }
      } else {
        keys.insert(key)
      }
    }
    return keys.sorted { $0.lexicographicallyPrecedes($1) }
  }

  /// Returns what any source has changed after a revision.
  private func changes(after revision: Int64, index: UInt64?) throws -> [DataLoss] {
    var (keys, applied) = (Set<[UInt8]>(), UInt64(0))
    for source in try ([own] + others).map({ try AuditedDatabase($0, on: fileSystem) }) {
      if !source.isDamaged { applied = max(applied, source.consistentIndex ?? 0) }
      _ = try source.forEachRow(progress: progress) { row, value in
        if row.sum.main > revision { keys.insert(value.array(row.view.key)) }
      }
    }
    keys.formUnion(try logs.keys(writtenBy: [min(index ?? applied, .max - 1) + 1 ... .max]))
    return [DataLoss(.lost, .revisions([revision + 1 ... .max], olderKeyCount: 0), keys: keys)]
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
