package import Applying
package import ClusterState
package import EtcdMessages
package import MVCCStore
package import RaftCore
package import SchemaFormat

/// An event for the server's log.
///
/// > Source: drop-in.md §3.
package enum MemberEvent: Equatable, Sendable {
  /// Raft has something to report.
  case raft(RaftEvent)
  /// The leader has changed; an id is 0 while no leader is known.
  case leaderChanged(leader: UInt64, term: UInt64, previous: UInt64)
  /// This member has begun to transfer its leadership.
  case transferBegan(to: UInt64)
  /// The name and client URLs of this member were applied; it can serve clients.
  case published
  /// A membership change was applied.
  case membershipChanged(MembershipChange)
  /// A request to add, remove or promote a member was refused before it was proposed.
  case membershipChangeRefused(ClientRequest, ClientError)
  /// The start has compared the row of a promoted member with raft's membership.
  case promotionChecked(PromotionCheck)
  /// The cluster version has changed; `previous` is nil if it was not known.
  case versionChanged(SemanticVersion, previous: SemanticVersion?)
  /// All members run the target version of a downgrade.
  case downgraded(version: String)

  /// A request about alarms, users or roles was carried out.
  case administered(InternalRaftRequest.Request, Applied.Response)
  /// A user has given a wrong password.
  case loginFailed(user: String)
  /// A linearizable read has asked for its read index again.
  case readIndexRetried
  /// A linearizable read got no read index in time.
  case readIndexTimedOut

  /// A snapshot of all entries up to an index was saved.
  case snapshotSaved(index: UInt64)
  /// The entries up to an index were dropped from memory.
  case logCompacted(index: UInt64)
  /// The apply thread has begun to apply a snapshot from the leader.
  case restoreBegan(EntryID)
  /// A snapshot from the leader was applied.
  case restoreEnded(EntryID)
  /// A snapshot of the database is still being sent to a member or a client.
  case slowTransfer(byteCount: Int, milliseconds: Int64)
  /// An old snapshot or log segment was removed.
  case purged(path: String)

  /// This member has proposed an automatic compaction.
  case autoCompactionProposed(revision: Int64)
  /// A compaction was applied to the index; its rows are deleted next.
  case compactionBegan(revision: Int64)
  /// A compaction has deleted all superseded rows.
  case compactionFinished(revision: Int64)
  /// The apply thread has begun to defragment the database.
  case defragmentationBegan(StoreNumbers)
  /// The database was defragmented.
  case defragmentationEnded(StoreNumbers)
  /// The database could not be defragmented, and stays as it was.
  case defragmentationFailed(reason: String)
  /// Another member has a different hash for the same revisions.
  case hashesDiffer(own: KeyValueHash, HashAnswer)
  /// No compaction is left whose hashes could be compared.
  case compactionHashesChecked
}

extension Member {
  /// Passes an event to the server's log, after what raft has reported before it.
  func announce(_ event: MemberEvent) {
    announceRaftEvents()
    effects.append(.happened(event))
  }

  /// Passes on what raft has reported since the last call.
  func announceRaftEvents() {
    guard withNode({ !$0.raft.events.isEmpty }) else { return }
    for event in node.takeEvents() { effects.append(.happened(.raft(event))) }
  }
}
