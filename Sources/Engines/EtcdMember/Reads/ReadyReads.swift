/// Reads that no longer wait for raft, but for their turn at the store or for a reader.
///
/// Only so many keys are read in one millisecond, so that many reads do not delay heartbeats and
/// watchers. A read stays here while it is answered, so that it gets the error if the member stops.
struct ReadyReads {
  private var inTurn: ArraySlice<WaitingRead> = []
  /// Reads that were found to be large while all readers were busy; they begin anew.
  private var large: [WaitingRead] = []
  /// Number of keys that can still be read before a pause.
  private var allowance = Self.allowanceMax

  /// Number of keys with small values that are read without a pause.
  private static let allowanceMax = 5_000

  /// Number of all reads.
  var count: Int { inTurn.count + large.count }
  /// Whether a read waits for its turn at the store.
  var awaitsTurn: Bool { !inTurn.isEmpty }
  /// The read whose turn it is; nil if there is none, or a pause is due.
  var next: WaitingRead? { allowance > 0 ? inTurn.first : nil }
  /// The read that gets the next free reader.
  var nextLarge: WaitingRead? { large.first }

  /// Adds a read behind the others.
  mutating func add(_ read: WaitingRead) { inTurn.append(read) }

  /// Adds a read that needs a reader.
  mutating func addLarge(_ read: WaitingRead) { large.append(read) }

  /// Removes ``next``, which was answered or passed on.
  mutating func removeNext() {
    inTurn.removeFirst()
    if inTurn.isEmpty { inTurn = [] }
  }

  /// Removes ``nextLarge``, which was answered or has a reader.
  mutating func removeNextLarge() { large.removeFirst() }

  /// Counts keys that were read.
  mutating func charge(keyCount: Int) { allowance -= keyCount }

  /// Ends a pause, because time has passed.
  mutating func refill() { allowance = Self.allowanceMax }

  /// Removes and returns the reads that satisfy a condition, oldest first.
  @discardableResult
  mutating func remove(where isRemoved: (WaitingRead) -> Bool) -> [WaitingRead] {
    let removed = large.filter(isRemoved) + inTurn.filter(isRemoved)
    large.removeAll(where: isRemoved)
    inTurn.removeAll(where: isRemoved)
    return removed
  }
}
