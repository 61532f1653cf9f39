internal import PropertyTesting
internal import Simulation

/// One random history of a group: faults first, and then a recovery.
struct NodeRun {
  private static let stepCount = 60
  /// The search goes on only from states that leave enough steps.
  private static let visitedStepCount = 45

  private static let (singleNode, burst) = ("a group of one", "a burst of requests")

  let group: NodeGroup
  private let choices: Choices
  private let part: RaftNodeLaws.Part
  private let steps: NodeSteps

  init(
    _ part: RaftNodeLaws.Part,
    _ choices: Choices,
    _ session: RaftNodeLaws.Session,
    isDrawn: Bool
  ) {
    (self.part, self.choices, steps) = (
      part, choices, NodeSteps(part, sizes: session.sizes, choices)
    )
    var settings = part.settings
    settings.isStable = steps.parts.contains(.stability)
    (settings.seed, settings.sendsSingleEntries) = (choices.below(1 << 16), choices.bool())
    let joinerCount = steps.parts.contains(.changes) ? choices.element(of: 0..<steps.nodeCount) : 0
    let founderCounts = session.sizes.filter { [steps] in $0 >= steps.nodeCount - joinerCount }
    group = NodeGroup(
      settings,
      nodeCount: steps.nodeCount,
      voterCount: founderCounts.min() ?? steps.nodeCount,
      session,
      isDrawn: isDrawn
    )
    group.network.delaysAtPartitions = steps.faults.contains(.delays)
    group.network.repeats = steps.faults.contains(.repeats) && !group.network.isOrdered
    group.batchesRounds = steps.freedoms.contains(.rounds)
  }

  /// Runs the history, and counts what has happened in it.
  ///
  /// - Throws: ``BrokenRaftLaw``, or the error of a node.
  func run() throws {
    try group.startAll()
    try choices.steps(planned: Self.stepCount) { done in
      group.beginStep()
      try perform(steps.next(in: group))
      // If the search went on from long cases, it would spend most of its time on them.
      guard done < Self.visitedStepCount, group.burstRequestCount == 0 else { return }
      if let state = group.abstractState { choices.visit(state) }
    }
    group.beginStep()
    var recovery = NodeRecovery(steps.parts, group)
    try recover(&recovery)
    for event in part.events { choices.count(event.noun, recovery.count(of: event)) }
    if group.batchedRoundCount > 0 { count(.rounds) }
    if group.nodes.count == 1 { choices.count(Self.singleNode) }
    if group.burstRequestCount > 0 { choices.count(Self.burst) }
  }

  /// Returns the names of the rare driver behaviors that a law can reach.
  static func freedoms(of part: RaftNodeLaws.Part) -> [String] {
    let compacts = part == .snapshots || part == .together
    return NodeSteps.Freedom.allCases.filter { $0 != .followersCompact || compacts }.map(\.rawValue)
      + [singleNode, burst]
  }

  private func count(_ freedom: NodeSteps.Freedom) { choices.count(freedom.rawValue) }

  private func perform(_ step: NodeStep) throws {
    let node = step.node
    if let side = step.side { group.split(UInt64(side)) }
    try addLoad()
    switch step.action {
    case .campaign: try group.campaign(node)
    case .elect: try elect(node)
    // What a leader has begun may time out, while no other clock runs.
    case .heartbeat where step.noise > 10:
      for _ in 0...group.settings.electionTicks { try group.tick(node) }
    case .heartbeat: for _ in 0...step.other / 2 { try group.tick(node) }
    case .pass: try group.pass(ticks: step.other + 1)
    case .propose: for _ in 0...step.other / 2 { try group.propose(node) }
    case .crash where steps.freedoms.contains(.blackouts) && step.other > 0:
      for position in group.nodes.indices { group.crash(position) }
      count(.blackouts)
    case .crash:
      if group.busy == node { count(.pauses) }
      group.crash(node)
    case .restart: try group.startAll()
    case .burst: try step.burst?.send(to: node, of: group)
    // The one answer of a leader to hundreds of messages could be too long for the pipe.
    case .batch where group.burstRequestCount > 0 && group.referee.records[node].isLeader: break
    case .batch: try group.keepBusy(node == step.other || group.busy != nil ? nil : node)
    case .read: try group.read(node)
    case .compact: try group.compact(node)
    case .transfer: try group.transfer(by: node, to: step.other)
    case .add: try group.propose(.add(UInt64(step.other) + 1), at: node)
    // Node 1 stays, so that there is always a voter.
    case .remove where step.other == 0: break
    case .remove: try group.propose(.remove(UInt64(step.other) + 1), at: node)
    case .deliverOne:
      guard let place = group.network.transit.lastIndex(where: { $0.to == node }) else { break }
      try group.deliver(group.network.transit.remove(at: place))
    case .release:
      for from in group.nodes.indices where from == step.other || node == step.other {
        let isReversed = steps.faults.contains(.reordering) && step.noise % 2 == 1
        try group.release(from: from, to: node, newestFirst: isReversed)
      }
    }
    try deliver(after: step)
  }

  private func deliver(after step: NodeStep) throws {
    let dice = Dice(seed: step.noise)
    for round in 0..<step.rounds {
      let overtaken = group.withhold {
        step.noise > 0 && dice.oneIn(4) ? dice.element(of: steps.fates) : nil
      }
      try group.exchangeMessages(rounds: 1)
      group.network.transit += overtaken
      if round < 2, step.noise >> round & 1 == 1 { try addLoad() }
    }
    let waiting = group.withhold { step.fate }
    group.network.transit += waiting
  }

  private func addLoad() throws {
    for node in group.nodes.indices
    where steps.freedoms.contains(.followersCompact) && !group.referee.records[node].isLeader {
      if try group.compact(node) { count(.followersCompact) }
    }
    for node in group.nodes.indices where group.referee.records[node].isLeader {
      if steps.loads.contains(.compactions) { try group.compact(node) }
      if steps.loads.contains(.writes) { try group.propose(node) }
      if steps.loads.contains(.reads) { try group.read(node) }
    }
  }

  /// Lets a node try to win an election, and stops at the moment at which it leads.
  private func elect(_ node: Int) throws {
    guard group.nodes[node] != nil else { return }
    var record: NodeReferee.Record { group.referee.records[node] }
    if record.isLeader {
      // An old leader must first learn of the later term.
      try group.tick(node)
      try group.exchangeMessages(rounds: 2)
    }
    let side = group.nodes.indices.filter { !group.network.separates(node, $0) }
    let willing = side.reduce(0) { $0 | 1 << $1 } & group.possibleVoters(for: node)
    let canWin = group.voters(of: node).hasQuorum(among: willing) && group.busy == nil
    // A campaign may fail because the node has an old term.
    for attempt in 0..<(canWin ? 4 : 1) where !record.isLeader {
      if attempt == 2 {
        // Many rafts give no vote while they still believe in a leader (thesis, §4.2.3).
        for other in side where other != node { try timeOut(other) }
        group.withhold { .lost }
      }
      try timeOut(node)
      for _ in 0..<6 where !record.isLeader { try group.exchangeMessages(rounds: 1) }
    }
  }

  /// Ends the election timeout of a node; one that ignores `campaign` gets ticks until it is over.
  private func timeOut(_ node: Int) throws {
    let (sentCount, record) = (group.sentCount, group.referee.records[node])
    try group.campaign(node)
    guard group.busy != node, !record.isLeader, group.voters(of: node) >> node & 1 == 1 else {
      return
    }
    for _ in 0...2 * group.settings.electionTicks {
      guard group.sentCount == sentCount, group.referee.records[node].disk.term == record.disk.term
      else { return }
      try group.tick(node)
    }
  }

  /// Leaves the leader with an entry of its own, and a node with campaigns that nobody has heard of.
  ///
  /// Most histories end under a leader. It is harder to recover if the longest log and the highest
  /// term are on different nodes.
  private func unsettle(by node: Int, campaignCount: Int) throws {
    guard campaignCount > 0 else { return }
    if let leader = group.leader { try group.propose(leader) }
    for position in group.nodes.indices { group.crash(position) }
    group.withhold { .lost }
    try group.startAll()
    var term: UInt64 { group.referee.records[node].disk.term }
    for _ in 0..<campaignCount {
      let before = term
      try timeOut(node)
      // With pre-vote, the term rises only after a round trip.
      for _ in 0..<2 where term == before { try group.exchangeMessages(rounds: 1) }
      group.withhold { .lost }
    }
  }

  /// Lets a follower fall behind a long log, and loses messages while it catches up.
  ///
  /// Few steps lose a part of a large snapshot or of many pages, and keep the leader.
  private func disturbCatchUp(of follower: Int, _ dice: Dice) throws {
    guard let leader = group.leader, leader != follower else { return }
    try group.startAll()
    group.split(1 << follower)
    try group.propose(leader)
    try group.pass(ticks: 2)
    if steps.parts.contains(.snapshots) { try group.compact(leader) }
    group.split(0)
    for _ in 0..<3 {
      try group.tick(leader)
      for _ in 0..<6 {
        let hasLarge = group.network.transit.contains { $0.message.body.utf8.count > 512 }
        group.withhold { dice.oneIn(hasLarge ? 2 : 8) ? .lost : nil }
        try group.exchangeMessages(rounds: 1)
      }
    }
  }

  private func recover(_ recovery: inout NodeRecovery) throws {
    let (servesWithMajority, first) = (choices.chance(1, in: 3), steps.position())
    group.split(0)
    (group.network.delaysAtPartitions, group.network.repeats) = (false, false)
    group.batchesRounds = false
    try group.keepBusy(nil)
    if group.burstRequestCount > 0 {
      try disturbCatchUp(of: first, Dice(seed: choices.below(1 << 8)))
    }
    let count = group.nodes.count
    let hasFixedVoters = !steps.parts.contains(.changes)
    if servesWithMajority, hasFixedVoters, count > 2 {
      try unsettle(by: first, campaignCount: choices.int(in: 0...3))
      let order = (0..<count).map { (first + $0) % count }
      for position in order.dropFirst(count / 2 + 1) { group.crash(position) }
      for position in order.prefix(count / 2 + 1) { try group.restart(position) }
      try recovery.serve()
    } else if group.settings.isStable, hasFixedVoters, count > 1, let leader = group.leader {
      try recovery.checkStepDown(of: leader)
      group.split(0)
    }
    try group.startAll()
    for other in group.nodes.indices {
      try group.release(from: other, to: first)
      try group.release(from: first, to: other)
    }
    if hasFixedVoters { return try recovery.useFeature(of: try recovery.serve()) }
    let changed = ChangedGroupRecovery(group, recovery)
    // The removed nodes get some time to do harm before they are shut down.
    try group.pass(ticks: 3)
    guard let leader = try changed.serve() else { return }
    if servesWithMajority {
      try changed.serveWithBareMajority(after: leader)
    } else {
      try changed.removeFollowers()
    }
  }
}
