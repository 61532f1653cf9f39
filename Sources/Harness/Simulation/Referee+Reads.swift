internal import RaftCore

extension Referee {
  /// Records that a read was requested.
  mutating func ask(_ number: UInt64) {
    while readFloors.count < number { readFloors.append(nil) }
    readFloors.append(committed)
    openReads.insert(number)
  }

  /// Checks the answer to a read.
  mutating func check(
    _ state: ReadState,
    of member: SimulatedMember
  ) throws(BrokenRaftLaw) {
    let number = state.requestContext.reversed().reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
    guard number < readFloors.count, let floor = readFloors[Int(number)] else { return }
    openReads.remove(number)
    guard member.config.readOnlyOption == .safe else { return }
    try checkLaw(
      .linearizableReads,
      state.index >= floor,
      "member \(member.id) reads at \(state.index), but \(floor) was committed before the request"
    )
  }

  /// Checks the lease of a member that is asked for a lease-based read.
  func checkLease(_ member: SimulatedMember) throws(BrokenRaftLaw) {
    guard member.config.readOnlyOption == .leaseBased else { return }
    let mayRead = member.inspect { node in
      node.raft.state != .leader
        || GroupMembership.isQuorum(of: node.raft.tracker.config.voters) { $0 == node.id }
    }
    if mayRead { return }
    // The leader checks once per election timeout whether it heard from a quorum, and steps down at
    // the second check without contact. A leadership transfer restarts this timeout.
    try checkLaw(
      .leasesEnd,
      member.ticksSinceQuorum
        <= (2 + member.transfersSinceQuorum) * member.config.electionTick,
      "leader \(member.id) answers a read \(member.ticksSinceQuorum) ticks after its last "
        + "contact with a quorum"
    )
  }

  /// Checks that a leader with check-quorum has heard from a quorum not too long ago.
  func checkContact(_ member: SimulatedMember) throws(BrokenRaftLaw) {
    guard member.config.checkQuorum else { return }
    let tickMax = (2 + member.transfersSinceQuorum) * member.config.electionTick
    if member.ticksSinceQuorum <= tickMax { return }
    let isAllowed = member.inspect { node in
      node.raft.state != .leader
        || GroupMembership.isQuorum(of: node.raft.tracker.config.voters) { $0 == node.id }
    }
    try checkLaw(
      .stepsDown,
      isAllowed,
      "leader \(member.id) leads on \(member.ticksSinceQuorum) ticks after its last contact with a "
        + "quorum"
    )
  }

  /// Checks that a leader steps down in a tick only if it has not heard from a quorum.
  func checkDeposed(_ member: SimulatedMember) throws(BrokenRaftLaw) {
    guard member.summary.state != .leader else { return }
    // The last check was at least an election timeout ago.
    let first = member.tickCount - member.config.electionTick + 1
    let heard = member.contacts.indices.filter { member.contacts[$0] >= first }.map(UInt64.init)
    let membership = member.inspect { GroupMembership($0.raft.tracker.config) }
    try checkLaw(
      .leadsOn,
      !membership.isQuorum { $0 == member.id || heard.contains($0) },
      "leader \(member.id) steps down, although it has just heard from \(heard)"
    )
  }

  // MARK: Timeouts

  /// Restarts a member's count of ticks if it has heard from a leader or granted a vote.
  func noteContact(_ member: SimulatedMember, _ message: Message, answerCount: Int) {
    switch message.type {
    case .app, .heartbeat, .snap, .vote: break
    default: return
    }
    let hasContact = member.inspect { node in
      switch message.type {
      case .app, .heartbeat, .snap: node.raft.lead == message.from && node.raft.term == message.term
      case .vote:
        node.raft.messagesAfterAppend.dropFirst(answerCount).contains {
          $0.type == .voteResp && $0.to == message.from && !$0.reject
        }
      default: false
      }
    }
    if hasContact { (member.ticksAlone, member.hasPostponed) = (0, false) }
  }

  /// Checks that a tick made a member campaign only after a full election timeout.
  func checkPatience(
    _ member: SimulatedMember,
    since role: StateType
  ) throws(BrokenRaftLaw) {
    guard role == .follower, member.summary.state != .follower else { return }
    try checkLaw(
      .patience,
      member.ticksAlone >= member.config.electionTick,
      "member \(member.id) campaigns \(member.ticksAlone) ticks after it heard from a leader or "
        + "granted a vote"
    )
  }
}
