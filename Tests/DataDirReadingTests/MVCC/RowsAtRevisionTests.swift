import ByteCoding
import DataDirReading
import Environment
import EtcdMessages
import SchemaFormat
import TestRunning
import Testing

@Suite(.deadline)
struct RowsAtRevisionTests {
  private func rows(_ random: RandomHistory) throws -> RowStream {
    try RowStream(BoltBrowser(opening: "member/snap/db", in: random.fileSystem))
  }

  @Test(arguments: 0..<60)
  func `every revision that is not compacted can be read`(seed: UInt64) throws {
    let random = RandomHistory(seed: seed, entryCount: 40)
    let store = random.store
    for revision in max(store.compactRevision, 1)...store.revision {
      var rows = try rows(random)
      var places: [[UInt8]: RowPlace] = [:]
      try rows.forEach(in: .all, upTo: revision, progress: SilentProgress()) { row, value in
        places[value.array(row.view.key)] = row.at.isTombstone ? nil : row.place
      }
      let found = try places.values.compactMap { try rows.keyValue(at: $0) }.sorted {
        $0.key.lexicographicallyPrecedes($1.key)
      }
      let live = (store.states[revision] ?? [:]).values.sorted {
        $0.key.lexicographicallyPrecedes($1.key)
      }
      #expect(found == live, "revision \(revision) of seed \(seed)")
      #expect(rows.currentRevision == store.revision)
    }
  }

  @Test func `revisions that a server refuses give the same errors`() throws {
    var random = RandomHistory(seed: 1, entryCount: 40)
    random.store.compact(at: 5)
    let current = random.store.revision
    var rows = try rows(random)
    #expect(throws: RangeError.compacted(asked: 4, compactRevision: 5, current: current)) {
      try rows.forEach(in: .all, upTo: 4, progress: SilentProgress()) { _, _ in }
    }
    #expect(throws: RangeError.future(asked: current + 1, current: current)) {
      try rows.forEach(in: .all, upTo: current + 1, progress: SilentProgress()) { _, _ in }
    }
  }
}
