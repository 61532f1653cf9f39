internal import PropertyTesting

/// One step of a history: an input or a fault, and what the network does before and after it.
struct NodeStep {
  /// What happens to a node; the simpler actions come first.
  enum Action: CaseIterable {
    case campaign, heartbeat, propose, crash, restart, read, compact, add, remove, transfer
    case deliverOne, release, batch, pass, elect, burst
  }

  /// What becomes of messages that are not delivered in time.
  enum Fate { case stay, lost, late }

  var action: Action
  /// Positions of the node, and of a second one for the actions that need two.
  var node, other: Int
  /// Bits of the nodes that the node can reach from now on; nil if the partition stays.
  var side: Int?
  /// Rounds of messages that are delivered.
  var rounds: Int
  /// What becomes of the messages that are in transit after these rounds.
  var fate: Fate
  /// Seed of the faults that strike single messages in these rounds; 0 for no such faults.
  var noise: UInt64
  /// The requests of a burst; nil for any other action.
  var burst: NodeBurst?
}

/// Draws the steps of one case.
///
/// Each step has the same seven draws, and each draw has the same meaning in every state and in a
/// group of any size. The state changes only the odds. So a step keeps its meaning when shrinking
/// removes other steps, or a node. A burst has two more draws after them.
struct NodeSteps {
  /// The kinds of faults; each case switches on only some of them.
  enum Fault: CaseIterable {
    case partitions, crashes, loss, delays, repeats, reordering, batches, timeouts
  }

  /// What leaders get all the time, also while messages are in transit.
  enum Load { case writes, reads, compactions }

  /// Legal driver behavior that random steps rarely produce; each case makes some of it frequent.
  enum Freedom: String, CaseIterable {
    /// A node gets all messages of a round before one `ready`.
    case rounds = "a round of messages before one ready"
    /// Followers compact their logs in every step.
    case followersCompact = "a follower that compacts"
    /// Most crashes stop all nodes at once.
    case blackouts = "a restart of all nodes"
    /// Nodes often take inputs, and may crash, without a `ready`.
    case pauses = "a crash before a ready"
  }

  private static let slotCount = 5

  let faults: Set<Fault>
  let loads: Set<Load>
  let freedoms: Set<Freedom>
  /// What these faults can do to a single message.
  let fates: [NodeStep.Fate]
  let nodeCount: Int
  /// The parts of raft that the case uses.
  let parts: Set<RaftNodeLaws.Part>
  private let choices: Choices
  /// For each of five slots, the position of its node; nil if the group has no node there.
  private let positions: [Int?]
  /// For each set of slots, as bits, the bits of their nodes.
  private let sides: [Int]

  init(_ part: RaftNodeLaws.Part, sizes: Set<Int>, _ choices: Choices) {
    let parts = Set(
      part == .together ? choices.swarm(RaftNodeLaws.Part.optional, atLeast: 2) : [part]
    )
    (self.parts, self.choices) = (parts, choices)
    let isThere = Self.slots(sizes: sizes, hasChanges: parts.contains(.changes), choices)
    nodeCount = isThere.count { $0 }
    let positions = isThere.indices.map { isThere[$0] ? isThere[..<$0].count { $0 } : nil }
    self.positions = positions
    sides = (0..<1 << Self.slotCount).map { slots in
      positions.indices.reduce(0) { bits, slot in
        positions[slot].map { bits | (slots >> slot & 1) << $0 } ?? bits
      }
    }
    var faults = Set(choices.swarm(Fault.allCases, atLeast: 2))
    // Logs hardly differ without partitions.
    if !choices.chance(1, in: 4) { faults.insert(.partitions) }
    self.faults = faults
    let causes: [(Fault, NodeStep.Fate)] = [(.reordering, .stay), (.loss, .lost), (.delays, .late)]
    fates = causes.filter { faults.contains($0.0) }.map(\.1)
    let odds: [(Load, Int)] = [
      (.writes, 1), (.reads, parts.contains(.reads) ? 2 : 0),
      (.compactions, parts.contains(.snapshots) ? 2 : 0),
    ]
    loads = Set(odds.filter { choices.chance($0.1, in: 5) }.map(\.0))
    freedoms = Set(
      Freedom.allCases.filter {
        choices.chance($0 != .followersCompact ? 1 : parts.contains(.snapshots) ? 2 : 0, in: 5)
      }
    )
  }

  /// Draws which slots have a node: mostly three or five, and in one case of fifteen a single one.
  private static func slots(sizes: Set<Int>, hasChanges: Bool, _ choices: Choices) -> [Bool] {
    var isThere = [choices.chance(29, in: 30), choices.chance(27, in: 30)]
    isThere.append(choices.chance(isThere[1] ? 29 : 8, in: 30))
    isThere.append(choices.chance(isThere[1] ? 18 : 2, in: 30))
    isThere.append(choices.chance(!isThere[3] ? 1 : hasChanges ? 15 : 25, in: 30))
    // Three nodes are always supported.
    while case let count = isThere.count(where: { $0 }), !sizes.contains(count),
      let slot = count < 3 ? isThere.firstIndex(of: false) : isThere.lastIndex(of: true)
    {
      isThere[slot].toggle()
    }
    return isThere
  }

  func next(in group: NodeGroup) -> NodeStep {
    let isFresh = group.leader.map(group.isNewLeader) ?? false
    let action = choices.weighted(
      NodeStep.Action.allCases.map { (weight(of: $0, in: group, isFresh: isFresh), $0) }
    )
    let node = position { weight(ofNode: $0, for: action, in: group) }
    let other = position { other in
      guard action == .release else { return 1 }
      return group.network.lateLetters(from: other, to: node).isEmpty ? 1 : 10
    }
    let side = side(of: node, for: action, in: group, isFresh: isFresh)
    let rounds = choices.weighted([(3, 0), (4, 1), (4, 2), (2, 3), (2, 4), (1, 5), (9, 8)])
    let fate = choices.weighted([
      (3, NodeStep.Fate.stay), (faults.contains(.loss) ? 2 : 0, .lost),
      (faults.contains(.delays) ? 3 : 0, .late),
    ])
    let noiseWeight = fates.isEmpty ? 0 : 1
    let noise = choices.weighted(
      (0...15 as ClosedRange<UInt64>).map { ($0 == 0 ? 20 : noiseWeight, $0) }
    )
    return NodeStep(
      action: action,
      node: node,
      other: other,
      side: side,
      rounds: rounds,
      fate: fate,
      noise: noise,
      burst: action == .burst ? NodeBurst(choices) : nil
    )
  }

  /// Draws a node by its weight.
  func position(weight: (Int) -> Int = { _ in 1 }) -> Int {
    choices.weighted(positions.map { ($0.map(weight) ?? 0, $0 ?? 0) })
  }

  /// Returns the odds of an action; the time right after an election gets more inputs.
  private func weight(of action: NodeStep.Action, in group: NodeGroup, isFresh: Bool) -> Int {
    func with(_ fault: Fault, _ weight: Int) -> Int { faults.contains(fault) ? weight : 0 }
    func of(_ own: RaftNodeLaws.Part, _ weight: Int) -> Int { parts.contains(own) ? weight : 0 }
    let (boost, isLong) = (isFresh ? 2 : 1, group.burstRequestCount > 0)
    let weight =
      switch action {
      case .burst: isLong && group.leader != nil ? 2 : 0
      // A new leader would reset any wrong state that the old one has about a long log.
      case .elect: group.leader == nil ? 60 : isLong ? 4 : 16
      case .campaign: isLong ? 1 : 4
      case .heartbeat: 6
      case .propose: 10
      case .crash: freedoms.isDisjoint(with: [.blackouts, .pauses]) ? with(.crashes, 3) : 6
      case .restart: group.nodes.contains { $0 == nil } ? 12 : with(.crashes, 1)
      case .read: of(.reads, 8 * boost)
      case .compact: of(.snapshots, 8) + of(.changes, 3)
      case .add: of(.changes, 6 * boost)
      case .remove: of(.changes, 3 * boost)
      case .transfer: of(.transfers, 8)
      case .deliverOne: with(.reordering, 4)
      case .release: max(with(.delays, 6 * boost), with(.repeats, 6 * boost))
      case .batch: freedoms.contains(.pauses) ? 10 : with(.batches, 2)
      case .pass: with(.timeouts, 2)
      }
    // About one case in 25 gets a first burst, and then further ones are likely.
    return action == .burst ? max(16 * weight, 1) : 16 * weight
  }

  private func weight(ofNode node: Int, for action: NodeStep.Action, in group: NodeGroup) -> Int {
    let record = group.referee.records[node]
    switch action {
    case .elect:
      let voters = group.voters(of: node)
      guard node != group.leader, voters.hasQuorum(among: group.possibleVoters(for: node)) else {
        return 1
      }
      // A node that leads again may still have state, and get messages, of its earlier term.
      return record.hasLed ? 20 : 10
    case .campaign, .restart, .deliverOne, .batch, .pass: return 1
    case .crash where node == group.busy: return 10
    case .crash, .compact, .release: return record.isLeader ? 5 : 1
    // Only a leader that was deposed without knowing it can give a stale answer.
    case .read where record.isLeader && node != group.leader: return 48
    case .heartbeat, .propose, .read, .add, .remove, .transfer, .burst:
      return node == group.leader ? 24 : record.isLeader ? 12 : 1
    }
  }

  /// Draws the nodes that a node can reach; a candidate mostly gets a bare majority.
  private func side(of node: Int, for action: NodeStep.Action, in group: NodeGroup, isFresh: Bool)
    -> Int?
  {
    let isOn = faults.contains(.partitions)
    let (voters, willing) =
      action == .elect ? (group.voters(of: node), group.possibleVoters(for: node)) : (0, 0)
    var table: [(weight: Int, value: Int?)] = sides.map { bits in
      let side = bits | 1 << node
      let size = side.nonzeroBitCount
      guard isOn else { return (0, side) }
      guard action == .elect else {
        // Few of the sets are the node alone, or all nodes.
        return (size == 1 || size == nodeCount ? 20 : size == 2 ? 15 : 8, side)
      }
      guard voters.hasQuorum(among: side & willing) else { return (1, side) }
      return (size <= voters.nonzeroBitCount / 2 + 1 ? 200 : 30, side)
    }
    table.insert((action == .elect ? 100 : isFresh ? 400 : 700, nil), at: 0)
    return choices.weighted(table)
  }
}

extension Int {
  /// Whether some nodes include a majority of these voters; both are given as bits.
  func hasQuorum(among nodes: Int) -> Bool { 2 * (self & nodes).nonzeroBitCount > nonzeroBitCount }
}
