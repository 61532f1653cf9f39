import ImplementationLaws
import PropertyTesting
import Synchronization
import TestRunning
import Testing

/// Our own node with a fault that shows only in a long log, in an idle group or after a removal.
private final class LateFailingNode: RaftNode {
  enum Fault: CaseIterable {
    case dropsLongMessages, loadsOnePage, appliesOnlyWithNewEntries
    case sleepsAfterRemoval, refusesChangeAfterRemoval, refusesChangeAfterIdleChange

    var law: String {
      [.sleepsAfterRemoval, .refusesChangeAfterRemoval, .refusesChangeAfterIdleChange].contains(
        self
      ) ? "changes" : "logs"
    }

    /// The verdict contains one of these texts, which have `|` between them.
    var symptom: String {
      switch self {
      case .dropsLongMessages, .appliesOnlyWithNewEntries: "stuck"
      case .loadsOnePage:
        "voteRule|committedAgree|legalSteps|logMatching|stateMachineSafety|tocommit"
      case .sleepsAfterRemoval: "liveness"
      case .refusesChangeAfterRemoval, .refusesChangeAfterIdleChange: "no follower is removed"
      }
    }
  }

  private let node: ReferenceNode
  private let fault: Fault
  private var hasAppliedRemoval = false
  /// The voters by the entries that it has applied; nil once one of these has added a voter again.
  private var voters: Set<UInt64>?
  private var unapplied: [NodeEntry] = []

  init(_ settings: NodeSettings, _ disk: NodeDisk, _ fault: Fault) throws {
    var disk = disk
    if fault == .loadsOnePage {
      disk.entries = Array(disk.entries.prefix(256))
      disk.commit = min(disk.commit, disk.entries.last?.index ?? disk.commit)
    }
    (node, self.fault, voters) = (
      try ReferenceNode(settings, disk), fault, Set(disk.snapshot.voters)
    )
  }

  func handle(_ input: NodeInput) throws {
    switch (fault, input) {
    case (.dropsLongMessages, .step(let message)) where message.body.utf8.count > 4_096: break
    case (.sleepsAfterRemoval, .tick) where hasAppliedRemoval: break
    case (.refusesChangeAfterRemoval, .propose(.remove)) where hasAppliedRemoval: break
    case (.refusesChangeAfterIdleChange, .propose(.remove)) where voters == nil: break
    default: try node.handle(input)
    }
  }

  func ready() throws -> NodeReady {
    var ready = try node.ready()
    for content in ready.committed.map(\.content) {
      if case .add(let id) = content, voters?.insert(id).inserted == false { voters = nil }
      guard case .remove(let id) = content else { continue }
      hasAppliedRemoval = true
      voters?.remove(id)
    }
    if fault == .appliesOnlyWithNewEntries {
      unapplied += exchange(&ready.committed, with: [])
      if !ready.entries.isEmpty { ready.committed = exchange(&unapplied, with: []) }
    }
    return ready
  }
}

/// Our own node, which sends single entries, and only when its clock ticks.
private final class TricklingNode: RaftNode {
  private let node: ReferenceNode
  private let noteCommit: (UInt64) -> Void
  private var held: [NodeMessage] = []
  private var hasTicked = false

  init(_ settings: NodeSettings, _ disk: NodeDisk, noteCommit: @escaping (UInt64) -> Void) throws {
    var settings = settings
    settings.sendsSingleEntries = true
    (node, self.noteCommit) = (try ReferenceNode(settings, disk), noteCommit)
  }

  func handle(_ input: NodeInput) throws {
    if input == .tick { hasTicked = true }
    try node.handle(input)
  }

  func ready() throws -> NodeReady {
    var ready = try node.ready()
    held += ready.messages.filter { $0.label.hasPrefix("App ") }
    ready.messages.removeAll { $0.label.hasPrefix("App ") }
    if exchange(&hasTicked, with: false) { ready.messages += exchange(&held, with: []) }
    noteCommit(ready.commit)
    return ready
  }
}

@Suite(.deadline)
struct PatientLawTests {
  private static func law(
    _ name: String,
    _ start: @escaping @Sendable (NodeSettings, NodeDisk) throws -> any RaftNode
  ) throws -> Law {
    try #require(RaftNodeLaws.suite(start).members.first { $0.name == "node \(name)" }).law
  }

  @Test(arguments: LateFailingNode.Fault.allCases)
  fileprivate func `a fault that needs size or patience breaks a law`(fault: LateFailingNode.Fault)
    throws
  {
    let law = try Self.law(fault.law) { try LateFailingNode($0, $1, fault) }
    let report = law.run(RunSettings(seed: 1, cases: 1_000, shrinkRuns: 0))
    guard case .falsified(_, let found) = report else { throw Falsified("\(report)") }
    let symptoms = fault.symptom.split(separator: "|")
    #expect(symptoms.contains { found.message.contains($0) }, "\(found.message)")
  }

  @Test func `a raft that sends a long log entry by entry is not accused`() throws {
    let highest = Mutex<UInt64>(0)
    let law = try Self.law("logs") {
      try TricklingNode($0, $1) { commit in highest.withLock { $0 = max($0, commit) } }
    }
    for seed in UInt64(1)...10 where highest.withLock({ $0 }) <= 1_000 {
      let report = law.run(RunSettings(seed: seed, cases: 200, shrinkRuns: 0))
      #expect(report.isPassed, "seed \(seed): \(report)")
    }
    // At two entries a tick, that takes longer than a short case may.
    #expect(highest.withLock { $0 } > 1_000)
  }
}
