internal import EtcdMessages
internal import RaftCore

/// All known member states, messages and logs, each stored once under a number.
///
/// The same input in the same state always has the same outcome. Each outcome is therefore computed
/// only once: a world with millions of states has only a few thousand member states.
struct MemberTable: Sendable {
  /// The outcome of an input.
  struct Outcome: Sendable {
    /// Number of the member's state after the input.
    var member: UInt32
    /// Number of its state at a power failure; equal to `member` if there was none.
    var failing: UInt32
    /// Whether the member committed as a leader.
    var hasCommittedAsLeader: Bool
    /// Positions of the sent messages in `MemberTable.sent`.
    var sent: Range<Int>
    /// Answered reads, as in ``ExploredMember/Output/answers``.
    var answers: Nibbles
  }

  /// The fields of a message that pruning and the laws need.
  struct Envelope: Sendable {
    var to: Int
    var type: MessageType
    var term: UInt64
  }

  let world: SmallWorld
  let renamings: [Renaming]
  var chains = LogChains()
  private(set) var members: [ExploredMember] = []
  private(set) var views: [MemberView] = []
  private(set) var messages: [Message] = []
  private(set) var envelopes: [Envelope] = []
  /// Digests of members and messages, one for each renaming.
  private(set) var memberDigests: [StateDigest] = []
  private(set) var messageDigests: [StateDigest] = []
  /// Sent messages of all outcomes, one outcome after another.
  private(set) var sent: [UInt32] = []
  private var knownMembers = DigestTable()
  private var knownMessages = DigestTable()
  private var knownOutcomes = DigestTable()
  private var outcomes: [Outcome] = []
  /// Configuration after each applied log; it must be the same on all members.
  private var memberships: [LogChains.ID: TrackerConfig] = [:]

  init(_ world: SmallWorld) {
    self.world = world
    let all = Renaming.all(world.memberCount)
    renamings = world.isSymmetric ? all : [all[0]]
  }

  /// Returns the number of a member state; stores the state if it is new.
  mutating func intern(_ member: ExploredMember) throws(BrokenRaftLaw) -> UInt32 {
    let digests = renamings.map { member.digest(under: $0) }
    if let known = knownMembers.find(digests[0]) { return known }
    let id = UInt32(members.count)
    try checkMembership(member)
    _ = knownMembers.insert(digests[0], value: id)
    members.append(member)
    memberDigests += digests
    views.append(member.view(&chains))
    return id
  }

  private mutating func checkMembership(_ member: ExploredMember) throws(BrokenRaftLaw) {
    let config = member.node.raft.tracker.config
    guard !world.changes.isEmpty, !config.voters.ids.isEmpty else { return }
    if let known = memberships[member.application] {
      try checkLaw(
        .oneMembership,
        known == config,
        "member \(member.id) has \(config) after entry \(chains.index(member.application)), "
          + "others have \(known)"
      )
    }
    memberships[member.application] = config
  }

  private mutating func intern(_ message: Message) -> UInt32 {
    let digests = renamings.map { renaming in
      var digest = StateDigest()
      message.digest(into: &digest, under: renaming)
      return digest
    }
    let (id, isNew) = knownMessages.insert(digests[0], value: UInt32(messages.count))
    guard isNew else { return id }
    messages.append(message)
    messageDigests += digests
    envelopes.append(Envelope(to: Int(message.to) - 1, type: message.type, term: message.term))
    return id
  }

  /// Returns the outcome of an action at a member state.
  mutating func outcome(
    of action: WorldAction,
    at member: UInt32
  ) throws(BrokenRaftLaw) -> Outcome {
    var key = StateDigest()
    key.combine(UInt64(member) << 32 | UInt64(action.input))
    if let known = knownOutcomes.find(key) { return outcomes[Int(known)] }
    var next = members[Int(member)]
    let output = try next.take(
      input(action),
      failsBeforeWrite: action.kind == .deliverAndFail || action.kind == .proposeAndFail,
      &chains
    )
    let start = sent.count
    for message in output.sent { sent.append(intern(message)) }
    let number = try intern(next)
    var failing = number
    for member in output.failing { failing = try intern(member) }
    let outcome = Outcome(
      member: number,
      failing: failing,
      hasCommittedAsLeader: next.hasCommittedAsLeader,
      sent: start..<sent.count,
      answers: output.answers
    )
    _ = knownOutcomes.insert(key, value: UInt32(outcomes.count))
    outcomes.append(outcome)
    return outcome
  }

  private func input(_ action: WorldAction) -> ExploredMember.Input {
    let argument = Int(action.argument)
    return switch action.kind {
    case .deliver, .duplicate, .lose, .deliverAndFail: .message(messages[argument])
    case .campaign: .campaign
    case .propose, .proposeAndFail: .request(UInt64(argument))
    case .change: .change(world.changes[argument])
    case .read: .read(UInt64(argument))
    case .beat: .heartbeat
    case .timeout: .timeout
    case .transfer: .transfer(to: UInt64(argument) + 1)
    case .crash: .crash
    case .write: .write
    case .apply: .apply
    case .compact: .compaction
    }
  }
}
