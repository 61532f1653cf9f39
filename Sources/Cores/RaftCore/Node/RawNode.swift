package import EtcdMessages

/// A raft member: the protocol's state machine and the ready that is being handled.
///
/// The application calls ``tick()`` at regular intervals, passes messages from other members to
/// ``step(_:)``, and handles each ``Ready``:
///
///     while node.hasReady {
///       let ready = node.ready()
///       // write, send and apply, in the order documented for `Ready`
///       node.advance()
///     }
///
/// A copy is an independent member with the same state.
///
/// > Source: features.md §5; etcd-io/raft `rawnode.go`, `RawNode`.
package struct RawNode: Sendable {
  /// The protocol's state machine.
  package internal(set) var raft: Raft
  /// Soft state in the last ready that had one.
  var previousSoftState: SoftState
  /// Term, vote and commit as last handed out in a ready.
  var previousTerm: UInt64
  var previousVote: UInt64
  var previousCommit: UInt64
  /// Messages to itself that the member handles in ``advance()``.
  var stepsOnAdvance: [Message] = []
  /// Own appends that the leader acknowledges in ``advance()``.
  var ownAppends: [EntryID] = []
  /// Confirmation of the current write, handled in ``advance()``.
  var appendAck: AppendAck?
  /// Committed entries in the current ready, recorded as applied in ``advance()``.
  var appliedAck: AppliedAck?

  /// Creates a member from the state in its storage.
  ///
  /// - Throws: ``RaftError`` if the configuration or the stored state is invalid.
  package init(_ config: Config, _ storage: MemoryStorage) throws(RaftError) {
    raft = try Raft(config, storage)
    previousSoftState = raft.softState
    previousTerm = raft.term
    previousVote = raft.vote
    previousCommit = raft.committed
  }

  /// Id of the member.
  package var id: UInt64 { raft.id }

  /// The durable part of the log.
  package var storage: MemoryStorage { raft.log.storage }

  /// Returns the events since the last call, and clears them.
  package mutating func takeEvents() -> [RaftEvent] {
    let events = raft.events
    raft.events = []
    return events
  }

  /// Returns the steps since the last call, and clears them.
  package mutating func takeTrace() -> [TracingEvent] { exchange(&raft.tracingEvents, with: []) }

  // MARK: Inputs

  /// Advances the member's clock by one tick.
  package mutating func tick() { raft.tick() }

  /// Starts an election if the member is allowed to campaign.
  package mutating func campaign() { stepOwn(Message(.hup)) }

  /// Proposes data for a new entry.
  ///
  /// - Throws: ``RaftError/proposalDropped``.
  package mutating func propose(_ data: [UInt8]) throws(RaftError) {
    try raft.propose([Entry(proposing: data)])
  }

  /// Proposes an entry; its term and index are set when it is appended.
  ///
  /// - Throws: ``RaftError/proposalDropped``.
  package mutating func propose(_ entry: Entry) throws(RaftError) {
    try raft.propose([entry])
  }

  /// Proposes a membership change of the first version.
  ///
  /// - Throws: ``RaftError/proposalDropped``.
  package mutating func propose(_ change: ConfChange) throws(RaftError) {
    try raft.step(Message(.prop, entries: [.proposing(change)]))
  }

  /// Proposes a membership change of the second version.
  ///
  /// - Throws: ``RaftError/proposalDropped``.
  package mutating func propose(_ change: ConfChangeV2) throws(RaftError) {
    try raft.step(Message(.prop, entries: [.proposing(change)]))
  }

  /// Applies a committed membership change.
  ///
  /// Call this for every committed membership change. If the application rejects the change, pass
  /// it with node id 0.
  ///
  /// - Returns: The new membership, which later snapshots must contain.
  package mutating func apply(_ change: ConfChangeV2) throws(RaftError) -> ConfState {
    try raft.apply(change)
  }

  /// Handles a message from another member or from a storage thread.
  ///
  /// - Throws: ``RaftError`` if the message is invalid or its proposal is dropped; the log is then
  ///   unchanged.
  package mutating func step(_ message: Message) throws(RaftError) {
    let isFromThread = Message.isStorageThread(message.from)
    if message.type.isLocal, !isFromThread { throw .localMessage }
    if message.from == id, !message.type.mayComeBack || message.reject {
      throw .ownMessage(message.type)
    }
    if message.type.isResponse, !isFromThread,
      raft.tracker.progress.position(of: message.from) == nil
    {
      throw .peerNotFound
    }
    try raft.step(message)
  }

  /// Handles a message from the member to itself.
  mutating func stepOwn(_ message: Message) {
    runInfallible { (raft) throws(RaftError) in try raft.step(message) }
  }

  /// Runs a step that cannot fail, because the member itself caused it.
  @inline(__always)
  mutating func runInfallible(_ body: (inout Raft) throws(RaftError) -> Void) {
    do throws(RaftError) {
      try body(&raft)
    } catch {
      preconditionFailure("member \(id) refused its own message: \(error)")
    }
  }

  /// Reports that a message did not reach a member.
  package mutating func reportUnreachable(_ id: UInt64) {
    stepOwn(Message(.unreachable, from: id))
  }

  /// Reports whether a snapshot was sent successfully.
  package mutating func reportSnapshot(to id: UInt64, failed: Bool) {
    var message = Message(.snapStatus, from: id)
    message.reject = failed
    stepOwn(message)
  }

  /// Transfers leadership to a member; a follower forwards the request to the leader.
  package mutating func transferLeadership(to transferee: UInt64) {
    stepOwn(Message(.transferLeader, from: transferee))
  }

  /// Makes a follower forget its leader, so that it can vote for another candidate.
  package mutating func forgetLeader() { stepOwn(Message(.forgetLeader)) }

  /// Requests the read index for a linearizable read; the answer is a ``ReadState``.
  ///
  /// There is no answer if no leader is known or a message is lost. Retry with another context.
  package mutating func readIndex(_ context: [UInt8]) {
    stepOwn(Message(.readIndex, entries: [Entry(proposing: context)]))
  }

  /// Overrides the election timeout until the next role change; for tests.
  package mutating func setRandomizedElectionTimeout(_ ticks: Int) {
    raft.randomizedElectionTimeout = ticks
  }
}

// Timer events as single steps, for a model checker that does not count ticks.
extension RawNode {
  /// Sends heartbeats at once if the member is the leader.
  package mutating func beat() { stepOwn(Message(.beat)) }

  /// Lets an election timeout pass without messages and without a campaign.
  ///
  /// A leader checks that a quorum is active, and aborts a leadership transfer. For all other
  /// members, the leader's lease expires.
  package mutating func passElectionTimeout() {
    if raft.state == .leader {
      if raft.config.checkQuorum { stepOwn(Message(.checkQuorum)) }
      if raft.state == .leader { raft.leadTransferee = Message.none }
    } else {
      raft.electionElapsed = max(raft.electionElapsed, raft.config.electionTick)
    }
  }
}

extension RawNode {
  /// Updates storage, from which raft reads its log, with what was written to the disk.
  ///
  /// Call this before the messages that wait for the write are sent, and before ``advance()``.
  ///
  /// - Throws: ``StorageError/snapshotOutOfDate``.
  package mutating func store(_ write: StorageWrite) throws(StorageError) {
    if let hardState = write.hardState { raft.log.storage.hardState = hardState }
    if let snapshot = write.snapshot { try raft.log.storage.apply(snapshot) }
    if !write.entries.isEmpty { raft.log.storage.append(write.entries) }
  }

  /// Discards the entries in storage up to an index, which a snapshot already covers.
  ///
  /// - Throws: ``StorageError/compacted`` if the entry at the index was already compacted.
  /// - Precondition: The index is not greater than the last index in storage.
  package mutating func compact(to index: UInt64) throws(StorageError) {
    try raft.log.storage.compact(to: index)
  }

  /// Sets the application's latest snapshot, which raft sends to followers that lag behind.
  ///
  /// Nil means that no snapshot is available at the moment.
  package mutating func offer(_ snapshot: Snapshot?) {
    raft.log.storage.currentSnapshot = snapshot
  }
}
