package import SchemaFormat

/// An entry whose outcome depends on something that no file records.
///
/// A data directory does not say which patch release applied an entry, with which flags, or whether
/// the server had restarted.
package struct Doubt: Hashable, Sendable {
  /// What the outcome depends on.
  package enum Kind: Hashable, Sendable {
    /// Whether an alarm blocks the request: the release, and restarts since the alarm.
    case alarm
    /// Whether the user may make the request: the release.
    case permission
    /// Whether permissions are checked under an alarm: restarts since it was raised.
    case permissionUnderAlarm
    /// Whether a permission without any key is granted: the release.
    case permissionRange
    /// Whether one more learner is allowed: flag `max-learners`.
    case learnerCount
    /// Whether a learner stays one when its peer URLs change: the release.
    case learnerUpdate
    /// Which permission a grant replaces: the release of Go.
    case permissionOrder
    /// Whether the server loaded a lease with a negative id; depends on the release (etcd#14239).
    ///
    /// Leases are loaded at a restart and after a snapshot from the leader. The log shows a
    /// restart only some entries later, and does not show when such a snapshot was loaded.
    case negativeLease(isAfterStart: Bool)
    /// Whether a user whose name begins with the byte 0xff keeps a deleted role; depends on the release.
    case overlookedUser
    /// Whether a put that lacked its lease is applied again at a start of 3.4, and then finds it.
    case laterLease
    /// Whether a transaction that is refused for a range writes all the same (etcd#18667).
    ///
    /// It does if no client waits at this member, which is always so if another one proposed it.
    case droppedRange(isOwnProposal: Bool)
  }

  /// What the outcome depends on.
  package var kind: Kind
  /// Index of the entry.
  package var index: UInt64
  /// Revision before the entry.
  package var revision: Int64
  /// Number of starts of the member that the log shows before the entry.
  package var startCount: Int
  /// Number of possible outcomes; outcome 0 is the usual one.
  package var outcomeCount: Int
}

/// Decides for a replay what the log leaves open.
package protocol Arbiter: AnyObject {
  /// Returns which outcome an entry had; 0 for the usual one.
  func outcome(of doubt: Doubt) -> Int

  /// Returns whether a row was rewritten that some releases or flags leave as it is.
  ///
  /// - Parameters:
  ///   - change: The new row.
  ///   - old: The value that it would replace.
  ///   - index: Index of the entry.
  /// - Returns: Whether it was rewritten; nil if nothing shows it.
  func isWritten(_ change: RowChange, over old: [UInt8], at index: UInt64) -> Bool?
}
