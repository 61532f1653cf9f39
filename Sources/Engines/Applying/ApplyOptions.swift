package import AuthCore
package import BackendStore
package import ClusterState
package import LeaseCore
package import StoreV2

/// Options of a state machine.
package struct ApplyOptions: Sendable {
  /// The emulated release.
  package var rules = ApplyRules.latest
  /// Id of this member.
  package var memberID: UInt64 = 0
  /// Whether the removal of the last voter is ignored, where a server panics.
  ///
  /// `--force-new-cluster` logs it on a removed member, whose keys can still be rescued.
  package var keepsLastVoter = false
  /// Options of the lessor.
  package var lease = LeaseOptions(
    minTTL: LeaseOptions.minTTL(electionTicks: 10, heartbeatMilliseconds: 100)
  )
  /// Whether lease checkpoints are persisted before the cluster version is 3.6; a server flag.
  package var persistsCheckpoints = false
  /// The v2 store of the snapshot that the member starts from, and the snapshot's index.
  ///
  /// Used up to 3.5 only; the members then come from this store, not from the database.
  package var snapshot: (store: V2LiveStore, index: UInt64)?
  /// Options of the backend, such as how writes are batched.
  package var backend = BackendOptions()
  /// Hashes the plain passwords that logs of 3.4 contain.
  package var hasher: any PasswordHasher & Sendable = NoPasswordHasher()
  /// Maximum number of learners.
  package var learnerCountMax = 1
  /// Lifetime of a simple token after its last use.
  package var tokenMilliseconds: Int64 = 300_000
  /// Database size from which puts and lease grants are answered with "no space"; nil for no limit.
  package var quota: Quota?

  /// Creates the options with etcd's defaults and without a quota.
  package init() {}

  /// The rules for membership changes.
  var cluster: ClusterRules {
    var cluster = rules.cluster
    cluster.learnerCountMax = learnerCountMax
    return cluster
  }
}
