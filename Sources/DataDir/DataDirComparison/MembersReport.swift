package import Findings

/// Result of comparing several directories, with a recovery plan.
package struct MembersReport: Sendable {
  /// One of the directories.
  package struct Member: Sendable {
    /// The path, as it was given.
    package var path: String
    /// Standing of the directory in the cluster.
    package var standing: MemberStanding
    /// Member id, hexadecimal; nil without a log.
    package var memberID: String?
    /// Name of the member; nil if it is not known.
    package var name: String?
    /// Term of the newest entry.
    package var lastTerm: UInt64
    /// Raft index of the newest entry.
    package var lastIndex: UInt64
    /// Current revision of the database; nil if it could not be read.
    package var revision: Int64?
    /// What a recovery from the directory would keep; nil outside the cluster.
    package var source: RecoverySource?
  }

  /// The first difference between rows, and which directory is right.
  package struct Divergence: Sendable {
    /// What one directory has at the revision.
    package struct Holding: Sendable {
      /// The path, as it was given.
      package var path: String
      /// Description of the row.
      package var text: String
    }

    /// The revision, as `main.sub`.
    package var revision: String
    /// The key, printable.
    package var key: String
    /// Raft index of the entry that wrote the revision; nil if the log does not show it.
    package var index: UInt64?
    /// Raft term of the entry.
    package var term: UInt64?
    /// Description of the entry's request.
    package var request: String?
    /// What each directory has at the revision.
    package var holdings: [Holding]
    /// Paths of the directories that are wrong; empty if that is not known.
    package var wrongPaths: [String]
    /// The proof in words; nil without one.
    package var proof: String?
  }

  /// The directories, in the order of the command line.
  package var members: [Member] = []
  /// Cluster id, hexadecimal; nil if no directory has a log.
  package var clusterID: String?
  /// Members with a vote.
  package var voterCount = 0
  /// Result of comparing the logs, in one line; nil with fewer than two.
  package var logMatching: String?
  /// Newest revision that all compared databases have reached; nil with fewer than two.
  package var commonRevision: Int64?
  /// HashKV at that revision; nil if the databases differ, or if none ends there.
  package var commonHash: UInt32?
  /// The first difference between rows; nil if they are equal.
  package var firstDivergence: Divergence?
  /// Findings, in the order of their ids.
  package var findings: [Finding] = []
  /// What could not be proven.
  package var unproven: [String] = []
  /// Directories ranked by what a recovery from them would keep, the best first.
  package var sources: [RecoverySource] = []
  /// The recovery plan; nil if the directories belong to no cluster.
  package var plan: RecoveryPlan?

  /// Creates an empty report.
  package init() {}

  /// Whether two histories have equally many members, so that the operator must choose.
  package var isUndecided = false

  /// The directory from which a recovery loses least; nil if none is usable or the operator must
  /// choose a history.
  package var bestMember: String? {
    guard !isUndecided, let best = sources.first, best.isUsable else { return nil }
    return members[best.place].path
  }

  /// Adds something that could not be proven, unless the report has it already.
  mutating func addUnproven(_ text: String) {
    if !unproven.contains(text) { unproven.append(text) }
  }
}
