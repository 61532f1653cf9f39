internal import LeaseCore

/// The leader's revocations of expired leases: so many for each check, and few at a time.
///
/// > Source: features.md ES-5, LS-10, LS-12; `revokeExpiredLeases`, `maxPendingRevokes`.
struct LeaseRevocations {
  /// Leases whose revocation was proposed and not applied, and until when to wait for it.
  private var pending: [LeaseID: Instant] = [:]
  /// Number of leases that may still be revoked before the next check.
  private var allowance = 0

  private static let pendingCountMax = 16

  /// Whether a further revocation may be proposed.
  var hasRoom: Bool { room > 0 }

  private var room: Int { min(allowance, Self.pendingCountMax - pending.count) }

  /// Begins a check, in which a number of leases may be revoked.
  mutating func beginCheck(allowing count: Int, now: Instant) {
    // A revocation that is not applied in time counts as lost; the lessor reports the lease again.
    pending = pending.filter { $0.value > now }
    allowance = count
  }

  /// Returns the leases to revoke now, and waits for their revocations until a deadline.
  ///
  /// - Parameters:
  ///   - deadline: When they count as lost.
  ///   - expired: Returns at most the given number of expired leases.
  /// - Returns: The leases.
  mutating func next(until deadline: Instant, expired: (Int) -> [LeaseID]) -> [LeaseID] {
    let room = room
    let leases = expired(room)
    allowance = leases.count < room ? 0 : allowance - room
    for lease in leases { pending[lease] = deadline }
    return leases
  }

  /// Stops waiting for the leases that the lessor has no more.
  mutating func noteRevoked(in lessor: borrowing Lessor) {
    for lease in pending.keys where !lessor.contains(lease) { pending[lease] = nil }
  }

  /// Stops waiting for any, because the member leads no more.
  mutating func abandon() { pending = [:] }
}
