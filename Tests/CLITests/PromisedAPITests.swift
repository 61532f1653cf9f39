import AssayKit
import ImplementationLaws
import PropertyTesting
import TestRunning
import TestSupport
import Testing
import ToolDriver

// Code as a user of commit 6083706b wrote it. It must keep compiling as it is: a new case of an
// enumeration, a new requirement of a protocol or a changed signature would break that user.

/// A node that takes the lead without an election.
private final class Usurper: RaftNode {
  private var next = NodeReady()

  init(_ settings: NodeSettings, _ disk: NodeDisk) {
    (next.term, next.vote, next.commit) = (disk.term + 1, settings.id, disk.commit)
    next.isLeader = true
  }

  func handle(_ input: NodeInput) throws {
    switch input {
    case .tick, .campaign, .step, .propose(.empty), .propose(.add), .propose(.remove): break
    case .propose(.request(let number)):
      next.entries = [NodeEntry(index: next.commit + 1, term: next.term, content: .request(number))]
    case .read(let number): next.reads[number] = next.commit
    case .compact(let old):
      next.snapshot = NodeSnapshot(index: old.index, term: old.term, voters: old.voters)
    case .transfer(to: let other): next.messages = [NodeMessage(to: other, label: "", body: "")]
    }
  }

  func ready() throws -> NodeReady { next }
}

/// An index that gives the same answer to every question.
private final class StubbornIndex: RevisionIndex {
  private let revision = IndexRevision(main: 1_000, sub: 0)

  func record(_ row: IndexRow) throws {}
  func restore(_ rows: [IndexRow]) throws {}
  func range(from key: String, to end: String, at main: Int64) throws -> [IndexRow] {
    [IndexRow(key: key, revision: revision, created: revision.main, version: 1)]
  }
  func compact(at main: Int64) throws -> Set<IndexRevision> { [revision] }
  func keep(at main: Int64) throws -> Set<IndexRevision> { [revision] }
}

@Suite(.deadline)
struct PromisedAPITests {
  private let member = Repository.path("Fixtures/released/assayd-31c6f641")

  @Test func `a wrong node and a wrong index of the second release still break the laws`() throws {
    let start: @Sendable (NodeSettings, NodeDisk) throws -> any RaftNode = { Usurper($0, $1) }
    let suites: [(LawSuite, LawSuite)] = [
      (RaftNodeLaws.suite(start), RaftNodeLaws.suite(program: "true")),
      (RevisionIndexLaws.suite { StubbornIndex() }, RevisionIndexLaws.suite(program: "true")),
    ]
    for (suite, piped) in suites {
      let law: Law = try #require(suite.members.first).law
      #expect(!law.run(RunSettings(seed: 1, cases: 20, shrinkRuns: 0)).isPassed)
      #expect(suite.members.map(\.name) == piped.members.map(\.name))
    }
  }

  @Test func `a program of the second release still reads records and rows`() throws(AssayError) {
    var (index, revision): (UInt64, Int64) = (0, 0)
    try Assay().forEachRecord(inLogAt: member) { (record: Assay.Record) in
      index = max(index, record.index ?? 0)
      return true
    }
    try Assay().forEachRow(at: member) { (row: Assay.Row) in
      revision = row.revision
      return true
    }
    #expect(index >= 52 && revision == 44)
  }

  @Test func `a program of the second release still verifies and repairs`() throws {
    let (assay, scratch) = (Assay(), try Scratch())
    let path = try scratch.copy(of: member, as: "d")
    try scratch.write([1], to: "d/member/snap/db")
    let found: Verification = try assay.verify(
      [path],
      walDirectory: nil,
      deployment: nil,
      replays: true,
      redacts: false
    )
    let errors = found.issues.filter {
      switch $0.level {
      case .notice, .warning: false
      case .error: true
      }
    }
    #expect(!found.isSound && found.failures == [] && errors.map(\.name) == ["bolt.no-valid-meta"])

    let plan: PlannedRepair = try assay.planRepair(of: path, using: [], walDirectory: nil)
    switch plan.outcome {
    case .sound, .refused: Issue.record("\(plan.text)")
    case .possible: try plan.write(to: scratch.path("new"), acceptsLoss: plan.losesData)
    }
    try assay.planRepair(of: path).applyInPlace(acceptsLoss: plan.losesData)
    #expect(try assay.verify([scratch.path("new")]).isSound && assay.verify([path]).isSound)
  }
}
