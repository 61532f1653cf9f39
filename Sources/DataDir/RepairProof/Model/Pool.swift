internal import DataDirCheck
internal import SchemaFormat

/// The history that a claim stands for, and how each source is related to it.
///
/// Every source counts, with all its marks.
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
  /// The sources, the member first.
  let sources: [SourceFacts]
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
    // A result that may lack writes is graded with its revision.
    let mayLackWrites = all.contains { source in
      let roots = source.database?.freeRoots.map(\.index) ?? []
      return roots.reduce(max(source.commit, source.log?.lastReadIndex ?? 0), max) > claim.lastIndex
        || source.configurations.joined().count > 1
    }
    // Entries that etcd is still to apply need a replay only if something is compared with it.
    let isCompared =
      result.isAlone && mayLackWrites || result.state != .latest
      || result.consistentIndex > start.index
      || claim.base.source?.database?.isWhole != true || claim.base.source?.path != all[0].path
      || databases.contains {
        $0.index ?? 0 > start.index || $0.lastRevision > start.revision
          || !$0.isWhole && $0.index == start.index
      } || all.contains { $0.log?.lastIndex ?? 0 > claim.lastIndex || $0.log?.end.isKnown == false }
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
  /// history has its newest put.
  func isOfHistory(_ source: SourceFacts) -> Bool {
    if source.path == claim.base.source?.path || source.log?.path == run.pieces.last?.log.path ?? ""
      || sharesEntry(source.log)
    {
      return true
    }
    return source.database?.newestPut.map(history.rows.has) == true
  }
}
