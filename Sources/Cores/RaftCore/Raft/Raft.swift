package import EtcdMessages

/// The raft protocol of one member, as a state machine without clock, disk or network.
///
/// Inputs are messages and ticks. Outputs collect in `messages`, `messagesAfterAppend` and
/// `readStates`, until ``RawNode`` returns them in a ``Ready``.
///
/// > Source: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm"; features.md
/// > §6; raft-interaction.md §4; etcd-io/raft `raft.go`, `raft`.
package struct Raft: Sendable {
  /// Configuration of the member.
  package let config: Config
  /// The log.
  var log: RaftLog
  /// Membership, and the progress of each member.
  package internal(set) var tracker: ProgressTracker

  // MARK: Persistent state

  /// Latest term the member has seen.
  package internal(set) var term: UInt64 = 0
  /// Member it voted for in that term; 0 for none.
  package internal(set) var vote: UInt64 = 0

  // MARK: Role

  /// Role of the member.
  package internal(set) var state = StateType.follower
  /// The leader of the term; 0 if none is known.
  package internal(set) var lead: UInt64 = 0
  /// Whether the member is a learner, as far as it knows.
  package internal(set) var isLearner = false
  /// For a leader: target of the current leadership transfer; 0 for none.
  package internal(set) var leadTransferee: UInt64 = 0
  /// For a leader: the last index that may be an unapplied membership change.
  ///
  /// The leader accepts the next change only after it has applied this index.
  var pendingConfIndex: UInt64 = 0
  /// For a leader: size of the data that it appended and has not yet applied, in bytes.
  var uncommittedByteCount: UInt64 = 0
  /// For a leader: reads that wait for a round of heartbeats.
  var readOnly: ReadOnly
  /// For a leader: reads that wait for the first commit of the term.
  var pendingReadIndexMessages: [Message] = []

  // MARK: Time, in ticks

  /// Ticks since the last message from the leader; for a leader, since the last quorum check.
  var electionElapsed = 0
  /// Ticks since the last round of heartbeats.
  var heartbeatElapsed = 0
  /// Ticks without a leader after which the member campaigns.
  var randomizedElectionTimeout = 0
  private var timeouts: ElectionTimeouts

  // MARK: Outputs

  /// Messages that may be sent at once.
  var messages: [Message] = []
  /// Messages that may be sent only after earlier appends and votes are durable.
  package internal(set) var messagesAfterAppend: [Message] = []
  /// Last entry of each append as a leader, which it acknowledges to itself once durable.
  ///
  /// With asynchronous storage writes, `messagesAfterAppend` contains these acknowledgments
  /// instead.
  var ownAppends: [EntryID] = []
  /// Reads that may be served once their index is applied.
  var readStates: [ReadState] = []
  /// Recorded events, if the configuration enables them.
  package internal(set) var events: [RaftEvent] = []
  /// Recorded steps, if the configuration enables them.
  var tracingEvents: [TracingEvent] = []

  /// Creates a member from the state in its storage.
  ///
  /// - Throws: ``RaftError`` if the configuration or the stored state is invalid.
  package init(_ config: Config, _ storage: MemoryStorage) throws(RaftError) {
    try config.validate()
    self.config = config
    let (hardState, confState) = storage.initialState
    guard storage.lastIndex <= Message.numberMax, hardState.term <= Message.numberMax else {
      throw .numberOutOfRange
    }
    log = RaftLog(storage, applyingLimit: config.applyingLimit)
    tracker = ProgressTracker(window: config.window)
    readOnly = ReadOnly(config.readOnlyOption)
    timeouts = ElectionTimeouts(seed: config.electionSeed, id: config.id)
    var changer = ConfChanger(tracker, lastIndex: log.lastIndex)
    do throws(ConfChangeError) {
      try changer.restore(confState)
    } catch {
      throw .confChange(error)
    }
    _ = adopt(changer)
    try load(hardState)
    becomeFollower(term: term, lead: Message.none)
    note {
      .started(
        peers: $0.tracker.config.voters.ids,
        term: $0.term,
        commit: $0.log.committed,
        applied: $0.log.applied,
        last: $0.log.lastID
      )
    }
    // For the specification, a start is one step.
    if config.recordsTrace { tracingEvents = [TracingEvent(.initState, of: self)] }
  }

  private mutating func load(_ hardState: HardState) throws(RaftError) {
    if hardState.commit != 0 || hardState.term != 0 || hardState.vote != 0 {
      let range = log.committed...log.lastIndex
      guard range.contains(hardState.commit) else {
        throw .hardStatePastLog(commit: hardState.commit, log: range)
      }
      log.committed = hardState.commit
      term = hardState.term
      vote = hardState.vote
    }
    if config.applied > 0 {
      guard (log.applied...log.committed).contains(config.applied) else {
        throw .hardStatePastLog(commit: config.applied, log: log.applied...log.committed)
      }
      log.applied(to: config.applied, byteCount: 0)
    }
  }

  // MARK: Properties

  /// Id of the member.
  package var id: UInt64 { config.id }

  /// Leader and role of the member.
  package var softState: SoftState { SoftState(lead: lead, state: state) }

  /// Highest index that is known to be committed.
  package var committed: UInt64 { log.committed }

  /// Whether the member may campaign: it is a voter, and is not restoring a snapshot.
  var isPromotable: Bool {
    guard let own = tracker.progress[of: id] else { return false }
    return !own.isLearner && !log.hasUnstableSnapshot
  }

  // MARK: Outputs

  /// Sends a message.
  ///
  /// Sets the message's term, except in vote messages, which contain the requested term, and in
  /// proposals and reads, which have none. Inlined, so that the message is not copied.
  @inline(__always)
  mutating func send(_ message: consuming Message) {
    // The precondition texts must not capture the message, because it is consumed at the end.
    let (type, to, from) = (message.type, message.to, message.from)
    if from == Message.none { message.from = id }
    switch type {
    case .vote, .voteResp, .preVote, .preVoteResp:
      let isNamed = message.term != 0
      precondition(isNamed, "\(type) needs a term")
    case .prop, .readIndex: break
    default: message.term = term
    }
    if config.recordsTrace { tracingEvents.append(TracingEvent(.send(copy message), of: self)) }
    if type.waitsForAppend {
      messagesAfterAppend.append(consume message)
    } else {
      precondition(to != id, "\(type) is addressed to its sender")
      // Usually every other member gets a message.
      if messages.isEmpty { messages.reserveCapacity(tracker.progress.count) }
      messages.append(consume message)
    }
  }

  /// Records an event, if the configuration enables events.
  @inline(__always)
  mutating func note(_ event: @autoclosure () -> RaftEvent) {
    if config.recordsEvents { events.append(event()) }
  }

  /// Records an event that is built from the member's state, if events are enabled.
  @inline(__always)
  mutating func note(_ event: (Raft) -> RaftEvent) {
    if config.recordsEvents { events.append(event(self)) }
  }

  /// Records a step, if the configuration enables the trace.
  @inline(__always)
  mutating func trace(_ action: @autoclosure () -> TracingEvent.Action) {
    if config.recordsTrace { tracingEvents.append(TracingEvent(action(), of: self)) }
  }

  /// Records a step that is built from the member's state, if the trace is enabled.
  @inline(__always)
  mutating func trace(_ action: (Raft) -> TracingEvent.Action) {
    if config.recordsTrace { tracingEvents.append(TracingEvent(action(self), of: self)) }
  }

  /// Chooses the next random election timeout.
  mutating func resetRandomizedElectionTimeout() {
    randomizedElectionTimeout = timeouts.next(electionTick: config.electionTick)
  }
}

/// Read access to a member's log, for simulations and checks.
extension Raft {
  /// Index of the first available entry.
  package var firstIndex: UInt64 { log.firstIndex }

  /// Index of the last entry.
  package var lastIndex: UInt64 { log.lastIndex }

  /// Term and index of the last entry.
  package var lastID: EntryID { log.lastID }

  /// Highest index that was applied.
  package var applied: UInt64 { log.applied }

  /// Id of the last entry; nil if entries or a snapshot were not yet handed to storage.
  package var lastIDInStorage: EntryID? {
    log.unstable.hasNextEntries || log.unstable.nextSnapshot != nil ? nil : log.lastID
  }

  /// Term of the entry at an index; 0 if it is not known.
  package func term(at index: UInt64) -> UInt64 { log.termOrZero(at: index) }

  /// Available entries after an index.
  package func entries(after index: UInt64) -> [Entry] {
    do throws(StorageError) {
      return try log.entries(from: max(index + 1, log.firstIndex), limit: .none)
    } catch {
      preconditionFailure("the log lost entries from \(log.firstIndex): \(error)")
    }
  }
}
