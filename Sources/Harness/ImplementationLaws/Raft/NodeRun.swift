internal import PropertyTesting
internal import Simulation

/// One random history of a group: faults first, and then a recovery.
struct NodeRun {
  private enum Action: Hashable {
    case campaign, propose, heartbeat, pass, deliverOne, release, split, isolateLeader, heal
    case crash, restart, batch, read, compact, change, transfer, reign
  }

  let group: NodeGroup
  private let choices: Choices
  private let part: RaftNodeLaws.Part
  private let actions: [(weight: Int, value: Action)]
  private var hasRemoval = false

  init(_ part: RaftNodeLaws.Part, _ choices: Choices, _ start: @escaping RaftNodeLaws.Start) {
    (self.part, self.choices) = (part, choices)
    var settings = NodeSettings()
    (settings.electionTicks, settings.seed) = (5, choices.below(1 << 16))
    settings.sendsSingleEntries = choices.bool()
    settings.isStable = part == .stability
    let nodeCount = choices.weighted([(6, 3), (3, 5), (1, 2), (2, 4), (1, 1)])
    let voterCount = part == .changes ? choices.int(in: 1...nodeCount) : nodeCount
    group = NodeGroup(settings, nodeCount: nodeCount, voterCount: voterCount, start)
    let own: [(weight: Int, value: Action)] =
      switch part {
      case .logs, .stability: []
      case .reads: [(12, .read)]
      case .snapshots: [(8, .compact), (6, .propose)]
      case .changes: [(10, .change), (3, .compact)]
      case .transfers: [(8, .transfer)]
      }
    let faults: [[(weight: Int, value: Action)]] = [
      [(5, .split), (3, .heal)], [(5, .isolateLeader), (2, .heal)], [(3, .crash), (5, .restart)],
      [(5, .release)], [(5, .deliverOne)], [(3, .batch)], [(2, .pass)], [(30, .reign)],
    ]
    actions =
      [(8, .propose), (8, .campaign), (5, .heartbeat)] + own
      + choices.swarm(Array(faults.indices), atLeast: 2).flatMap { faults[$0] }
  }

  /// Runs the history.
  ///
  /// - Throws: ``BrokenRaftLaw``, or the error of a node.
  mutating func run() throws {
    for position in group.nodes.indices { try group.restart(position) }
    try choices.steps(planned: 60) { _ in
      group.beginStep()
      try perform(choices.weighted(actions))
      try deliver()
    }
    choices.sometimes(
      "a second leader commits",
      if: group.referee.snapshot(at: group.referee.commit).term > 2
    )
    group.beginStep()
    try recover()
  }

  private func anyone() -> Int { choices.element(of: group.nodes.indices) }

  /// Returns a node that believes that it leads, more often than another.
  private func likelyLeader() -> Int {
    let leaders = group.nodes.indices.filter { group.referee.records[$0].isLeader }
    return leaders.isEmpty || choices.chance(1, in: 5) ? anyone() : choices.element(of: leaders)
  }

  private mutating func perform(_ action: Action) throws {
    switch action {
    case .campaign: try group.campaign(anyone())
    case .propose: try group.propose(likelyLeader())
    case .heartbeat: try group.tick(likelyLeader())
    case .pass: try group.pass(ticks: choices.int(in: 1...group.settings.electionTicks))
    case .deliverOne:
      guard !group.network.isEmpty else { return }
      try group.deliver(group.network.remove(at: choices.element(of: group.network.indices)))
    case .release:
      guard !group.delayed.isEmpty else { return }
      try group.deliver(choices.element(of: group.delayed))
    case .split: group.split(choices.below(1 << group.nodes.count))
    case .isolateLeader: group.split(1 << likelyLeader())
    case .heal: group.split(0)
    case .crash: group.crash(likelyLeader())
    case .restart: for position in group.nodes.indices { try group.restart(position) }
    case .batch: try group.keepBusy(choices.bool() ? anyone() : nil)
    case .read: try group.read(likelyLeader())
    case .compact: try group.compact(likelyLeader())
    case .transfer: try group.transfer(by: likelyLeader(), to: anyone())
    case .reign: try reign()
    case .change:
      // Node 1 stays, so that there is always a voter.
      let id = UInt64(anyone()) + 1
      let isRemoval = id > 1 && choices.chance(1, in: 3)
      hasRemoval = hasRemoval || isRemoval
      try group.propose(isRemoval ? .remove(id) : .add(id), at: likelyLeader())
    }
  }

  /// Elects a leader with a random majority, then lets it append entries that only a minority gets.
  ///
  /// Bugs with state from earlier terms need several such leaders, which single steps rarely make.
  private func reign() throws {
    let (leader, count) = (anyone(), group.nodes.count)
    let others = someOrder(of: group.nodes.indices.filter { $0 != leader })
    func side(with otherCount: Int) -> UInt64 {
      others.prefix(otherCount).reduce(1 << leader) { $0 | 1 << $1 }
    }
    group.split(side(with: choices.int(in: count / 2...count - 1)))
    // The first campaign may fail because the node has an old term.
    for _ in 0..<2 where group.leader != leader {
      try group.campaign(leader)
      try group.exchangeMessages(rounds: 8)
    }
    try group.tick(leader)
    if part == .snapshots, choices.bool() { keepBack(group.network) }
    try group.exchangeMessages(rounds: 8)
    if part == .snapshots, choices.bool() { try group.compact(leader) }
    group.split(side(with: choices.int(in: 0...max(0, count / 2 - 1))))
    for _ in 0..<choices.int(in: 0...3) { try group.propose(leader) }
  }

  /// Delivers messages for some rounds; those that are left then wait, or are late or lost.
  private func deliver() throws {
    let rounds = choices.weighted([(5, 8), (2, 0), (2, 1), (4, 2), (3, 3), (2, 4), (1, 5)])
    if choices.chance(1, in: 6) { keepBack(group.network) }
    try group.exchangeMessages(rounds: rounds)
    guard !group.network.isEmpty, choices.chance(1, in: 2) else { return }
    let letters = exchange(&group.network, with: [])
    if choices.bool() { return keepBack(letters) }
    for letter in letters { group.lose(letter) }
  }

  private func keepBack(_ letters: [NodeGroup.Letter]) {
    group.delayed = (group.delayed + letters).suffix(24)
  }

  // MARK: Recovery

  private func recover() throws {
    group.split(0)
    try group.keepBusy(nil)
    if part != .changes, group.nodes.count > 2, choices.chance(1, in: 3) { try serveWithMajority() }
    for position in group.nodes.indices { try group.restart(position) }
    for letter in exchange(&group.delayed, with: []) { try group.deliver(letter) }
    // A group can wait for ever for a node that knows of its own removal.
    guard !hasRemoval else { return try group.pass(ticks: 3) }
    let leader = try serve()
    if part == .stability, group.nodes.count > 2 { try checkStability(of: leader) }
  }

  /// Requires that a bare majority elects a leader and serves, while the other nodes are down.
  private func serveWithMajority() throws {
    let order = someOrder(of: Array(group.nodes.indices))
    for position in order.dropFirst(order.count / 2 + 1) { group.crash(position) }
    for position in order.prefix(order.count / 2 + 1) { try group.restart(position) }
    _ = try serve()
  }

  private func someOrder(of positions: [Int]) -> [Int] {
    var rest = positions
    return positions.map { _ in rest.remove(at: choices.element(of: rest.indices)) }
  }

  /// Lets time pass until all running voters have applied a new request; returns their leader.
  private func serve() throws -> Int {
    let tickMax = 100 * group.settings.electionTicks
    // Nodes that exchange messages without progress would need minutes to reach the last tick.
    let sentCountMax = group.sentCount + 50_000
    for tick in 0..<tickMax where group.sentCount < sentCountMax {
      if tick == 2 * group.settings.electionTicks { group.stopDrawing() }
      try group.pass()
      guard let leader = group.leader else { continue }
      // A new node ignores a snapshot whose configuration does not include it.
      if part == .changes { try group.compact(leader) }
      let request = try group.propose(leader)
      let read = part == .reads ? try group.read(leader) : nil
      try group.exchangeMessages(rounds: 8)
      try group.pass()
      guard let index = group.referee.index(ofRequest: request), group.leader == leader,
        read.map(group.referee.answeredReads.contains) ?? true
      else { continue }
      let voters = group.referee.snapshot(at: index).voters.map { Int($0) - 1 }
      if voters.allSatisfy({ group.nodes[$0] == nil || group.referee.records[$0].applied >= index })
      {
        return leader
      }
    }
    throw BrokenRaftLaw(
      .liveness,
      "after \(tickMax) ticks or 50,000 messages without faults, some running voter has not served a request"
    )
  }

  private func checkStability(of leader: Int) throws {
    let (term, timeout) = (group.referee.records[leader].disk.term, group.settings.electionTicks)
    let follower = (leader + 1) % group.nodes.count
    for side in [1 << follower, 0] as [UInt64] {
      group.split(side)
      try group.pass(ticks: 3 * timeout)
    }
    try checkLaw(
      .stability,
      group.leader == leader && group.referee.records[leader].disk.term == term,
      "leader \(leader + 1) of term \(term) is deposed, although only node \(follower + 1) was cut off"
    )
    group.split(1 << leader)
    try group.pass(ticks: 2 * timeout + 1)
    try checkLaw(
      .stepsDown,
      !group.referee.records[leader].isLeader,
      "node \(leader + 1) still leads, two election timeouts after it was cut off"
    )
  }
}
