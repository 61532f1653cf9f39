import ImplementationLaws
import PropertyTesting
import TestRunning
import Testing

/// Our own index with a fault that only some draws show.
private final class FaultyIndex: RevisionIndex {
  enum Fault: String, CaseIterable {
    case includesEnd = "revisions reads"
    case ignoresSecondPut = "revisions compaction"
    case restoresNoLoneTombstone = "revisions restarts"
  }

  private let index = ReferenceIndex()
  private let fault: Fault
  private var last: IndexRow?

  init(_ fault: Fault) { self.fault = fault }

  func record(_ row: IndexRow) throws {
    defer { last = row }
    let isSecond = last?.key == row.key && last?.revision.main == row.revision.main
    if fault != .ignoresSecondPut || !isSecond || row.version < 2 { try index.record(row) }
  }

  func restore(_ rows: [IndexRow]) throws {
    let isFaulty = fault == .restoresNoLoneTombstone
    let keys = Set(rows.filter { !$0.isTombstone }.map(\.key))
    try index.restore(rows.filter { !isFaulty || keys.contains($0.key) })
  }

  func range(from key: String, to end: String, at main: Int64) -> [IndexRow] {
    index.range(from: key, to: fault == .includesEnd ? end + "\0" : end, at: main)
  }

  func compact(at main: Int64) -> Set<IndexRevision> { index.compact(at: main) }

  func keep(at main: Int64) -> Set<IndexRevision> { index.keep(at: main) }
}

@Suite(.deadline)
struct SearchTests {
  @Test(arguments: FaultyIndex.Fault.allCases)
  fileprivate func `a faulty index breaks a law in a few steps`(fault: FaultyIndex.Fault) throws {
    let laws = RevisionIndexLaws.suite { FaultyIndex(fault) }.members
    let law = try #require(laws.first { $0.name == fault.rawValue }).law
    let report = law.run(RunSettings(seed: 1, cases: 100, shrinkRuns: 500))
    guard case .falsified(_, let found) = report else { throw Falsified("\(report)") }
    #expect(found.steps <= 4, "\(found.notes)")
  }

  @Test func `a guided search opens a lock that random cases do not`() throws {
    // One random case in a million draws these ten digits.
    let law = Law("the lock stays closed") { choices in
      for place in 0..<10 {
        guard choices.element(of: 0..<4) == 1 + place % 3 else { return }
        choices.visit(UInt64(place))
      }
      throw Falsified("it is open")
    }
    #expect(law.run(RunSettings(seed: 1, cases: 1_000)).isPassed)
    var search = GuidedSearch(law, seed: 1)
    var found: Counterexample?
    while found == nil, search.caseCount < 1_000 {
      found = search.tryNextCase(shrinkRuns: 10) { false }
    }
    #expect(law.replay(try #require(found).choices)?.message == "it is open")
  }
}
