internal import EtcdMessages
package import PropertyTesting
internal import RaftCore

/// Laws of the two ends of raft's replication, without the rest of a group.
///
/// A group needs several elections and partitions to give a follower a log that conflicts with a
/// snapshot, or a leader a very old rejection. Here such a situation is one step away.
package enum ReplicationLaws {
  /// Returns the law that a follower's memory, disk and application are those of a simple model.
  package static func follower() -> Law {
    Law(
      "a follower stores and applies what any succession of leaders sends, however slow its disk is",
      cases: 2_000,
      reaching: ["entries were replaced", "a snapshot replaced entries", "two snapshots waited"]
    ) { choices in
      var run = try FollowerRun(choices)
      try choices.steps(1...40) { _ in try run.step() }
      try run.restart()
    }
  }

  /// Returns the law that a leader and a follower converge, whichever old messages come again.
  package static func pair() -> Law {
    Law(
      "a leader repairs any log of a follower, although any earlier message may arrive again",
      cases: 2_000,
      reaching: ["an old rejection arrived", "a snapshot was sent"]
    ) { choices in
      var run = try PairRun(choices)
      try choices.steps(1...40) { _ in try run.step() }
      try run.converge()
    }
  }

  fileprivate static let members = ConfState(voters: [1, 2, 3])

  /// Returns the entries of a log, which is given by their terms.
  fileprivate static func entries(_ terms: [UInt64]) -> [Entry] {
    zip(1..., terms).map { Entry(term: $1, index: $0, data: [UInt8(truncatingIfNeeded: $1)]) }
  }

  fileprivate static func snapshot(term: UInt64, index: UInt64) -> Snapshot {
    Snapshot(id: EntryID(term: term, index: index), confState: members, data: [])
  }
}

/// Member 1, and scripted leaders that keep the rules of raft.
private struct FollowerRun {
  private let choices: Choices
  private var config = Config(id: 1)
  private var node: RawNode
  /// The terms of the entries of the current leader, its term, and its commit index.
  private var leader = (log: [UInt64(1)], term: UInt64(1), commit: 0)
  /// What the follower must have.
  private var model = (log: [UInt64](), term: UInt64(0), commit: 0)
  private var applied: UInt64 = 0
  /// Messages to the append thread, and responses of the storage threads.
  private var (writes, responses): ([Message], [Message]) = ([], [])

  init(_ choices: Choices) throws {
    self.choices = choices
    config.asyncStorageWrites = choices.chance(3, in: 4)
    config.maxCommittedSizePerReady = choices.element(of: [1 << 20, 1, 20])
    choices.note(
      "asynchronous writes: \(config.asyncStorageWrites), \(config.maxCommittedSizePerReady) bytes applied at once"
    )
    node = try RawNode(config, MemoryStorage(confState: ReplicationLaws.members))
  }

  mutating func step() throws {
    switch choices.weighted([(6, 0), (3, 1), (4, 2), (5, 3), (3, 4), (3, 5), (1, 6)]) {
    case 0: try append()
    case 1: try sendSnapshot()
    case 2: changeLeader()
    case 3: try takeReady()
    case 4: try finishWrite()
    case 5: try deliverResponse()
    default: try restart()
    }
    try compare()
  }

  private mutating func changeLeader() {
    if choices.bool() {
      leader.term += 1
      leader.log.removeSubrange(choices.element(of: leader.commit...leader.log.count)...)
    }
    leader.log += repeatElement(leader.term, count: choices.int(in: 1...3))
    if choices.bool() { leader.commit = choices.element(of: leader.commit...leader.log.count) }
    choices.note("the leader has \(leader)")
  }

  private mutating func receive(_ message: Message) throws {
    var message = message
    (message.to, message.from, message.term) = (1, 2 + leader.term % 2, leader.term)
    choices.note(describe(message))
    model.term = leader.term
    try node.step(message)
  }

  private mutating func append() throws {
    let common = zip(model.log, leader.log).prefix { $0 == $1 }.count
    let start = choices.bool() ? choices.element(of: 0...leader.log.count) : common
    let end = choices.element(of: start...leader.log.count)
    var message = Message(
      .app,
      logTerm: start > 0 ? leader.log[start - 1] : 0,
      index: UInt64(start)
    )
    message.entries = Array(ReplicationLaws.entries(leader.log)[start..<end])
    message.commit = UInt64(leader.commit)
    try receive(message)
    guard start >= model.commit, start <= common else { return }
    choices.sometimes("entries were replaced", if: common < min(end, model.log.count))
    if end > common { model.log = Array(leader.log[..<end]) }
    model.commit = max(model.commit, min(leader.commit, end))
  }

  private mutating func sendSnapshot() throws {
    let index = choices.element(of: 1...leader.log.count)
    leader.commit = max(leader.commit, index)
    var message = Message(.snap)
    message.snapshot = ReplicationLaws.snapshot(term: leader.log[index - 1], index: UInt64(index))
    try receive(message)
    model.commit = max(model.commit, index)
    guard !model.log.starts(with: leader.log[..<index]) else { return }
    choices.sometimes("a snapshot replaced entries", if: index <= model.log.count)
    choices.sometimes("two snapshots waited", if: writes.contains { $0.snapshot != nil })
    model.log = Array(leader.log[..<index])
  }

  private mutating func takeReady() throws {
    guard node.hasReady else { return }
    choices.note("take a Ready")
    let ready = node.ready()
    try carryOut(node.steps(for: ready))
  }

  private mutating func finishWrite() throws {
    guard !writes.isEmpty else { return }
    choices.note("finish a write")
    try carryOut(ReadySteps(handling: writes.removeFirst()))
  }

  private mutating func deliverResponse() throws {
    guard !responses.isEmpty else { return }
    choices.note(describe(responses[0]))
    try node.step(responses.removeFirst())
  }

  private mutating func carryOut(_ steps: ReadySteps) throws {
    for step in steps {
      switch step {
      case .send(let messages): for message in messages { try send(message) }
      case .persist(let write): try node.store(write)
      case .sync: break
      case .restore(let snapshot): applied = snapshot.index
      case .apply(let entries):
        let committed = ReplicationLaws.entries(model.log)[..<model.commit].dropFirst(Int(applied))
        try choices.equal(entries, Array(committed.prefix(entries.count)), "entries to apply")
        applied += UInt64(entries.count)
      case .advance: node.advance()
      }
    }
  }

  private mutating func send(_ message: Message) throws {
    switch message.to {
    case Message.appendThread: writes.append(message)
    case Message.applyThread: try carryOut(ReadySteps(handling: message))
    case 1: responses.append(message)
    default:
      guard !message.reject, message.term == leader.term, message.index >= node.storage.firstIndex
      else { return }
      let stored = try? node.storage.term(at: message.index)
      let sent = leader.log.dropFirst(Int(message.index) - 1).first
      try choices.equal(stored, sent, "term on the disk of confirmed entry \(message.index)")
    }
  }

  /// Finishes all work, and starts again with what is on the disk.
  mutating func restart() throws {
    for _ in 0..<1_000 where node.hasReady || !writes.isEmpty || !responses.isEmpty {
      try takeReady()
      try finishWrite()
      try deliverResponse()
    }
    try choices.hold(!node.hasReady && writes.isEmpty, "the work of the follower never ends")
    try choices.equal(applied, UInt64(model.commit), "last applied entry")
    choices.note("restart")
    config.applied = applied
    node = try RawNode(config, node.storage)
    try compare()
  }

  private func compare() throws {
    let raft = node.raft
    try raft.checkInvariants()
    try choices.equal(raft.term, model.term, "term")
    try choices.equal(raft.committed, UInt64(model.commit), "commit index")
    let first = max(raft.firstIndex - 1, 1)
    let terms = stride(from: first, through: raft.lastIndex, by: 1).map(raft.term(at:))
    try choices.equal(
      terms,
      Array(model.log.dropFirst(Int(first) - 1)),
      "terms from entry \(first)"
    )
  }
}

/// Leader 1 and follower 2, whose logs differ; member 3 only votes and confirms.
private struct PairRun {
  private let choices: Choices
  private var nodes: [RawNode] = []
  /// All messages between the two so far.
  private var sent: [Message] = []
  /// Number of those that were delivered or lost.
  private var doneCount = 0

  init(_ choices: Choices) throws {
    self.choices = choices
    let common = Array(repeating: UInt64(1), count: choices.int(in: 0...2))
    let (window, size) = (
      choices.element(of: [8, 1, 2]), choices.element(of: [UInt64(1 << 20), 0])
    )
    choices.note("\(window) appends in flight, of up to \(size) bytes")
    for id in UInt64(1)...2 {
      // Each term had one leader, so different entries have different terms.
      let own = choices.array(count: 0...4) { 2 * $0.integer(in: 1...3) + id }.sorted()
      var storage = MemoryStorage(confState: ReplicationLaws.members)
      storage.append(ReplicationLaws.entries(common + own))
      storage.hardState.term = 8
      var config = Config(id: id)
      (config.maxInflightMsgs, config.maxSizePerMsg) = (window, size)
      choices.note("member \(id) has terms \(common + own)")
      nodes.append(try RawNode(config, storage))
    }
    nodes[0].campaign()
    try work()
    try answerAsThird(Message(.voteResp))
  }

  private mutating func answerAsThird(_ message: Message) throws {
    var message = message
    (message.from, message.to, message.term) = (3, 1, 9)
    try deliver(message)
  }

  mutating func step() throws {
    switch choices.weighted([(10, 0), (6, 1), (2, 2), (2, 3), (3, 4), (2, 5), (1, 6)]) {
    case 0: try deliverNext()
    case 1:
      guard !sent.isEmpty else { return }
      let rejections = choices.bool() ? sent.filter(\.reject) : []
      let message = choices.element(of: rejections.isEmpty ? sent : rejections)
      choices.sometimes("an old rejection arrived", if: message.reject)
      try deliver(message)
    case 2:
      choices.note("the next message is lost")
      doneCount = min(doneCount + 1, sent.count)
    case 3:
      choices.note("propose")
      try nodes[0].propose([0])
    case 4: reportLoss()
    case 5:
      choices.note("tick")
      nodes[0].tick()
    default:
      let last = nodes[0].raft.lastID
      try answerAsThird(Message(.appResp, index: last.index))
      guard last.index >= nodes[0].raft.firstIndex else { return }
      choices.note("compact")
      nodes[0].offer(ReplicationLaws.snapshot(term: last.term, index: last.index))
      try nodes[0].compact(to: last.index)
    }
    try work()
  }

  private mutating func reportLoss() {
    choices.note("report 2 as unreachable")
    nodes[0].reportUnreachable(2)
    nodes[0].reportSnapshot(to: 2, failed: true)
  }

  private mutating func deliverNext() throws {
    guard doneCount < sent.count else { return }
    doneCount += 1
    try deliver(sent[doneCount - 1])
  }

  private mutating func deliver(_ message: Message) throws {
    choices.note(describe(message))
    choices.sometimes("a snapshot was sent", if: message.type == .snap)
    try nodes[Int(message.to) - 1].step(message)
    try work()
  }

  private mutating func work() throws {
    for place in nodes.indices {
      let messages = try nodes[place].finishWork().flatMap(\.messages)
      sent += messages.filter { $0.to != 3 && $0.type != .vote }
      try nodes[place].raft.checkInvariants()
    }
    let (leader, follower) = (nodes[0].raft, nodes[1].raft)
    guard let progress = leader.tracker.progress[of: 2] else { return }
    try choices.hold(progress.match < progress.next, "the leader goes back too far: \(progress)")
    for index in [progress.match, follower.committed]
    where index + 1 >= max(leader.firstIndex, follower.firstIndex) {
      try choices.equal(follower.term(at: index), leader.term(at: index), "term of entry \(index)")
    }
  }

  /// Checks that a few heartbeats bring the follower up to date.
  mutating func converge() throws {
    if nodes[0].raft.tracker.progress[of: 2]?.state == .snapshot { reportLoss() }
    for _ in 0..<3 {
      nodes[0].tick()
      try work()
      let limit = sent.count + 2_000
      while doneCount < min(sent.count, limit) { try deliverNext() }
      try choices.hold(doneCount == sent.count, "the messages never end")
    }
    try choices.equal(nodes[1].raft.lastID, nodes[0].raft.lastID, "last entry of the follower")
    try choices.equal(nodes[1].raft.committed, nodes[0].raft.lastIndex, "its commit index")
  }
}

extension RawNode {
  /// Stores all that the node has to store, and returns each `Ready`; nothing is sent or applied.
  mutating func finishWork() throws -> [Ready] {
    var done: [Ready] = []
    while hasReady {
      guard done.count < 100 else { throw Falsified("the work of member \(id) never ends") }
      let ready = ready()
      for case .persist(let write) in steps(for: ready) { try store(write) }
      advance()
      done.append(ready)
    }
    return done
  }
}
