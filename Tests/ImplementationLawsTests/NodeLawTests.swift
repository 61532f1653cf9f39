import ImplementationLaws
import PropertyTesting
import TestRunning
import Testing

/// Our own node with a fault at its edges, as somebody else's could have it.
private final class FaultyNode: RaftNode {
  enum Fault: String, CaseIterable {
    case forgetsVote = "oneVotePerTerm|electionSafety|electedByQuorum"
    case hidesEntries = "legalSteps|committedIsDurable|stateMachineSafety"
    case losesLastEntry =
      "leaderCompleteness|voteRule|legalSteps|committedAgree|logMatching|tocommit"
    case readsAlone = "linearizableReads"
    case ignoresTicks = "liveness"
    case skipsRequests = "stateMachineSafety"
    case truncatesForNothing = "promisesAreDurable|committedAgree"
    case snapshotsAhead = "no committed state"
  }

  private let node: ReferenceNode
  private let fault: Fault
  private var reads: [UInt64] = []

  init(_ settings: NodeSettings, _ disk: NodeDisk, _ fault: Fault) throws {
    var disk = disk
    if fault == .forgetsVote { disk.vote = 0 }
    if fault == .losesLastEntry, disk.entries.last?.index ?? 0 > disk.commit {
      disk.entries.removeLast()
    }
    (node, self.fault) = (try ReferenceNode(settings, disk), fault)
  }

  func handle(_ input: NodeInput) throws {
    if fault == .readsAlone, case .read(let number) = input { return reads.append(number) }
    if fault != .ignoresTicks || input != .tick { try node.handle(input) }
  }

  func ready() throws -> NodeReady {
    var ready = try node.ready()
    if fault == .hidesEntries, !ready.isLeader { ready.entries = [] }
    if fault == .skipsRequests { ready.committed = ready.committed.suffix(1) }
    if fault == .truncatesForNothing, !ready.isLeader, ready.entries.isEmpty {
      ready.truncatedFrom = max(ready.commit, 1) + 1
    }
    if fault == .snapshotsAhead, let last = ready.entries.last {
      ready.compacted = NodeSnapshot(index: last.index, term: last.term, voters: [])
    }
    for number in exchange(&reads, with: []) where ready.isLeader {
      ready.reads[number] = ready.commit
    }
    return ready
  }
}

/// Our own node, which asks no quorum for a read once it has begun a transfer.
private final class CarelessAfterTransfer: RaftNode {
  private let node: ReferenceNode
  private var hasTransferred = false
  private var reads: [UInt64] = []

  init(_ settings: NodeSettings, _ disk: NodeDisk) throws {
    node = try ReferenceNode(settings, disk)
  }

  func handle(_ input: NodeInput) throws {
    if case .transfer = input { hasTransferred = true }
    if hasTransferred, case .read(let number) = input { return reads.append(number) }
    try node.handle(input)
  }

  func ready() throws -> NodeReady {
    var ready = try node.ready()
    for number in exchange(&reads, with: []) { ready.reads[number] = ready.commit }
    return ready
  }
}

@Suite(.deadline)
struct NodeLawTests {
  private static let nodes = RaftNodeLaws.suite { try ReferenceNode($0, $1) }
  private static let indexes = RevisionIndexLaws.suite { ReferenceIndex() }

  @Test(arguments: (nodes.members + indexes.members).map(\.name))
  func `our own raft and index keep the laws for those of others`(name: String) throws {
    let law = try #require((Self.nodes.members + Self.indexes.members).first { $0.name == name })
      .law
    let seed = testSeed
    #expect(law.run(RunSettings(seed: seed, cases: 25)).isPassed, "laws '\(name)' --seed \(seed)")
  }

  @Test(arguments: [("reads", true), ("transfers", true), ("together", false)])
  func `a fault between two features shows only if they are used together`(
    part: String,
    holds: Bool
  ) throws {
    let laws = RaftNodeLaws.suite { try CarelessAfterTransfer($0, $1) }.members
    let law = try #require(laws.first { $0.name == "node \(part)" }).law
    let report = law.run(RunSettings(seed: 1, cases: 15, shrinkRuns: 0))
    #expect(holds ? report.isPassed : "\(report)".contains("linearizableReads"), "\(report)")
  }

  @Test(arguments: FaultyNode.Fault.allCases)
  fileprivate func `a faulty node breaks a law of raft, in a few steps`(fault: FaultyNode.Fault)
    throws
  {
    let laws = RaftNodeLaws.suite { try FaultyNode($0, $1, fault) }.members
    let law = try #require(laws.first { $0.name == "node reads" }).law
    guard case .falsified(_, let found) = law.run(RunSettings(seed: 1, cases: 300, shrinkRuns: 300))
    else {
      Issue.record("the fault is not found")
      return
    }
    let names = fault.rawValue.split(separator: "|")
    #expect(names.contains { found.message.contains($0) } && found.steps < 30, "\(found.message)")
  }
}
