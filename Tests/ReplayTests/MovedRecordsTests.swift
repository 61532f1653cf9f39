import DataDirReading
import TestRunning
import TestSupport
import Testing

/// The records of a follower whose leaders replace each other's entries.
private struct FollowerLog {
  enum Record {
    case entry(index: UInt64, term: UInt64)
    case commit(UInt64)
    case snapshot(index: UInt64, term: UInt64)
    case damage
  }

  private(set) var records: [Record] = []
  /// The term of each entry that the member has in the end.
  private(set) var terms: [UInt64] = []

  init(_ random: inout SeededGenerator) {
    var (term, commit) = (UInt64(2), 0)
    for _ in 0..<8 + random.below(32) {
      switch random.below(14) {
      case 0:
        term += 1
        terms.removeLast(random.below(terms.count - commit + 1))
        append(term)
      case 1, 2, 3:
        commit += random.below(terms.count - commit + 1)
        records.append(.commit(UInt64(commit)))
      case 4 where commit > 0:
        records.append(.snapshot(index: UInt64(commit), term: terms[commit - 1]))
      default: append(term)
      }
    }
  }

  private mutating func append(_ term: UInt64) {
    terms.append(term)
    records.append(.entry(index: UInt64(terms.count), term: term))
  }

  /// Returns the records after `count` misdirected writes, each over another block or after the end.
  func misdirected(count: Int, _ random: inout SeededGenerator) -> [Record] {
    let size = 2 + random.below(4)
    let written = stride(from: 0, to: records.count, by: size).map { records[$0...].prefix(size) }
    var blocks = written + [[]]
    for _ in 0..<count {
      let from = random.below(written.count)
      blocks[random.below(blocks.count)] = [.damage] + written[from] + [.damage]
      if random.chance(1, in: 2) { blocks[from] = [.damage] }
    }
    return Array(blocks.joined())
  }
}

@Suite(.deadline)
struct MovedRecordsTests {
  @Test(arguments: 1...2)
  func `each entry of the log is read once and in order, wherever its record has landed`(
    writeCount: Int
  ) throws {
    for seed in UInt64(0)..<5_000 {
      var random = SeededGenerator(seed: seed)
      let log = FollowerLog(&random)
      let records = log.misdirected(count: writeCount, &random)
      var (entries, all) = (ValidEntries(), [(index: UInt64, term: UInt64)]())
      for record in records {
        switch record {
        case .entry(let index, let term):
          entries.take(index...index, term: term, ordinal: all.count)
          all.append((index, term))
        case .commit(let index): entries.take(commit: index)
        case .snapshot(let index, let term): entries.take(snapshot: index, term: term)
        case .damage: entries.takeDamage()
        }
      }
      let read = entries.runs.flatMap(\.pieces).flatMap { all[$0.ordinals] }
      let indexes = Set(entries.runs.compactMap(\.indexes).joined()).sorted()
      let kept = all.filter { log.terms.dropFirst(Int($0.index) - 1).first == $0.term }
      let missing = kept.filter { entry in !read.contains { $0 == entry } }
      try #require(read.map(\.index) == indexes && missing.isEmpty, "seed \(seed): \(records)")
    }
  }
}
