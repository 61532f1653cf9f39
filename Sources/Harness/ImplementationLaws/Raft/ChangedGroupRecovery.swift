internal import Simulation

/// What a group without faults must do after its voters have changed.
struct ChangedGroupRecovery {
  /// How often a group may come into a state that promises nothing; then the case ends.
  private static let attemptCount = 20
  /// Election timeouts within which a raft that removes voters at all is expected to do so.
  private static let probeTimeouts = 2

  private let group: NodeGroup
  private let recovery: NodeRecovery

  init(_ group: NodeGroup, _ recovery: NodeRecovery) {
    (self.group, self.recovery) = (group, recovery)
  }

  /// Shuts down the removed and the failed nodes, and lets the others serve.
  ///
  /// - Returns: Their leader; nil if a correct raft might not serve in their state.
  @discardableResult
  func serve(without failed: Set<UInt64> = []) throws -> Int? {
    for _ in 0..<Self.attemptCount {
      let ids = RemainingNodes(group.referee, without: failed).ids
      for position in group.nodes.indices {
        if ids.contains(UInt64(position) + 1) {
          try group.restart(position)
        } else {
          group.crash(position)
        }
      }
      let electionCount = group.referee.electionCount
      let leader = try recovery.serve {
        let remaining = RemainingNodes(group.referee, without: failed)
        let isDisrupted = remaining.mayBeDisrupted && group.referee.electionCount > electionCount
        return remaining.ids == ids && remaining.mustServe && !isDisrupted
      }
      if let leader { return leader }
      try group.pass()
    }
    return nil
  }

  /// Lets a leader and as many other voters fail as the new configuration must bear.
  func serveWithBareMajority(after leader: Int) throws {
    let (id, voters) = (UInt64(leader) + 1, group.referee.voters)
    guard voters.count > 2 else { return }
    let order = [id] + voters.subtracting([id]).sorted()
    try serve(without: Set(order.prefix((voters.count - 1) / 2)))
  }

  /// Removes two followers; a raft that has made the first change must make the second, too.
  ///
  /// Between the two, it adds a node that is already a voter; the raft may commit or refuse that.
  func removeFollowers() throws {
    guard group.referee.voters.count > 3, try removeFollower(within: Self.probeTimeouts),
      let leader = try serve()
    else { return }
    try group.propose(.add(UInt64(leader) + 1), at: leader)
    guard try serve() != nil, group.referee.voters.count > 2 else { return }
    let isRemoved = try removeFollower(within: NodePatience.timeoutCount)
    try checkLaw(
      .liveness,
      isRemoved,
      "after \(NodePatience.timeoutCount) election timeouts without faults, no follower is removed, "
        + "although the change before is committed"
    )
    try serve()
  }

  /// Asks the leader for a removal in each election timeout; returns whether the voters change.
  private func removeFollower(within timeouts: Int) throws -> Bool {
    let (voters, timeout) = (group.referee.voters, group.settings.electionTicks)
    for tick in 0..<timeouts * timeout where group.referee.voters == voters {
      if tick == 2 * timeout { group.stopDrawing() }
      if tick.isMultiple(of: timeout), let leader = group.leader,
        let follower = voters.subtracting([UInt64(leader) + 1]).max()
      {
        try group.propose(.remove(follower), at: leader)
      }
      try group.pass()
    }
    return group.referee.voters != voters
  }
}
