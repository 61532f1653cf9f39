/// Membership, progress of each member, and votes of the current election.
///
/// > Source: etcd-io/raft `tracker/tracker.go`, `ProgressTracker`.
package struct ProgressTracker: Equatable, Sendable {
  /// A vote in the current election.
  struct Vote: Equatable, Sendable {
    var id: UInt64
    var isGranted: Bool
  }

  /// Voters and learners.
  package internal(set) var config = TrackerConfig()
  /// Replication progress of each member.
  package internal(set) var progress = ProgressMap()
  /// Votes in order of arrival.
  private(set) var votes: [Vote] = []
  /// Empty window of inflights, which each new member starts with.
  let window: Inflights

  /// Creates a tracker without members.
  package init(window: Inflights) {
    self.window = window
  }

  /// Adopts the result of a membership change.
  package mutating func adopt(_ changer: ConfChanger) {
    config = changer.config
    progress = changer.progress
  }

  /// Highest index known to be durable on a quorum.
  ///
  /// - Complexity: O(*n*²) in the number of voters
  package var committedIndex: UInt64 {
    // Otherwise the closure would capture the whole tracker.
    let progress = progress
    return voters.committedIndex { progress.match(of: $0) }
  }

  /// The voters that decide.
  var voters: JointConfig {
    @inline(__always) _read { yield config.voters }
  }

  /// Whether a quorum has responded since the last quorum check.
  var isQuorumActive: Bool {
    voters.result { id in
      progress[of: id].flatMap { $0.isLearner ? nil : $0.isRecentlyActive }
    } == .won
  }

  /// Removes all votes.
  mutating func resetVotes() { votes.removeAll(keepingCapacity: true) }

  /// Records a member's vote, unless it has already voted.
  mutating func record(_ id: UInt64, isGranted: Bool) {
    if !votes.contains(where: { $0.id == id }) { votes.append(Vote(id: id, isGranted: isGranted)) }
  }

  /// Number of votes from voters, and the result of the election.
  var tally: (granted: Int, rejected: Int, result: VoteResult) {
    var granted = 0
    var rejected = 0
    for vote in votes where progress[of: vote.id]?.isLearner == false {
      if vote.isGranted { granted += 1 } else { rejected += 1 }
    }
    let result = voters.result { id in votes.first { $0.id == id }?.isGranted }
    return (granted, rejected, result)
  }
}

extension ProgressTracker {
  /// Throws if the membership violates an invariant.
  package func checkInvariants() throws(BrokenRaftInvariant) {
    try config.checkInvariants(progress)
  }
}

extension TrackerConfig {
  /// Throws if the membership is invalid, or does not match the members with progress.
  ///
  /// > Source: etcd-io/raft `confchange/confchange.go`, `checkInvariants`.
  package func checkInvariants(_ progress: ProgressMap) throws(BrokenRaftInvariant) {
    for id in voters.ids + learners.ids + learnersNext.ids {
      try require(progress[of: id] != nil, "no progress of \(id) in \(self)")
    }
    for member in progress.all {
      try require(
        voters.contains(member.id) || learners.contains(member.id),
        "progress of \(member.id), which is not in \(self)"
      )
      try require(
        member.isLearner == learners.contains(member.id),
        "\(member.id) has isLearner \(member.isLearner) in \(self)"
      )
    }
    for id in learners.ids {
      try require(!voters.contains(id), "\(id) is voter and learner in \(self)")
    }
    for id in learnersNext.ids {
      try require(
        voters.outgoing.contains(id) && !voters.incoming.contains(id),
        "\(id) is in learnersNext but not a voter of the old set only, in \(self)"
      )
    }
    if !voters.isJoint {
      try require(learnersNext.isEmpty, "learnersNext without a joint configuration: \(self)")
      try require(!autoLeave, "autoLeave without a joint configuration: \(self)")
    }
  }
}
