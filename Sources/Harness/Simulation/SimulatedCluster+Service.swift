internal import EtcdMessages
package import PropertyTesting
internal import RaftCore

extension SimulatedCluster {
  /// Why a member takes no part in the group for a while.
  enum Absence: CaseIterable {
    /// It runs, but no message reaches or leaves it.
    case isolated
    /// It has crashed.
    case crashed
    /// It neither runs nor loses its state.
    case paused
  }

  /// Ends the faults in two stages, and checks after each that the group serves its clients.
  ///
  /// In the first stage, only a quorum comes back. In the second one, all members run, all links
  /// work, and all clocks have the same speed.
  ///
  /// > Source: etcd#9586, etcd#10355, etcd#8334, etcd#5468.
  package mutating func recover(_ choices: Choices) throws {
    trace?.beginStep()
    // Scheduled power failures can still happen here.
    if powerCuts.contains(where: { $0 != nil }) { for _ in 0..<3 { try pass() } }
    let absences = drawAbsences(choices)
    if absences.contains(where: { $0 != nil }) { try serve(absences, choices) }
    try serve(Array(repeating: nil, count: members.count), choices)
  }

  /// Chooses members that stay away, so that the others are a quorum in every membership they know.
  private func drawAbsences(_ choices: Choices) -> [Absence?] {
    var absences = [Absence?](repeating: nil, count: members.count)
    for position in members.indices where choices.chance(1, in: 2) {
      absences[position] = choices.element(of: Absence.allCases)
      if !isQuorum(members.indices.filter { absences[$0] == nil }) { absences[position] = nil }
    }
    return absences
  }

  /// Whether members are a quorum in every membership that they have, or may still adopt.
  private func isQuorum(_ present: [Int]) -> Bool {
    let ids = present.map { UInt64($0) + 1 }
    let known = present.map { position in
      let member = members[position]
      return member.isRunning
        ? member.application.index : member.disk.durable.currentSnapshot?.index ?? 0
    }
    guard let oldest = known.min(), let last = referee.memberships.last else { return false }
    var possible = referee.memberships.filter { $0.index > oldest }.map(\.membership)
    possible.append(referee.membership(at: oldest))
    for position in present {
      var next = last.membership
      for entry in members[position].node.raft.entries(after: last.index) {
        guard let change = decoded(entry) else { continue }
        next = next.applying(change)
        possible.append(next)
      }
    }
    return possible.allSatisfy { $0.isQuorum(ids.contains) }
  }

  // MARK: One stage

  /// Brings back all members but some, and checks that they serve requests.
  private mutating func serve(_ absences: [Absence?], _ choices: Choices) throws {
    try bringBack(absences)
    guard try awaitRequest(), let leader = try awaitCalm() else { return }
    try serveAtOnce(leader, choices)
    try checkSilence(leader)
    let heir = try transferAtOnce(from: leader, choices)
    // The second change follows right after the first.
    if try changeAtOnce(heir, choices), isLeader(heir),
      membership(of: heir).hasVote(members[heir].id)
    {
      _ = try changeAtOnce(heir, choices)
    }
  }

  /// Ends all faults of the members that are back, and cuts off the others.
  private mutating func bringBack(_ absences: [Absence?]) throws(BrokenRaftLaw) {
    heal()
    isPresent = absences.map { $0 == nil }
    let late = network + delayed
    (network, delayed) = ([], [])
    for message in late {
      if isPresent[Int(message.to) - 1], isPresent[Int(message.from) - 1] {
        network.append(message)
      } else {
        try lose(message)
      }
    }
    for position in members.indices {
      powerCuts[position] = nil
      touched = .max
      goOn(position)
      if members[position].isStalled { stall(position) }
      guard let absence = absences[position] else {
        try restart(position)
        continue
      }
      switch absence {
      case .isolated: isolate(position)
      case .crashed: crash(position, keeping: members[position].disk.pendingCount)
      case .paused:
        isolate(position)
        pause(position)
      }
    }
  }

  /// Waits until all members of the group have applied a new request.
  ///
  /// - Returns: False if raft's own rules allow no election.
  private mutating func awaitRequest() throws(BrokenRaftLaw) -> Bool {
    let floor = requestCount
    var askedTerms: Set<UInt64> = []
    for tick in 0..<electionCountMax * 2 * settings.config.electionTick {
      try settle()
      // One request per leader must be enough: later ones could make up for a lost message.
      for position in members.indices where isLeader(position) {
        let (term, refusalCount) = (members[position].summary.term, counts.refusals)
        if askedTerms.contains(term) { continue }
        if try lead(position), counts.refusals == refusalCount { askedTerms.insert(term) }
      }
      try settle()
      if let leader = latestLeader,
        group(of: leader).allSatisfy({ members[$0].application.lastRequest > floor })
      {
        trace?.resume()
        return true
      }
      try wait(tick)
    }
    if needsAbsentMembers { return false }
    if canAnyoneWin {
      throw BrokenRaftLaw(.liveness, "a quorum has applied no new request in time" + stateLines)
    }
    counts.clustersWithoutElectableLeader += 1
    return false
  }

  /// Number of elections that a cluster gets to overcome split votes.
  private var electionCountMax: Int { 40 }

  /// Lets time pass for all members; the trace tells only of the first few timeouts.
  private mutating func wait(_ tick: Int) throws(BrokenRaftLaw) {
    for position in members.indices { try self.tick(position, by: 1) }
    if tick == 8 * settings.config.electionTick { trace?.pause() }
  }

  /// Waits until the leader's group has caught up and has nothing left to do.
  ///
  /// Members that are not in the group are stopped first, as operators do: raft lets them campaign.
  ///
  /// - Returns: The leader, or nil if the members that are back are no quorum any more.
  private mutating func awaitCalm() throws(BrokenRaftLaw) -> Int? {
    for tick in 0..<electionCountMax * settings.config.electionTick {
      try settle()
      if let leader = latestLeader {
        let group = group(of: leader)
        for position in members.indices where isPresent[position] && !group.contains(position) {
          crash(position, keeping: members[position].disk.pendingCount)
          isPresent[position] = false
        }
        if isCalm(leader) {
          trace?.resume()
          return needsAbsentMembers ? nil : leader
        }
        if !membership(of: leader).hasVote(members[leader].id) { try lead(leader) }
      }
      try wait(tick)
    }
    if needsAbsentMembers { return nil }
    throw BrokenRaftLaw(.liveness, "the members do not catch up with their leader" + stateLines)
  }

  /// Lets a leader propose; one without a vote transfers leadership, as applications must ensure.
  ///
  /// - Returns: Whether it proposed.
  @discardableResult
  private mutating func lead(_ position: Int) throws(BrokenRaftLaw) -> Bool {
    let membership = membership(of: position)
    if membership.hasVote(members[position].id) {
      try propose(position)
      return true
    }
    let heir = members.indices.first { isPresent[$0] && membership.hasVote(UInt64($0) + 1) }
    if let heir { try transfer(by: position, to: heir) }
    return false
  }

  // MARK: States

  /// Whether the members that are back are no quorum, as after a membership change that was still
  /// being forwarded when they were chosen.
  private var needsAbsentMembers: Bool { !isQuorum(members.indices.filter { isPresent[$0] }) }

  func membership(of position: Int) -> GroupMembership {
    GroupMembership(members[position].node.raft.tracker.config)
  }

  /// Whether a member is back, and leads.
  private func isLeader(_ position: Int) -> Bool {
    isPresent[position] && members[position].isAwake && members[position].summary.state == .leader
  }

  /// The leader of the latest term among the members that are back.
  private var latestLeader: Int? {
    members.indices.filter { isLeader($0) }.max {
      members[$0].summary.term < members[$1].summary.term
    }
  }

  /// The members that are back and that a leader replicates to, itself included.
  private func group(of leader: Int) -> [Int] {
    members[leader].node.raft.tracker.progress.all.map { Int($0.id) - 1 }.filter { isPresent[$0] }
  }

  /// Whether a leader has a vote, and its group has everything and is idle.
  private func isCalm(_ leader: Int) -> Bool {
    let raft = members[leader].node.raft
    let membership = membership(of: leader)
    guard membership.hasVote(raft.id), !membership.leavesByItself, raft.leadTransferee == 0 else {
      return false
    }
    return group(of: leader).allSatisfy { position in
      let (now, progress) = (
        members[position].summary, raft.tracker.progress[of: UInt64(position) + 1]
      )
      return now.term == raft.term && now.lead == raft.id && now.applied == raft.lastIndex
        && progress?.match == raft.lastIndex && progress?.state == .replicate
    }
  }

  /// Whether a member leads, or could still be elected under the membership it knows.
  ///
  /// A leader that was removed from the voters steps down when it knows that the change is
  /// committed. Other members may not know that yet and still need its vote, which it refuses to
  /// candidates with a shorter log.
  ///
  /// > Source: etcd-io/raft `raft.go`, `Config.StepDownOnRemoval`, `switchToConfig`.
  private var canAnyoneWin: Bool {
    members.indices.contains { position in
      guard isPresent[position] else { return false }
      let (membership, raft) = (membership(of: position), members[position].node.raft)
      if raft.state == .leader { return true }
      return membership.hasVote(raft.id)
        && membership.isQuorum { id in
          isPresent[Int(id) - 1]
            && raft.lastID.isNotBehind(members[Int(id) - 1].node.raft.lastID)
        }
    }
  }

  // MARK: A healthy group

  /// Checks that requests and reads, of the leader and of a follower, need no timeout.
  private mutating func serveAtOnce(_ leader: Int, _ choices: Choices) throws {
    let other = choices.element(of: group(of: leader))
    let (last, replicatedBefore) = (members[leader].summary.lastIndex, replicatedCount)
    try request(leader)
    try read(leader)
    let reads = [requestCount, requestCount + 2]
    try request(leader)
    try read(other)
    let isForwarded = other == leader || !settings.config.disableProposalForwarding
    if isForwarded { try request(other) }
    try settle()
    let newCount = isForwarded ? 3 : 2
    try checkApplied(last + UInt64(newCount), leader)
    let copyCount = newCount * (group(of: leader).count - 1)
    try checkLaw(
      .sendsOnce,
      replicatedCount - replicatedBefore == copyCount,
      "\(replicatedCount - replicatedBefore) entries were sent, not \(copyCount)" + stateLines
    )
    try checkLaw(
      .promptness,
      referee.openReads.isDisjoint(with: reads),
      "a read of member \(leader + 1) or \(other + 1) is not answered without a timeout"
        + stateLines
    )
  }

  /// Makes a request that a member must not refuse.
  ///
  /// With a limit on uncommitted data, the next request may have to wait for this one.
  private mutating func request(_ position: Int) throws(BrokenRaftLaw) {
    let refusalCount = counts.refusals
    try propose(position)
    if settings.config.maxUncommittedEntriesSize > 0 { try settle() }
    try checkLaw(
      .promptness,
      counts.refusals == refusalCount,
      "the request of member \(position + 1) is refused, although nothing is uncommitted"
        + stateLines
    )
  }

  /// Checks that a leader's group has applied exactly what it has.
  private func checkApplied(_ index: UInt64, _ leader: Int) throws(BrokenRaftLaw) {
    try checkLaw(
      .promptness,
      group(of: leader).allSatisfy { members[$0].application.index == index },
      "not all members have applied the requests up to \(index) without a timeout" + stateLines
    )
  }

  /// Adds a member that starts for the first time, and checks that it needs no timeout to catch up.
  mutating func join(_ position: Int, _ type: ConfChangeType) throws(BrokenRaftLaw) {
    let change = ConfChangeV2([ConfChangeSingle(type, members[position].id)])
    trace?.note(.proposedChange(members[0].id, describeSteps(change)))
    try with(0) { (node) throws(RaftError) in try node.propose(change) }
    try settle()
    try checkApplied(members[0].summary.lastIndex, 0)
  }

  /// Checks that an idle group sends heartbeats and responses to them, and nothing else.
  private mutating func checkSilence(_ leader: Int) throws {
    let group = group(of: leader)
    let otherCount = members[leader].node.raft.tracker.progress.all.count - 1
    // The first heartbeats answer the reads that still wait for a quorum.
    for position in group { try tick(position, by: 1) }
    try settle()
    for _ in 0..<3 * settings.config.electionTick {
      let sentCount = counts.sent
      for position in group { try tick(position, by: 1) }
      try settle()
      try checkLaw(
        .silence,
        counts.sent - sentCount == otherCount + group.count - 1,
        "an idle group sends \(counts.sent - sentCount) messages in a tick, not \(otherCount) "
          + "heartbeats and \(group.count - 1) responses" + stateLines
      )
    }
    try checkLaw(.silence, isCalm(leader), "an idle group changes its state" + stateLines)
  }

  /// Checks that a leadership transfer needs no timeout, and that the new leader serves requests.
  private mutating func transferAtOnce(from leader: Int, _ choices: Choices) throws -> Int {
    let membership = membership(of: leader)
    let voters = group(of: leader).filter { membership.hasVote(UInt64($0) + 1) }
    let heir = choices.element(of: voters)
    if heir == leader { return leader }
    // The heir may still lack the last entry.
    if choices.bool() { try request(leader) }
    let last = members[leader].summary.lastIndex
    try transfer(by: leader, to: heir)
    try settle()
    try checkLaw(
      .promptness,
      latestLeader == heir,
      "leadership was not transferred from \(leader + 1) to \(heir + 1)" + stateLines
    )
    try request(heir)
    try settle()
    try checkApplied(last + 2, heir)
    return heir
  }

  /// Checks that a membership change that the present members can decide needs no timeout.
  ///
  /// - Returns: Whether there was a change.
  private mutating func changeAtOnce(_ leader: Int, _ choices: Choices) throws -> Bool {
    let before = referee.membership(at: members[leader].summary.applied)
    let change =
      before.isJoint ? ConfChangeV2([]) : randomChange(choices, stepCount: choices.int(in: 1...2))
    let entered = before.applying(change)
    let left = entered.leavesByItself ? entered.applying(ConfChangeV2([])) : entered
    let isPossible = [entered, left].allSatisfy { $0.isQuorum { isPresent[Int($0) - 1] } }
    guard isPossible, entered != before else { return false }
    trace?.note(.proposedChange(members[leader].id, describeSteps(change)))
    try with(leader) { (node) throws(RaftError) in try node.propose(change) }
    try settle()
    let now = referee.memberships.last?.membership
    try checkLaw(
      .promptness,
      now == left,
      "the change [\(describeSteps(change))] led to \(now ?? before) without a timeout, not to "
        + "\(left)" + stateLines
    )
    return true
  }
}
