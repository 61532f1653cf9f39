internal import DataDirReading

/// What the worst finding of a report means for those who use the cluster.
package struct Impact: Equatable, Sendable {
  /// What has happened.
  package enum Harm: Equatable, Sendable {
    /// Some pages of the database are damaged.
    case pages(Int)
    /// The database is missing, truncated, cannot be opened, or has wrong or missing rows.
    case noDatabase, shortDatabase, unreadableDatabase, rows
    /// The database has another history than the log.
    case otherHistory
    /// The log is missing, damaged, torn, or shorter than other parts say.
    case noLog, log, tornLog, shortLog
    /// The file of the log was cut; in the second case, etcd has run on it since.
    case truncatedLog, resumedLog
    /// A snapshot file or the backup is damaged.
    case snapshot, backup
    /// The cluster refuses writes, because its database has reached the quota.
    case noSpace
    /// Anything else, for which the title of the problem is clear enough.
    case other(Problem)
  }

  /// What the recommended steps achieve.
  package enum Outlook: Equatable, Sendable {
    /// A repair loses nothing, may lose something, or does.
    case mended, mayLose, loses
    /// The other members have everything.
    case replaced
  }

  /// What has happened.
  package var harm: Harm
  /// What the steps achieve; nil if that is not known.
  package var outlook: Outlook?
  /// Number of keys that are lost, or else of those that the repair mends.
  package var keyCount = 0
  /// Whether these are objects of Kubernetes.
  package var areObjects = false
  /// The name of the one that matters most; nil if it must not be shown.
  package var example: String?

  /// Creates an impact of which only the harm is known.
  package init(_ harm: Harm) { self.harm = harm }

  /// The impact as one sentence, without a full stop.
  package var text: String {
    let keys =
      countedGrouped(keyCount, areObjects ? "object" : "key")
      + (example.map { (keyCount == 1 ? ", " : ", among them ") + $0 } ?? "")
    switch outlook {
    case nil: return harm.text
    case .replaced: return "\(harm.text); the other members can replace this one"
    case .mended where keyCount == 0: return "\(harm.text); a repair loses nothing"
    case .mended: return "\(harm.text); \(harm.verb) \(keys); a repair loses nothing"
    case .mayLose, .loses:
      let verb = outlook == .loses ? "loses" : "may lose"
      let changes = "changes of \(keys)"
      return "\(harm.text); a repair \(verb) " + (keyCount == 0 ? "writes" : changes)
    }
  }
}

extension Impact.Harm {
  fileprivate var text: String {
    switch self {
    case .pages(let count):
      "\(countedGrouped(count, "page")) of the database \(count == 1 ? "is" : "are") damaged"
    case .noDatabase: "the database is missing or empty"
    case .shortDatabase: "the database file is truncated"
    case .unreadableDatabase: "the database cannot be opened"
    case .rows: "the database has wrong or missing data"
    case .otherHistory: "the database and the WAL have different histories"
    case .noLog: "the WAL is missing"
    case .log: "the WAL is damaged"
    case .tornLog: "the last write to the WAL is incomplete"
    case .truncatedLog: Problem.truncated.title
    case .resumedLog: Problem.ranOnTruncatedLog.title
    case .shortLog: "the end of the WAL is missing"
    case .snapshot: "a snapshot file is damaged or missing"
    case .backup: "the backup is damaged or incomplete"
    case .noSpace: "the cluster refuses writes, because its database is full"
    case .other(let problem): problem.title
    }
  }

  /// How the harm relates to the keys that a repair mends.
  fileprivate var verb: String {
    guard case .pages(let count) = self else { return "that concerns" }
    return count == 1 ? "it held" : "they held"
  }
}
