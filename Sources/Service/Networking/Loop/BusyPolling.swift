/// Decides whether an event loop polls for a moment before it sleeps.
///
/// Waking a thread takes about as long as serving a small request, and longer on a virtual machine.
/// So the loop polls while events follow each other closely. An attempt that finds no event wastes
/// processor time, so each such failure doubles the number of short waits until the next attempt.
struct BusyPolling {
  /// Longest time for which the loop polls.
  static let seconds = 0.000_25

  /// Number of short waits until the next attempt.
  private var remainingCount = 1
  /// What that number is set to after the next failure.
  private var backoffCount = 1

  /// Whether the next wait begins with polling.
  var isWorthIt: Bool { remainingCount == 0 }

  /// Notes whether a wait has ended with an event within ``seconds``.
  mutating func waitEnded(isShort: Bool) {
    switch (isWorthIt, isShort) {
    case (true, true): backoffCount = 1
    case (true, false): (remainingCount, backoffCount) = (backoffCount, min(2 * backoffCount, 256))
    case (false, true): remainingCount -= 1
    case (false, false): break
    }
  }
}
