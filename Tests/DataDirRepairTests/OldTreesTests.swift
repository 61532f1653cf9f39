import SchemaFormat
import TestRunning
import Testing

@testable import Histories

@Suite(.deadline)
struct OldTreesTests {
  private typealias Leaf = (first: Int64, last: Int64, compaction: OldTrees.Compaction)

  /// Follows branches, given as first revisions with pages, to leaves with their revisions.
  private func trees(
    _ branches: [UInt64: [(Int64, UInt64)]],
    _ leaves: [UInt64: Leaf],
    firstLogged: Int64 = 100,
    unfinished: Int64 = 0
  ) -> OldTrees {
    OldTrees(
      branches.mapValues { $0.map { (Revision(main: $0), $1) } },
      leaves.mapValues {
        OldTrees.Part(first: Revision(main: $0), last: Revision(main: $1), compaction: $2)
      }.map { ($0, $1) },
      firstLogged: Revision(main: firstLogged),
      unfinished: unfinished
    )
  }

  private func spans(_ trees: OldTrees) -> [ClosedRange<Int64>] {
    trees.spans.map { $0.range.lowerBound.main...$0.range.upperBound.main }
      .sorted { $0.upperBound < $1.upperBound }
  }

  @Test func `a branch shows what lies between its leaves, and nothing of a leaf that is gone`() {
    let found = trees(
      [3: [(2, 4), (9, 5), (17, 6), (25, 7)]],
      [4: (2, 5, .init(least: 4)), 5: (9, 14, .init()), 6: (18, 22, .init()), 7: (25, 26, .init())]
    )
    #expect(spans(found) == [0...2, 5...9, 14...17])
    #expect([4, 5, 6, 7].map { found.compaction(of: $0).least } == [16, 16, 0, 16])
    #expect([4, 5, 6, 7].filter(found.leads(to:)) == [4, 5, 7])
  }

  @Test func `in the time of the log, a leaf may lack its last rows`() {
    let leaves: [UInt64: Leaf] = [
      4: (2, 5, .init(least: 4)), 5: (9, 14, .init()), 6: (17, 20, .init()),
    ]
    let found = trees([3: [(2, 4), (9, 5), (17, 6)]], leaves, firstLogged: 12)
    #expect(spans(found) == [0...2, 5...9])
    #expect([4, 5, 6].map { found.compaction(of: $0).least } == [8, 8, 8])
  }

  @Test func `without a sign of a compaction, a gap between two leaves proves nothing`() {
    let found = trees(
      [3: [(2, 4), (6, 5), (17, 6)]],
      [4: (2, 5, .init()), 5: (6, 9, .init()), 6: (17, 20, .init())]
    )
    #expect(spans(found) == [0...2, 5...6])
  }

  @Test func `a row that a compaction would remove limits the compaction of the whole tree`() {
    let leaves: [UInt64: Leaf] = [4: (2, 5, .init(least: 4)), 5: (6, 14, .init(most: 11))]
    let branches: [UInt64: [(Int64, UInt64)]] = [3: [(2, 4), (6, 5)]]
    #expect(trees(branches, leaves).compaction(of: 4) == .init(least: 4, most: 11))
    // A long compaction commits in parts, so it may have passed one leaf and not the next.
    #expect(trees(branches, leaves, unfinished: 13).compaction(of: 4) == .init(least: 4, most: 13))
  }

  @Test func `a branch with a neighbor on its left does not show where the rows begin`() {
    let found = trees([3: [(2, 9), (40, 8)], 4: [(40, 5), (44, 6)]], [5: (40, 43, .init())])
    #expect(spans(found) == [0...2, 43...44])
  }

  @Test func `branches that lead to each other are followed once`() {
    let found = trees([3: [(2, 4)], 4: [(2, 5)], 5: [(2, 4), (7, 6)]], [6: (7, 8, .init())])
    #expect(found.leads(to: 6))
    #expect(found.compaction(of: 6) == .init())
  }
}
