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

/// Everything that stays the same when a replay is repeated under other rules.
struct ReplayContext {
  let path: String
  let log: EntryLog
  let survey: LogSurvey
  let stored: StoredDatabase?
  let base: ReplayBase
  /// The v2 store to begin with; nil for an empty one.
  let snapshot: (store: V2LiveStore, index: UInt64)?
  /// The results of `verify`, if it ran before; the replay then ends with the database's last
  /// entry.
  var verified: DirectoryParts?
  /// Index of the last entry to apply.
  let lastIndex: UInt64
  let files: any FileSystem
  let runner: any WorkRunner
  let progress: any ProgressSink

  /// The rules that fit the database, if an earlier replay has found them.
  var knownCandidate: Candidate?

  /// Whether differences are reported with the contents of the rows, which takes another replay.
  var showsContents = true

  /// Whether entries after the database's consistent index are left out.
  var endsWithDatabase: Bool { verified != nil }

  /// The rules of a release, and settings that the servers may have had.
  struct Candidate {
    /// The rules.
    var rules: ApplyRules
    /// Least TTL of a lease in seconds, which depends on the election timeout; nil for the default.
    var minTTL: Int64?

    init(_ patch: Int, _ minor: Int) {
      rules = ApplyRules(SemanticVersion(major: 3, minor: minor, patch: patch))
    }
  }

  /// Applies the log under the rules of one release after the other, until the rows match.
  ///
  /// - Returns: The replay with the fewest differences; their contents are not in its report.
  func replayByBestRules() throws -> FinishedReplay {
    var best: FinishedReplay?
    for candidate in candidates {
      // Two replays at the same time would need too much memory.
      try best?.giveUpRun()
      let run = try ReplayRun(self, candidate)
      let report = try run.run()
      if best.map({ report.fitsBetter(than: $0.report) }) ?? true {
        best = FinishedReplay(self, candidate, report, run)
      }
      if !report.mayBeOtherRules { break }
    }
    guard let best else { throw ReplayError.noLog(path: path) }
    return best
  }

  /// The rules to try, those of the most common releases first.
  ///
  /// > Source: formats.md §6.1, §7.2: the patch releases in which rows came to be kept differently.
  var candidates: [Candidate] {
    if let knownCandidate { return [knownCandidate] }
    let minor = isOld ? 4 : stored?.schema?.minor ?? 5
    var candidates: [Candidate]
    switch minor {
    case ...4: candidates = [Candidate(23, 4), Candidate(45, 4)]
    case 5:
      // Members that 3.4 wrote, or wrote before an upgrade.
      var upgraded = Candidate(1, 5)
      upgraded.rules.memberRows = .rewritten
      candidates = [Candidate(1, 5), upgraded, Candidate(18, 5), Candidate(33, 5)]
    default: candidates = [Candidate(0, minor)]
    }
    if stored?.buckets[.authUsers]?.isEmpty == false {
      // These patch releases refuse transactions that earlier ones allowed; see `ApplyRules.auth`.
      let patches = [4: [42], 5: [28], 6: [9, 11]][minor] ?? []
      candidates += patches.map { Candidate($0, minor) }
    }
    if let shortest = leases.map(\.ttl).min(), shortest > 2, var slow = candidates.first {
      slow.minTTL = shortest
      candidates.append(slow)
    }
    return candidates
  }

  /// Returns the options of the state machine that applies the entries.
  func options(_ candidate: Candidate) -> ApplyOptions {
    var options = ApplyOptions()
    options.rules = candidate.rules
    options.memberID = survey.metadata?.nodeID ?? 0
    options.snapshot = snapshot
    options.persistsCheckpoints = hasCheckpoints
    if let minTTL = candidate.minTTL { options.lease.minTTL = minTTL }
    return options
  }

  /// Whether the servers wrote lease checkpoints, which some lease of the database then has.
  var hasCheckpoints: Bool { leases.contains { $0.remainingTTL > 0 } }

  /// The readable leases of the database.
  private var leases: [Lease] {
    (stored?.buckets[.lease] ?? []).compactMap { row in
      do throws(ProtoError) { return try Lease(decoding: row.value.rawSpan) } catch { return nil }
    }
  }

  /// Whether 3.4 wrote the directory, in cases where the schema does not show it.
  ///
  /// Only 3.4 leaves a database with members and without a consistent index. Without a database,
  /// the snapshots in the log tell the release.
  private var isOld: Bool {
    guard let stored else { return hasBareSnapshots }
    return stored.consistentIndex == 0 && stored.buckets[.members]?.isEmpty == false
  }

  /// Whether the log has snapshots without membership, as 3.4 writes them.
  private var hasBareSnapshots: Bool {
    survey.snapshots.contains { $0.index > 0 && $0.confState == nil }
  }
}
