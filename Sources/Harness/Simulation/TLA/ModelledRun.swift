internal import EtcdMessages
internal import PropertyTesting
internal import RaftCore

/// A random history of a raft group that TLC can hold to etcd's TLA+ specification.
///
/// It leaves out what the specification does not model: pre-votes, joint changes, limits on appends,
/// asynchronous writes, repeated messages, and the ID of a removed member for a new one.
package struct ModelledRun: Sendable {
  /// One JSON line for each event, as `Traceetcdraft.tla` reads them.
  package let trace: [UInt8]
  /// Counts of the events.
  package let statistics: ClusterStatistics
  /// The error of a member that has ended the run early; nil if there was none.
  package let verdict: BrokenRaftLaw?

  /// Runs the group of a seed, with the members and steps of a simulation.
  package init(_ simulation: RaftSimulation, seed: UInt64) throws(BrokenRaftLaw) {
    var history = try History(Dice(seed: seed), memberCount: simulation.memberCount)
    do throws(BrokenRaftLaw) {
      for _ in 0..<simulation.stepCount { try history.step() }
      verdict = nil
    } catch {
      verdict = error
    }
    (trace, statistics) = (history.group.trace, history.group.counts)
  }
}

/// Draws the inputs and faults of a run.
///
/// TLC needs a few milliseconds for a line, so most steps make something new happen.
private struct History {
  private enum Action {
    case campaign, propose, change, heartbeat, timeout, transfer, read
    case split, heal, crash, restart, compact, release
  }

  private(set) var group: ModelledGroup
  private let dice: Dice
  /// Messages that the network holds back.
  private var delayed: [Message] = []
  /// The members whose removal was proposed.
  private var removed: Set<UInt64> = []

  init(_ dice: Dice, memberCount: Int?) throws(BrokenRaftLaw) {
    var settings = ClusterSettings()
    settings.voterCount = memberCount ?? dice.element(of: [1, 2, 3, 3, 3, 3, 4, 5])
    settings.memberCount = memberCount ?? min(settings.voterCount + 2, 5)
    settings.config.checkQuorum = dice.oneIn(4)
    settings.config.stepDownOnRemoval = !dice.oneIn(4)
    // The specification lowers the commit index of an append to its last entry, and etcd does not.
    // So each append must reach the end of the log.
    settings.config.maxInflightMsgs = .max
    settings.config.electionSeed = UInt64(dice.int(in: 0...0xffff))
    settings.config.recordsTrace = true
    (group, self.dice) = (try ModelledGroup(settings), dice)
  }

  /// Gives one member an input or a fault, and delivers some of the messages that follow.
  mutating func step() throws(BrokenRaftLaw) {
    group.counts.actions += 1
    let members = group.members
    let leaders = members.indices.filter {
      members[$0].isRunning && members[$0].summary.state == .leader
    }
    let anyone = dice.int(in: 0...members.count - 1)
    let leader = leaders.isEmpty || dice.oneIn(8) ? anyone : dice.element(of: leaders)
    let odds: [(weight: Int, action: Action)] = [
      (leaders.isEmpty ? 30 : 5, .campaign), (5, .propose), (8, .change), (5, .heartbeat),
      (1, .timeout), (1, .transfer), (1, .read), (3, .split), (group.side == 0 ? 0 : 4, .heal),
      (3, .crash), (members.allSatisfy(\.isRunning) ? 0 : 10, .restart), (1, .compact),
      (delayed.isEmpty ? 0 : 3, .release),
    ]
    let action = dice.element(of: odds.flatMap { Array(repeating: $0.action, count: $0.weight) })
    try perform(action, leader: leader, anyone: anyone)
    for _ in 0..<dice.element(of: [0, 1, 2, 2, 3, 4, 6, 6]) { try exchangeMessages() }
  }

  private mutating func perform(_ action: Action, leader: Int, anyone: Int) throws(BrokenRaftLaw) {
    let members = group.members
    switch action {
    case .campaign: try group.with(anyone) { $0.campaign() }
    case .propose:
      group.counts.proposals += 1
      try group.with(leader) { (node) throws(RaftError) in try node.propose([1]) }
    case .change: try proposeChange(at: leader)
    case .heartbeat:
      group.counts.ticks += 1
      try group.with(leader) { $0.tick() }
    case .timeout: try group.with(leader) { $0.passElectionTimeout() }
    case .transfer: try group.with(leader) { $0.transferLeadership(to: members[anyone].id) }
    case .read:
      group.counts.reads += 1
      try group.with(anyone) { $0.readIndex([1]) }
    case .split: group.side = 1 << leader | (dice.oneIn(3) ? 1 << anyone : 0)
    case .heal: group.side = 0
    case .crash: try group.crash(dice.oneIn(3) ? leader : anyone)
    case .restart: for position in members.indices { try group.restart(position) }
    case .compact: for position in members.indices { try group.compact(position) }
    case .release: group.network += exchange(&delayed, with: [])
    }
  }

  /// Proposes to add, promote or remove a member; the specification has no other changes.
  private mutating func proposeChange(at position: Int) throws(BrokenRaftLaw) {
    let leader = group.members[position]
    guard leader.summary.state == .leader, group.mayProposeChange(position) else { return }
    let membership = GroupMembership(leader.node.raft.tracker.config)
    // Only a member that joins can install a snapshot.
    let joiner = group.members.first { $0.application.index == 0 && !dice.oneIn(2) }
    let id = (joiner ?? dice.element(of: group.members)).id
    var types: [ConfChangeType] = []
    if membership.ids.contains(id), membership.voters != [id] { types.append(.removeNode) }
    if !membership.voters.contains(id), !removed.contains(id) {
      types += [.addNode, membership.ids.contains(id) ? .addNode : .addLearnerNode]
    }
    guard !types.isEmpty else { return }
    let step = ConfChangeSingle(dice.element(of: types), id)
    if step.type == .removeNode { removed.insert(id) }
    try group.with(position) { (node) throws(RaftError) in try node.propose(ConfChangeV2([step])) }
  }

  /// Lets most members work, and then delivers most of the messages in transit.
  private mutating func exchangeMessages() throws(BrokenRaftLaw) {
    for position in group.members.indices where !dice.oneIn(10) {
      if try group.work(position) { try group.work(position) }
    }
    for message in exchange(&group.network, with: []) {
      switch dice.int(in: 0...23) {
      case 0: try group.lose(message)
      case 1: delayed.append(message)
      case 2: group.network.append(message)
      default: try group.deliver(message)
      }
    }
  }
}
