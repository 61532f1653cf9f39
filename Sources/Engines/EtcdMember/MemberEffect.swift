package import BackendStore
package import RaftCore
package import WALStore

/// An action that the caller must carry out for the member, once and in order.
package enum MemberEffect {
  /// Send a message to another member. It may be lost.
  case send(Message)
  /// Send a message with a snapshot, and the database with it.
  ///
  /// The receiver gets the database first. Then report to ``Member/snapshotSent(to:isReceived:)``,
  /// and call ``Member/endSnapshot(_:)``, also if it did not arrive.
  case sendSnapshot(Message, BackendSnapshot)
  /// Answer a client.
  case answer(CallID, Result<ClientAnswer, ClientError>)
  /// Wait for the disk, on any thread, and tell ``Member/syncEnded(_:)``.
  case sync(LogSync)
  /// Run the result of ``Member/beginApplyWork()`` on any thread, then call ``Member/workEnded(_:)``.
  case apply
  /// Read many rows on any thread, then call ``Member/workEnded(_:)``.
  case read(BackgroundWork)
  /// Hash or compare a password on any thread, then call ``Member/passwordComputed(_:)``.
  case password(PasswordWork)
  /// Request the hashes of other members, then call ``Member/hashesReceived(_:to:)`` once.
  case askHashes(HashInquiry)
  /// Log an event.
  case happened(MemberEvent)
  /// The members or their peer URLs have changed; see ``Member/cluster``.
  case membersChanged
  /// The member has stopped, and must not be used any more.
  case stopped(MemberError)
}

/// An event for the server's log.
///
/// > Source: drop-in.md §3.
package enum MemberEvent: Equatable, Sendable {
  /// The leader has changed; its id is 0 while none is known.
  case leaderChanged(leader: UInt64, term: UInt64)
  /// A snapshot of all entries up to an index was saved.
  case snapshotSaved(index: UInt64)
  /// A compaction has deleted all superseded rows.
  case compactionFinished(revision: Int64)
  /// A snapshot of the database is still being sent to a member or a client.
  case slowTransfer(byteCount: Int, milliseconds: Int64)
  /// No compaction is left whose hashes could be compared.
  case compactionHashesChecked
  /// All members run the target version of a downgrade.
  case downgraded(version: String)
}
