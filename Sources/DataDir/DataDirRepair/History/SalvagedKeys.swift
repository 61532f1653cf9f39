internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import EtcdMessages
internal import Histories
internal import ProtoWire
internal import Replay
internal import SchemaFormat

/// The newest value of each key that any page or entry has.
///
/// This is the last resort, for files in which nothing tells how the pages fit the log. The keys
/// may be of different times, and a key comes back if the tombstone that deleted it is gone.
struct SalvagedKeys {
  private var state = KeyStates()
  /// The revision of the newest change of each key; it is estimated if only the log has it.
  private var changes: [[UInt8]: (revision: Revision, isOfPage: Bool)] = [:]
  /// The revision of each put that a page has.
  private var revisions: [WrittenContent: Int64] = [:]
  private var last: Int64 = 1
  /// Number of changes that only the log has.
  private var madeCount: Int64 = 0

  /// Takes the rows of all pages, and then what the log writes after them.
  ///
  /// - Parameters:
  ///   - databases: The sources, each with the last revision that is of this history.
  ///   - runs: The entries, in sequences without a gap.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the bytes of the files; keeps the keys with their values
  init(_ databases: [(Witnesses, Int64)], _ runs: [(log: EntryLog, survey: LogSurvey)]) throws {
    for (source, end) in databases {
      try source.forEachRow { row, view, value in
        guard row.isIntact, row.sum.main <= min(end, .max / 4), !view.key.isEmpty else { return }
        let key = value.array(view.key)
        if !row.isTombstone { revisions[row.content] = row.sum.main }
        last = max(last, row.sum.main)
        guard changes[key]?.revision ?? RowWitnesses.start < row.revision else { return }
        changes[key] = (row.revision, true)
        state.pairs[key] = row.isTombstone ? nil : KeyValue(ifValid: value.array())
      }
    }
    var revision: Int64 = 1
    let starts = try runs.map(firstRevision)
    for (place, run) in runs.enumerated() {
      // Entries of which no page has a row are later than all rows, unless later entries have some.
      let isLast = starts[place...].allSatisfy { $0 == nil }
      revision = max(revision, starts[place] ?? (isLast ? last : revision))
      try apply(run, after: &revision)
    }
    last = max(last, revision)
  }

  /// Returns the keys, with the other buckets.
  func keys(buckets: [EtcdBucket: [[UInt8]: [UInt8]]]) -> ExportedKeys {
    let rows = state.pairs.compactMap { key, pair in changes[key].map { ($0.revision, pair) } }
    return ExportedKeys(rows, at: last, buckets: buckets)
  }

  /// The revision of the row that a page has of an entry; nil if there is none.
  private func revision(of data: RawSpan) -> (isWrite: Bool, main: Int64?) {
    var found = (isWrite: false, main: Int64?.none)
    LoggedWrite.visit(data) { write in
      found.isWrite = true
      guard case .put(let key, let value, let lease) = write else { return }
      let content = WrittenContent(
        key: data.extracting(key),
        value: data.extracting(value),
        lease: lease
      )
      found.main = found.main ?? revisions[content]
    }
    return found
  }

  /// Counts back from the first entry of which a page has a row; nil if there is none.
  private func firstRevision(of run: (log: EntryLog, survey: LogSurvey)) throws -> Int64? {
    var (count, first) = (Int64(0), Int64?.none)
    try run.log.forEach(of: run.survey) { entry, data, _ in
      guard entry.type == .normal, case (true, let main) = revision(of: data) else { return true }
      count += 1
      first = main.map { $0 - count }
      return first == nil
    }
    return first
  }

  private mutating func apply(_ run: (log: EntryLog, survey: LogSurvey), after main: inout Int64)
    throws
  {
    try run.log.forEach(of: run.survey) { entry, data, _ in
      guard entry.type == .normal, case (true, let tie) = revision(of: data),
        let request = InternalRaftRequest(entry, data)?.request
      else { return true }
      if let tie, tie > main {
        main = tie
        return true
      }
      let isForced = followsUnknownWrite(request)
      let made = state.apply(request, at: main + 1, isForced: isForced) { [changes, main] key in
        changes[key].map { !$0.isOfPage || $0.revision.main <= main } ?? true
      }
      guard !made.isEmpty else { return true }
      main += 1
      // The estimate may be the revision of another row.
      for change in made {
        madeCount += 1
        changes[change.pair.key] = (Revision(main: main, sub: 1 << 32 + madeCount), false)
      }
      return true
    }
  }

  /// Whether a transaction expects a revision of its key that no page shows.
  private func followsUnknownWrite(_ request: InternalRaftRequest.Request) -> Bool {
    guard case .txn(let txn) = request, let compare = txn.compare.first else { return false }
    // The revision of a change that only the log has is an estimate.
    let isEstimated = changes[compare.key]?.isOfPage == false && state.pairs[compare.key] != nil
    return state.expectsLater(request) || isEstimated && KeyStates().expectsLater(request)
  }
}
