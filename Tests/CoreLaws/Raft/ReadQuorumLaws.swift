internal import EtcdMessages
package import PropertyTesting
internal import RaftCore

/// Laws of a leader's quorum for reads, with scripted followers.
package enum ReadQuorumLaws {
  /// Returns the law that a read is released exactly when a quorum has answered a later heartbeat.
  package static func release() -> Law {
    Law(
      "a read is released exactly when a quorum has answered heartbeats that were sent after it",
      cases: 1_000,
      reaching: ["a read was released before a later one", "the outgoing voters delayed a read"]
    ) { choices in
      var run = try ReadRun(choices)
      try choices.steps(1...30) { _ in try run.step() }
    }
  }

  /// Returns the law on which reads by lease rely: a leader that hears no quorum steps down.
  package static func contact() -> Law {
    Law("a leader stays exactly as long as it hears a quorum in each election timeout", cases: 500)
    { choices in
      var run = try ReadRun(choices, checksQuorum: true)
      try choices.steps(1...3) { _ in try run.passElectionTimeout() }
    }
  }
}

/// Leader 1 of any configuration, with learner 6.
private struct ReadRun {
  private let choices: Choices
  private var node: RawNode
  private var members: ConfState
  private var readCount = 0
  private var released: [[UInt8]] = []
  /// Each heartbeat so far, with the number of reads before it.
  private var heartbeats: [(message: Message, readCount: Int)] = []
  /// For each member, the number of reads that it has confirmed.
  private var confirmed: [UInt64: Int] = [1: .max]

  init(_ choices: Choices, checksQuorum: Bool = false) throws {
    self.choices = choices
    members = ConfState(voters: [1] + choices.swarm([2, 3, 4], atLeast: 0), learners: [6])
    if choices.bool() { members.votersOutgoing = choices.swarm([1, 2, 4, 5]) }
    choices.note("voters \(members.voters), outgoing \(members.votersOutgoing)")
    var config = Config(id: 1)
    config.checkQuorum = checksQuorum
    node = try RawNode(config, MemoryStorage(confState: members))
    node.campaign()
    try work()
    try answerAsAllVoters(.voteResp)
    // This read has to wait for the first commit of the term.
    if choices.bool() { read() }
    try answerAsAllVoters(.appResp)
    // In the first timeout, the leader has heard everybody.
    for _ in 0..<config.electionTick where checksQuorum { node.tick() }
  }

  private mutating func answerAsAllVoters(_ type: MessageType) throws {
    for id in members.voters + members.votersOutgoing where id != 1 {
      try node.step(Message(type, to: 1, from: id, term: 1, index: node.raft.lastIndex))
      try work()
    }
  }

  private mutating func read() {
    choices.note("read \(readCount)")
    node.readIndex([UInt8(readCount)])
    readCount += 1
  }

  /// Lets some members answer a heartbeat, and the time pass until the leader checks its quorum.
  mutating func passElectionTimeout() throws {
    guard node.raft.state == .leader else { return }
    let heard = choices.swarm(
      (members.voters + members.votersOutgoing + [6]).filter { $0 != 1 },
      atLeast: 0
    )
    choices.note("the leader hears \(heard)")
    for id in heard { try node.step(Message(.heartbeatResp, to: 1, from: id, term: 1)) }
    for _ in 0..<node.raft.config.electionTick { node.tick() }
    let isQuorum = [members.voters, members.votersOutgoing].allSatisfy { voters in
      voters.isEmpty || 2 * voters.count { $0 == 1 || heard.contains($0) } > voters.count
    }
    try choices.equal(node.raft.state, isQuorum ? .leader : .follower, "role")
  }

  mutating func step() throws {
    if heartbeats.isEmpty || choices.chance(1, in: 4) {
      read()
    } else if choices.chance(1, in: 8) {
      choices.note("commit an entry")
      try node.propose([0])
      try answerAsAllVoters(.appResp)
    } else if choices.chance(1, in: 8) {
      choices.note("tick")
      node.tick()
    } else {
      let (heartbeat, count) = choices.element(of: heartbeats)
      choices.note("\(heartbeat.to) answers a heartbeat that was sent after \(count) reads")
      var response = Message(.heartbeatResp, to: 1, from: heartbeat.to, term: 1)
      response.context = heartbeat.context
      confirmed[heartbeat.to] = max(confirmed[heartbeat.to] ?? 0, count)
      try node.step(response)
    }
    try work()
    let (incoming, outgoing) = (
      count(confirmedBy: members.voters), count(confirmedBy: members.votersOutgoing)
    )
    let due = min(incoming, outgoing)
    choices.sometimes("a read was released before a later one", if: due > 0 && due < readCount)
    choices.sometimes("the outgoing voters delayed a read", if: outgoing < incoming)
    try choices.equal(released, (0..<due).map { [UInt8($0)] }, "released reads")
  }

  /// Returns the number of reads that more than half of some voters have confirmed.
  private func count(confirmedBy voters: [UInt64]) -> Int {
    (0..<readCount).count { read in
      voters.isEmpty || 2 * voters.count { confirmed[$0, default: 0] > read } > voters.count
    }
  }

  private mutating func work() throws {
    for ready in try node.finishWork() {
      released += ready.readStates.map(\.requestContext)
      heartbeats += ready.messages.filter { $0.type == .heartbeat }.map { ($0, readCount) }
    }
  }
}
