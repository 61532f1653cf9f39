internal import EtcdMessages
internal import RaftCore

/// Checks the laws that need the states of all members: every vote, commit and applied entry.
///
/// Each member is checked after each of its steps. Expensive checks run only after a relevant
/// change: a new entry, a commit, a leader or a configuration.
struct Referee {
  /// Summary of each member's last state, by position; nil after a crash.
  private(set) var summaries: [RaftSummary?]
  /// Term and last index that each member has confirmed, by position.
  var promises: [EntryID]
  private var electionSafety = ElectionSafety()
  /// For each term, the last entry that its leader has had so far.
  private var leaderEnds: [UInt64: EntryID] = [:]
  var logMatching = LogMatching<UInt64>()
  /// For each index, the digest of all entries up to it, as the first member has applied them.
  var appliedDigests: [UInt64: UInt64] = [0: 0, 1: 0]
  /// Votes of each member, by position, in the order they were seen.
  var ballots: [[Ballot]]
  /// The index after the highest that any log has had.
  var nextIndex = 0
  /// The committed entries, by index.
  var commits = [Commit(term: 0, by: 0), Commit(term: 1, by: 1)]
  /// Memberships with the index of the change that led to them, in ascending order.
  var memberships: [(index: UInt64, membership: GroupMembership)]
  /// The votes that each member has received as a candidate, by position.
  var tallies: [Tally]
  /// Unanswered appends between members, at position `from * count + to`.
  var windows: [Window]
  /// For each read, by its number: the commit index that its answer must reach.
  var readFloors: [UInt64?] = []
  /// Numbers of the reads that were not answered yet.
  var openReads: Set<UInt64> = []
  /// Whether the next step handles a response to an append.
  var hasAnswer = false
  /// Number of elected leaders.
  private(set) var electionCount = 0

  /// Term and index of the snapshot that founding members start from.
  static let founding = EntryID(term: 1, index: 1)

  /// A vote of one member in one term.
  struct Ballot {
    var term: UInt64
    var candidate: UInt64
  }

  /// A committed entry, and the term of the leader that committed it.
  struct Commit {
    var term: UInt64
    var by: UInt64
  }

  /// Creates a referee for a number of members, of which the first are voters.
  init(memberCount: Int, voterCount: Int) {
    let voters = GroupMembership(voters: Set((1...voterCount).map(UInt64.init)))
    memberships = [(Self.founding.index, voters)]
    tallies = Array(repeating: Tally(term: 0), count: memberCount)
    summaries = Array(repeating: nil, count: memberCount)
    promises = Array(repeating: .zero, count: memberCount)
    ballots = Array(repeating: [], count: memberCount)
    windows = Array(repeating: Window(), count: memberCount * memberCount)
  }

  /// Highest index that any member knows as committed.
  var committed: UInt64 { UInt64(commits.count) - 1 }

  /// Latest term that had a leader; 0 if there was none.
  var latestTerm: UInt64 { electionSafety.leaders.keys.max() ?? 0 }

  /// Forgets a member's last state, because it was lost in a crash.
  mutating func forget(_ position: Int) { summaries[position] = nil }

  // MARK: States

  /// Checks a member after one of its steps.
  ///
  /// - Complexity: O(*entries not durable* + *members*), and more if something was committed
  mutating func check(
    _ position: Int,
    of members: [SimulatedMember]
  ) throws(BrokenRaftLaw) {
    let member = members[position]
    guard member.isRunning else { return }
    try member.inspect { (node) throws(BrokenRaftLaw) in try check(&node, position, members) }
  }

  /// Checks a member's node after one of its steps.
  mutating func check(
    _ node: inout RawNode,
    _ position: Int,
    _ members: [SimulatedMember]
  ) throws(BrokenRaftLaw) {
    if node.raft.state == .leader, case let term = node.raft.term,
      let old = leaderEnds.updateValue(node.raft.lastID, forKey: term)
    {
      try LeaderAppendOnly.observe(leader: node.id, in: term, after: (old.term, old.index)) {
        $1 < node.raft.firstIndex || node.raft.term(at: $1) == $0
      }
    }
    let before = summaries[position]
    let now: RaftSummary
    let handedOut: EntryID?
    do throws(BrokenRaftInvariant) {
      (now, handedOut) = try node.raft.examined(from: before)
      // The tracker only changes when entries are applied and at a start, which has no previous
      // state.
      if now.applied != before?.applied { try node.raft.tracker.checkInvariants() }
    } catch {
      throw BrokenRaftLaw(error.isStep ? .legalSteps : .invariants, "member \(node.id): \(error)")
    }
    if now.committed > before?.committed ?? 0 {
      try checkCommits(&node, from: before?.committed ?? 0, members)
    }
    if now.state == .candidate || now.state == .preCandidate {
      try checkCampaign(&node, now, from: before)
    }
    try checkPromise(now, position)
    if let handedOut { try checkEnd(handedOut, of: members[position]) }
    if now.state == .leader {
      // The leader's progress only changes with responses and together with its other state.
      if hasAnswer || now != before {
        try checkMatches(&node, now, members)
        try checkProgress(&node, now)
      }
      if before?.state != .leader || before?.term != now.term { try checkLeader(&node, now) }
    }
    summaries[position] = now
    hasAnswer = false
  }

  private func checkCampaign(
    _ node: inout RawNode,
    _ now: RaftSummary,
    from before: RaftSummary?
  ) throws(BrokenRaftLaw) {
    guard before?.state != now.state || before?.term != now.term, now.applied < now.committed
    else { return }
    let waiting = node.raft.entries(after: now.applied)
      .first { $0.isConfChange && $0.index <= now.committed }
    try checkLaw(
      .campaignsWhenApplied,
      waiting == nil,
      "member \(node.id) campaigns before it has applied the committed membership change at "
        + "\(waiting?.index ?? 0)"
    )
  }

  /// Checks that the log ends with the last entry handed to storage.
  private func checkEnd(_ last: EntryID, of member: SimulatedMember) throws(BrokenRaftLaw) {
    try checkLaw(
      .handedOutStays,
      last == member.handedOut,
      "the log of member \(member.id) ends at \(last.index) of term \(last.term), but the last entry "
        + "handed to storage is \(member.handedOut.index) of term \(member.handedOut.term)"
    )
  }

  /// Checks that members have the entries up to `match`, unless they are in a later term.
  private func checkMatches(
    _ node: inout RawNode,
    _ now: RaftSummary,
    _ members: [SimulatedMember]
  ) throws(BrokenRaftLaw) {
    for place in node.raft.tracker.progress.indices {
      let progress = node.raft.tracker.progress[place]
      let position = Int(progress.id) - 1
      if progress.id == now.lead || summaries[position]?.term ?? 0 > now.term { continue }
      let counted = EntryID(term: node.raft.term(at: progress.match), index: progress.match)
      // Compacted entries are covered by a snapshot, whose digest is compared.
      if counted.term == 0 { continue }
      try checkLaw(
        .matchIsTrue,
        members[position].holds(counted, orIsPast: now.term),
        "leader \(node.id) of term \(now.term) has match \(counted.index) of term \(counted.term) "
          + "for \(progress.id), whose disk lacks that entry"
      )
    }
  }

  // MARK: Leaders

  private mutating func checkLeader(
    _ node: inout RawNode,
    _ now: RaftSummary
  ) throws(BrokenRaftLaw) {
    try electionSafety.observe(leader: node.id, in: now.term)
    electionCount += 1
    let voters = GroupMembership(node.raft.tracker.config)
    try checkLaw(
      .electedByQuorum,
      voters.isQuorum { vote(of: $0, in: now.term) == node.id },
      "member \(node.id) leads term \(now.term) without the durable votes of a quorum of \(voters)"
    )
    // An old match is rarely wrong, so `checkMatches` would seldom see that one was kept.
    for place in node.raft.tracker.progress.indices {
      let progress = node.raft.tracker.progress[place]
      try checkLaw(
        .matchIsTrue,
        progress.id == node.id || progress.match == 0,
        "new leader \(node.id) has match \(progress.match) for \(progress.id), which has confirmed "
          + "nothing in term \(now.term)"
      )
    }
    // Compacted entries are covered by a snapshot, whose digest is compared.
    let uncompacted = (min(node.raft.firstIndex, committed + 1)..<committed + 1).map {
      index -> LeaderCompleteness.Commit in
      (commits[Int(index)].term, index, commits[Int(index)].by)
    }
    try LeaderCompleteness.observe(leader: node.id, in: now.term, after: uncompacted) {
      node.raft.term(at: $1) == $0
    }
  }
}
