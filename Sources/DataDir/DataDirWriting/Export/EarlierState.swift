internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
internal import Findings
package import Histories
package import Replay

/// The whole state of a cluster at a moment, to go on from; it comes only from verified files.
package struct EarlierState: Sendable {
  private let lineage: Lineage
  private let distrustedPaths: Set<String>
  private let moment: LogMoment

  /// Describes a state.
  ///
  /// - Parameters:
  ///   - moment: When.
  ///   - lineage: A member or a backup, and further ones; all of them verified.
  ///   - trustsDatabase: Whether the database of the first counts, if it has no error.
  package init(at moment: LogMoment, of lineage: Lineage, trustsDatabase: Bool = true) {
    (self.moment, self.lineage) = (moment, lineage)
    let sources = ([lineage.own] + lineage.relatives.map(\.source))
    let damaged = sources.filter { source in
      if source === lineage.own, !trustsDatabase { return true }
      let causes = source.report?.groups.flatMap(\.causes).filter { $0.severity == .error } ?? []
      let isWrong = causes.contains {
        $0.concernsDatabase || $0.isOne(of: [.backupDigest, .backupSize])
      }
      return (isWrong || source.isDamaged) && !source.damage.isOnlyOutrun
    }
    distrustedPaths = Set(damaged.compactMap { $0.layout.database?.path })
  }

  /// Reads the keys.
  ///
  /// - Throws: `LogMomentError` or `RangeError` if no file leads to the moment; `ReplayError`,
  ///   `BoltBrowserError` or `FileError`.
  package func read(in files: any FileSystem, progress: any ProgressSink) throws -> ExportedKeys {
    let history = ClusterHistory(lineage, in: files, progress: progress)
    history.distrustedPaths = distrustedPaths
    var query = ExportQuery(history, .all, at: moment)
    query.needsAllBuckets = true
    var keys = try query.run()
    keys.damage += try keys.doubts(by: lineage.own)
    return keys
  }
}
