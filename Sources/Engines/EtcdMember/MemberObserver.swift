package import Applying
internal import BackendStore
package import EtcdMessages
internal import LeaseCore
package import MVCCStore
internal import WatchCore

/// Measures how long the work of a member takes; a member has no clock to do that itself.
///
/// Pieces of work do not overlap. An observer must not call the member.
package protocol MemberObserver: AnyObject {
  /// A piece of work begins.
  func workBegan()
  /// The piece of work that began last has ended.
  func workEnded(_ work: MemberWork)
  /// A piece of work has ended on another thread, where it may have overlapped with others.
  func backgroundWorkEnded(_ work: MemberWork, milliseconds: Int64)
  /// A client has waited for the entry or read that ended last, for this long before it began.
  func clientWaited(milliseconds: Int64)
}

/// A piece of work that is measured.
package enum MemberWork {
  /// An entry was applied.
  case entry(Entry, Applied)
  /// Keys were read for a client.
  case read(InternalRaftRequest.Request, Result<Applied.Response, ApplyRefusal>)
  /// A compaction has deleted a batch of rows.
  case compactionStep(isLast: Bool)
  /// A snapshot file was encoded and saved.
  case snapshot
}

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
  /// Promotions that this member has refused as leader, by the text of the error.
  package var failedPromotions: [String: UInt64] = [:]
  /// Leases granted.
  package var grantedLeases: UInt64 = 0
  /// Leases revoked.
  package var revokedLeases: UInt64 = 0
  /// Renewals of leases.
  package var renewedLeases: UInt64 = 0
  /// Leases that have expired while this member led.
  package var expiredLeases: UInt64 = 0
}

/// Revisions, sizes and counters of the store.
package struct StoreNumbers: Equatable, Sendable {
  /// The current revision.
  package var revision: Int64 = 0
  /// The compact revision; -1 if there was no compaction.
  package var compactRevision: Int64 = -1
  /// Number of keys.
  package var keyCount = 0
  /// Size of the database in bytes.
  package var byteCount = 0
  /// Bytes of its pages that are not free.
  package var byteCountInUse = 0
  /// Counters since the store was opened.
  package var counts = OperationCounts()

  init() {}

  init(_ store: KVStore, firstKeyCount: Int) {
    (revision, compactRevision, counts) = (
      store.currentRevision, store.compactRevision, store.counts
    )
    (byteCount, byteCountInUse) = (store.backend.byteCount, store.backend.byteCountInUse)
    keyCount = firstKeyCount + Int(counts.createdKeys) - Int(counts.deletedKeys)
  }
}

extension Member {
  /// Reports work of another thread to the observer.
  func report(_ work: MemberWork, since start: Instant) {
    observer?.backgroundWorkEnded(work, milliseconds: now.milliseconds(since: start))
  }

  /// Clients that wait for their proposal to be applied.
  package var pendingProposalCount: Int { waiting.count }
  /// Number of open read transactions: the shared one, and those of large reads and of snapshots.
  package var readTransactionCount: Int {
    1 + readers.running.count + transfers.openCount
  }
  /// Number of events that wait in the buffers of watch streams.
  package var pendingEventCount: Int { watches.pendingEventCount }
  /// Number of all watchers, and of those that lag behind.
  package var watcherCounts: (all: Int, slow: Int) {
    let counts = watches.counts
    return (counts.watchers, counts.unsynced + counts.victims)
  }
}
