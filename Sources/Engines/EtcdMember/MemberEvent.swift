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
