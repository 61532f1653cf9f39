internal import EtcdMessages
internal import RaftCore

extension Referee {
  /// Checks a message that a member sends, against its disk.
  mutating func checkSent(
    _ message: Message,
    by member: SimulatedMember
  ) throws(BrokenRaftLaw) {
    switch message.type {
    case .vote: try checkCampaign(message, member)
    case .voteResp where !message.reject: try checkVote(message, member)
    case .appResp where !message.reject: try checkAppend(message, member)
    case .app where !message.entries.isEmpty: try checkWindow(message, member)
    case .snap: windows[pair(message)].clear()
    default: break
    }
  }

  // MARK: Votes

  /// A candidate that forgets its term can campaign in it again, with a shorter log.
  ///
  /// With asynchronous writes, raft leaves this order to the application.
  private func checkCampaign(_ message: Message, _ member: SimulatedMember) throws(BrokenRaftLaw) {
    let durable = member.disk.durable.hardState
    try checkLaw(
      .promisesAreDurable,
      durable.term >= message.term || member.inspect { $0.raft.config.asyncStorageWrites },
      "member \(member.id) campaigns in term \(message.term), but its disk has " + describe(durable)
    )
  }

  private mutating func checkVote(
    _ message: Message,
    _ member: SimulatedMember
  ) throws(BrokenRaftLaw) {
    let durable = member.disk.durable.hardState
    try checkLaw(
      .promisesAreDurable,
      durable.term > message.term || durable.term == message.term && durable.vote == message.to,
      "member \(member.id) votes for \(message.to) in term \(message.term), but its disk has "
        + describe(durable)
    )
    try record(vote: message.to, of: member.id, in: message.term)
  }

  /// Records a vote.
  mutating func record(
    vote candidate: UInt64,
    of voter: UInt64,
    in term: UInt64
  ) throws(BrokenRaftLaw) {
    let position = Int(voter) - 1
    guard let known = ballots[position].last(where: { $0.term <= term }), known.term == term else {
      return ballots[position].append(Ballot(term: term, candidate: candidate))
    }
    try checkLaw(
      .oneVotePerTerm,
      known.candidate == candidate,
      "member \(voter) votes for \(known.candidate) and for \(candidate) in term \(term)"
    )
  }

  /// Returns the candidate that a member has voted for in a term; nil if none is known.
  func vote(of voter: UInt64, in term: UInt64) -> UInt64? {
    ballots[Int(voter) - 1].last { $0.term == term }?.candidate
  }

  /// Checks that a member grants a vote only in the term of the request.
  func check(
    _ member: SimulatedMember,
    grantingSince promiseCount: Int,
    _ request: Message
  ) throws(BrokenRaftLaw) {
    for answer in member.inspect({ $0.raft.messagesAfterAppend }).dropFirst(promiseCount)
    where answer.to == request.from && !answer.reject {
      try checkLaw(
        .validMessages,
        answer.term == request.term,
        "member \(member.id) grants \(request.type) of term \(request.term) for \(answer.term)"
      )
    }
  }

  // MARK: Appends

  private mutating func checkAppend(
    _ message: Message,
    _ member: SimulatedMember
  ) throws(BrokenRaftLaw) {
    let (term, firstIndex, entryTerm) = member.inspect { node in
      (node.raft.term, node.raft.firstIndex, node.raft.term(at: message.index))
    }
    // An entry that was overwritten since was confirmed to a leader of an earlier term.
    guard message.index > 0, term == message.term else { return }
    let id = EntryID(term: entryTerm, index: message.index)
    try checkLaw(
      .promisesAreDurable,
      message.index < firstIndex || member.disk.has(id),
      "member \(member.id) confirms entry \(message.index), which is not on its disk"
    )
    let position = Int(member.id) - 1
    if message.term > promises[position].term || message.index > promises[position].index {
      promises[position] = EntryID(term: message.term, index: message.index)
    }
  }

  /// Checks that a member keeps the entries it has confirmed, as long as the term lasts.
  func checkPromise(_ now: RaftSummary, _ position: Int) throws(BrokenRaftLaw) {
    let promise = promises[position]
    try checkLaw(
      .promisesAreDurable,
      now.term != promise.term || now.lastIndex >= promise.index,
      "member \(position + 1) confirmed entry \(promise.index) in term \(now.term), but its log "
        + "ends at \(now.lastIndex)"
    )
  }

  /// Returns a leader's progress map before it handles a response of an earlier term.
  ///
  /// The result is nil for all other messages and members.
  func progress(of member: SimulatedMember, before message: Message) -> ProgressMap? {
    guard message.type == .appResp || message.type == .heartbeatResp,
      let now = summaries[Int(member.id) - 1], now.state == .leader, message.term < now.term
    else { return nil }
    return member.inspect { $0.raft.tracker.progress }
  }

  /// Checks that such a response did not change the progress map.
  func check(
    _ member: SimulatedMember,
    stillKnowing known: ProgressMap,
    _ message: Message
  ) throws(BrokenRaftLaw) {
    try checkLaw(
      .ignoresEarlierTerms,
      member.inspect { $0.raft.tracker.progress == known },
      "leader \(member.id) uses a response of an earlier term: \(describe(message))"
    )
  }

  // MARK: Snapshots

  /// Returns the last entry of a log that already contains a snapshot; nil if it does not.
  func lastEntry(of member: SimulatedMember, containing message: Message) -> EntryID? {
    guard let snapshot = message.snapshot else { return nil }
    return member.inspect { node in
      let isThere =
        snapshot.index >= node.raft.firstIndex
        && node.raft.term(at: snapshot.index) == snapshot.id.term
      return isThere ? node.raft.lastID : nil
    }
  }

  /// Checks that a snapshot did not remove entries from a log that contained it.
  func check(_ member: SimulatedMember, havingHad last: EntryID) throws(BrokenRaftLaw) {
    let (firstIndex, lastID) = member.inspect { ($0.raft.firstIndex, $0.raft.lastID) }
    try checkLaw(
      .snapshotsKeepLog,
      firstIndex <= last.index && lastID == last,
      "member \(member.id) had entries up to \(last.index); after a snapshot that its log already "
        + "contained, it has only \(firstIndex) to \(lastID.index)"
    )
  }

  // MARK: Windows

  /// The unanswered appends to one member, counted independently of the leader.
  struct Window {
    private var term: UInt64 = 0
    /// Last index and size of each append, oldest first.
    private var appends: [(last: UInt64, byteCount: UInt64)] = []

    /// Number of unanswered appends.
    var count: Int { appends.count }
    /// Size of all but the last append in bytes; the last one may exceed the limit.
    var byteCountBefore: UInt64 { appends.dropLast().reduce(0) { $0 + $1.byteCount } }

    /// Removes all appends, because the leader no longer waits for them.
    mutating func clear() { appends.removeAll(keepingCapacity: true) }

    /// Adds an append and removes those that are answered.
    mutating func add(_ message: Message, answered match: UInt64) {
      // A leader that sends from an earlier index again has given up its later appends.
      if message.term != term || message.index < appends.last?.last ?? 0 { clear() }
      term = message.term
      appends.removeAll { $0.last <= match }
      let byteCount = message.entries.reduce(UInt64(0)) { $0 + UInt64($1.data?.count ?? 0) }
      appends.append((message.index + UInt64(message.entries.count), byteCount))
    }
  }

  /// Clears the windows of a leader after a membership change.
  mutating func clearWindows(of position: Int) {
    for other in summaries.indices { windows[position * summaries.count + other].clear() }
  }

  private func pair(_ message: Message) -> Int {
    Int(message.from - 1) * summaries.count + Int(message.to - 1)
  }

  /// Checks that several entries that a member sends or applies together do not exceed a limit.
  func checkSize(
    of entries: [Entry],
    _ byteCountMax: UInt64,
    by member: SimulatedMember
  ) throws(BrokenRaftLaw) {
    guard entries.count > 1, byteCountMax != .max else { return }
    let byteCount = entries.reduce(0) { $0 + $1.byteCount(as: member.config.entryEncoding) }
    try checkLaw(
      .boundedSizes,
      byteCount <= byteCountMax,
      "member \(member.id) handles \(entries.count) entries of \(byteCount) bytes together, where "
        + "\(byteCountMax) are allowed"
    )
  }

  private mutating func checkWindow(
    _ message: Message,
    _ member: SimulatedMember
  ) throws(BrokenRaftLaw) {
    try checkSize(of: message.entries, member.config.maxSizePerMsg, by: member)
    let match: UInt64? = member.inspect { node in
      guard node.raft.state == .leader, node.raft.term == message.term else { return nil }
      return node.raft.tracker.progress.match(of: message.to)
    }
    guard let match else { return }
    let position = pair(message)
    windows[position].add(message, answered: match)
    let (count, byteCount) = (windows[position].count, windows[position].byteCountBefore)
    let byteCountMax = member.config.maxInflightBytes
    try checkLaw(
      .boundedInflights,
      count <= member.config.maxInflightMsgs,
      "leader \(member.id) has \(count) unanswered appends to \(message.to)"
    )
    try checkLaw(
      .boundedInflights,
      byteCountMax == 0 || count < 2 || byteCount < byteCountMax,
      "leader \(member.id) has \(byteCount) unanswered bytes to \(message.to) and sent more"
    )
  }
}
