internal import EtcdMessages
internal import RaftCore

/// A member of a small world: its node, disk, application and confirmed entries.
///
/// After an input it immediately writes, sends and applies everything that follows. With
/// asynchronous storage writes, it writes and applies only when the explorer chooses to.
struct ExploredMember: Sendable {
  /// An input to a member.
  enum Input {
    case message(Message)
    case campaign
    case request(UInt64)
    case change(ConfChangeV2)
    case read(UInt64)
    case heartbeat
    case timeout
    case transfer(to: UInt64)
    case crash
    case write
    case apply
    case compaction
  }

  /// The effects of an input outside the member.
  struct Output {
    /// Messages to other members.
    var sent: [Message] = []
    /// For each answered read, by its number: the read index plus one.
    var answers = Nibbles()
    /// The member at the moment its power fails, if it does; messages sent before may arrive.
    var failing: [ExploredMember] = []
  }

  /// A vote.
  struct Ballot: Equatable, Sendable {
    var term: UInt64 = 0
    var candidate: UInt64 = 0
  }

  /// Raft configuration of the member.
  let config: Config
  /// Whether members can crash in this world.
  ///
  /// If not, state that matters only after a crash is not kept.
  let mayCrash: Bool
  /// The raft node; its storage is the disk, except for the commit index.
  var node: RawNode
  /// Durable commit index, which may be behind because it needs no sync.
  var durableCommit: UInt64 = 0
  /// The applied log.
  var application = LogChains.empty
  /// The last durable vote.
  var ballot = Ballot()
  /// Term and last index that the member has confirmed.
  var promise = EntryID.zero
  /// Messages to the append thread, oldest first.
  var appendWork: [Message] = []
  /// Messages to the apply thread, oldest first.
  var applyWork: [Message] = []
  /// Whether power is failing right now; true only in the copy that `Output.failing` holds.
  private(set) var isFailing = false
  /// Whether the member committed as a leader during the last input, even if it stepped down since.
  private(set) var hasCommittedAsLeader = false

  /// Creates a member that starts for the first time.
  init(
    _ config: Config,
    _ storage: MemoryStorage,
    mayCrash: Bool,
    _ chains: LogChains
  ) throws(BrokenRaftLaw) {
    self.config = config
    self.mayCrash = mayCrash
    do throws(RaftError) {
      node = try RawNode(config, storage)
    } catch {
      throw BrokenRaftLaw(.restarts, "member \(config.id) does not start: \(error)")
    }
    durableCommit = storage.hardState.commit
    application = chains.id(storage.currentSnapshot)
  }

  /// ID of the member.
  var id: UInt64 { config.id }

  // MARK: Inputs

  /// Handles an input and all the work that follows from it.
  ///
  /// - Parameters:
  ///   - input: The input.
  ///   - failsBeforeWrite: Whether power fails before the results are written.
  ///   - chains: All logs of the world.
  /// - Returns: The messages and answers.
  /// - Throws: ``BrokenRaftLaw``
  mutating func take(
    _ input: Input,
    failsBeforeWrite: Bool,
    _ chains: inout LogChains
  ) throws(BrokenRaftLaw) -> Output {
    var output = Output()
    hasCommittedAsLeader = false
    switch input {
    case .crash: try restart(chains)
    case .write:
      try carryOut(ReadySteps(handling: appendWork.removeFirst()), &output, &chains)
    case .apply:
      try carryOut(ReadySteps(handling: applyWork.removeFirst()), &output, &chains)
    case .compaction: compact(chains)
    default: try with { (node) throws(RaftError) in try Self.hand(input, to: &node) }
    }
    while let ready = node.nextReady() {
      try handle(ready, &output, &chains, fails: failsBeforeWrite)
      if failsBeforeWrite {
        isFailing = true
        output.failing = [self]
        isFailing = false
        try restart(chains)
        var ignored = Output()
        while let ready = node.nextReady() {
          try handle(ready, &ignored, &chains, fails: false)
        }
        break
      }
    }
    try checkPromise()
    try checkHandedOut()
    return output
  }

  private static func hand(_ input: Input, to node: inout RawNode) throws(RaftError) {
    switch input {
    case .message(let message): try node.step(message)
    case .campaign: node.campaign()
    case .request(let number): try node.propose([UInt8(truncatingIfNeeded: number)])
    case .change(let change): try node.propose(change)
    case .read(let number): node.readIndex([UInt8(truncatingIfNeeded: number)])
    case .heartbeat: node.beat()
    case .timeout: node.passElectionTimeout()
    case .transfer(let to): node.transferLeadership(to: to)
    case .crash, .write, .apply, .compaction: break
    }
  }

  /// Runs an operation on the node and checks the result.
  private mutating func with(
    _ body: (inout RawNode) throws(RaftError) -> Void
  ) throws(BrokenRaftLaw) {
    let before = node.raft.summary
    do throws(RaftError) {
      try body(&node)
    } catch {
      switch error {
      case .proposalDropped, .peerNotFound: break
      default: throw BrokenRaftLaw(.validMessages, "member \(id): \(error)")
      }
    }
    try check(from: before)
    if node.raft.state == .leader, node.raft.committed > before.committed {
      hasCommittedAsLeader = true
    }
  }

  // MARK: Work

  private mutating func handle(
    _ ready: Ready,
    _ output: inout Output,
    _ chains: inout LogChains,
    fails: Bool
  ) throws(BrokenRaftLaw) {
    for state in ready.readStates {
      guard let number = state.requestContext.first else { continue }
      output.answers[Int(number)] = Int(state.index) + 1
    }
    try carryOut(node.steps(for: ready), &output, &chains, fails: fails)
  }

  private mutating func carryOut(
    _ steps: ReadySteps,
    _ output: inout Output,
    _ chains: inout LogChains,
    fails: Bool = false
  ) throws(BrokenRaftLaw) {
    for step in steps {
      switch step {
      case .send(let messages): for message in messages { try send(message, &output) }
      case .persist(let write):
        if fails { return }
        do throws(StorageError) {
          try node.store(write)
        } catch {
          throw BrokenRaftLaw(.invariants, "storage of member \(id): \(error)")
        }
      case .sync: try sync()
      case .restore(let snapshot): application = chains.id(snapshot)
      case .apply(let entries): try apply(entries, &chains)
      case .advance: try with { (node) throws(RaftError) in node.advance() }
      }
    }
  }

  private mutating func send(
    _ message: Message,
    _ output: inout Output
  ) throws(BrokenRaftLaw) {
    switch message.to {
    case Message.appendThread: appendWork.append(message)
    case Message.applyThread: applyWork.append(message)
    case id: try with { (node) throws(RaftError) in try node.step(message) }
    default:
      try promise(message)
      output.sent.append(message)
    }
  }

  private mutating func apply(
    _ entries: [Entry],
    _ chains: inout LogChains
  ) throws(BrokenRaftLaw) {
    for entry in entries {
      application = chains.extend(application, by: entry)
      if entry.isConfChange { try change(entry, chains) }
    }
  }

  private mutating func change(_ entry: Entry, _ chains: LogChains) throws(BrokenRaftLaw) {
    let before = node.raft.summary
    do {
      guard let change = try entry.decodedConfChange() else { return }
      let confState = try node.apply(change)
      // A new member needs a snapshot whose membership includes it.
      let snapshot = Snapshot(
        id: entry.id,
        confState: confState,
        data: chains.data(application)
      )
      node.offer(snapshot)
      durableCommit = max(durableCommit, snapshot.index)
    } catch {
      // All members refuse the change alike; a real application would apply an empty change
      // instead.
    }
    try check(from: before)
  }

  private mutating func compact(_ chains: LogChains) {
    let index = chains.index(application)
    let storage = node.storage
    guard index >= storage.firstIndex, index <= storage.lastIndex else { return }
    let snapshot = Snapshot(
      id: EntryID(term: chains.term(application), index: index),
      confState: node.raft.tracker.config.confState,
      data: chains.data(application)
    )
    node.offer(snapshot)
    durableCommit = max(durableCommit, index)
    do throws(StorageError) {
      try node.compact(to: index)
    } catch {
      preconditionFailure("member \(id) could not compact to \(index): \(error)")
    }
  }

  /// Crashes the member and restarts it from the disk.
  private mutating func restart(_ chains: LogChains) throws(BrokenRaftLaw) {
    var storage = node.storage
    storage.hardState.commit = durableCommit
    let snapshot = storage.currentSnapshot ?? .empty
    var config = config
    // The log may begin before the snapshot; entries that it contains are already applied.
    config.applied = snapshot.index
    do throws(RaftError) {
      node = try RawNode(config, storage)
    } catch {
      throw BrokenRaftLaw(.restarts, "member \(id) does not start: \(error)")
    }
    application = chains.id(snapshot)
    appendWork = []
    applyWork = []
  }
}
