internal import EtcdMessages
internal import RaftCore

/// What a member must do with a message, by the rules of the paper.
///
/// Each rule is computed from the member's state before the message, and compared with its state
/// and its response afterwards.
///
/// > Source: Raft, Figure 2; features.md RAFT-21, RAFT-22; raft-interaction.md §4.3, §4.4.
enum ExpectedStep {
  /// It must grant or reject a vote.
  case vote(isGranted: Bool)
  /// It must ignore a vote request, because its leader's lease is valid.
  case ignore
  /// It must accept an append: its log then has these entries, and ends at an index.
  case accept(last: UInt64, commit: UInt64, answer: UInt64)
  /// It must reject an append, with a hint where the logs may agree.
  case reject(hint: EntryID)
  /// It must confirm its commit index, because only up to there the log surely is the leader's.
  case confirm
  /// A leader must count the entries that a member has confirmed.
  case count(UInt64)
  /// The votes decide what becomes of a candidate.
  case role(StateType)
}

extension Referee {
  /// Returns what a member must do with a message; nil if no rule covers it.
  mutating func expectation(
    of member: SimulatedMember,
    before message: Message
  ) -> ExpectedStep? {
    member.inspect { node in
      switch message.type {
      case .vote, .preVote: vote(&node, message, (member.ticksAlone, member.hasPostponed))
      case .voteResp: role(&node, message)
      case .app where message.term >= node.raft.term: append(&node, message)
      case .snap where message.term >= node.raft.term: .confirm
      case .appResp:
        node.raft.state == .leader && message.term == node.raft.term && !message.reject
          && message.index <= node.raft.lastIndex
          ? .count(message.index) : nil
      default: nil
      }
    }
  }

  private func vote(
    _ node: inout RawNode,
    _ request: Message,
    _ patience: (ticksAlone: Int, hasPostponed: Bool)
  ) -> ExpectedStep? {
    let raft = node.raft.summary
    // A late candidate gets no vote, but a pre-candidate must hear of the later term.
    if request.term < raft.term { return request.type == .preVote ? .vote(isGranted: false) : nil }
    if node.raft.config.checkQuorum, raft.lead != 0, request.context.isEmpty,
      request.term > raft.term
    {
      if patience.ticksAlone < node.raft.config.electionTick || raft.state == .leader {
        return .ignore
      }
      // A postponed campaign has started a new timeout.
      if patience.hasPostponed { return nil }
    }
    let isLater = request.term > raft.term
    let vote = isLater && request.type == .vote ? 0 : raft.vote
    let lead = isLater && request.type == .vote ? 0 : raft.lead
    let isFree =
      vote == request.from || vote == 0 && lead == 0 || isLater && request.type == .preVote
    let candidate = EntryID(term: request.logTerm, index: request.index)
    return .vote(isGranted: isFree && candidate.isNotBehind(node.raft.lastID))
  }

  /// Records a vote, and returns the role that it leads to.
  private mutating func role(_ node: inout RawNode, _ answer: Message) -> ExpectedStep? {
    let position = Int(node.id) - 1
    guard node.raft.state == .candidate, answer.term == node.raft.term else { return nil }
    if tallies[position].term != answer.term { tallies[position] = Tally(term: answer.term) }
    // With synchronous storage writes, a member's own vote is no message.
    if !node.raft.config.asyncStorageWrites { tallies[position].granted.insert(node.id) }
    if !tallies[position].rejected.contains(answer.from), !answer.reject {
      tallies[position].granted.insert(answer.from)
    } else if !tallies[position].granted.contains(answer.from) {
      tallies[position].rejected.insert(answer.from)
    }
    let (tally, members) = (tallies[position], GroupMembership(node.raft.tracker.config))
    if members.isQuorum(tally.granted.contains) { return .role(.leader) }
    return .role(members.isQuorum { !tally.rejected.contains($0) } ? .candidate : .follower)
  }

  private func append(_ node: inout RawNode, _ message: Message) -> ExpectedStep {
    let (committed, lastIndex) = (node.raft.committed, node.raft.lastIndex)
    if message.index < committed {
      return .accept(last: lastIndex, commit: committed, answer: committed)
    }
    guard message.index <= lastIndex, node.raft.term(at: message.index) == message.logTerm else {
      var index = min(message.index, lastIndex)
      while index > 0, node.raft.term(at: index) > message.logTerm { index -= 1 }
      return .reject(hint: EntryID(term: node.raft.term(at: index), index: index))
    }
    let end = message.index + UInt64(message.entries.count)
    let isNew = message.entries.contains { entry in
      entry.index > lastIndex || node.raft.term(at: entry.index) != entry.term
    }
    return .accept(
      last: isNew ? end : lastIndex,
      commit: max(committed, min(message.commit, end)),
      answer: end
    )
  }

  // MARK: Comparing

  /// Checks that a member did with a message what it must.
  ///
  /// - Parameters:
  ///   - member: The member.
  ///   - expected: What it must do.
  ///   - message: The message.
  ///   - answerCount: Number of its waiting responses before the message.
  /// - Throws: ``BrokenRaftLaw``
  func check(
    _ member: SimulatedMember,
    _ expected: ExpectedStep,
    after message: Message,
    answerCount: Int
  ) throws(BrokenRaftLaw) {
    let (now, answers) = member.inspect { node in
      (node.raft.summary, node.raft.messagesAfterAppend.dropFirst(answerCount))
    }
    let answer = answers.first { $0.to == message.from }
    let text = {
      "member \(member.id) answers \(describe(message)) with "
        + (answer.map { describe($0) } ?? "nothing")
    }
    switch expected {
    case .ignore:
      try checkLaw(.voteRule, answer == nil, text() + ", although it hears from its leader")
    case .vote(let isGranted):
      try checkLaw(
        .voteRule,
        answer.map { !$0.reject } == isGranted,
        text() + ", but must \(isGranted ? "grant" : "reject") it"
      )
    case .role(let role):
      try checkLaw(
        .electedByQuorum,
        now.state == role,
        "candidate \(member.id) is \(now.state) after \(describe(message)), but its votes make it "
          + "\(role)"
      )
    case .accept(let last, let commit, let index):
      try checkLaw(
        .appendRule,
        answer?.reject == false && answer?.index == index,
        text() + ", but must confirm \(index)"
      )
      try checkAccepted(member, message, last: last, commit: commit, answer: index)
    case .reject(let hint):
      let isRight =
        answer?.reject == true && answer?.index == message.index
        && answer?.rejectHint == hint.index && answer?.logTerm == hint.term
      try checkLaw(
        .appendRule,
        isRight,
        text()
          + ", but must name \(hint.index) of term \(hint.term) as the last index that may agree"
      )
    case .confirm:
      try checkLaw(
        .appendRule,
        answer?.reject == false && answer?.index == now.committed,
        text() + ", but must confirm its commit index \(now.committed)"
      )
    case .count(let index): try checkCount(member, index, of: message.from)
    }
  }

  /// Checks the log of a member that must accept an append.
  private func checkAccepted(
    _ member: SimulatedMember,
    _ message: Message,
    last: UInt64,
    commit: UInt64,
    answer index: UInt64
  ) throws(BrokenRaftLaw) {
    let now = member.summary
    try checkLaw(
      .appendRule,
      now.lastIndex == last && now.committed == commit,
      "after \(describe(message)), the log of member \(member.id) ends at \(now.lastIndex) with "
        + "commit \(now.committed), instead of \(last) with commit \(commit)"
    )
    let isMissing = member.inspect { node in
      // An append that starts below the commit index is only answered with that index.
      index >= message.index + UInt64(message.entries.count)
        && message.entries.contains { entry in
          entry.index > now.committed && node.raft.term(at: entry.index) != entry.term
        }
    }
    try checkLaw(
      .appendRule,
      !isMissing,
      "the log of member \(member.id) lacks entries of \(describe(message))"
    )
  }

  /// Checks that a leader knows what a member has confirmed, and goes on from there.
  private func checkCount(
    _ member: SimulatedMember,
    _ index: UInt64,
    of follower: UInt64
  ) throws(BrokenRaftLaw) {
    let match = member.inspect { $0.raft.tracker.progress.match(of: follower) }
    let isKnown = member.inspect { $0.raft.tracker.progress[of: follower] != nil }
    try checkLaw(
      .matchCounts,
      !isKnown || match >= index,
      "leader \(member.id) has match \(match) for \(follower), which confirmed \(index)"
    )
    let isWaiting = member.inspect { node in
      node.raft.tracker.progress[of: follower]?.state == .snapshot
        && match + 1 >= node.raft.firstIndex
    }
    try checkLaw(
      .matchCounts,
      !isWaiting,
      "leader \(member.id) still waits for \(follower) to restore a snapshot, although it "
        + "confirmed \(index)"
    )
  }

  /// Checks that a member enters the later term of a message.
  ///
  /// Pre-votes ask for a term that nobody has entered, and a lease protects from vote requests.
  func checkTerm(_ member: SimulatedMember, after message: Message) throws(BrokenRaftLaw) {
    switch message.type {
    case .vote, .preVote: return
    case .preVoteResp where !message.reject: return
    default:
      let term = member.summary.term
      try checkLaw(
        .laterTerm,
        term >= message.term,
        "member \(member.id) stays in term \(term) after \(describe(message))"
      )
    }
  }

  /// The votes that a candidate has received.
  struct Tally {
    var term: UInt64
    var granted: Set<UInt64> = []
    var rejected: Set<UInt64> = []
  }

  // MARK: Leaders

  /// Checks that a leader has committed what a quorum has, and keeps nothing from its followers.
  func checkProgress(_ node: inout RawNode, _ now: RaftSummary) throws(BrokenRaftLaw) {
    let (config, all) = (node.raft.tracker.config, node.raft.tracker.progress.all)
    // A leader without a vote only leads until the others know of it.
    guard config.voters.contains(node.id) else { return }
    let behind = all.first { $0.match > now.committed && node.raft.term(at: $0.match) == now.term }
    if behind != nil {
      for index in all.map(\.match) where index > now.committed {
        let isCommitted =
          node.raft.term(at: index) == now.term
          && GroupMembership.isQuorum(of: config.voters) { id in
            all.contains { $0.id == id && $0.match >= index }
          }
        try checkLaw(
          .commitsPromptly,
          !isCommitted,
          "leader \(node.id) has commit \(now.committed), but a quorum of \(config) has \(index)"
        )
      }
    }
    for progress in all where progress.state == .replicate && progress.id != node.id {
      try checkLaw(
        .sendsPromptly,
        progress.next > now.lastIndex || progress.inflights.count > 0 || progress.isPaused,
        "leader \(node.id) has entries up to \(now.lastIndex), but sends \(progress.id) nothing: "
          + "[\(progress)]"
      )
    }
  }
}
