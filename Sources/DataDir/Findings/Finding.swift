/// How serious a finding is for the operator of the cluster.
package enum Severity: String, Comparable, Sendable {
  /// Worth knowing.
  case notice
  /// The server runs; something is wrong or at risk.
  case warning
  /// The server refuses, panics, serves wrong data, or data is lost.
  case error

  package static func < (left: Severity, right: Severity) -> Bool { left.rank < right.rank }

  private var rank: Int {
    switch self {
    case .notice: 0
    case .warning: 1
    case .error: 2
    }
  }
}

/// The part of a data directory a finding is about.
package enum Layer: String, CaseIterable, Sendable {
  /// Write-ahead log.
  case wal
  /// Snapshot files and backups.
  case snap
  /// Page structure of the database.
  case bolt
  /// Rows of bucket `key`.
  case mvcc
  /// Agreement between the parts.
  case cross
  /// Membership, and agreement between members.
  case members
}

/// A problem that was found in a data directory.
package struct Finding: Sendable {
  /// The kind of damage.
  package var problem: Problem
  /// Severity of this finding, which can differ from that of the problem.
  package var severity: Severity
  /// Where it was found.
  package var place: Place
  /// What is there.
  package var observed: String
  /// What should be there.
  package var expected: String
  /// What etcd does in this case.
  package var consequence: String
  /// Number of findings that this one stands for; above 1 if only the last of them was kept.
  package var count = 1
  /// Whether a replay of the whole log is known to make what is missing here.
  package var isInLog = false
  /// Commands of its own that need no repair, in the order to run them; only the plan prints them.
  package var steps: [RecoveryStep] = []
  /// Why a recovery has no command for it, and what to do instead; nil if none has said so.
  package var refusal: String?

  /// Creates a finding; severity and consequence are those of the problem unless given.
  package init(
    _ problem: Problem,
    at place: Place,
    observed: String,
    expected: String,
    severity: Severity? = nil,
    consequence: String? = nil
  ) {
    self.problem = problem
    self.severity = severity ?? problem.severity
    self.place = place
    self.observed = observed
    self.expected = expected
    self.consequence = consequence ?? problem.consequence
  }
}

extension Finding {
  /// Whether the finding is about one of some problems.
  package func isOne(of problems: [Problem]) -> Bool { problems.contains(problem) }

  /// Whether its problem has a trait.
  package func has(_ trait: Problem.Traits) -> Bool { problem.traits.contains(trait) }

  /// Whether it does no harm to a server that has started.
  ///
  /// A user or a role that does not decode makes it panic at the first request that reads it, and
  /// a damaged `authEnabled` lets every client in.
  package var mattersOnlyAtStart: Bool {
    let isAuthRevision = place.bucket == "auth" && place.key?.bytes == Array("authRevision".utf8)
    return has(.decidesStart) && (problem != .authMalformed || isAuthRevision)
  }

  /// Whether a repair of the files takes it away, if the sources allow one.
  package var isRepairable: Bool { isInLog || problem.remedy(at: severity) == .repair }

  /// Whether the database cannot be used as it is, whatever the log holds.
  package var concernsDatabase: Bool {
    guard severity != .notice, !has(.deletable), !has(.memberRows),
      !isOne(of: [.startFails, .leaseMissing])
    else {
      return false
    }
    return severity == .error && has(.spoilsDatabase) || has(.rowsBeyondLog)
      || isOne(of: [.missingBucket, .rowUnmade, .strayPair])
  }
}
