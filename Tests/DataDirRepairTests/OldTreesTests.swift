import SchemaFormat
import Testing

@testable import Histories

@Suite
struct OldTreesTests {
  /// Follows branches, given as first revisions with pages, to leaves with their revisions.
  private func trees(
    _ branches: [UInt64: [(Int64, UInt64)]],
    _ leaves: [UInt64: (first: Int64, last: Int64, lastGap: Int64)],
    firstLogged: Int64 = 100
  ) -> (spans: [ClosedRange<Int64>], compacted: [UInt64: Int64]) {
    let found = OldTrees(
      branches.mapValues { $0.map { (Revision(main: $0), $1) } },
      leaves.mapValues {
        .init(rows: 0..<1, first: Revision(main: $0), last: Revision(main: $1), lastGap: $2)
      },
      firstLogged: Revision(main: firstLogged)
    )
    return (found.spans.map { $0.lowerBound.main...$0.upperBound.main }, found.compacted)
  }

  @Test func `a branch shows what lies between its leaves, and nothing of a leaf that is gone`() {
    let found = trees(
      [3: [(2, 4), (9, 5), (17, 6), (25, 7)]],
      [4: (2, 5, 4), 5: (9, 14, 0), 6: (18, 22, 0), 7: (25, 26, 0)]
    )
    #expect(found.spans == [0...2, 5...9, 14...17])
    #expect(found.compacted == [4: 16, 5: 16, 7: 16])
  }

  @Test func `in the time of the log, a leaf may lack its last rows`() {
    let leaves: [UInt64: (Int64, Int64, Int64)] = [4: (2, 5, 4), 5: (9, 14, 0), 6: (17, 20, 0)]
    let found = trees([3: [(2, 4), (9, 5), (17, 6)]], leaves, firstLogged: 12)
    #expect(found.spans == [0...2, 5...9])
    #expect(found.compacted == [4: 8, 5: 8, 6: 8])
  }

  @Test func `without a sign of a compaction, a gap between two leaves proves nothing`() {
    let found = trees(
      [3: [(2, 4), (6, 5), (17, 6)]],
      [4: (2, 5, 0), 5: (6, 9, 0), 6: (17, 20, 0)]
    )
    #expect(found.spans == [0...2, 5...6])
  }

  @Test func `a branch with a neighbor on its left does not show where the rows begin`() {
    let found = trees([3: [(2, 9), (40, 8)], 4: [(40, 5), (44, 6)]], [5: (40, 43, 0)])
    #expect(found.spans.sorted { $0.upperBound < $1.upperBound } == [0...2, 43...44])
  }

  @Test func `branches that lead to each other are followed once`() {
    let found = trees([3: [(2, 4)], 4: [(2, 5)], 5: [(2, 4), (7, 6)]], [6: (7, 8, 0)])
    #expect(found.compacted == [6: 0])
  }
}
