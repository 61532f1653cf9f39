internal import EtcdMessages
internal import PropertyTesting
internal import RaftCore

/// A raft cluster under faults: its members, their disks, and the network between them.
///
/// The caller chooses every event: a message arrives, a member works, a clock ticks, power fails.
/// After each event the ``Referee`` checks the result. The same choices give the same history.
package struct SimulatedCluster: ~Copyable {
  /// Settings of the cluster.
  package let settings: ClusterSettings
  /// The members; the one at position *i* has ID *i + 1*.
  let members: [SimulatedMember]
  /// Messages in transit, in the order they were sent.
  var network: [Message] = []
  /// An empty array with capacity, exchanged with the network to avoid allocations.
  var spareNetwork: [Message] = []
  /// Messages that the network holds back.
  var delayed: [Message] = []
  /// Links that lose all messages, at position `from * count + to`.
  var brokenLinks: [Bool]
  /// Scheduled power failures, by position; each happens at the member's next write to its log.
  var powerCuts: [PowerCut?]
  /// Whether each member takes part, by position; some stay away during the first recovery.
  var isPresent: [Bool]
  /// Checks the laws that need the states of all members.
  var referee: Referee
  /// Possible actions with their weights.
  lazy var actions = Odds(ClusterAction.table(settings))
  /// Possible strides with their weights.
  lazy var strides = Odds(ClusterStride.table(settings.possibleStrides))
  /// Counts of all events so far.
  package var statistics: ClusterStatistics {
    var statistics = counts
    statistics.elections = referee.electionCount
    return statistics
  }

  /// Bits of the members that may have work.
  var touched = UInt64.max
  var counts = ClusterStatistics()
  /// All events in order; nil unless a trace was requested.
  package var trace: Trace?
  /// Snapshots that were received, which their senders do not know yet.
  var receivedSnapshots: [Message] = []
  /// Number of entries in all appends to members that are present.
  var replicatedCount = 0
  /// Steps of the network so far, while each message takes one.
  var hopCount = 0
  /// Value of `hopCount` when each proposal or read was made, by its number.
  var readHops: [Int] = []
  /// Number of proposals and reads so far, which also identifies them.
  var requestCount: UInt64 = 0

  /// Creates a cluster whose members start for the first time.
  ///
  /// Members that have not joined yet start with an empty configuration.
  package init(_ settings: ClusterSettings) throws(BrokenRaftLaw) {
    let members = try Self.founded(settings)
    var referee = Referee(
      memberCount: members.count,
      voterCount: settings.voterCount
    )
    for position in members.indices { try referee.check(position, of: members) }
    self.init(settings, members, referee)
  }

  /// Sets the properties; Swift 6.2 aborts if the initializer that does so can throw.
  private init(_ settings: ClusterSettings, _ members: [SimulatedMember], _ referee: Referee) {
    self.settings = settings
    self.members = members
    self.referee = referee
    powerCuts = Array(repeating: nil, count: members.count)
    isPresent = Array(repeating: true, count: members.count)
    brokenLinks = Array(repeating: false, count: members.count * members.count)
  }

  /// Returns the members of a new cluster.
  static func founded(
    _ settings: ClusterSettings
  ) throws(BrokenRaftLaw) -> [SimulatedMember] {
    let founding = Snapshot(
      id: Referee.founding,
      confState: ConfState(voters: (1...settings.voterCount).map(UInt64.init))
    )
    var members: [SimulatedMember] = []
    for position in 0..<settings.memberCount {
      var config = settings.config
      config.id = UInt64(position) + 1
      do throws(RaftError) {
        members.append(
          try SimulatedMember(config, founding: position < settings.voterCount ? founding : nil)
        )
      } catch {
        throw BrokenRaftLaw(.restarts, "member \(config.id) does not start: \(error)")
      }
    }
    return members
  }

  /// Starts to record events.
  ///
  /// - Returns: A description of the settings.
  mutating func startTrace() -> String {
    trace = Trace()
    return settings.description
  }

  /// Highest index that any member knows as committed.
  package var committed: UInt64 { referee.committed }

  // MARK: One step of a member

  /// Runs an operation on a member's node and checks the result.
  ///
  /// - Throws: ``BrokenRaftLaw``
  @inline(__always)
  mutating func with(
    _ position: Int,
    _ body: (inout RawNode) throws(RaftError) -> Void
  ) throws(BrokenRaftLaw) {
    let member = members[position]
    guard member.isRunning else { return }
    touched |= 1 << UInt64(position)
    try member.inspect { (node) throws(BrokenRaftLaw) in
      do throws(RaftError) {
        try body(&node)
      } catch {
        try refused(error, position)
      }
      try referee.check(&node, position, members)
    }
  }

  /// Accepts errors that a member may return, and throws for all others.
  private mutating func refused(
    _ error: RaftError,
    _ position: Int
  ) throws(BrokenRaftLaw) {
    switch error {
    case .proposalDropped, .peerNotFound: counts.refusals += 1
    default: throw BrokenRaftLaw(.validMessages, "member \(position + 1): \(error)")
    }
  }

  // MARK: Sending

  /// Sends a message, or loses it on a broken link.
  mutating func send(_ message: Message, by position: Int) throws(BrokenRaftLaw) {
    try referee.checkSent(message, by: members[position])
    if message.to == UInt64(position) + 1 {
      members[position].inbox.append(message)
      touched |= 1 << UInt64(position)
      return
    }
    counts.sent += 1
    trace?.note(.sent(message))
    let to = Int(truncatingIfNeeded: message.to) - 1
    if message.type == .app, members.indices.contains(to), isPresent[to] {
      replicatedCount += message.entries.count
    }
    guard members.indices.contains(to) else {
      throw BrokenRaftLaw(.validMessages, "\(describe(message)) has no valid receiver")
    }
    if message.type == .timeoutNow { try checkTransfer(members[position], to: members[to]) }
    if brokenLinks[position * members.count + to] {
      try lose(message)
    } else {
      network.append(message)
    }
  }

  /// Checks that the target of a leadership transfer has the leader's whole log.
  private func checkTransfer(
    _ leader: SimulatedMember,
    to heir: SimulatedMember
  ) throws(BrokenRaftLaw) {
    guard let last = leader.lastToHandOver else { return }
    try checkLaw(
      .transfersAll,
      heir.holds(last, orIsPast: leader.summary.term),
      "leader \(leader.id) hands over to \(heir.id), which lacks entry \(last.index)"
    )
  }

  /// Delivers a message to its receiver.
  mutating func deliver(_ message: Message) throws(BrokenRaftLaw) {
    let position = Int(message.to) - 1
    let member = members[position]
    guard member.isRunning else { return try lose(message) }
    guard !member.isPaused else { return try wait(message, for: member) }
    counts.delivered += 1
    trace?.note(.delivered(message))
    if settings.tracksContact { heard(message, member) }
    if message.type == .readIndex { try referee.checkLease(member) }
    let isRequest = message.type == .vote || message.type == .preVote
    let promiseCount = member.inspect { $0.raft.messagesAfterAppend.count }
    let kept = message.type == .snap ? referee.lastEntry(of: member, containing: message) : nil
    let known = referee.progress(of: member, before: message)
    referee.hasAnswer = message.type == .appResp
    let expected = referee.expectation(of: member, before: message)
    let refusalCount = counts.refusals
    let isElection = message.type == .voteResp && member.summary.state == .candidate
    try with(position) { (node) throws(RaftError) in try node.step(message) }
    if let known { try referee.check(member, stillKnowing: known, message) }
    if counts.refusals == refusalCount { try referee.checkTerm(member, after: message) }
    if let expected {
      try referee.check(member, expected, after: message, answerCount: promiseCount)
    }
    if isRequest { try referee.check(member, grantingSince: promiseCount, message) }
    if let kept { try referee.check(member, havingHad: kept) }
    referee.noteContact(member, message, answerCount: promiseCount)
    // The votes of a quorum are contact with it.
    if isElection, member.summary.state == .leader { member.heardOfQuorum() }
    if message.type == .transferLeader { member.noteTransfer() }
    noteState(position)
    // The receiver's response may arrive before the report.
    if message.type == .snap { receivedSnapshots.append(message) }
  }

  /// Queues a message for a paused member; if there are too many, the oldest is lost.
  private mutating func wait(
    _ message: Message,
    for member: SimulatedMember
  ) throws(BrokenRaftLaw) {
    member.backlog.append(message)
    if member.backlog.count > Self.backlogCountMax { try lose(member.backlog.removeFirst()) }
  }

  private static let backlogCountMax = 32

  /// Loses a message.
  mutating func lose(_ message: Message) throws(BrokenRaftLaw) {
    counts.lost += 1
    trace?.note(.lost(message))
    if message.type == .snap { try reportSnapshot(message, failed: true) }
  }

  /// Reports the snapshots that a member has sent and that were received.
  mutating func reportSnapshots(of position: Int) throws(BrokenRaftLaw) {
    guard !receivedSnapshots.isEmpty else { return }
    let reported = receivedSnapshots.filter { $0.from == UInt64(position) + 1 }
    receivedSnapshots.removeAll { $0.from == UInt64(position) + 1 }
    for message in reported { try reportSnapshot(message, failed: false) }
  }

  /// Reports the result of a snapshot to its sender, as raft requires of a transport.
  private mutating func reportSnapshot(
    _ message: Message,
    failed: Bool
  ) throws(BrokenRaftLaw) {
    try with(Int(message.from) - 1) { (node) throws(RaftError) in
      node.reportSnapshot(to: message.to, failed: failed)
    }
  }

  /// Tracks when a leader last heard from a quorum.
  private func heard(_ message: Message, _ member: SimulatedMember) {
    if message.type == .transferLeader { member.transfersSinceQuorum += 1 }
    guard message.type == .appResp || message.type == .heartbeatResp else { return }
    let isQuorum = member.inspect { node in
      guard node.raft.state == .leader, node.raft.term == message.term else { return false }
      member.noteContact(with: message.from)
      if !member.heardOf.contains(message.from) { member.heardOf.append(message.from) }
      let (id, heardOf) = (node.id, member.heardOf)
      return GroupMembership.isQuorum(of: node.raft.tracker.config.voters) {
        $0 == id || heardOf.contains($0)
      }
    }
    if isQuorum { member.heardOfQuorum() }
  }

  /// Records a member's state if there is a trace.
  @inline(__always)
  mutating func noteState(_ position: Int) {
    guard trace != nil, members[position].isRunning else { return }
    trace?.note(members[position].summary, of: members[position].id)
  }
}
