internal import ByteCoding
package import DataDirReading
package import Environment
package import EtcdMessages
internal import ProtoWire
package import SchemaFormat

/// One revision of a key that the database still has.
package struct KeyRevision: Equatable, Sendable {
  /// The key.
  package var key: [UInt8]
  /// Revision of the row, and whether it is a tombstone.
  package var at: RevisionKey
  /// Main revision that created the key; 0 in a deletion.
  package var createRevision: Int64
  /// Writes since the key was created; 0 in a deletion.
  package var version: Int64
  /// Lease attached; 0 for none.
  package var lease: Int64
  /// Size of the value.
  package var valueByteCount: Int
  /// Where the row is, to read the value.
  package var place: RowPlace
  /// The entry that made the revision; nil if the log does not show it.
  package var maker: RevisionMaker?
}

/// An entry of the log that changes a key but is not applied yet.
package struct PendingEntry: Equatable, Sendable {
  /// The entry.
  package var entry: RevisionMaker
  /// Its request.
  package var payload: EntryPayload
}

/// All revisions of some keys that the database and the log still have.
package struct KeyHistory: Sendable {
  /// Revisions, the oldest first.
  package var revisions: [KeyRevision] = []
  /// Number of older revisions that the limit left out.
  package var omittedCount = 0
  /// Entries after the consistent index that change the keys, the oldest first.
  package var pending: [PendingEntry] = []
  /// The revision that a server would start with.
  package var currentRevision: Int64 = 1
  /// The compact revision; 0 if nothing was compacted.
  package var compactRevision: Int64 = 0
  /// Raft index of the last entry that the database has applied.
  package var consistentIndex: UInt64?
  /// Why the entries of some revisions are unknown; nil if all are known or without a log.
  package var unknown: String?
}

/// Reads the history of a key, or of all keys with a prefix.
package struct HistoryQuery: Sendable {
  /// Which keys.
  package var interval: KeyInterval
  /// Number of newest revisions to list; 0 for all.
  package var limit: Int

  /// Creates a query.
  package init(_ interval: KeyInterval, limit: Int = 0) {
    self.interval = interval
    self.limit = limit
  }

  /// Reads rows and log.
  ///
  /// - Parameters:
  ///   - rows: The rows, not yet read.
  ///   - log: The entries of the member, and the same with its rows as hashes; nil for a backup.
  ///   - progress: Receives the number of bytes read.
  /// - Returns: The history of the keys.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the bytes of both; memory grows with the number of rows
  package func run(
    on rows: inout RowStream,
    _ log: (entries: LogEntries, reader: SourceReader)?,
    progress: any ProgressSink
  ) throws -> KeyHistory {
    var history = KeyHistory()
    var leases: [[UInt8]: Int64] = [:]
    func readRevisions() throws {
      try rows.forEach(progress: progress) { row, value in
        let key = value.extracting(row.view.key)
        guard interval.contains(key) else { return true }
        let revision = KeyRevision(row, key.array())
        history.revisions.append(revision)
        leases[revision.key] = revision.lease == 0 ? nil : revision.lease
        return true
      }
    }
    try log?.reader.readingRowsAndLog(during: readRevisions) ?? readRevisions()
    history.currentRevision = rows.currentRevision
    history.compactRevision = rows.compactRevision
    history.consistentIndex = rows.consistentIndex
    if limit > 0, history.revisions.count > limit {
      history.omittedCount = history.revisions.count - limit
      history.revisions.removeFirst(history.omittedCount)
    }
    guard let log else { return history }
    guard let consistentIndex = rows.consistentIndex else {
      history.unknown = "the database has no consistent index"
      return history
    }
    var (entries, touch) = (log.entries, TouchRule(interval: interval, leases: Set(leases.values)))
    var search = MakerSearch(
      try RelatedSources(log.reader, []).history(),
      floor: rows.damage.isEmpty ? rows.compactRevision : .max
    )
    let first = history.revisions.first?.at.revision.main ?? .max
    try entries.forEach(progress: progress) { entry, payload in
      guard case .request(let request) = payload else { return true }
      guard entry.index > consistentIndex else {
        return search.take(request, at: entry.index, downTo: first)
      }
      if touch.touches(request) {
        history.pending.append(PendingEntry(entry: entry, payload: payload))
      }
      return true
    }
    history.pending.reverse()
    search.finish(&history, try log.reader.log())
    return history
  }
}

/// Gives a history the whole requests of its entries, from the last applied one backwards.
private struct MakerSearch {
  private var known: KnownHistory
  /// The first revision at which the rows show the state of every key.
  private let floor: Int64
  /// The steps that an earlier one must decide, the latest first.
  private var open: [(step: Int, moves: [EntryMatch.Move])] = []
  /// The entry that contradicts the rows; nil if all fit.
  private var misfit: UInt64?

  init(_ known: KnownHistory, floor: Int64) { (self.known, self.floor) = (known, floor) }

  /// Takes the next older entry, and returns whether older ones can tell more about a revision.
  mutating func take(_ request: InternalRaftRequest, at index: UInt64, downTo first: Int64) -> Bool
  {
    let step = known.match.stepCount(through: index) - 1
    guard !known.match.steps[step].isGap, known.match.steps[step].lastIndex == index,
      let moves = known.moves(of: request, at: step, from: floor)
    else { return true }
    known.match.allow(moves, at: step)
    if known.match.isContradictory { misfit = index }
    let window = known.match.window(before: step)
    if moves.count > 1 { open.append((step, moves)) }
    return misfit == nil && window.upperBound >= floor
      && (window.upperBound >= first || window.lowerBound < window.upperBound)
  }

  /// Gives each revision its entry, or says why that is not known.
  mutating func finish(_ history: inout KeyHistory, _ log: HashedLog) {
    known.conclude { [open] known in
      for (step, moves) in open.reversed() + open { known.match.allow(moves, at: step) }
      known.inferEffects(all: false)
    }
    let fits = misfit == nil && !known.isContradictory
    for place in history.revisions.indices where fits {
      let step = known.match.step(making: history.revisions[place].at.revision.main)
      guard let index = step.map({ known.match.steps[$0].lastIndex }) else { continue }
      history.revisions[place].maker = log.term(at: index).map {
        RevisionMaker(index: index, term: $0)
      }
    }
    guard let revision = history.revisions.first(where: { $0.maker == nil })?.at.revision.main
    else { return }
    let gap = known.match.steps[known.match.steps(around: revision)].last(where: \.isGap)
    history.unknown =
      if let misfit {
        "entry \(misfit) does not fit any revision that it can have made"
      } else if !fits {
        "the entries of the WAL do not fit the database"
      } else if gap != nil {
        "the WAL lacks entries that can have made them"
      } else {
        "more than one entry can have made them"
      }
  }
}

/// Decides whether a request that is not applied yet changes some keys.
private struct TouchRule {
  let interval: KeyInterval
  /// The leases that these keys have.
  let leases: Set<Int64>

  func touches(_ request: InternalRaftRequest) -> Bool {
    if case .leaseRevoke(let revoke) = request.request { return leases.contains(revoke.id) }
    return request.puts.contains { interval.contains($0.key.rawSpan) }
      || request.deletes.contains { $0.keys.overlaps(interval) }
  }
}

extension KeyRevision {
  fileprivate init(_ row: StreamedRow, _ key: [UInt8]) {
    self.key = key
    at = row.at
    createRevision = row.view.createRevision
    version = row.view.version
    lease = row.view.lease
    valueByteCount = row.view.value.count
    place = row.place
  }
}
