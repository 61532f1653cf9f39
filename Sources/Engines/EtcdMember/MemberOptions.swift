package import AuthCore
package import BackendStore
package import ClusterState
package import SchemaFormat
internal import WALFormat
package import WatchCore

/// Settings of a member, with etcd's defaults.
///
/// > Source: wire.md §20; features.md §1; `server/embed/config.go`, `NewConfig`, in etcd.
package struct MemberOptions: Sendable {
  /// What a member without a log does; one with a log goes on where it stopped.
  package enum Start: Equatable, Sendable {
    /// Founds a cluster together with the others.
    case found(InitialCluster)
    /// Joins a cluster that has added it; `members` is what a running member lists.
    case join(memberID: UInt64, members: [MemberRecord], clusterID: UInt64)
  }

  /// When a member deletes old revisions by itself.
  package enum AutoCompaction: Equatable, Sendable {
    /// Never.
    case off
    /// Keeps the revisions of the last so many milliseconds.
    case periodic(milliseconds: Int64)
    /// Keeps the last so many revisions.
    case revision(count: Int64)
  }

  /// The release that is emulated.
  package var release = SemanticVersion(major: 3, minor: 5, patch: 30)
  /// Whether a member with a log removes all others; `--force-new-cluster`.
  package var forcesNewCluster = false
  /// Whether a snapshot with v2 keys, users or roles is refused; `--v2-deprecation`.
  package var refusesV2Content = false
  /// Name of the member.
  package var name = "default"
  /// The advertised client URLs.
  package var clientURLs: [String] = []
  /// What to do without a log.
  package var start: Start
  /// Time between two heartbeats, which is also the length of a tick.
  package var heartbeatMilliseconds: Int64 = 100
  /// Election timeout in ticks.
  package var electionTicks = 10
  /// Whether a member checks that it could win before it campaigns.
  package var preVote = true
  /// Whether the only voter of a cluster campaigns early after a restart.
  package var advancesElectionTicks = true
  /// Seed of the election timeouts.
  package var electionSeed: UInt64 = 0
  /// Number of applied entries after which a snapshot is taken.
  package var snapshotCount: UInt64 = 100_000
  /// Number of entries before a snapshot that stay in memory, for followers that lag behind.
  package var catchUpEntryCount: UInt64 = 5_000
  /// Time for which all entries stay in memory after a member has received a snapshot.
  package var logHoldMilliseconds: Int64 = 30_000
  /// Number of snapshots that are kept; 0 for all.
  package var keptSnapshotCount = 5
  /// Number of log segments that are kept; 0 for all.
  package var keptSegmentCount = 5
  /// Directory of the log; nil for `member/wal` in the data directory.
  package var logDirectory: String?
  /// Time between two commits of the database.
  package var commitMilliseconds: Int64 = 100
  /// Maximum number of learners; must be the same on all members.
  package var learnerCountMax = 1
  /// Maximum size of a request in bytes.
  package var requestByteCountMax = 3 << 19
  /// Maximum number of operations in a transaction.
  package var operationCountMax = 128
  /// Maximum size of the database.
  package var quota = Quota(quotaBackendBytes: 0)
  /// Number of small rows that one request reads or deletes on the member's own thread.
  package var foregroundRowCountMax = 1_000
  /// Number of larger reads that run at once, on other threads.
  package var backgroundReadCountMax = 4
  /// Whether the keys are compared with those of the other members at each start.
  package var checksCorruptionAtStart = false
  /// Time after which the leader compares the keys of all members; 0 for never.
  package var corruptionCheckMilliseconds: Int64 = 0
  /// Time after which the leader compares the hashes of the last compactions; 0 for never.
  package var compactionCheckMilliseconds: Int64 = 0
  /// Whether membership changes that could cost the quorum are refused.
  package var checksReconfiguration = true
  /// Settings of automatic compaction.
  package var autoCompaction = AutoCompaction.off
  /// Number of rows that a compaction visits in one step.
  package var compactionRowCount = 1_000
  /// Time between two steps of a compaction.
  package var compactionMilliseconds: Int64 = 10
  /// Whether the leader records the remaining time of leases.
  package var checkpointsLeases = false
  /// Whether these records reach the database before the cluster version is 3.6.
  package var persistsCheckpoints = true
  /// Size of a log segment in bytes.
  package var segmentByteCount = SegmentEncoder.segmentByteCount
  /// Time between progress notifications to watchers.
  package var watchProgressMilliseconds = WatchOptions.progressMilliseconds
  /// Limits for watchers and their streams.
  package var watch = WatchOptions()
  /// Options of the backend.
  package var backend = BackendOptions()
  /// Hashes passwords.
  package var hasher: any PasswordHasher & Sendable = NoPasswordHasher()
  /// Whether users can log in; if not, only their certificates identify them.
  package var usesTokens = true
  /// Creates and verifies signed tokens; nil for simple tokens, which the members store.
  package var signedTokens: SignedTokens?
  /// Lifetime of a simple token after its last use.
  package var tokenMilliseconds: Int64 = 300_000

  /// Creates the settings of a member that starts for the first time, then changes some.
  package init(_ start: Start, _ change: (inout MemberOptions) -> Void = { _ in }) {
    self.start = start
    change(&self)
  }

  /// Returns the directory of the log.
  func logPath(in dataDirectory: String) -> String { logDirectory ?? dataDirectory + "/member/wal" }

  /// Election timeout in milliseconds.
  var electionMilliseconds: Int64 { Int64(electionTicks) * heartbeatMilliseconds }

  /// Time after which a client that waits for an entry gets an error.
  ///
  /// > Source: wire.md §10; `ReqTimeout`.
  package var requestMilliseconds: Int64 { 5_000 + 2 * electionMilliseconds }
}
