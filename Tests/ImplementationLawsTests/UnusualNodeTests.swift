import ImplementationLaws
import PropertyTesting
import TestRunning
import Testing

/// Our own node with a habit that etcd does not have, and that the paper allows.
private final class UnusualNode: RaftNode {
  enum Habit: CaseIterable {
    case forgetsCommit, showsOnlyRequests, waitsForTicks, ignoresCampaign, writesNoLoneVote
    case writesWholeConfigurations, truncatesFirst, takesOwnSnapshots

    var law: String {
      switch self {
      case .writesWholeConfigurations, .writesNoLoneVote: "node changes"
      case .takesOwnSnapshots: "node snapshots"
      default: "node reads"
      }
    }
  }

  private let node: ReferenceNode
  private let habit: Habit
  private let id: UInt64
  private var waiting: [NodeInput] = []
  /// The voters after each index.
  private var voters: [UInt64: Set<UInt64>]
  private var last: UInt64

  init(_ settings: NodeSettings, _ disk: NodeDisk, _ habit: Habit) throws {
    var disk = disk
    if habit == .forgetsCommit { disk.commit = disk.snapshot.index }
    (node, self.habit, id) = (try ReferenceNode(settings, disk), habit, settings.id)
    (voters, last) = ([disk.snapshot.index: disk.snapshot.voters], disk.snapshot.index)
    for entry in disk.entries { note(entry) }
  }

  private func note(_ entry: NodeEntry) {
    var after = voters[entry.index - 1] ?? []
    if case .add(let id) = entry.content { after.insert(id) }
    if case .remove(let id) = entry.content { after.remove(id) }
    (voters[entry.index], last) = (after, entry.index)
  }

  func handle(_ input: NodeInput) throws {
    switch (habit, input) {
    case (.ignoresCampaign, .campaign), (.takesOwnSnapshots, .compact): break
    case (.waitsForTicks, .tick):
      for input in exchange(&waiting, with: []) + [.tick] { try node.handle(input) }
    case (.waitsForTicks, .propose), (.waitsForTicks, .read): waiting.append(input)
    default: try node.handle(input)
    }
  }

  func ready() throws -> NodeReady {
    var ready = try node.ready()
    if let snapshot = ready.snapshot { voters[snapshot.index] = snapshot.voters }
    let end = last
    for entry in ready.entries { note(entry) }
    switch habit {
    case .showsOnlyRequests:
      ready.commit = 0
      ready.committed.removeAll { $0.content == .empty }
    case .writesNoLoneVote: if voters.values.allSatisfy({ $0 == [id] }) { ready.vote = 0 }
    case .writesWholeConfigurations:
      for (place, entry) in ready.entries.enumerated() {
        ready.entries[place].voters = voters[entry.index] ?? []
      }
    case .truncatesFirst: ready.truncatedFrom = ready.entries.first.map { min($0.index, end + 1) }
    case .takesOwnSnapshots:
      guard let entry = ready.committed.last, entry.index.isMultiple(of: 3) else { break }
      let all = voters[entry.index] ?? []
      let snapshot = NodeSnapshot(index: entry.index, term: entry.term, voters: all)
      try node.handle(.compact(snapshot))
      ready.compacted = snapshot
    case .forgetsCommit, .waitsForTicks, .ignoresCampaign: break
    }
    return ready
  }
}

/// Our own node, which throws if a link repeats a message or changes their order.
private final class OrderedNode: RaftNode {
  private let node: ReferenceNode
  private let name: String
  private var sentCount = 0
  private var received: [Substring: Int] = [:]

  init(_ settings: NodeSettings, _ disk: NodeDisk, name: String) throws {
    (node, self.name) = (try ReferenceNode(settings, disk), name)
  }

  func handle(_ input: NodeInput) throws {
    guard case .step(var message) = input else { return try node.handle(input) }
    let parts = message.body.split(separator: " ")
    let number = try #require(Int(parts[1]))
    guard received.updateValue(number, forKey: parts[0]) ?? 0 < number else {
      throw Falsified("out of order")
    }
    message.body = String(parts[2])
    try node.handle(.step(message))
  }

  func ready() throws -> NodeReady {
    var ready = try node.ready()
    for place in ready.messages.indices {
      sentCount += 1
      ready.messages[place].body = "\(name) \(sentCount) \(ready.messages[place].body)"
    }
    return ready
  }
}

@Suite(.deadline)
struct UnusualNodeTests {
  @Test(arguments: UnusualNode.Habit.allCases)
  fileprivate func `a correct raft is not accused for a habit`(habit: UnusualNode.Habit) throws {
    let laws = RaftNodeLaws.suite { try UnusualNode($0, $1, habit) }.members
    let law = try #require(laws.first { $0.name == habit.law }).law
    let report = law.run(RunSettings(seed: 1, cases: 25, shrinkRuns: 100))
    guard case .passed(let statistics) = report else { throw Falsified("\(report)") }
    let reached = Set(statistics.reached.map(\.label))
    #expect(law.reaching.count == 4 && reached.isSuperset(of: law.reaching), "\(statistics)")
  }

  @Test(arguments: [true, false])
  func `links keep their order exactly if a raft needs that`(isOrdered: Bool) throws {
    let suite = RaftNodeLaws.suite(orderedLinks: isOrdered) {
      try OrderedNode($0, $1, name: "\($0.id)-\(UInt64.random(in: 0 ... .max))")
    }
    let report = suite.members[0].law.run(RunSettings(seed: 1, cases: 25, shrinkRuns: 0))
    #expect(report.isPassed == isOrdered, "\(report)")
  }
}
