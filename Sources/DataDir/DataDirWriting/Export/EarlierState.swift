internal import DataDirAdvice
package import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
internal import Findings
package import Replay

/// The whole state of a cluster at a moment, to go on from; it comes only from verified files.
package struct EarlierState: Sendable {
  private let path: String
  private let walDirectory: String?
  private let others: [String]
  private let distrustedPaths: Set<String>
  private let moment: LogMoment

  /// Describes a state.
  ///
  /// - Parameters:
  ///   - moment: When.
  ///   - own: The report on a member or a backup.
  ///   - others: The reports on further ones.
  package init(at moment: LogMoment, of own: TargetReport, others: [TargetReport]) {
    (self.moment, path, self.others) = (moment, own.path, others.map(\.path))
    walDirectory = own.parts?.layout.outerLogPath
    let damaged = ([own] + others).filter { report in
      report.groups.flatMap(\.causes).contains { finding in
        finding.severity == .error
          && (finding.concernsDatabase || finding.isOne(of: [.backupDigest, .backupSize]))
      }
    }
    distrustedPaths = Set(damaged.compactMap { $0.parts?.layout.database?.path })
  }

  /// Reads the keys, and the paths that were of no use.
  ///
  /// - Throws: `LogMomentError` or `RangeError` if no file leads to the moment; `ReplayError`,
  ///   `BoltBrowserError` or `FileError`.
  package func read(
    in files: any FileSystem,
    progress: any ProgressSink
  ) throws -> (keys: ExportedKeys, unusedPaths: [String]) {
    let history = try ClusterHistory(
      path,
      walDirectory: walDirectory,
      others: others,
      in: files,
      progress: progress
    )
    history.distrustedPaths = distrustedPaths
    var query = ExportQuery(history, .all, at: moment)
    query.needsAllBuckets = true
    return (try query.run(), history.unusedPaths)
  }
}
