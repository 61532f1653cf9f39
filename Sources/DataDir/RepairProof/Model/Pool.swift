internal import DataDirCheck
internal import SchemaFormat

/// The history that a claim stands for, and how each source is related to it.
///
/// A source counts, with all its marks, unless it is shown to have forked from what the member
/// itself has stored. What the repair discards always counts.
final class Pool {
  /// How a WAL differs from the run.
  enum Conflict {
    /// A later term has overwritten its entries from this index on, and nothing had committed them.
    case overwritten(from: UInt64)
    /// The same is true of the entries of the run.
    case overwrites(from: UInt64)
    /// Both have entries at this index that may have been acknowledged.
    case fork(at: UInt64)
  }

  let claim: Claim
  let own: SourceFacts
  let run: EntrySequence
  let history: History
  /// The last revision of the result.
  let revision: Int64
  /// The sources that count, the member first.
  private(set) var sources: [SourceFacts]
  private(set) lazy var overlap = Overlap(claim.start, run)
  /// The keys that the result serves.
  private(set) lazy var served = LiveKeys(history.rows, at: revision)
  /// What the puts of the run write.
  private(set) lazy var puts = ContentTable(run.writes, onlyPuts: true)

  /// - Throws: `FileError` if a source cannot be read.
  init(_ claim: Claim, _ named: [SourceFacts]) throws {
    var all = named
    all[0].memberID = all[0].memberID ?? claim.result.memberID
    let log = try ClusterLog(
      all.compactMap(\.log)
        + [claim.log].compactMap { $0 }.filter { last in !all.contains { $0.log?.path == last.path }
        }
    )
    for (position, wal) in zip(all.indices.filter { all[$0].log != nil }, log.wals) {
      all[position].log = wal
    }
    (self.claim, own, sources) = (claim, all[0], all)
    let run = log.entries(endingAt: claim.lastIndex, in: claim.log?.path)
    let (start, result, databases) = (claim.start, claim.result, all.compactMap(\.database))
    // The leader replaces such entries before a member of several applies them.
    let replaced = all.filter { _ in !result.isAlone }.compactMap { source -> UInt64? in
      guard case .overwrites(let index) = Self.conflict(of: source, run, start, all) else {
        return nil
      }
      return index - 1
    }
    // Entries that etcd is still to apply need a replay only if something is compared with it.
    let isCompared =
      result.state != .latest || result.consistentIndex > start.index
      || claim.base.source?.database?.isWhole != true || claim.base.source?.path != all[0].path
      || databases.contains {
        $0.index ?? 0 > start.index || $0.lastRevision > start.revision
          || !$0.isWhole && $0.index == start.index
      } || all.contains { $0.log?.lastIndex ?? 0 > claim.lastIndex || $0.log?.end.isKnown == false }
      // A result that may lack writes is graded with its revision.
      || result.isAlone
        && all.contains { $0.commit > claim.lastIndex || $0.configurations.joined().count > 1 }
    history = try History(
      claim,
      run,
      through: isCompared ? replaced.reduce(claim.lastIndex, min) : start.index,
      keeping: Set(databases.compactMap(\.index) + [result.consistentIndex])
    )
    self.run = run
    if case .earlier(let last, _) = result.state {
      revision = min(last, history.revision)
    } else {
      revision = history.revision
    }
    sources = all.compactMap(withoutFork)
  }

  /// Whether the first state has exactly the rows of a database without damage.
  private(set) lazy var isBaseUnchanged =
    claim.base.source?.database.map { [start = claim.start] database in
      database.isWhole && database.compaction.scheduled <= start.compaction
        && start.rows.prefix { $0.sum.main <= database.revision }
          .elementsEqual(database.rows) { $0.isSame(as: $1) }
        && !start.rows.after(database.revision).contains { $0.isPut || $0.isTombstone }
    } ?? false

  /// Whether the base has no later row than a member without a WAL; its index may be of another log.
  var isLevelWithMember: Bool {
    own.log == nil && run.pieces.isEmpty && own.database?.revision == claim.start.revision
      && own.database?.index != nil
  }

  /// Returns how the WAL of a source differs from the run; nil if it does not.
  func conflict(of source: SourceFacts) -> Conflict? {
    Self.conflict(of: source, run, claim.start, sources)
  }

  private static func conflict(
    of source: SourceFacts,
    _ run: EntrySequence,
    _ start: Claim.Start,
    _ all: [SourceFacts]
  ) -> Conflict? {
    guard let theirs = source.log.flatMap(run.firstConflict), let ours = run.entry(at: theirs.index)
    else { return nil }
    let index = theirs.index
    // Its commit index is about the later entries, if it has those of the run behind a hole.
    let isReplaced =
      source.log?.entries.after(index).contains { $0.isUnique && run.has($0) } == true
    if theirs.term < ours.term, index > source.settledIndex || isReplaced {
      return .overwritten(from: index)
    }
    let isSettled =
      index <= start.index
      || all.contains {
        index <= $0.settledIndex && $0.log?.entries[index...index].first?.isSame(as: ours) == true
      }
    return theirs.term > ours.term && !isSettled ? .overwrites(from: index) : .fork(at: index)
  }

  /// Whether a WAL has a request of the run.
  ///
  /// One that an earlier repair has copied shows nothing: that repair may have given up rows of the
  /// older files.
  func sharesEntry(_ log: LogFacts?) -> Bool {
    log?.entries.after(repairedIndex).contains { $0.isUnique && run.has($0) } == true
  }

  /// The last entry that an earlier repair of the member has taken from older files; 0 for none.
  var repairedIndex: UInt64 { own.log?.repairedIndex ?? 0 }

  /// Whether a source is shown to be of this history: it shares an entry with the run, or the
  /// history has its newest row or its last put.
  func isOfHistory(_ source: SourceFacts) -> Bool {
    if source.path == claim.base.source?.path || source.log?.path == run.pieces.last?.log.path ?? ""
      || sharesEntry(source.log)
    {
      return true
    }
    if let row = source.database?.newestPut, history.rows.has(row) { return true }
    guard let put = source.log?.writes.last(where: { $0.kind == .put }) else { return false }
    return history.rows.contains { $0.content == put.content }
  }

  /// Returns a source without its parts that have forked; nil if nothing is left.
  private func withoutFork(_ source: SourceFacts) -> SourceFacts? {
    guard !source.isDiscarded else { return withoutOldDatabase(source) }
    if isFromBeforeRepair(source) { return nil }
    if case .fork(let index) = conflict(of: source), index <= ownIndex { return nil }
    guard source.database?.rows.contains(where: isOtherWrite) == true else { return source }
    var rest = source
    rest.database = nil
    return sharesEntry(source.log) ? rest : nil
  }

  /// Whether an earlier repair has already decided on what a source has.
  ///
  /// It ends where that repair began the WAL, or in a term that the member has left before then.
  private func isFromBeforeRepair(_ source: SourceFacts) -> Bool {
    guard repairedIndex > 0, !sharesEntry(source.log) else { return false }
    let last = max(source.database?.index ?? 0, source.log?.entries.last?.index ?? 0)
    let term = source.log?.entries.last?.term ?? source.database?.term ?? .max
    return (1...repairedIndex).contains(last)
      || source.database?.index != nil && term < run.entry(at: min(last, ownIndex))?.term ?? 0
  }

  /// Returns a source without its database, if that is older than the repair which began its WAL.
  private func withoutOldDatabase(_ source: SourceFacts) -> SourceFacts {
    guard let log = source.log, log.repairedIndex > 0, let first = log.runs.first?.lowerBound,
      let database = source.database, database.isWhole, database.index ?? first < first - 1,
      database.path != claim.base.source?.database?.path
    else { return source }
    var rest = source
    rest.database = nil
    return rest
  }

  /// The last entry of the run that the member itself has stored, and that is committed.
  private lazy var ownIndex = max(
    own.log?.entries[0...own.settledIndex].last(where: run.has)?.index ?? 0,
    claim.base.source?.isOwn == true ? claim.start.index : 0
  )

  /// The first entry of the member's WAL that asks for each write.
  private lazy var ownWrites = Dictionary(
    (own.log?.writes ?? []).map { ($0.content, $0.index) },
    uniquingKeysWith: min
  )

  /// The keys of its puts that keep a value or a lease; such an entry does not show its row.
  private lazy var updatedKeys = Set(
    (own.log?.writes ?? []).lazy.filter { $0.kind == .update }.map(\.content.key)
  )

  /// Whether the member itself has stored another write at the revision of a row.
  ///
  /// A row that the run writes is no such proof: the member's revisions may have shifted.
  private func isOtherWrite(_ row: HashedRow) -> Bool {
    guard row.isReached, row.isIntact, row.isPut, row.sum.main <= revision,
      case let ours = history.rows.at(row.sum.main),
      !ours.contains(where: row.resembles), let first = ours.first, !puts.contains(row.content),
      ownWrites[row.content] == nil, !updatedKeys.contains(row.content.key)
    else { return false }
    return own.database?.rows.has(first) == true || ownWrites[first.content] ?? .max <= ownIndex
      || history.entry(making: first.sum.main) ?? .max <= ownIndex
      || overlap.maker(of: first.sum.main)?.index ?? .max <= ownIndex
  }
}

extension DatabaseFacts {
  /// The highest revision that any of its pages shows.
  var lastRevision: Int64 {
    max(revision, rows.last?.sum.main ?? 0, laterRows.last?.sum.main ?? 0, looseRevision)
  }
}
