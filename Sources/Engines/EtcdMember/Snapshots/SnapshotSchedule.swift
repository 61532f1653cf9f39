/// When the member saves its next snapshot, and which of the saved ones it can rely on.
///
/// - Invariant: The durable snapshot is never newer than the saved one.
///
/// > Source: features.md SNAP-1; `shouldSnapshot`.
struct SnapshotSchedule {
  /// Number of entries between two snapshots.
  private let entryCount: UInt64
  /// Last entry in the newest snapshot.
  private var savedIndex: UInt64
  /// Last entry in the newest snapshot whose record in the log is durable.
  private(set) var durableIndex: UInt64
  /// Whether to take a snapshot after this `Ready`.
  private(set) var isDue = false

  /// Begins with the snapshot that the member has started from.
  init(startingAt index: UInt64, entryCount: UInt64) {
    (savedIndex, durableIndex, self.entryCount) = (index, index, entryCount)
  }

  /// Makes a snapshot due if enough entries were applied since the last one.
  mutating func noteApplied(_ index: UInt64) {
    if index > savedIndex + entryCount { isDue = true }
  }

  /// Makes a snapshot due however little was applied, as a downgrade needs it.
  mutating func demand() { isDue = true }

  /// Notes that the due snapshot is being taken, or that one from the leader takes its place.
  mutating func meetDemand() { isDue = false }

  /// Notes that a snapshot and its record are written.
  mutating func noteSaved(_ index: UInt64) { savedIndex = index }

  /// Notes that the log is durable; returns the index of a snapshot that has become so with it.
  mutating func noteLogDurable() -> UInt64? {
    guard durableIndex < savedIndex else { return nil }
    durableIndex = savedIndex
    return savedIndex
  }
}
