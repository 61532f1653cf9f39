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
