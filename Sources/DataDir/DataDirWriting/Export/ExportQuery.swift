internal import DataDirReading
package import Environment
package import EtcdMessages
package import Replay

/// Finds the keys of a member at a moment: in its database if that has them, or else by its log.
package struct ExportQuery {
  /// Filter for the keys of the interval; rejected keys are not kept in memory.
  package var isWanted: (RawSpan) -> Bool = { _ in true }
  private let path: String
  private let interval: KeyInterval
  private let moment: LogMoment
  private let walDirectory: String?

  /// Creates a query.
  ///
  /// - Parameters:
  ///   - path: A data directory, a database or a backup.
  ///   - interval: Which keys.
  ///   - moment: When.
  ///   - walDirectory: Directory of the log if it is not in the data directory.
  package init(
    _ path: String,
    _ interval: KeyInterval,
    at moment: LogMoment,
    walDirectory: String? = nil
  ) {
    self.path = path
    self.interval = interval
    self.moment = moment
    self.walDirectory = walDirectory
  }

  /// Reads the keys.
  ///
  /// - Throws: `RangeError`, `LogMomentError`, `ReplayError`, `BoltBrowserError`, `FileError` or
  ///   `NotEtcd` if the state cannot be read.
  package func run(
    on files: any FileSystem,
    progress: any ProgressSink
  ) throws -> ExportedKeys {
    let layout = try DataDirLayout(path, walDirectory: walDirectory, on: files)
    func replayed() throws -> ExportedKeys {
      let state = try ReplayedState.at(moment, of: layout, in: files, progress: progress)
      return ExportedKeys(state, interval, where: isWanted)
    }
    switch moment {
    case .index, .beforeDeletion: return try replayed()
    case .revision(let revision):
      do {
        return try stored(at: revision, files, progress)
      } catch let error as RangeError {
        do { return try replayed() } catch ReplayError.noLog { throw error }
      }
    case .end: return try latest(layout, files, progress)
    }
  }

  /// Reads the latest state; an undamaged database is read only once.
  private func latest(
    _ layout: DataDirLayout,
    _ files: any FileSystem,
    _ progress: any ProgressSink
  ) throws -> ExportedKeys {
    let rows = try RowStream(BoltBrowser(opening: path, acceptsOtherPrograms: false, in: files))
    let index = rows.consistentIndex ?? 0
    let later = try DatabaseContinuation(layout, after: index, in: files, progress: progress)
    guard later.entries != nil, rows.damage.isEmpty else {
      return try stored(at: nil, files, progress)
    }
    // Entries cannot be applied to a database with missing rows.
    do {
      let state = try ReplayedState.at(.end, of: layout, in: files, progress: progress)
      if !state.lacksRows { return ExportedKeys(state, interval, where: isWanted) }
    } catch {
      let found = try stored(at: nil, files, progress)
      if found.damage.isEmpty { throw error }
      return found
    }
    return try stored(at: nil, files, progress)
  }

  private func stored(
    at revision: Int64?,
    _ files: any FileSystem,
    _ progress: any ProgressSink
  ) throws -> ExportedKeys {
    try ExportedKeys(
      ofDatabase: path,
      interval,
      where: isWanted,
      at: revision,
      in: files,
      progress: progress
    )
  }
}
