internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import RepairProof

/// The entries that follow a database in a new WAL.
struct LaterEntries {
  /// The run that ends with them; empty if there are none.
  var run = Run(endingAt: 0, in: nil, among: [])
  /// Index of the last one, or else that of the database.
  var lastIndex: UInt64
  /// Whose they are.
  var owner = RepairStep.Entries.own
  /// The changes of the members among them.
  var memberChanges: [LoggedEntry] = []

  init(after start: UInt64) { lastIndex = start }

  /// Term of the last one; 0 without any.
  var lastTerm: UInt64 { run.entries.last?.term ?? 0 }

  /// Whether they are more up to date than others (Raft, section 5.4.1).
  func isLater(than other: LaterEntries) -> Bool {
    (lastTerm, lastIndex) > (other.lastTerm, other.lastIndex)
  }
}

/// Finds the entries that follow a database, in the pooled WALs of one history.
struct EntrySearch {
  private let start: UInt64
  private let related: RelatedSources
  private let own: LogFacts?
  private let logs: [LogFacts]

  /// - Throws: `FileError` if a WAL cannot be read.
  init(after start: UInt64, in pool: SourcePool) throws {
    (self.start, related) = (start, pool.related)
    (own, logs) = (try pool.all()[0].log, try pool.logs().filter { $0.reader != nil })
  }

  /// Returns those up to the member's last entry that counts; other WALs fill its holes.
  func ofOwnLog() throws -> LaterEntries {
    let end = try related.firstOverwrittenIndex() ?? .max
    var found = own.flatMap { entries(endingIn: $0, before: end) } ?? LaterEntries(after: start)
    if found.run.pieces.contains(where: {
      $0.log.path != own?.path && $0.indexes.upperBound > start
    }) {
      found.owner = .matchingLog(found.lastIndex)
    }
    return found
  }

  /// Returns the most up-to-date ones of the other WALs; nil if none continues the database.
  func newest() -> LaterEntries? {
    let others = logs.filter { $0.path != own?.path }
    var found = others.compactMap { entries(endingIn: $0, before: .max) }
      .filter { found in !others.contains { overwrites($0, found) } }
      .max { $1.isLater(than: $0) }
    found?.owner = .newestLog(of: others.count)
    return found
  }

  /// Whether a log of a later term may have other entries in the place of the last ones.
  private func overwrites(_ log: LogFacts, _ found: LaterEntries) -> Bool {
    log.entries.last?.term ?? 0 > found.lastTerm
      && !log.entries.contains { ($0.index, $0.term) == (found.lastIndex, found.lastTerm) }
  }

  /// Returns the longest sequence that ends in a WAL; nil if none continues the database.
  private func entries(endingIn log: LogFacts, before limit: UInt64) -> LaterEntries? {
    let report = self.report(of: log)
    // A server panics when it applies an entry whose request does not decode, and no log has a
    // term that falls.
    let invalid = (report?.findings ?? [])
      .filter { $0.has(.panicsWhenApplied) || $0.problem == .termBackwards }.compactMap(
        \.place.index
      )
    let end = invalid.filter { $0 > start }.reduce(limit, min) - 1
    for last in log.runs.reversed().map({ min($0.upperBound, end) }) where last > start {
      var found = LaterEntries(after: last)
      found.run = Run(endingAt: last, in: log, among: logs)
      guard found.run.follows(start) else { continue }
      found.memberChanges = found.run.pieces.flatMap { piece in
        (self.report(of: piece.log)?.parts?.wal?.keptEntries ?? []).filter { entry in
          entry.index > start && piece.indexes.contains(entry.index)
            && [.confChange, .confChangeV2].contains(entry.payload.kind)
        }
      }
      return found
    }
    return nil
  }

  private func report(of log: LogFacts) -> TargetReport? {
    related.logs.first { $0.layout.wal?.path == log.path }?.report
  }
}
