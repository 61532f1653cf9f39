internal import WatchCore

/// Counters of a member since its start, for metrics.
///
/// > Source: wire.md §19, `etcd_server_…` and `etcd_debugging_lease_…`.
package struct MemberCounts: Equatable, Sendable {
  /// Changes of the leader that the member has seen.
  package var leaderChanges: UInt64 = 0
  /// Proposals of clients that were not applied in time.
  package var failedProposals: UInt64 = 0
  /// Rounds of linearizable reads that got no read index in time.
  package var failedReadIndexes: UInt64 = 0
  /// Read indexes that had to be asked for again.
  package var slowReadIndexes: UInt64 = 0
  /// Learners that were promoted while this member led.
  package var promotedLearners: UInt64 = 0
  /// Leases granted.
  package var grantedLeases: UInt64 = 0
  /// Leases revoked.
  package var revokedLeases: UInt64 = 0
  /// Renewals of leases.
  package var renewedLeases: UInt64 = 0
  /// Leases that have expired while this member led.
  package var expiredLeases: UInt64 = 0
}

extension Member {
  /// Clients that wait for their proposal to be applied.
  package var pendingProposalCount: Int { waiting.count }
  /// Number of all watchers, and of those that lag behind.
  package var watcherCounts: (all: Int, slow: Int) {
    let counts = watches.counts
    return (counts.watchers, counts.unsynced + counts.victims)
  }
}
