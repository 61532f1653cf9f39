internal import EtcdMessages
internal import RaftCore

/// The moment at which a member's power fails.
enum CrashPoint: CaseIterable {
  /// After writing, before syncing.
  case written
  /// After syncing, before sending responses.
  case synced
  /// After sending, before applying.
  case sent

  /// Whether it comes before a step that follows the write.
  func precedes(_ step: ReadySteps.Step) -> Bool {
    switch step {
    case .sync, .restore: self == .written
    case .send: self != .sent
    default: true
    }
  }
}

/// A power failure of a member.
struct PowerCut {
  /// When it happens.
  var point: CrashPoint
  /// Number of unsynced writes that survive.
  var keptCount: Int
}

extension SimulatedCluster {
  /// Lets a member do one of its tasks.
  ///
  /// - Parameters:
  ///   - position: The member.
  ///   - task: The task.
  ///   - powerCut: A power failure during the task; nil for none, unless one is scheduled.
  /// - Throws: ``BrokenRaftLaw``
  mutating func work(
    _ position: Int,
    _ task: MemberTask,
    powerCut: PowerCut? = nil
  ) throws(BrokenRaftLaw) {
    switch task {
    case .inbox: try deliver(members[position].inbox.removeFirst())
    case .ready: try handleReady(position, powerCut)
    case .append:
      let message = members[position].appendWork.removeFirst()
      trace?.note(.appended(members[position].id))
      try carryOut(ReadySteps(handling: message), position, powerCut)
    case .apply:
      let message = members[position].applyWork.removeFirst()
      trace?.note(.applied(members[position].id))
      try carryOut(ReadySteps(handling: message), position, powerCut)
    }
  }

  // MARK: Ready

  private mutating func handleReady(
    _ position: Int,
    _ powerCut: PowerCut?
  ) throws(BrokenRaftLaw) {
    let member = members[position]
    var ready = member.node.ready()
    ready.delayVoteRequests()
    trace?.note(.worked(member.id))
    if !ready.entries.isEmpty {
      try member.inspect { (node) throws(BrokenRaftLaw) in
        try referee.checkAppended(ready.entries, by: &node)
      }
    }
    let limit = member.config.maxCommittedSizePerReady
    try referee.checkSize(
      of: ready.committedEntries,
      limit > 0 ? limit : member.config.maxSizePerMsg,
      by: member
    )
    if let snapshot = ready.snapshot { member.handedOut = snapshot.id }
    if let last = ready.entries.last { member.handedOut = last.id }
    if !ready.readStates.isEmpty { try answerReads(ready.readStates, position) }
    try carryOut(member.inspect { $0.steps(for: ready) }, position, powerCut)
    member.lastToHandOver = nil
    member.noteTransfer()
    if settings.config.asyncStorageWrites { try referee.check(position, of: members) }
  }

  private mutating func carryOut(
    _ steps: ReadySteps,
    _ position: Int,
    _ powerCut: PowerCut?
  ) throws(BrokenRaftLaw) {
    var crash: PowerCut?
    for step in steps {
      if let crash, crash.point.precedes(step) {
        return self.crash(position, keeping: crash.keptCount)
      }
      switch step {
      case .send(let messages): for message in messages { try dispatch(message, position) }
      case .persist(let write):
        crash = takePowerCut(position, write.changesLog) ?? powerCut
        persist(write, position)
      case .sync: try sync(position)
      case .restore(let snapshot): try restore(snapshot, position)
      case .apply(let entries): try apply(entries, position)
      case .advance:
        try with(position) { (node) throws(RaftError) in node.advance() }
        noteState(position)
      }
    }
  }

  private mutating func dispatch(_ message: Message, _ position: Int) throws(BrokenRaftLaw) {
    switch message.to {
    case Message.appendThread: members[position].appendWork.append(message)
    case Message.applyThread: members[position].applyWork.append(message)
    default: try send(message, by: position)
    }
  }

  private mutating func answerReads(
    _ states: [ReadState],
    _ position: Int
  ) throws(BrokenRaftLaw) {
    for state in states {
      counts.answers += 1
      trace?.note(.answered(members[position].id, state.index))
      try referee.check(state, of: members[position])
    }
  }

  // MARK: Storage

  /// Removes and returns a scheduled power failure if the member writes to its log.
  private mutating func takePowerCut(_ position: Int, _ isLogged: Bool) -> PowerCut? {
    guard isLogged, let powerCut = powerCuts[position] else { return nil }
    powerCuts[position] = nil
    return powerCut
  }

  private mutating func persist(_ write: StorageWrite, _ position: Int) {
    let member = members[position]
    member.disk.write(write)
    store(position) { (node) throws(StorageError) in try node.store(write) }
  }

  private mutating func sync(_ position: Int) throws(BrokenRaftLaw) {
    let member = members[position]
    guard member.disk.pendingCount > 0 else { return }
    trace?.note(.synced(member.id))
    member.disk.sync()
    let durable = member.disk.durable.hardState
    if durable.vote != Message.none {
      try referee.record(vote: durable.vote, of: member.id, in: durable.term)
    }
  }

  private mutating func store(
    _ position: Int,
    _ body: (inout RawNode) throws(StorageError) -> Void
  ) {
    do throws(StorageError) {
      try body(&members[position].node)
    } catch {
      preconditionFailure("member \(position + 1) refused its own snapshot: \(error)")
    }
  }

  // MARK: Application

  private mutating func restore(_ snapshot: Snapshot, _ position: Int) throws(BrokenRaftLaw) {
    counts.restores += 1
    members[position].restore(snapshot)
    try referee.check(members[position].application, of: members[position].id)
    let membership = referee.membership(at: snapshot.index)
    try checkLaw(
      .oneMembership,
      GroupMembership(snapshot.confState) == membership,
      "member \(position + 1) restores \(describe(snapshot)), which must contain \(membership)"
    )
    try referee.check(position, of: members)
  }

  private mutating func apply(_ entries: [Entry], _ position: Int) throws(BrokenRaftLaw) {
    let member = members[position]
    let entries = member.unapplied(entries)
    if settings.config.asyncStorageWrites, let last = entries.last {
      try checkLaw(
        .appliesDurable,
        member.disk.has(last.id),
        "member \(member.id) applies \(last.index) before it is durable on its disk"
      )
    }
    for entry in entries {
      try checkLaw(
        .stateMachineSafety,
        entry.index == member.application.index + 1,
        "member \(member.id) applies \(entry.index) after \(member.application.index)"
      )
      member.application.apply(entry)
      try referee.check(member.application, of: member.id)
      if entry.isConfChange { try change(entry, position) }
    }
  }

  private mutating func change(_ entry: Entry, _ position: Int) throws(BrokenRaftLaw) {
    counts.changes += 1
    guard let change = decoded(entry) else { return }
    let known = members[position].inspect { $0.raft.tracker.progress }
    do throws(RaftError) {
      members[position].application.confState = try members[position].node.apply(change)
    } catch {
      // All members refuse the change alike; a real application would apply an empty change
      // instead.
    }
    // A new member needs a snapshot whose membership includes it.
    members[position].node.offer(members[position].application.snapshot)
    let config = members[position].node.raft.tracker.config
    // Raft treats new members as recently active and starts replication to them again.
    members[position].heardOfQuorum()
    for id in GroupMembership(config).ids where known[of: id] == nil {
      members[position].noteContact(with: id)
    }
    try checkLaw(
      .stepsDownOnRemoval,
      !settings.config.stepDownOnRemoval || members[position].summary.state != .leader
        || GroupMembership(config).hasVote(members[position].id),
      "leader \(members[position].id) leads on in \(config)"
    )
    referee.clearWindows(of: position)
    trace?.note(.changed(members[position].id, config))
    try referee.check(config, change, at: entry.index, of: members[position].id)
    try referee.check(position, of: members)
  }

  func decoded(_ entry: Entry) -> ConfChangeV2? {
    do { return try entry.decodedConfChange() } catch { return nil }
  }

  // MARK: Power

  /// Crashes a member; only the first `count` unsynced writes survive.
  mutating func crash(_ position: Int, keeping count: Int) {
    guard members[position].isRunning else { return }
    counts.crashes += 1
    trace?.note(.crashed(members[position].id, lost: members[position].disk.pendingCount - count))
    goOn(position)
    members[position].crash(keeping: count)
    referee.forget(position)
  }

  /// Restarts a crashed member from its disk.
  mutating func restart(_ position: Int) throws(BrokenRaftLaw) {
    guard !members[position].isRunning else { return }
    trace?.note(.restarted(members[position].id))
    touched = .max
    do throws(RaftError) {
      try members[position].restart()
    } catch {
      throw BrokenRaftLaw(.restarts, "member \(position + 1) does not start: \(error)")
    }
    let member = members[position]
    try checkLaw(
      .restarts,
      member.node.raft.lastID == member.disk.lastID,
      "member \(member.id) starts with a log that ends at \(member.node.raft.lastID), but its disk "
        + "has \(member.disk.lastID)"
    )
    let membership = referee.membership(at: max(member.application.index, Referee.founding.index))
    try checkLaw(
      .oneMembership,
      member.application.index == 0
        || GroupMembership(member.node.raft.tracker.config) == membership,
      "member \(member.id) starts with \(member.node.raft.tracker.config), not \(membership)"
    )
    try referee.check(position, of: members)
    noteState(position)
  }

  /// Saves a snapshot of a member's application and compacts the log, except for the last entries.
  mutating func compact(_ position: Int, keeping count: UInt64) throws(BrokenRaftLaw) {
    guard members[position].isRunning else { return }
    let storage = members[position].node.storage
    let snapshot = members[position].application.snapshot
    let before = storage.currentSnapshot?.index ?? 0
    guard snapshot.index > before, snapshot.index <= storage.lastIndex else { return }
    trace?.note(.compacted(members[position].id, snapshot.index))
    members[position].disk.compact(snapshot, keeping: count)
    // The application must not compact entries that raft does not know as applied.
    let told = members[position].inspect { $0.raft.applied }
    let last = min(snapshot.index - min(count, snapshot.index), told)
    store(position) { (node) throws(StorageError) in
      node.offer(snapshot)
      if last >= node.storage.firstIndex { try node.compact(to: last) }
    }
    try referee.check(position, of: members)
  }
}
