internal import EtcdMessages

/// A violated invariant of a member's state.
package struct BrokenRaftInvariant: Error, Equatable, Sendable, CustomStringConvertible {
  /// The invariant, and the values that violate it.
  package let description: String
  /// Whether the invariant is about the step between two states, not about a single state.
  package internal(set) var isStep = false

  /// Creates a violation with its description.
  package init(_ description: String) { self.description = description }
}

/// Throws unless an invariant holds.
func require(
  _ condition: Bool,
  _ law: @autoclosure () -> String
) throws(BrokenRaftInvariant) {
  if !condition { throw BrokenRaftInvariant(law()) }
}

/// A member's state in a few numbers, which the next state is checked against.
package struct RaftSummary: Hashable, Sendable {
  /// Latest term.
  package var term: UInt64
  /// Vote of that term.
  package var vote: UInt64
  /// Leader of that term.
  package var lead: UInt64
  /// Role of the member.
  package var state: StateType
  /// Highest index known to be committed.
  package var committed: UInt64
  /// Highest index applied.
  package var applied: UInt64
  /// Last index of its log.
  package var lastIndex: UInt64

  /// Creates a summary.
  package init(
    term: UInt64,
    vote: UInt64,
    lead: UInt64,
    state: StateType,
    committed: UInt64,
    applied: UInt64,
    lastIndex: UInt64
  ) {
    (self.term, self.vote, self.lead, self.state) = (term, vote, lead, state)
    (self.committed, self.applied, self.lastIndex) = (committed, applied, lastIndex)
  }
}

extension Raft {
  /// The state in a few numbers.
  package var summary: RaftSummary {
    RaftSummary(
      term: term,
      vote: vote,
      lead: lead,
      state: state,
      committed: log.committed,
      applied: log.applied,
      lastIndex: log.lastIndex
    )
  }

  /// Throws if the state violates an invariant.
  ///
  /// - Complexity: O(*entries not durable* + *members*²)
  package func checkInvariants() throws(BrokenRaftInvariant) {
    try checkState()
    try tracker.checkInvariants()
  }

  /// Throws if the state, or the step to it from an earlier one, violates an invariant.
  ///
  /// The membership is not checked here, because it seldom changes.
  ///
  /// - Returns: The state to check the next step against, and ``lastIDInStorage``.
  /// - Complexity: O(*entries not durable* + *members*)
  package func examined(
    from before: RaftSummary?
  ) throws(BrokenRaftInvariant) -> (summary: RaftSummary, handedOut: EntryID?) {
    try checkState()
    if let before { try checkStep(from: before) }
    return (summary, lastIDInStorage)
  }

  private func checkState() throws(BrokenRaftInvariant) {
    try log.checkInvariants(term: term)
    switch state {
    case .leader:
      try require(lead == id && vote == id, "leader \(id) has lead \(lead) and vote \(vote)")
      try require(
        leadTransferee == 0 || tracker.config.voters.contains(leadTransferee)
          || !tracker.config.voters.contains(id),
        "leader \(id) transfers to \(leadTransferee), which is not a voter in \(tracker.config)"
      )
      try checkProgress()
    case .candidate:
      try require(lead == 0 && vote == id, "candidate \(id) has lead \(lead) and vote \(vote)")
    case .preCandidate: try require(lead == 0, "pre-candidate \(id) has lead \(lead)")
    case .follower: try require(lead != id, "follower \(id) follows itself")
    }
    if state != .leader {
      try require(leadTransferee == 0, "\(id) has a transferee, but is not the leader")
    }
    for message in messages {
      try require(message.to != id, "\(message.type) is addressed to its sender \(id)")
      try require(!message.type.waitsForAppend, "\(message.type) is sent before the append")
    }
  }

  private func checkProgress() throws(BrokenRaftInvariant) {
    let lastIndex = log.lastIndex
    for progress in tracker.progress.all {
      try require(
        progress.match <= lastIndex && progress.match < progress.next,
        "\(progress.id) has [\(progress)], but the log ends at \(lastIndex)"
      )
      switch progress.state {
      case .probe:
        try require(
          progress.inflights.count == 0 && progress.pendingSnapshot == 0,
          "\(progress.id) probes with appends or a snapshot in flight: [\(progress)]"
        )
      case .replicate:
        try require(
          progress.pendingSnapshot == 0 && progress.next <= lastIndex + 1,
          "\(progress.id) replicates beyond \(lastIndex): [\(progress)]"
        )
        try require(
          progress.inflights.isOrdered(after: progress.match, before: progress.next),
          "\(progress.id) has confirmed appends in flight, or none in order: [\(progress)], "
            + "\(progress.inflights.appends.map(\.index))"
        )
      case .snapshot:
        // `next` may be below the snapshot: a late rejection moves it back in this state too.
        try require(
          progress.inflights.count == 0,
          "\(progress.id) is sent a snapshot with appends in flight: [\(progress)]"
        )
      }
    }
  }

  /// Throws if the step from an earlier state to this one violates an invariant.
  package func checkStep(from before: RaftSummary) throws(BrokenRaftInvariant) {
    do throws(BrokenRaftInvariant) {
      try checkNumbers(from: before)
      if term == before.term { try checkTerm(from: before) }
    } catch {
      var broken = error
      broken.isStep = true
      throw broken
    }
  }

  private func checkNumbers(from before: RaftSummary) throws(BrokenRaftInvariant) {
    try require(term >= before.term, "term regressed from \(before.term) to \(term)")
    try require(
      log.committed >= before.committed,
      "commit regressed from \(before.committed) to \(log.committed)"
    )
    try require(
      log.applied >= before.applied,
      "applied regressed from \(before.applied) to \(log.applied)"
    )
    if state == .preCandidate {
      // A pre-vote must not change the term.
      try require(term == before.term, "pre-votes raised the term from \(before.term) to \(term)")
    }
    if term != before.term {
      try require(state != .leader, "\(id) became leader of new term \(term) in one step")
    }
  }

  /// Checks a step within one term.
  private func checkTerm(from before: RaftSummary) throws(BrokenRaftInvariant) {
    try require(
      vote == before.vote || before.vote == 0,
      "vote of term \(term) changed from \(before.vote) to \(vote)"
    )
    try require(
      lead == before.lead || lead == 0 || before.lead == 0,
      "leader of term \(term) changed from \(before.lead) to \(lead)"
    )
    switch (before.state, state) {
    case (.leader, .candidate), (.leader, .preCandidate), (.follower, .leader):
      throw BrokenRaftInvariant("\(before.state) became \(state) within term \(term)")
    case (.leader, .leader):
      try require(
        log.lastIndex >= before.lastIndex,
        "leader truncated its log from \(before.lastIndex) to \(log.lastIndex)"
      )
    default: break
    }
  }
}
