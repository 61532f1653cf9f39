internal import ByteCoding
internal import LeaseCore
internal import RaftCore

/// Linearizable reads that wait for raft: those of the current round, and those of the next.
///
/// One round asks raft for one read index, and serves all reads that came before it began.
///
/// > Source: features.md KV-13, KV-14; wire.md §10, Linearizable reads; `linearizableReadLoop`.
struct ReadRounds {
  private var next: [WaitingRead] = []
  private var current: [WaitingRead] = []
  /// Contexts under which the current round has asked.
  private var contexts: [[UInt8]] = []
  /// When the current round asks again.
  private var retry = Instant(milliseconds: .max)
  /// The read index of the current round; nil until raft has confirmed it.
  private var index: UInt64?

  /// Time after which a round asks again.
  ///
  /// > Source: wire.md §10; `readIndexRetryTime`.
  private static let retryMilliseconds: Int64 = 500

  /// Number of reads that wait for the next round.
  var nextCount: Int { next.count }

  /// Adds a read to the next round.
  mutating func add(_ read: WaitingRead) { next.append(read) }

  /// Begins a round if none is under way and somebody waits; true if it must now ask raft.
  mutating func begin() -> Bool {
    guard current.isEmpty, !next.isEmpty else { return false }
    (current, next, contexts, index) = (next, [], [], nil)
    return true
  }

  /// Returns the context under which the current round asks raft for its index.
  mutating func ask(requestID: UInt64, now: Instant) -> [UInt8] {
    let context = requestID.bigEndianBytes
    contexts.append(context)
    retry = now.adding(milliseconds: Self.retryMilliseconds)
    return context
  }

  /// Notes the read indexes that raft has confirmed.
  mutating func confirm(_ states: [ReadState]) {
    for state in states where contexts.contains(state.requestContext) {
      // Any of the indexes will do: each was asked for after the reads had come.
      index = min(index ?? .max, state.index)
    }
  }

  /// Whether the first read of the current round has reached its deadline.
  func hasTimedOut(at now: Instant) -> Bool { current.first.map { $0.deadline <= now } ?? false }

  /// Whether the current round has waited so long for its index that it should ask again.
  func needsRetry(at now: Instant) -> Bool { !current.isEmpty && index == nil && retry <= now }

  /// Ends the current round if its index is applied, and returns its reads.
  mutating func finish(appliedIndex: UInt64) -> [WaitingRead]? {
    guard let index, index <= appliedIndex else { return nil }
    return end()
  }

  /// Ends the current round, with or without its index, and returns its reads.
  mutating func end() -> [WaitingRead] {
    (contexts, retry, index) = ([], Instant(milliseconds: .max), nil)
    return exchange(&current, with: [])
  }

  /// Moves the renewals of the current round to the next one.
  mutating func postponeRenewals() {
    next += current.filter(\.query.isRenewal)
    current.removeAll(where: \.query.isRenewal)
  }

  /// Removes and returns the reads of both rounds that satisfy a condition, oldest first.
  @discardableResult
  mutating func remove(where isRemoved: (WaitingRead) -> Bool) -> [WaitingRead] {
    let removed = current.filter(isRemoved) + next.filter(isRemoved)
    current.removeAll(where: isRemoved)
    next.removeAll(where: isRemoved)
    return removed
  }
}
