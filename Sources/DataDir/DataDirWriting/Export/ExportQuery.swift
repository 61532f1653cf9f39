internal import DataDirCheck
internal import DataDirReading
internal import Environment
package import EtcdMessages
internal import Histories
internal import ProofReading
package import Replay

/// Finds the keys of a cluster at a moment: in a database that has them, or else by a log.
package struct ExportQuery {
  /// Filter for the keys of the interval; rejected keys are not kept in memory.
  package var isWanted: (RawSpan) -> Bool = { _ in true }
  /// Whether leases, users and roles matter, of which only a replay has an earlier state.
  package var needsAllBuckets = false
  private var history: ClusterHistory
  private let interval: KeyInterval
  private let moment: LogMoment

  /// Creates a query for some keys at a moment.
  package init(_ history: ClusterHistory, _ interval: KeyInterval, at moment: LogMoment) {
    (self.history, self.interval, self.moment) = (history, interval, moment)
  }

  /// Reads the keys; from a damaged database only if the other files do not have all of them.
  ///
  /// - Throws: `RangeError`, `LogMomentError`, `ReplayError`, `BoltBrowserError` or `FileError` if
  ///   the state cannot be read.
  package func run() throws -> ExportedKeys {
    // Without damage the proof below will run, so prefetch its rows and WAL entries.
    let needsProof = moment == .end && history.damagedPaths.isEmpty
    var keys = try needsProof ? history.sources[0].readingRowsAndLog(during: best) : best()
    // Other warnings say more than the proof; only that can say that there is none.
    if moment == .end, keys.damage.isEmpty,
      let doubt = try keys.proof(in: history).doubt(hasOnlyKeys: !needsAllBuckets)
    {
      keys.damage = ["writes may be missing: \(doubt)"]
    }
    keys.warnings = history.sources.flatMap { $0.report?.rowWarnings ?? [] }
    return keys
  }

  private func best() throws -> ExportedKeys {
    guard !history.damagedPaths.isSubset(of: history.excludedPaths) else { return try read() }
    var strict = self
    strict.history = history.excluding(history.damagedPaths)
    let sound = Result { try strict.read() }
    if case .success(let keys) = sound, keys.damage.isEmpty { return keys }
    do { return try read() } catch {
      guard case .success(let keys) = sound else { throw error }
      return keys
    }
  }

  private func read() throws -> ExportedKeys {
    var (query, isFiltered) = (self, false)
    query.isWanted = { key in
      let isWanted = self.isWanted(key)
      isFiltered = isFiltered || !isWanted
      return isWanted
    }
    var found = try query.keys(at: moment)
    found.isPart = isFiltered || interval != .all
    found.damage += try found.doubts(by: history, at: moment, withAllBuckets: needsAllBuckets)
    return found
  }

  private func keys(at moment: LogMoment) throws -> ExportedKeys {
    switch moment {
    case .beforeDeletion(let key):
      let (moment, doubt) = try history.moment(beforeDeletionOf: key)
      var found = try keys(at: moment)
      if let doubt { found.damage.append(doubt) }
      return found
    case .index: return try replayed(at: moment)
    case .revision(let revision): return try keys(atRevision: revision)
    case .end: return try latest()
    }
  }

  private func keys(atRevision revision: Int64) throws -> ExportedKeys {
    let replay = { try replayed(at: .revision(revision)) }
    let reads = trustedLayouts.map { layout in { try stored(layout, at: revision) } }
    do {
      return try firstWhole(of: needsAllBuckets ? [replay] + reads : reads + [replay])
    } catch RangeError.compacted {
      throw LogMomentError.compacted(revision, try history.reach())
    }
  }

  /// Reads the latest state; a database that has applied the whole log is read only once.
  private func latest() throws -> ExportedKeys {
    let replay = { try replayed(at: .end) }
    let newest = try history.newestFirst(trustedLayouts)
    let read = newest.first.map { source in [{ try stored(source.layout, at: nil) }] } ?? []
    let applied = newest.first?.index ?? 0
    let isLevel = try applied >= history.lastIndex(after: applied)
    return try firstWhole(of: isLevel ? read + [replay] : [replay] + read)
  }

  private var trustedLayouts: [DataDirLayout] {
    history.layouts.filter { !history.excludedPaths.contains($0.database?.path ?? "") }
  }

  /// Returns the first result that has all its rows, or else the first result.
  private func firstWhole(of attempts: [() throws -> ExportedKeys]) throws -> ExportedKeys {
    var damaged: ExportedKeys?
    var failures: [any Error] = []
    for attempt in attempts {
      do {
        let keys = try attempt()
        if !keys.lacksRows { return keys }
        damaged = damaged ?? keys
      } catch ReplayError.noLog {
        continue
      } catch {
        failures.append(error)
      }
    }
    if let damaged { return damaged }
    // The log knows later revisions than the database.
    let late = failures.first { if case .tooLate? = $0 as? LogMomentError { true } else { false } }
    throw try late ?? failures.first ?? LogMomentError.noBase(history.reach())
  }

  private func replayed(at moment: LogMoment) throws -> ExportedKeys {
    ExportedKeys(try ReplayedState.at(moment, in: history), interval, where: isWanted)
  }

  private func stored(_ layout: DataDirLayout, at revision: Int64?) throws -> ExportedKeys {
    try ExportedKeys(
      ofDatabase: layout.database != layout.lockedDatabase
        ? layout.database?.path ?? layout.path : layout.path,
      interval,
      where: isWanted,
      at: revision,
      in: history.files,
      progress: history.progress
    )
  }
}
