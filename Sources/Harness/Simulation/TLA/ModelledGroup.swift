internal import EtcdMessages
internal import RaftCore

/// Raft members in the surroundings that etcd's TLA+ specification assumes, and their trace.
///
/// A ``Ready`` is durable at once and as a whole, a restart has the membership of the last one, and
/// no message arrives twice. Unlike a ``SimulatedCluster``, the group checks no law: it must go on
/// after a wrong step, because TLC often sees that only in a later line.
struct ModelledGroup {
  /// The members; the one at position *i* has ID *i + 1*.
  let members: [SimulatedMember]
  /// Messages in transit, oldest first.
  var network: [Message] = []
  /// Bits of the members on one side of a partition.
  var side: UInt64 = 0
  /// Counts of the events so far.
  var counts = ClusterStatistics()
  /// The lines of the trace.
  private(set) var trace: [UInt8] = []
  /// For each member, the term in which it has appended a membership change and not applied it.
  ///
  /// The specification forgets such a change only at a restart, and not when the leader steps down.
  private var pendingChangeTerms: [UInt64?]
  /// All answers that snapshots got.
  private var snapshotAnswers: [Message] = []

  /// Starts the members; those after the voters have not joined yet.
  init(_ settings: ClusterSettings) throws(BrokenRaftLaw) {
    members = try SimulatedCluster.founded(settings)
    pendingChangeTerms = members.map { _ in nil }
    for position in members.indices { record(position) }
  }

  /// Gives a running member an input, and records what it does.
  mutating func with(
    _ position: Int,
    _ body: (inout RawNode) throws(RaftError) -> Void
  ) throws(BrokenRaftLaw) {
    guard members[position].isRunning else { return }
    defer { record(position) }
    do throws(RaftError) {
      try members[position].inspect(body)
    } catch .proposalDropped, .peerNotFound {
      counts.refusals += 1
    } catch {
      throw BrokenRaftLaw(.validMessages, "member \(position + 1): \(error)")
    }
  }

  private mutating func record(_ position: Int) {
    for event in members[position].node.takeTrace() {
      trace += TraceLine.bytes(of: event) ?? []
      switch event.action {
      case .becomeLeader: counts.elections += 1
      case .changeConf: pendingChangeTerms[position] = event.summary.term
      case .initState: pendingChangeTerms[position] = nil
      case .applyConfChange where event.summary.state == .leader:
        if pendingChangeTerms[position] == event.summary.term { pendingChangeTerms[position] = nil }
      default: break
      }
    }
  }

  /// Whether the specification knows if a member, as leader, accepts a membership change now.
  func mayProposeChange(_ position: Int) -> Bool {
    pendingChangeTerms[position].map { $0 == members[position].summary.term } ?? true
  }

  // MARK: Messages

  /// Delivers a message, unless the network must lose it.
  mutating func deliver(_ message: Message) throws(BrokenRaftLaw) {
    let (from, to) = (Int(message.from) - 1, Int(message.to) - 1)
    let (receiver, isAnswer) = (members[to], snapshotAnswers.contains(message))
    guard receiver.isRunning, side >> from & 1 == side >> to & 1,
      UnmodelledMessage(message, at: receiver.node.raft, answersSnapshot: isAnswer) == nil
    else { return try lose(message) }
    counts.delivered += 1
    let answerCount = receiver.node.raft.messagesAfterAppend.count
    try with(to) { (node) throws(RaftError) in try node.step(message) }
    guard message.type == .snap else { return }
    snapshotAnswers += receiver.node.raft.messagesAfterAppend.dropFirst(answerCount)
    try with(from) { $0.reportSnapshot(to: message.to, failed: false) }
  }

  /// Loses a message.
  mutating func lose(_ message: Message) throws(BrokenRaftLaw) {
    counts.lost += 1
    guard message.type == .snap else { return }
    try with(Int(message.from) - 1) { $0.reportSnapshot(to: message.to, failed: true) }
  }

  // MARK: Work

  /// Lets a member handle its next ``Ready``; returns false if it has none.
  @discardableResult
  mutating func work(_ position: Int) throws(BrokenRaftLaw) -> Bool {
    let member = members[position]
    guard member.isRunning, let ready = member.node.nextReady() else { return false }
    // After a restart, the application goes on from here, and the log stays whole.
    if member.application.index > 0 {
      member.disk.compact(member.application.snapshot, keeping: .max)
    }
    counts.answers += ready.readStates.count
    for step in member.node.steps(for: ready) {
      switch step {
      case .send(let messages):
        counts.sent += messages.count
        network += messages
      case .persist(let write):
        member.disk.write(write)
        member.disk.sync()
        try store(position) { (node) throws(StorageError) in try node.store(write) }
      case .sync: break
      case .restore(let snapshot):
        counts.restores += 1
        member.restore(snapshot)
      case .apply(let entries): for entry in entries { try apply(entry, at: position) }
      case .advance: try with(position) { $0.advance() }
      }
    }
    return true
  }

  private mutating func apply(_ entry: Entry, at position: Int) throws(BrokenRaftLaw) {
    let member = members[position]
    member.application.apply(entry)
    guard case .success(let change?) = Result(catching: entry.decodedConfChange) else { return }
    counts.changes += 1
    try with(position) { (node) throws(RaftError) in
      member.application.confState = try node.apply(change)
      // A new member needs a snapshot whose membership includes it.
      node.offer(member.application.snapshot)
    }
  }

  /// Lets a member drop the entries that no member needs, except one that has committed nothing.
  mutating func compact(_ position: Int) throws(BrokenRaftLaw) {
    let member = members[position]
    let commits = members.map(\.disk.durable.hardState.commit).filter { $0 > 0 }
    let last = commits.reduce(member.application.index, min)
    guard member.isRunning, last >= member.node.storage.firstIndex else { return }
    try store(position) { (node) throws(StorageError) in
      node.offer(member.application.snapshot)
      try node.compact(to: last)
    }
  }

  private func store(
    _ position: Int,
    _ body: (inout RawNode) throws(StorageError) -> Void
  ) throws(BrokenRaftLaw) {
    do throws(StorageError) {
      try members[position].inspect(body)
    } catch {
      throw BrokenRaftLaw(.invariants, "the storage of member \(position + 1): \(error)")
    }
  }

  // MARK: Power

  /// Crashes a member; it loses all that it has not handed out.
  mutating func crash(_ position: Int) throws(BrokenRaftLaw) {
    let member = members[position]
    guard member.isRunning else { return }
    // The specification knows only the length of a durable log, and cannot bring back an entry.
    let last = member.disk.lastID
    if member.node.raft.term(at: last.index) != last.term { try work(position) }
    counts.crashes += 1
    member.crash(keeping: 0)
  }

  /// Restarts a crashed member from its disk.
  mutating func restart(_ position: Int) throws(BrokenRaftLaw) {
    guard !members[position].isRunning else { return }
    do throws(RaftError) {
      try members[position].restart()
    } catch {
      throw BrokenRaftLaw(.restarts, "member \(position + 1) does not start: \(error)")
    }
    record(position)
  }
}
