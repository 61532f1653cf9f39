internal import LeaseCore

/// Measures how long committed entries wait to be applied; renewals of leases wait behind them.
///
/// A renewal waits for all entries that were committed before it, even if that takes many tasks.
struct Backlog {
  private struct Wait {
    /// The last entry that was waiting at ``start``.
    var index: UInt64
    var start: Instant
    /// Since when all such waits have been long; ``start`` if the previous one was short.
    var overloadStart: Instant

    /// Whether it may extend the leases; not after 10 s of overload, or they would never expire.
    var extendsLeases: Bool { start.milliseconds(since: overloadStart) < 10_000 }
  }

  private var wait: Wait?
  /// Time from which a wait is long.
  private let longMilliseconds: Int64

  init(longMilliseconds: Int64) { self.longMilliseconds = longMilliseconds }

  /// Whether no entry waits.
  var isEmpty: Bool { wait == nil }

  /// Whether the current wait will extend the leases, so that none may be revoked meanwhile.
  func holdsLeases(at now: Instant) -> Bool {
    wait.map { $0.extendsLeases && isLong($0, at: now) } ?? false
  }

  /// Ends the current wait if its entries are applied, and begins the next if others wait.
  ///
  /// - Parameters:
  ///   - appliedIndex: The last applied entry.
  ///   - lastIndex: The last entry that waits; nil if none does.
  ///   - now: The current time.
  /// - Returns: The start of the wait that has ended, if it may extend the leases.
  mutating func advance(appliedIndex: UInt64, lastIndex: UInt64?, now: Instant) -> Instant? {
    if let wait, wait.index > appliedIndex { return nil }
    let ended = wait.take()
    if let lastIndex {
      let overloadStart = ended.flatMap { isLong($0, at: now) ? $0.overloadStart : nil }
      wait = Wait(index: lastIndex, start: now, overloadStart: overloadStart ?? now)
    }
    return ended.flatMap { $0.extendsLeases ? $0.start : nil }
  }

  private func isLong(_ wait: Wait, at now: Instant) -> Bool {
    now.milliseconds(since: wait.start) >= longMilliseconds
  }
}
