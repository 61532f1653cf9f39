internal import Environment

/// Generator of a member's random election timeouts.
///
/// The seed and the member's id determine the whole sequence, so that a run can be replayed.
struct ElectionTimeouts: Equatable, Sendable {
  private var random: SplitMix64

  /// Creates the sequence of a member.
  init(seed: UInt64, id: UInt64) { random = SplitMix64(seed: seed ^ id &* 0xd134_2543_de82_ef95) }

  /// Returns the next timeout, from `electionTick` to one less than twice that many ticks.
  mutating func next(electionTick: Int) -> Int {
    electionTick + Int(random.next() % UInt64(electionTick))
  }
}
