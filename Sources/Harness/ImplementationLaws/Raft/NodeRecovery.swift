internal import Simulation

/// What a group without faults must do: serve requests, hand over, and keep its leader.
struct NodeRecovery {
  /// A client that waits for the group.
  private struct Client {
    /// Number of its first request.
    let first: UInt64
    var patience: NodePatience
    /// Whom it has asked last, and when.
    var asked: (leader: Int, tick: Int)?

    init(_ group: NodeGroup) { (first, patience) = (group.requestCount + 1, NodePatience(group)) }
  }

  /// Election timeouts within which a leader that is cut off must step down.
  private static let stepDownTimeouts = 10

  private let parts: Set<RaftNodeLaws.Part>
  private let group: NodeGroup
  private let timeout: Int
  private var transferCount = 0
  private var isolationCount = 0

  init(_ parts: Set<RaftNodeLaws.Part>, _ group: NodeGroup) {
    (self.parts, self.group, timeout) = (parts, group, group.settings.electionTicks)
  }

  /// Returns how often an event has happened in the group.
  func count(of event: RaftNodeLaws.Event) -> Int {
    switch event {
    case .election: group.referee.electionCount
    case .request: group.referee.commits.count { $0.entry.content.isRequest }
    case .overwriting: group.referee.overwrittenCount
    case .read: group.referee.answeredReads.count
    case .snapshot: group.referee.installedCount
    case .change: group.referee.changeCount
    case .transfer: transferCount
    case .isolation: isolationCount
    }
  }

  /// Lets time pass until all running voters have applied a new request; returns their leader.
  @discardableResult
  func serve() throws -> Int {
    var client = Client(group)
    while true { if let leader = try pass(&client) { return leader } }
  }

  /// Does the same as long as the group is in states in which it must serve; nil once it is not.
  func serve(while mustServe: () -> Bool) throws -> Int? {
    var client = Client(group)
    while mustServe() { if let leader = try pass(&client) { return leader } }
    return nil
  }

  /// Lets one tick pass; returns the leader if the group has served.
  ///
  /// A client asks each new leader, and asks again after each election timeout.
  private func pass(_ client: inout Client) throws -> Int? {
    guard !client.patience.isOver else {
      throw BrokenRaftLaw(
        .liveness,
        "after \(client.patience) without faults, "
          + (obstacle(toRequestsFrom: client.first) ?? "the leader still changes")
      )
    }
    if client.patience.tickCount == 2 * timeout { group.stopDrawing() }
    try group.pass()
    client.patience.tick()
    guard let leader = group.leader else { return nil }
    let tick = client.patience.tickCount
    if client.asked.map({ $0.leader != leader || tick >= $0.tick + timeout }) ?? true {
      client.asked = (leader, tick)
      let isOwed = owedRequest(of: leader) != nil
      // A new node may ignore a snapshot whose configuration does not include it.
      if parts.contains(.changes) { try group.compact(leader) }
      if !isOwed { try group.propose(leader) }
      if parts.contains(.reads) { try group.read(leader) }
      try group.exchangeMessages(rounds: 8)
    }
    return group.leader == leader && obstacle(toRequestsFrom: client.first) == nil ? leader : nil
  }

  /// Returns the last entry of a leader if it is a request of its term that a running voter has not
  /// applied.
  ///
  /// The leader must bring that about by itself. A further request would hide it if it does not.
  private func owedRequest(of leader: Int) -> NodeEntry? {
    let disk = group.referee.records[leader].disk
    guard let last = disk.entries.last, last.content.isRequest, last.term == disk.term else {
      return nil
    }
    return laggard(before: last.index) == nil ? nil : last
  }

  /// Returns the position of a running voter that has not applied an entry.
  private func laggard(before index: UInt64) -> Int? {
    group.nodes.indices.first {
      group.referee.voters.contains(UInt64($0) + 1) && group.nodes[$0] != nil
        && group.referee.records[$0].applied < index
    }
  }

  /// Returns what keeps the group from having served one of the latest requests; nil for nothing.
  private func obstacle(toRequestsFrom first: UInt64) -> String? {
    let referee = group.referee
    guard let leader = group.leader else {
      let running = group.nodes.indices.filter { group.nodes[$0] != nil }.map { $0 + 1 }
      return "none of the nodes \(running) leads"
    }
    let owed = owedRequest(of: leader).flatMap { $0.index <= referee.commit ? $0.index : nil }
    guard let index = referee.index(ofRequestFrom: first) ?? owed else {
      let last = referee.records[leader].disk.last
      let behind = group.nodes.indices.filter {
        group.nodes[$0] != nil && referee.records[$0].disk.last != last
      }
      return "leader \(leader + 1) has committed no new request"
        + (behind.isEmpty ? "" : "; the nodes \(behind.map { $0 + 1 }) are stuck behind its log")
    }
    if let position = laggard(before: index) {
      let record = referee.records[position]
      return
        "node \(position + 1) is stuck: it has applied entry \(record.applied) and its log ends at "
        + "\(record.disk.last.index), but leader \(leader + 1) has committed \(index)"
    }
    // A raft that answers no read at all does not have reads, which the counts show.
    guard let last = referee.answeredReads.max(), last < first else { return nil }
    return "leader \(leader + 1) has answered no new read"
  }

  /// Tries the feature of the law that only a healthy group can show.
  mutating func useFeature(of leader: Int) throws {
    let voters = group.nodes.indices
    guard !parts.contains(.changes), let follower = voters.first(where: { $0 != leader }) else {
      return
    }
    if parts.contains(.transfers) {
      // Without the transfer, a healthy group would keep its leader.
      try group.transfer(by: leader, to: follower)
      try group.exchangeMessages(rounds: 8)
      for _ in 0..<2 * timeout where group.leader != follower { try group.pass() }
      if group.leader == follower { transferCount += 1 }
      try serve()
    } else if parts.contains(.stability), voters.count > 2 {
      try checkStability(of: leader, cuttingOff: follower)
      isolationCount += 1
    }
  }

  private func checkStability(of leader: Int, cuttingOff follower: Int) throws {
    let term = group.referee.records[leader].disk.term
    for side in [1 << follower, 0] as [UInt64] {
      group.split(side)
      try group.pass(ticks: 3 * timeout)
    }
    try checkLaw(
      .stability,
      group.leader == leader && group.referee.records[leader].disk.term == term,
      "leader \(leader + 1) of term \(term) is deposed, although only node \(follower + 1) was cut off"
    )
    try checkStepDown(of: leader)
  }

  /// Cuts a leader off from all other voters, and waits until it has stepped down.
  func checkStepDown(of leader: Int) throws {
    group.split(1 << leader)
    for _ in 0..<Self.stepDownTimeouts * timeout where group.referee.records[leader].isLeader {
      try group.pass()
    }
    try checkLaw(
      .stepsDown,
      !group.referee.records[leader].isLeader,
      "node \(leader + 1) still leads, \(Self.stepDownTimeouts) election timeouts after it was cut off"
    )
  }

  /// Uses the feature of a law once in three healthy nodes; returns how that fails, or nil.
  ///
  /// A raft that does nothing unsafe here, but cannot even begin with the feature, does not have it.
  static func lack(of part: RaftNodeLaws.Part, _ session: RaftNodeLaws.Session) -> String? {
    let voterCount = part == .changes ? 2 : 3
    let group = NodeGroup(
      part.settings,
      nodeCount: 3,
      voterCount: voterCount,
      session,
      isDrawn: false
    )
    var recovery = NodeRecovery([part], group)
    // The law `logs` shows what is wrong with a group that does not serve at all.
    guard let feature = part.feature,
      case .success(let leader) = Result(catching: {
        for position in 0..<voterCount { try group.restart(position) }
        return try NodeRecovery([], group).serve()
      })
    else { return nil }
    // A node that joins needs a snapshot first.
    let firstSign = feature == .change ? .snapshot : feature
    do {
      try group.startAll()
      if part == .changes { try group.propose(.add(3), at: leader) }
      if part == .snapshots {
        group.crash((leader + 1) % 3)
        for _ in 0..<2 { try group.compact(try recovery.serve()) }
        group.crash(leader)
        try group.startAll()
      }
      try recovery.useFeature(of: try recovery.serve())
      // A raft without changes may do anything with a node that is no voter.
      let ignoresChange = feature == .change && recovery.count(of: .change) == 0
      return ignoresChange ? "it does not add a voter" : nil
    } catch let error as BrokenRaftLaw {
      if feature == .change, recovery.count(of: .change) == 0 { return "it does not add a voter" }
      let isLack = [.liveness, .stability, .stepsDown].contains(error.law)
      return isLack && recovery.count(of: firstSign) == 0 ? error.evidence : nil
    } catch {
      return recovery.count(of: firstSign) == 0 ? "\(error)" : nil
    }
  }
}
