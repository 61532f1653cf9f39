internal import DataDirReading
package import SchemaFormat

/// How the start of a server on a directory ends.
package enum StartOutcome: Equatable, Sendable {
  /// The server starts and serves everything the directory ever acknowledged.
  case servesAll
  /// The server starts, but data or service is missing.
  case lacks(Lack)
  /// The server starts and serves reads, but refuses writes.
  case refusesWrites(WriteAlarm)
  /// The server treats the directory as that of a new member, and starts alone as a new cluster.
  case startsNewCluster
  /// The server ends with an error: its message, or the part of it that does not change.
  case refuses(String)
  /// The server panics: its message, or the part of it that does not change.
  case panics(String)

  /// The end of a member that its cluster has removed.
  package static let removed = refuses("the member has been permanently removed from the cluster")
  /// The end of a server that meets a message which it cannot decode.
  package static let undecodable = panics("unmarshal should never fail")

  /// Its name and its details in JSON.
  var words: (name: String, detail: String?) {
    switch self {
    case .servesAll: ("serves-all", nil)
    case .lacks(let lack): ("lacks", lack.text)
    case .refusesWrites(let alarm): ("refuses-writes", alarm.text)
    case .startsNewCluster: ("new-cluster", nil)
    case .refuses(let message): ("refuses", message)
    case .panics(let message): ("panics", message)
    }
  }

  /// Whether the server answers requests at all.
  package var isServing: Bool {
    switch self {
    case .servesAll, .refusesWrites, .startsNewCluster: true
    case .lacks(let lack): lack.isServing
    case .refuses, .panics: false
    }
  }
}

/// An alarm under which a server refuses writes.
package enum WriteAlarm: String, Equatable, Sendable {
  /// The database has passed its quota.
  case noSpace = "NOSPACE"
  /// Members have different hashes.
  case corrupt = "CORRUPT"

  /// The alarm as a reason.
  package var text: String { "a \(rawValue) alarm is on" }
}

/// What is missing or wrong after a server has started.
package enum Lack: Equatable, Sendable {
  /// No leader is elected, because no part of the directory names a voter.
  case voter
  /// The server hangs without a message, because a lease does not decode.
  case hangsOverLease
  /// The cluster version is below 3.
  case apiV3(clusterVersion: SemanticVersion)
  /// Entries that the database has applied, until a new leader sends them.
  case entries(ClosedRange<UInt64>)
  /// The log ends before the consistent index, so some new writes count as applied.
  case dropsWrites(count: UInt64, appliedIndex: UInt64, lastIndex: UInt64)
  /// The same, but the server waits for one of them; nil seconds for more than can be counted.
  case stalls(seconds: UInt64?, appliedIndex: UInt64, lastIndex: UInt64)
  /// The log is gone, and the server forms a new cluster with the old database.
  case log
  /// What the last segment held after an entry.
  case endOfLog(after: UInt64)
  /// The rows of the backup from which the member was restored.
  case restoredRows
  /// The server takes its revision from a key that is not a row.
  case wrongRevision(Int64)
  /// The server applies entries whose rows exist.
  case appliesAgain(after: UInt64)
  /// The server runs on data with a problem.
  case damagedData(Problem)
  /// Any other case, read from a digest as text.
  case told(String, isServing: Bool)

  /// Whether the server answers requests at all.
  package var isServing: Bool {
    switch self {
    case .told(_, let isServing): isServing
    case .voter, .hangsOverLease, .stalls: false
    case .apiV3, .entries, .dropsWrites, .log, .endOfLog, .restoredRows, .wrongRevision,
      .appliesAgain, .damagedData:
      true
    }
  }

  /// The lack as a clause that follows "the server".
  package var text: String {
    switch self {
    case .voter:
      "answers no request: no leader is elected, because neither a snapshot nor a committed entry "
        + "names a voter"
    case .hangsOverLease:
      "answers no request: it hangs silently because of a lease that does not decode"
    case .apiV3(let version): "does not serve API v3: the cluster version stays \(version)"
    case .entries(let range):
      "lacks entries \(range.lowerBound)…\(range.upperBound) in its WAL until a new leader sends "
        + "them; while the old leader runs, it panics with \"tocommit(…) is out of range\""
    case .dropsWrites(let count, let applied, let last):
      "drops the next \(count == 1 ? "write" : "\(grouped(count)) writes"): \(gap(applied, last))"
    case .stalls(let seconds, let applied, let last):
      "answers no request for \(seconds.map(duration) ?? "years"): \(gap(applied, last))"
    case .told(let text, _): text
    case .log: "lacks the old WAL, and forms a new cluster"
    case .endOfLog(let index): "lacks what its WAL held after entry \(index)"
    case .restoredRows:
      "lacks the rows of the backup that the member was restored from: no entry made them"
    case .wrongRevision(let revision):
      "continues from wrong revision \(revision), read from a key that is not a row"
    case .appliesAgain(let index):
      "applies the entries after \(index) again, although their rows exist"
    case .damagedData(let problem): "runs on damaged data: \(problem.title)"
    }
  }

  private func gap(_ applied: UInt64, _ last: UInt64) -> String {
    "entries up to \(applied) count as applied, but the WAL ends at \(last)"
  }

  private func duration(_ seconds: UInt64) -> String {
    switch seconds {
    case ..<120: "\(seconds) seconds"
    case ..<7200: "\(seconds / 60) minutes"
    case ..<172_800: "\(seconds / 3600) hours"
    case _: "\(grouped(seconds / 86_400)) days"
    }
  }
}

/// A condition under which a forecast holds.
package enum StartAssumption: Equatable, Sendable {
  /// The server is started with `--force-new-cluster`.
  case forcedNewCluster
  /// The server is started with `--initial-cluster-state new`, the default.
  case newClusterState
  /// The server is started with `--max-learners`.
  case maxLearners(Int)
  /// Enough of the other voters run.
  case runningPeers(count: Int, of: Int)
  /// So many of those that run are still voters after the removals that the start commits.
  case remainingPeers(count: Int)
  /// The server is started with `--v2-deprecation write-only-skip-check`.
  case skippedV2Check
  /// The other members run, and have a leader.
  case runningCluster
  /// The disk, which is full now, has free space again.
  case freeSpace
  /// Any other case, read from a digest as text.
  case told(String)

  /// The condition as it follows "with".
  package var text: String {
    switch self {
    case .told(let text): text
    case .forcedNewCluster: "--force-new-cluster"
    case .newClusterState: "--initial-cluster-state new"
    case .maxLearners(let count): "--max-learners \(count)"
    case .runningPeers(_, of: 1): "the other member running"
    case .runningPeers(let count, let others): "\(count) of the \(others) other members running"
    case .remainingPeers(let count): "\(count) of them not among those being removed"
    case .skippedV2Check: "--v2-deprecation write-only-skip-check"
    case .runningCluster: "the other members running"
    case .freeSpace: "more free space on its disk"
    }
  }
}
