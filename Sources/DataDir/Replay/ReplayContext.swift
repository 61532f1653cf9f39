internal import Applying
internal import ByteCoding
internal import ClusterState
internal import DataDirCheck
internal import Environment
internal import EtcdMessages
internal import LeaseCore
internal import ProtoWire
internal import SchemaFormat
internal import StoreV2

/// The flags of a server that decide what an entry does, and that no file records.
package struct ApplyFlags: Equatable, Sendable {
  /// `--max-learners`; nil if it is not known.
  package var learnerCountMax: Int?
  /// `--election-timeout` in milliseconds, which decides the least TTL of a lease; nil if unknown.
  package var electionMilliseconds: Int64?

  /// Creates flags that are all unknown.
  package init() {}
}

/// Everything that stays the same when a replay is repeated under other assumptions.
struct ReplayContext {
  let path: String
  let log: EntryLog
  var survey: LogSurvey
  let stored: StoredDatabase?
  let base: ReplayBase
  /// The v2 store to begin with; nil for an empty one.
  let snapshot: (store: V2LiveStore, index: UInt64)?
  /// The results of `verify`, if it ran before; the replay then ends with the database's last
  /// entry.
  var verified: DirectoryParts?
  /// Index of the last entry to apply.
  var lastIndex = UInt64.max
  let files: any FileSystem
  let runner: any WorkRunner
  let progress: any ProgressSink

  /// The assumptions that fit the database, if an earlier replay has found them.
  var knownAssumptions: Assumptions?

  /// The flags to assume.
  var flags = ApplyFlags()

  /// Whether differences are reported with the contents of the rows, which may take another replay.
  var showsContents = true

  /// Whether entries after the database's consistent index are left out.
  var endsWithDatabase: Bool { verified != nil }

  /// The most common release that writes such a database, or else such a WAL.
  var rules: ApplyRules { isOld ? .common(minor: 4) : .common(in: stored?.schema, survey) }

  /// Applies the log with other outcomes of the entries in doubt, until the rows match.
  ///
  /// - Parameter early: What was done while the check read the log; nil for nothing.
  /// - Returns: The replay with the fewest differences; their contents are not in its report.
  /// - Throws: ``ReplayError`` or `FileError`.
  func replayFollowingDatabase(_ early: EarlyReplay? = nil) throws -> FinishedReplay {
    var best =
      if let (run, cursor) = early?.takeRun(for: self) {
        FinishedReplay(self, Assumptions(), try run.run(in: self, from: cursor), run)
      } else {
        try replay(knownAssumptions ?? Assumptions())
      }
    guard knownAssumptions == nil else { return best }
    var search = OutcomeSearch(
      // Each replay from a backup reads its rows, of which there are about as many as here.
      entryCount: (best.run?.entryCount ?? 0)
        + (base == .nothing ? 0 : verified?.backend?.rowCount ?? 0),
      byteCount: best.run?.byteCount ?? 0
    )
    search.add(best.assumptions, best.report)
    while best.report.mayHaveOtherOutcomes, let assumptions = search.next(after: best.report) {
      // Two replays at the same time would need too much memory.
      if best.run != nil { try best.giveUpRun() }
      let other = try replay(assumptions)
      search.add(assumptions, other.report)
      if other.report.fitsBetter(than: best.report) { best = other }
    }
    if search.isCutShort, best.report.drift != 0 || best.report.differsInGrantsInDoubt,
      let first = best.report.decisions.first?.doubt,
      first.revision < best.report.mismatches.first?.at.revision.main ?? .max
    {
      let count = best.report.decisions.count
      best.report.untraced = UntracedRevisions(doubtCount: count, firstIndex: first.index)
    }
    return best
  }

  /// Applies the log once.
  func replay(_ assumptions: Assumptions) throws -> FinishedReplay {
    let run = try ReplayRun(self, assumptions)
    return FinishedReplay(self, assumptions, try run.run(), run)
  }

  /// The options of the state machine that applies the entries.
  var options: ApplyOptions {
    var options = ApplyOptions()
    options.rules = rules
    options.memberID = survey.metadata?.nodeID ?? 0
    options.snapshot = snapshot
    let leases = stored?.leases ?? []
    options.persistsCheckpoints = leases.contains { $0.remainingTTL > 0 }
    // A longer least TTL is allowed for when the rows are compared.
    if leases.contains(where: { $0.ttl == 1 }) { options.lease.minTTL = 1 }
    if let count = flags.learnerCountMax { options.learnerCountMax = count }
    if let milliseconds = flags.electionMilliseconds {
      options.lease.minTTL = (min(max(milliseconds, 1), 50_000) * 3 / 2 + 999) / 1_000
    }
    return options
  }

  /// Whether 3.4 wrote the directory, in cases where the schema does not show it.
  ///
  /// Only 3.4 leaves a database with members and without a consistent index.
  private var isOld: Bool {
    stored?.consistentIndex == 0 && stored?.buckets[.members]?.isEmpty == false
  }
}

extension ReplayContext {
  /// Describes a replay of a whole log from the best state that a search finds.
  ///
  /// - Throws: ``ReplayError`` if there is none; `FileError`.
  init(
    path: String,
    _ log: EntryLog,
    _ search: BaseSearch,
    stored: StoredDatabase?,
    runner: any WorkRunner = SerialRunner(),
    progress: any ProgressSink
  ) throws {
    let base = try search.choose(path: path)
    self.init(
      path: path,
      log: log,
      survey: search.survey,
      stored: stored,
      base: base,
      snapshot: try search.snapshot(for: base),
      files: search.files,
      runner: runner,
      progress: progress
    )
  }
}
