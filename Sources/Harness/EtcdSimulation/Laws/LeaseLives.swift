internal import Applying
internal import ByteCoding
internal import LeaseCore
internal import MVCCStore

/// Checks that no lease expires before the time that its client was promised.
///
/// Members measure that time with their own clocks, so fast clocks and jumps shorten it.
struct LeaseLives {
  private struct Life {
    var id: Int64
    var ttl: Int64
    /// A member that has applied this entry has applied the grant.
    var index: UInt64
    /// When the client sent the grant, or the last renewal that was confirmed.
    var renewed: Int
    /// When a member first applied its expiry.
    var end: Int?
  }

  /// The leases that no client has tried to revoke.
  private var lives: [Life] = []
  /// Speed of the fastest clock in percent.
  private var rateMax = 100
  /// Sum of all jumps of clocks in milliseconds.
  private var jumped = 0

  mutating func clockRuns(at rate: Int) { rateMax = max(rateMax, rate) }
  mutating func clockJumped(by milliseconds: Int) { jumped += milliseconds }

  mutating func grant(_ id: Int64, ttl: Int64, index: UInt64, sentAt time: Int) {
    lives.append(Life(id: id, ttl: ttl, index: index, renewed: time))
  }

  mutating func revoke(_ id: Int64) { lives.removeAll { $0.id == id } }

  mutating func renew(_ id: Int64, sentAt time: Int) throws {
    guard let place = lives.lastIndex(where: { $0.id == id }) else { return }
    lives[place].renewed = max(lives[place].renewed, time)
    try check(lives[place])
  }

  /// Notes and checks the leases that have ended at a member; returns their number.
  mutating func noteEnds(in machine: StateMachine, at time: Int) throws -> Int {
    var count = 0
    for (place, life) in lives.enumerated()
    where life.end == nil && life.index <= machine.appliedIndex
      && !machine.leases.lessor.contains(LeaseID(life.id))
    {
      lives[place].end = time
      count += 1
      try check(lives[place])
    }
    return count
  }

  private func check(_ life: Life) throws {
    guard let end = life.end else { return }
    try ClusterLaw.leasesLast.require(
      (end - life.renewed) * rateMax / 100 + jumped >= life.ttl * 1_000,
      "lease \(hexadecimal(UInt64(life.id))) of \(life.ttl) s was confirmed for a request of "
        + "\(ClusterTrace.text(of: life.renewed)), and expired at \(ClusterTrace.text(of: end))"
    )
  }
}
