import ImplementationLaws
import PropertyTesting
import TestRunning
import Testing

/// Our own node, with a bug that needs what a driver may do, and a random step hardly ever does.
private final class HurriedNode: RaftNode {
  enum Bug: CaseIterable {
    /// Of several messages before a `ready`, only the entries of the last are written.
    case writesLastMessage
    /// A follower that has compacted its log forgets its vote.
    case compactionClearsVote
    /// A group of one applies a request twice.
    case appliesTwiceAlone
  }

  private let node: ReferenceNode
  private let bug: Bug
  private let isAlone: Bool
  private var (stepCount, hasCompacted) = (0, false)

  init(_ settings: NodeSettings, _ disk: NodeDisk, _ bug: Bug) throws {
    node = try ReferenceNode(settings, disk)
    self.bug = bug
    isAlone = disk.snapshot.voters.count == 1
  }

  func handle(_ input: NodeInput) throws {
    if case .step = input { stepCount += 1 }
    if case .compact = input { hasCompacted = true }
    try node.handle(input)
  }

  func ready() throws -> NodeReady {
    var ready = try node.ready()
    switch bug {
    case .writesLastMessage where stepCount > 1: ready.entries = ready.entries.suffix(1)
    case .compactionClearsVote where hasCompacted && !ready.isLeader: ready.vote = 0
    case .appliesTwiceAlone where isAlone: ready.committed += ready.committed
    case _: break
    }
    (stepCount, hasCompacted) = (0, false)
    return ready
  }
}

/// Our own index, with a bug at a boundary.
private final class NarrowIndex: RevisionIndex {
  enum Bug: CaseIterable { case revisionOf32Bits, compactionOf256Rows }

  private let index = ReferenceIndex()
  private let bug: Bug

  init(_ bug: Bug) { self.bug = bug }

  func record(_ row: IndexRow) throws { try index.record(row) }
  func restore(_ rows: [IndexRow]) throws { try index.restore(rows) }
  func keep(at main: Int64) throws -> Set<IndexRevision> { index.keep(at: main) }

  func range(from key: String, to end: String, at main: Int64) throws -> [IndexRow] {
    index.range(from: key, to: end, at: bug == .revisionOf32Bits ? main & 0xFFFF_FFFF : main)
  }

  func compact(at main: Int64) throws -> Set<IndexRevision> {
    Set(index.compact(at: main).prefix(bug == .compactionOf256Rows ? 256 : .max))
  }
}

@Suite(.deadline)
struct FreedomTests {
  private func isBroken(_ name: String, in suite: LawSuite, within cases: Int) throws -> Bool {
    let law = try #require(suite.members.first { $0.name == name }).law
    guard case .falsified = law.run(RunSettings(seed: 1, cases: cases, shrinkRuns: 0)) else {
      return false
    }
    return true
  }

  @Test(arguments: HurriedNode.Bug.allCases)
  fileprivate func `a bug that needs a rare driver is found in the first cases`(
    bug: HurriedNode.Bug
  ) throws {
    let suite = RaftNodeLaws.suite { try HurriedNode($0, $1, bug) }
    #expect(try isBroken("node snapshots", in: suite, within: 100))
  }

  @Test(arguments: NarrowIndex.Bug.allCases)
  fileprivate func `a bug at a boundary of an index is found`(bug: NarrowIndex.Bug) throws {
    let suite = RevisionIndexLaws.suite { NarrowIndex(bug) }
    #expect(try isBroken("revisions compaction", in: suite, within: 300))
  }
}
