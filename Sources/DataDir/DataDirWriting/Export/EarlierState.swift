internal import DataDirReading
package import Environment
internal import EtcdMessages
package import Histories
package import Replay

/// The whole state of a cluster at a moment, to go on from; it comes only from verified files.
package struct EarlierState: Sendable {
  /// The sources.
  package let related: RelatedSources
  private let trustsDatabase: Bool
  private let moment: LogMoment

  /// Describes a state.
  ///
  /// - Parameters:
  ///   - moment: When.
  ///   - related: A member or a backup, and further ones; all of them verified.
  ///   - trustsDatabase: Whether the database of the first counts, if it has no error.
  package init(at moment: LogMoment, of related: RelatedSources, trustsDatabase: Bool = true) {
    (self.moment, self.related, self.trustsDatabase) = (moment, related, trustsDatabase)
  }

  /// Reads the keys.
  ///
  /// - Throws: `LogMomentError` or `RangeError` if no file leads to the moment; `ReplayError`,
  ///   `BoltBrowserError` or `FileError`.
  package func read(in files: any FileSystem, progress: any ProgressSink) throws -> ExportedKeys {
    try query(in: files, progress: progress).run()
  }

  /// Returns the revision and the last entry of the state, and keeps no key.
  ///
  /// - Throws: As ``read(in:progress:)``.
  package func position(in files: any FileSystem, progress: any ProgressSink) throws -> (
    revision: Int64, index: UInt64?
  ) {
    var query = query(in: files, progress: progress)
    query.isWanted = { _ in false }
    let found = try query.run()
    return (found.revision, found.index)
  }

  private func query(in files: any FileSystem, progress: any ProgressSink) -> ExportQuery {
    let history = ClusterHistory(related, in: files, progress: progress)
    let own = trustsDatabase ? nil : related.own.layout.database?.path
    let sound = history.excluding(history.damagedPaths.union([own].compactMap { $0 }))
    var query = ExportQuery(sound, .all, at: moment)
    query.needsAllBuckets = true
    return query
  }
}
