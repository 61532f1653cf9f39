internal import EtcdMessages

extension Raft {
  /// Resets the state that belongs to a term or a role.
  ///
  /// > Source: features.md RAFT-2.
  mutating func reset(term: UInt64) {
    if self.term != term {
      self.term = term
      vote = Message.none
    }
    lead = Message.none
    electionElapsed = 0
    heartbeatElapsed = 0
    resetRandomizedElectionTimeout()
    leadTransferee = Message.none
    tracker.resetVotes()
    let lastIndex = log.lastIndex
    for position in tracker.progress.indices {
      let before = tracker.progress[position]
      var progress = Progress(
        id: before.id,
        next: lastIndex + 1,
        isLearner: before.isLearner,
        inflights: tracker.window
      )
      if before.id == id { progress.match = lastIndex }
      tracker.progress[position] = progress
    }
    pendingConfIndex = 0
    uncommittedByteCount = 0
    readOnly = ReadOnly(config.readOnlyOption)
  }

  /// Becomes a follower, of a leader or of none yet.
  mutating func becomeFollower(term: UInt64, lead: UInt64) {
    reset(term: term)
    self.lead = lead
    state = .follower
    note { .becameFollower(term: $0.term) }
    trace(.becomeFollower)
  }

  /// Becomes a candidate in the next term, and votes for itself.
  mutating func becomeCandidate() {
    precondition(state != .leader, "a leader cannot become a candidate")
    reset(term: term + 1)
    vote = id
    state = .candidate
    note { .becameCandidate(term: $0.term) }
    trace(.becomeCandidate)
  }

  /// Becomes a pre-candidate; term and vote do not change.
  mutating func becomePreCandidate() {
    precondition(state != .leader, "a leader cannot become a pre-candidate")
    tracker.resetVotes()
    lead = Message.none
    state = .preCandidate
    note { .becamePreCandidate(term: $0.term) }
  }

  /// Becomes the leader, and appends an empty entry of its term.
  ///
  /// Entries of earlier terms can be committed only together with an entry of this term.
  ///
  /// > Source: features.md RAFT-6; Raft, §5.4.2.
  mutating func becomeLeader() {
    precondition(state != .follower, "a follower cannot become a leader")
    reset(term: term)
    lead = id
    state = .leader
    trace(.becomeLeader)
    if let own = tracker.progress.position(of: id) {
      tracker.progress[own].becomeReplicate()
      tracker.progress[own].isRecentlyActive = true
    }
    // The unapplied entries may contain a membership change. Searching them could take long, so new
    // changes wait until all of them are applied.
    pendingConfIndex = log.lastIndex
    let isAppended = append([Entry(proposing: nil)])
    precondition(isAppended, "an empty entry always fits")
    note { .becameLeader(term: $0.term) }
  }

  // MARK: Ticks

  /// Advances the clock by one tick.
  package mutating func tick() {
    if state == .leader { tickHeartbeat() } else { tickElection() }
  }

  private mutating func tickElection() {
    electionElapsed += 1
    guard electionElapsed >= randomizedElectionTimeout, isPromotable else { return }
    electionElapsed = 0
    hup(by: config.preVote ? .preElection : .election)
  }

  private mutating func tickHeartbeat() {
    heartbeatElapsed += 1
    electionElapsed += 1
    if electionElapsed >= config.electionTick {
      electionElapsed = 0
      if config.checkQuorum { checkQuorum() }
      // The transfer took too long: abort it, and accept proposals again.
      if state == .leader { leadTransferee = Message.none }
    }
    guard state == .leader, heartbeatElapsed >= config.heartbeatTick else { return }
    heartbeatElapsed = 0
    broadcastHeartbeat()
  }
}
