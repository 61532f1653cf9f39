internal import EtcdMessages

extension Raft {
  /// Handles a message.
  ///
  /// - Throws: ``RaftError/proposalDropped``, or another error if the message is invalid; the log
  ///   is then unchanged.
  ///
  /// > Source: features.md RAFT-10; raft-interaction.md §4.3.
  package mutating func step(_ message: Message) throws(RaftError) {
    guard message.isInRange else { throw .numberOutOfRange }
    if message.term == 0, message.type.needsTerm { throw .missingTerm(message.type) }
    trace(.receive(message))
    if message.term > term {
      guard acceptHigherTerm(message) else { return }
    } else if message.term < term, message.term != 0 {
      try answerLowerTerm(message)
      return
    }
    switch message.type {
    case .hup: hup(by: config.preVote ? .preElection : .election)
    case .storageAppendResp: try appended(AppendAck(message))
    case .storageApplyResp: try applied(message.entries)
    case .vote, .preVote: answerVote(message)
    default:
      switch state {
      case .leader: try stepLeader(message)
      case .candidate, .preCandidate: try stepCandidate(message)
      case .follower: try stepFollower(message)
      }
    }
  }

  /// Handles the higher term of a message; false if the message is to be ignored.
  private mutating func acceptHigherTerm(_ message: Message) -> Bool {
    let type = message.type
    if type == .vote || type == .preVote {
      // Ignore vote requests while the leader's lease is valid, unless the leader itself asked for
      // the election.
      let isForced = message.context == campaignTransferContext
      let hasLease =
        config.checkQuorum && lead != Message.none && electionElapsed < config.electionTick
      if hasLease && !isForced {
        let remainingTicks = config.electionTick - electionElapsed
        let request = voteRequest(message)
        note(.ignoredVoteInLease(request, remainingTicks: remainingTicks))
        return false
      }
    }
    switch type {
    case .preVote: break
    case .preVoteResp where !message.reject:
      // A granted pre-vote carries the requested term, which is entered only if a quorum grants it.
      // A rejection carries the voter's own term, which is indeed higher.
      break
    case .app, .heartbeat, .snap:
      noteHigherTerm(message)
      becomeFollower(term: message.term, lead: message.from)
    default:
      noteHigherTerm(message)
      becomeFollower(term: message.term, lead: Message.none)
    }
    return true
  }

  private mutating func noteHigherTerm(_ message: Message) {
    let (type, from, higher, own) = (message.type, message.from, message.term, term)
    note(.receivedHigherTerm(type, from: from, own: own, term: higher))
  }

  /// Whether a leader or candidate of an earlier term hears of the later one only by a response.
  ///
  /// Usually it need not: the member will campaign, and its vote request raises the sender's term.
  /// But a member without a vote never campaigns, and a voter asks only those members for their vote
  /// that are voters in the membership it knows.
  ///
  /// > Deviation: upstream does not respond. A member that campaigned up to a high term, and then
  /// > became a learner or was removed and added again, is lost to the group for good. See
  /// > ``Config/EarlierBehavior/ignoresLowerTermSilently``.
  private func mustTellTerm(to sender: UInt64) -> Bool {
    let voters = tracker.config.voters
    return !(voters.contains(id) && voters.contains(sender))
      && !config.earlierBehavior.contains(.ignoresLowerTermSilently)
  }

  /// Handles a message of an earlier term, and responds if the sender must learn the later one.
  private mutating func answerLowerTerm(_ message: Message) throws(RaftError) {
    let (type, from, lower, own) = (message.type, message.from, message.term, term)
    switch type {
    case .heartbeat, .app:
      // With `checkQuorum` or `preVote`, a member in a later term gets no votes from members that
      // hear from a leader of an earlier term. This response makes that leader step down.
      if config.checkQuorum || config.preVote || mustTellTerm(to: from) {
        send(Message(.appResp, to: from))
        return
      }
    case .vote where mustTellTerm(to: from), .preVote:
      // Without an answer to a pre-vote there could be a deadlock: a member with the longest log but
      // an earlier term, and members with a later term, would wait for each other.
      let request = voteRequest(message)
      note(.answeredVote(request, isGranted: false))
      var answer = Message(type.voteResponse, to: from, term: term)
      answer.reject = true
      send(answer)
      return
    case .storageAppendResp:
      return try appended(AppendAck(message))
    default: break
    }
    note(.ignoredLowerTerm(type, from: from, own: own, term: lower))
  }
}
