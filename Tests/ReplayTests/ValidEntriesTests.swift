import DataDirCheck
import DataDirReading
import Environment
import EtcdMessages
import Replay
import TestRunning
import TestSupport
import Testing
import WALFormat

/// A log as a list of what was written.
private struct RandomLog {
  enum Record {
    case entry(index: UInt64, term: UInt64)
    case commit(UInt64)
    case snapshot(UInt64)
    /// An entry that does not match its checksum.
    case damage
  }

  var records: [Record] = []

  /// Mostly what members write, with gaps, damage and entries that raft forbids between.
  init(seed: UInt64) {
    var random = SeededGenerator(seed: seed)
    var last: UInt64 = 0
    var term: UInt64 = 1
    var commit: UInt64 = 0
    for _ in 0..<random.below(30) + 1 {
      switch random.below(20) {
      case 0: last += UInt64(random.below(3) + 1)
      case 1, 2:
        last -= min(last, UInt64(random.below(5)))
        term += UInt64(random.below(2))
      case 3: records.append(.damage)
      case 4, 5, 6:
        commit = max(commit, last - min(last, UInt64(random.below(3))))
        records.append(.commit(commit))
      case 7: records.append(.snapshot(commit - min(commit, UInt64(random.below(3)))))
      case 8:
        // A leader sends a snapshot; the member may crash before it uses it.
        let index = max(last, commit) + UInt64(random.below(4) + 1)
        records.append(.snapshot(index))
        guard random.chance(3, in: 4) else { break }
        (last, commit) = (index, index)
        records.append(.commit(commit))
      default:
        last += 1
        records.append(.entry(index: last, term: term))
      }
    }
  }

  /// Index of the newest committed snapshot after each record.
  ///
  /// Of the snapshots that were not committed when they were written, only the last counts.
  private var snapshotIndexes: [UInt64] {
    var (commit, received, newest): (UInt64, UInt64?, UInt64) = (0, nil, 0)
    return records.map { record in
      if case .commit(let index) = record { commit = max(commit, index) }
      if case .snapshot(let index) = record, index > commit { received = index }
      if case .snapshot(let index) = record, index <= commit { newest = max(newest, index) }
      if let index = received, index <= commit {
        newest = max(newest, index)
        received = nil
      }
      return newest
    }
  }

  /// The entries that count, as `term.index`: what `ReadAll` has after it has read the log from the
  /// newest snapshot, and what leads up to that snapshot.
  var validEntries: [String] {
    let snapshots = snapshotIndexes
    let start = snapshots.last ?? 0
    var entries: [(index: UInt64, term: UInt64)] = []
    var (isDamaged, commit) = (false, UInt64(0))
    for (record, snapshot) in zip(records, snapshots) {
      if case .damage = record { isDamaged = true }
      if case .commit(let index) = record { commit = max(commit, index) }
      guard case .entry(let index, let term) = record, index > snapshot else { continue }
      if isDamaged, index <= commit, entries.contains(where: { $0 == (index, term) }) { continue }
      if let first = entries.first, let last = entries.last {
        guard index >= first.index else { continue }
        let follows =
          isDamaged ? index == last.index + 1 && term == last.term : index <= last.index + 1
        if !follows {
          // Without a snapshot after the gap, `ReadAll` ends with an error.
          guard index - 1 <= start else { break }
          entries = []
        }
      }
      isDamaged = false
      entries.removeAll { $0.index >= index }
      entries.append((index, term))
    }
    guard let last = entries.last, last.index >= start else { return [] }
    return entries.map { "\($0.term).\($0.index)" }
  }

  /// The records in one segment.
  var bytes: [UInt8] {
    var log = SmallLog()
    var damaged: [Int] = []
    var terms: [UInt64: UInt64] = [:]
    log.append(snapshot: 0, term: 0)
    for (record, newest) in zip(records, snapshotIndexes) {
      switch record {
      case .entry(let index, let term):
        // An entry that a snapshot contains changes nothing.
        if index > newest { terms = terms.filter { $0.key < index } }
        if index > newest { terms[index] = term }
        log.append(index, term: term)
      case .commit(let index): log.append(state: HardState(term: 9, vote: 7, commit: index))
      // Here snapshots are of the member's own log, if that has the entry.
      case .snapshot(let index): log.append(snapshot: index, term: terms[index] ?? 1)
      case .damage:
        log.append(1, term: 9)
        damaged.append(log.encoder.frameOffsets.last ?? 0)
      }
    }
    var bytes = log.encoder.preallocated(to: 1 << 14)
    // The first byte of a frame is the length of a short record, whose data is at its end.
    for frame in damaged { bytes[frame + 7 + Int(bytes[frame])] ^= 1 }
    return bytes
  }
}

@Suite(.deadline)
struct ValidEntriesTests {
  /// The member has entries of an old leader that were never committed.
  @Test func `a snapshot from the leader takes the place of a log that differs`() {
    for (term, indexes) in [(1, 1...6), (3, 5...6)] as [(UInt64, ClosedRange<UInt64>)] {
      var entries = ValidEntries()
      entries.take(1...6, term: 1, ordinal: 0)
      entries.take(commit: 2)
      entries.take(snapshot: 4, term: term)
      #expect(entries.indexes == 1...6, "the member may not get to use the snapshot")
      if term == 3 { entries.take(5...6, term: 3, ordinal: 6) }
      entries.take(commit: 4)
      #expect(entries.indexes == indexes)
      #expect(entries.termRuns.map(\.term) == [term])
      #expect(entries.pieces.map(\.ordinals) == [term == 3 ? 6..<8 : 0..<6])
    }
  }

  @Test func `entries that are missing after a snapshot from the leader are in no run`() {
    var entries = ValidEntries()
    entries.take(1...4, term: 1, ordinal: 0)
    entries.take(commit: 2)
    entries.take(snapshot: 4, term: 3)
    entries.take(8...9, term: 3, ordinal: 4)
    entries.take(commit: 9)
    #expect(entries.runs.map(\.indexes) == [1...2, 8...9])
  }

  @Test func `behind damage, a copy of committed entries replaces nothing`() {
    var entries = ValidEntries()
    entries.take(1...6, term: 2, ordinal: 0)
    entries.take(commit: 5)
    entries.takeDamage()
    for index in UInt64(2)...3 { entries.take(index...index, term: 2, ordinal: Int(index) + 4) }
    entries.takeDamage()
    entries.take(9...10, term: 2, ordinal: 8)
    #expect(entries.runs.map(\.indexes) == [1...6, 9...10])
  }

  @Test func `entries that follow a misplaced later one are read, and replace none of its term`() {
    var entries = ValidEntries()
    for (ordinal, indexes) in [(0, 1...14), (14, 34...36), (17, 18...31), (31, 39...54)]
      as [(Int, ClosedRange<UInt64>)]
    {
      entries.take(indexes, term: 2, ordinal: ordinal)
      entries.takeDamage()
    }
    #expect(entries.indexes == 1...14)
    #expect(entries.runs.map(\.indexes) == [1...14, 18...31, 34...36, 39...54])
    #expect(entries.runs.flatMap(\.pieces).map(\.ordinals) == [0..<14, 17..<31, 14..<17, 31..<47])
  }

  @Test func `a new leader's entries replace those on both sides of a hole`() {
    var entries = ValidEntries()
    entries.take(1...14, term: 2, ordinal: 0)
    entries.take(commit: 10)
    entries.takeDamage()
    entries.take(20...25, term: 2, ordinal: 14)
    entries.take(12...30, term: 3, ordinal: 20)
    #expect(entries.runs.map(\.indexes) == [1...11, 12...30])
    #expect(entries.runs.flatMap(\.termRuns).map(\.term) == [2, 3])
  }

  @Test(arguments: (0..<2_000).sampled(oneIn: 10))
  func `the checker and the replay count the entries that a server reads`(seed: UInt64) throws {
    let log = RandomLog(seed: seed)
    let name = "wal/0000000000000000-0000000000000000.wal"
    let files = InMemoryFileSystem([name: log.bytes])
    let entries = EntryLog(try WALDirectory(fileSystem: files, path: "wal"), in: files)
    let report = try WALScan(fileSystem: files, directory: "wal", displayPrefix: "").run()
    let checked = try (report.entries.indexes.map(Array.init) ?? []).map { index in
      "\(try #require(report.term(at: index))).\(index)"
    }
    #expect(checked == log.validEntries, "\(log.records)")
    #expect(try entries.texts(try entries.survey()) == log.validEntries, "\(log.records)")
  }
}
