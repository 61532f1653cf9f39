import EtcdMessages

/// The records of a log in the order in which they were saved, and which of them must be durable.
struct LogModel {
  /// A record.
  enum Record: Equatable {
    case entry(Entry)
    case state(HardState)
    case snapshot(WALSnapshot)
  }

  /// What a server reads at its start.
  struct Contents: Equatable, CustomStringConvertible {
    /// Index of the newest snapshot record up to the commit index.
    var snapshotIndex: UInt64 = 0
    /// Index of the last snapshot record, which the commit index may not confirm yet.
    var recordedSnapshotIndex: UInt64 = 0
    /// The entries after this snapshot.
    var entries: [Entry] = []
    var state: HardState?
    /// Index of the last entry, or of the snapshot if that is higher.
    var lastIndex: UInt64 = 0

    var description: String {
      let entries = entries.map { "\($0.index) of term \($0.term), \($0.payloadByteCount) bytes" }
      let text = state.map { "term \($0.term), vote \($0.vote), commit \($0.commit)" } ?? "none"
      let snapshots = "snapshot \(snapshotIndex), recorded \(recordedSnapshotIndex)"
      return "\(snapshots), last \(lastIndex), state \(text), entries \(entries)"
    }
  }

  private(set) var records: [Record] = []
  /// Number of records that a crash must not lose once the log needs no more syncs.
  private var acknowledgedCount = 0
  /// Number of records that a crash must not lose now.
  private(set) var durableCount = 0

  /// Index of the last entry or snapshot.
  private(set) var lastIndex: UInt64 = 0
  private(set) var state: HardState?
  /// Index of the last snapshot record.
  private(set) var snapshotIndex: UInt64 = 0

  /// Notes a call of `save`.
  ///
  /// > Source: features.md WAL-10.
  mutating func save(_ state: HardState?, _ entries: [Entry]) {
    let hasNewVote = state.map { $0.term != self.state?.term || $0.vote != self.state?.vote }
    records += entries.map { .entry($0) }
    lastIndex = entries.last?.index ?? lastIndex
    if let state {
      records.append(.state(state))
      self.state = state
    }
    if !entries.isEmpty || hasNewVote == true { acknowledgedCount = records.count }
  }

  /// Notes a snapshot record.
  mutating func save(_ snapshot: WALSnapshot) {
    // A snapshot that does not match the log replaces it.
    if term(at: snapshot.index) != snapshot.term { lastIndex = snapshot.index }
    records.append(.snapshot(snapshot))
    snapshotIndex = snapshot.index
    acknowledgedCount = records.count
  }

  /// Notes that the log needs no more syncs.
  mutating func synced() { durableCount = acknowledgedCount }

  /// Notes that all records are synced, also those that needed no sync.
  mutating func syncedAll() { (acknowledgedCount, durableCount) = (records.count, records.count) }

  /// Keeps the first records only, as after a crash; they are now durable.
  mutating func keep(_ count: Int) {
    let kept = records.prefix(count)
    self = LogModel()
    for record in kept {
      switch record {
      case .entry(let entry): save(nil, [entry])
      case .state(let state): save(state, [])
      case .snapshot(let snapshot): save(snapshot)
      }
    }
    (acknowledgedCount, durableCount) = (records.count, records.count)
    // A snapshot that the commit index does not confirm does not count.
    let contents = contents(of: count)
    (lastIndex, snapshotIndex) = (contents.lastIndex, contents.snapshotIndex)
  }

  /// Returns the term of the entry at an index; nil if the log has none.
  func term(at index: UInt64) -> UInt64? {
    var term: UInt64?
    for case .entry(let entry) in records where entry.index <= index {
      term = entry.index == index ? entry.term : nil
    }
    return term
  }

  /// What a server reads if only the first records survived.
  func contents(of count: Int) -> Contents {
    var contents = Contents()
    var snapshots: [UInt64] = []
    for record in records.prefix(count) {
      if case .state(let state) = record { contents.state = state }
      if case .snapshot(let snapshot) = record { snapshots.append(snapshot.index) }
    }
    contents.recordedSnapshotIndex = snapshots.last ?? 0
    contents.snapshotIndex = snapshots.last { $0 <= contents.state?.commit ?? 0 } ?? 0
    var log: [Entry] = []
    for record in records.prefix(count) {
      switch record {
      case .entry(let entry):
        log.removeAll { $0.index >= entry.index }
        log.append(entry)
      case .snapshot(let snapshot) where snapshot.index == contents.snapshotIndex:
        if !log.contains(where: { $0.index == snapshot.index && $0.term == snapshot.term }) {
          log = []
        }
      case .snapshot, .state: break
      }
    }
    contents.entries = log.filter { $0.index > contents.snapshotIndex }
    contents.lastIndex = contents.entries.last?.index ?? contents.snapshotIndex
    return contents
  }
}
