/// Tells whether a log is complete, from the members whose WAL is known to have its last entry.
///
/// An acknowledged write is in the WALs of a quorum. So a ``ClusterLog`` without a hole is complete
/// if every quorum has one of these members.
package struct KnownEnds {
  /// A member whose WAL has all that it ever stored, but for holes.
  package struct Member {
    let id: UInt64?
    let lastIndex: UInt64
    let isTakenAsCurrent: Bool

    /// Describes a member.
    ///
    /// - Parameters:
    ///   - id: Its id; nil if that is not known.
    ///   - lastIndex: The last entry of its WAL.
    ///   - isTakenAsCurrent: Whether to suspect the other members first of being stale copies.
    package init(id: UInt64?, lastIndex: UInt64, isTakenAsCurrent: Bool = false) {
      self.id = id
      self.lastIndex = lastIndex
      self.isTakenAsCurrent = isTakenAsCurrent
    }
  }

  private let members: [Member]

  /// Takes each member once.
  package init(_ members: [Member]) { self.members = members }

  /// Returns whether every quorum of the voters includes one of these members that is no stale copy.
  package func meetEveryQuorum(of voters: [UInt64?], commit: UInt64) -> Bool {
    let count = members.count { voters.contains($0.id) }
    let current = count - oldCopyCount(among: voters, commit: commit)
    return count > 0 && current >= voters.count - voters.count / 2
  }

  /// Returns how many must count as stale copies: without them, a committed entry had no quorum.
  package func oldCopyCount(among voters: [UInt64?], commit: UInt64) -> Int {
    let lacking = members.filter { $0.lastIndex < commit && voters.contains($0.id) }
    let deficit = min(voters.count / 2 + 1 - (voters.count - lacking.count), lacking.count)
    // Nothing tells which of them are the old ones.
    return deficit > 0 ? max(deficit, lacking.count { !$0.isTakenAsCurrent }) : 0
  }
}
