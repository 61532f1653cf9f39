package import Findings
package import SchemaFormat

/// Result of comparing several directories.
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
    /// Lower bound of its applied index, if its damaged database has the newest rows.
    package var salvagedIndex: UInt64?
    /// Whether its database may be from before the restore that began its WAL.
    package var isFromBeforeRestore: Bool
    /// The highest index that its WAL or its database shows.
    package var reachedIndex: UInt64 { max(lastIndex, salvagedIndex ?? 0) }
    /// Current revision of the database; nil if it could not be read.
    package var revision: Int64?
    /// Revision of the last readable row of a data directory without a member id; otherwise 0.
    package var lastRowRevision: Int64
    /// What a recovery from the directory would keep; nil outside the cluster.
    package var source: RecoverySource?
    /// Id of the member of the cluster whose place the directory has; nil if it has none.
    package var seat: UInt64?
    /// Whether a server can continue with the directory as it is.
    package var isSound: Bool
    /// Whether it was wiped or restored alone, and so has lost the entries that it acknowledged.
    package var hasNewLog: Bool
    /// Whether the database is empty, and the WAL starts at index 1 and has no client request.
    package var isUnused: Bool
    /// Keys that the cluster lacks or has otherwise; empty unless the directory differs from it.
    package var ownKeys: [[UInt8]]
  }

  /// Directories that hold one history, while others hold another.
  package struct History: Sendable {
    /// Their paths, the most up to date first.
    package var paths: [String]
    /// Raft index of the newest entry.
    package var lastIndex: UInt64
    /// Current revision of the newest database; nil if none can be read.
    package var revision: Int64?
    /// The keys of that database which no other history has in this state; nil if not known.
    package var ownKeys: [[UInt8]]?
    /// The buckets of leases, auth and alarms in which it has changes that no other history has.
    package var ownBuckets: [EtcdBucket]
    /// The keys that it has deleted since the fork, and that another history still has.
    package var deletedKeys: [[UInt8]] = []
    /// Number of keys of the other histories that it lacks or has otherwise; nil if not known.
    package var lackedKeyCount: Int?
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
  /// The members of the cluster, in the order of their names.
  package var roster: [MemberRecord] = []
  /// Who can win an election among the directories.
  package internal(set) var electorate = Electorate([], roster: ClusterRoster([]))
  /// The highest index that any member knows to be committed.
  package var committedIndex: UInt64 = 0
  /// The highest committed index that each running member must have.
  package var committedIndexAtRest: UInt64 = 0
  /// The highest index of a damaged member's snapshot; it was committed, even if no WAL says so.
  package internal(set) var snapshotIndex: UInt64 = 0
  /// Result of comparing the logs, in one line; nil with fewer than two.
  package var logMatching: String?
  /// Newest revision that all compared databases have reached; nil with fewer than two.
  package var commonRevision: Int64?
  /// Whether a compaction of some database has passed that revision.
  var isCommonRevisionCompacted = false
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
  /// The histories between which the operator must choose; empty if there is only one.
  package var histories: [History] = []
  /// Whether these are copies of one history that differ in a row, so that one of them is corrupt.
  package var isOneHistory = false
  /// Whether clients have written keys of the v2 API, which no database has.
  package var usesV2 = false
  /// Whether a member shows committed entries that the cluster has gone on without.
  package var hasLostCommits = false
  /// The members that have applied entries which no WAL has.
  package internal(set) var laterMembers: [LaterMember] = []
  /// The newest backup that goes on after all members; nil for none.
  package var laterBackup: LaterBackup?
  /// Position of the newest backup with writes that the members have lost in a rollback.
  package internal(set) var forkedBackup: Int?
  /// Positions of removed members that do not know it, and are a quorum by their own membership.
  package var staleQuorum: [Int] = []

  /// Creates an empty report.
  package init() {}

  /// Members with a vote.
  package var voterCount: Int { roster.count { !$0.isLearner } }

  /// Whether the directories hold different histories, so that the operator must choose.
  package var isUndecided: Bool { !histories.isEmpty }

  /// Adds something that could not be proven, unless the report has it already.
  mutating func addUnproven(_ text: String) {
    if !unproven.contains(text) { unproven.append(text) }
  }
}
