package import Applying
internal import BackendStore
package import ClusterState
package import Environment
internal import EtcdMessages
package import LeaseCore
internal import MVCCStore
package import RaftCore
package import SchemaFormat
internal import SnapStore
internal import StoreV2
internal import WALStore
internal import WatchCore

/// A member of an etcd cluster: everything but sockets, threads and clocks.
///
///     client requests ─▶ ┌──────────────────────────────┐ ─▶ answers
///     peer messages   ─▶ │  raft ▶ log ▶ state machine  │ ─▶ messages, snapshots
///     time            ─▶ │                              │ ─▶ syncs to wait for
///     ended work      ─▶ └──────────────────────────────┘ ─▶ work for other threads
///
/// Whoever drives a member hands it one event at a time, and then carries out its
/// ``takeEffects()`` in order. The same events lead to the same effects and the same files. The
/// member writes to its files itself, but leaves what takes long to other threads, through effects.
/// The exceptions are rare: it saves snapshots and removes old files itself, and commits before a
/// snapshot is saved or sent, at the batch limit, and after some changes of users and members.
///
/// Entries are applied once they are durable here. A member that is alone would otherwise
/// acknowledge what a crash can take back.
///
/// > Source: features.md §1 to §5; wire.md §10; `server/etcdserver/server.go`, `EtcdServer`, and
/// > `raft.go`, `raftNode`, in etcd; etcd#14370.
package final class Member {
  /// Settings of the member.
  package let options: MemberOptions
  /// Id of the member.
  package let id: UInt64
  /// Id of the cluster.
  package let clusterID: UInt64

  let files: any WritableFileSystem
  /// The data directory.
  let directory: String
  var node: RawNode
  let log: WAL
  let snapshots: Snapshotter
  /// The state machine; do not use its store, backend or lessor while the apply thread works.
  package internal(set) var machine: StateMachine
  /// Raft's membership after the last applied entry.
  var confState: ConfState
  /// The current time.
  package internal(set) var now: Instant
  /// The system's clock, which can jump, for signed tokens; nil to use ``now``.
  package var timeOfDay: Instant?

  /// What is left to do for the current `Ready`.
  var steps: ReadySteps?
  /// The next of these steps, if it waits for the apply thread.
  var waitingStep: ReadySteps.Step?
  var unapplied = UnappliedEntries()
  var applyThread = ApplyThread()
  /// Whether the entries that were known to be committed at the start have been applied.
  var hasStarted = false
  /// Hard state and entries that wait until the record of their snapshot is durable.
  var writeAfterSnapshot: StorageWrite?
  /// Whether a sync of the log is under way; nothing else is handed out meanwhile.
  var isSyncing = false
  var effects: [MemberEffect] = []
  /// Why the member has stopped; nil while it runs.
  package internal(set) var end: MemberError?

  /// Leader and role when they were last looked at.
  var role = SoftState(lead: Message.none, state: .follower)
  /// When this member became leader; nil if it is not.
  var leaderSince: Instant?
  /// Whether another member may have become leader, because this one did not run for a while.
  var mayBeDeposed = false

  var requestIDs: RequestIDs
  /// Counters since the start, for metrics.
  package internal(set) var counts = MemberCounts()
  /// Number of keys when the store was opened.
  var firstKeyCount = 0
  /// Measures the work of the member, for metrics.
  package var observer: (any MemberObserver)?
  /// Clients that wait for an entry to be applied, by request id.
  var waiting: [UInt64: WaitingCall] = [:]
  /// Request ids of these clients in the order of their deadlines.
  var deadlines = DeadlineQueue()
  /// Proposals that wait for a leader.
  var proposals: [(requestID: UInt64, entry: Entry)] = []
  /// Requests that wait until an entry is applied.
  var delayedRequests: [DelayedRequest] = []
  /// Clients whose passwords are being hashed or compared, by id.
  var passwords: [UInt64: WaitingPassword] = [:]
  /// Memory that these clients take, in bytes.
  var passwordByteCount = 0

  /// Clients that wait until a compaction has deleted its rows, in the order of the revisions.
  var physicalCompactions: [(call: CallID, revision: Int64, response: Applied.Response)] = []

  /// Members that are connected, and since when.
  var connections: [UInt64: Instant] = [:]
  /// A client that waits for a transfer of leadership.
  var transfer: (call: CallID, target: UInt64, deadline: Instant)?

  var readRounds = ReadRounds()
  var readyReads = ReadyReads()
  var readers: Readers
  var postponedStreams = PostponedStreams()

  var renewals = WaitingRenewals()
  var revocations = LeaseRevocations()
  var backlog: Backlog

  var snapshotSchedule: SnapshotSchedule
  var transfers = SnapshotTransfers()
  var corruptionChecks = CorruptionChecks()

  /// Request id under which name and client URLs were last published.
  var publication: UInt64 = 0
  /// Whether that has been applied since the start; from then on the member can serve clients.
  package internal(set) var isPublished = false
  /// The last proposal of the first cluster version.
  var versionProposal: (version: SemanticVersion, term: UInt64, time: Instant)?
  /// When this member applied its own removal; nil if it belongs to the cluster.
  var removal: Instant?
  var timers: Timers
  var compactor: Compactor
  var watches: WatchableStore

  /// Starts a member on the files of its data directory.
  ///
  /// - Parameters:
  ///   - files: File system of the directory.
  ///   - directory: The data directory; exists.
  ///   - options: Settings of the member.
  ///   - now: The current time.
  /// - Throws: ``MemberError``
  package init(
    in files: any WritableFileSystem,
    _ directory: String,
    _ options: MemberOptions,
    now: Instant
  ) throws(MemberError) {
    let start = MemberStart(files: files, directory: directory, options: options, now: now)
    let parts = try start.run()
    self.options = options
    self.files = files
    self.now = now
    self.directory = directory
    id = parts.memberID
    clusterID = parts.clusterID
    node = parts.node
    log = parts.log
    snapshots = parts.snapshots
    machine = parts.machine
    confState = parts.node.raft.tracker.config.confState
    readers = Readers(countMax: options.backgroundReadCountMax)
    backlog = Backlog(longMilliseconds: options.electionMilliseconds)
    snapshotSchedule = SnapshotSchedule(
      startingAt: parts.snapshotIndex,
      entryCount: options.snapshotCount
    )
    requestIDs = RequestIDs(memberID: parts.memberID, now: now)
    timers = Timers(options, now)
    compactor = Compactor(options.autoCompaction, now)
    watches = WatchableStore(options: options.watch, revision: parts.machine.revision)
    followChanges()
    for check in parts.promotionChecks { announce(.promotionChecked(check)) }
    try checkClusterVersion(since: nil)
    try beginCheckAtStart()
    if options.advancesElectionTicks, confState.voters == [id] {
      for _ in 1..<options.electionTicks { node.tick() }
    }
    try work()
    hasStarted = true
  }

  /// Returns what is to be done since the last call, in order.
  package func takeEffects() -> [MemberEffect] {
    defer { effects = [] }
    return effects
  }

  /// Whether there is something to do; see ``takeEffects()``.
  package var hasEffects: Bool { !effects.isEmpty }

  // MARK: Events

  /// Handles a message of another member.
  ///
  /// The database of a snapshot must have arrived before; see ``receiveDatabase(index:)``.
  package func receive(_ message: Message) {
    handle { () throws(MemberError) in
      // A removed member does not know that it must not take part any more.
      guard !machine.cluster.isRemoved(message.from), !isCheckingAtStart else { return }
      do throws(RaftError) {
        try node.step(message)
      } catch {
        // A message may come late, or from a member that this one does not know yet.
        return
      }
    }
  }

  /// Notes that a message did not reach a member.
  package func messageLost(to id: UInt64) {
    handle { () throws(MemberError) in node.reportUnreachable(id) }
  }

  /// Continues after a sync, with its error if it failed.
  package func syncEnded(_ failure: FileError? = nil) {
    handle { () throws(MemberError) in
      try withLog { () throws(WALError) in try log.syncEnded(failure) }
      try syncLog()
      if exchange(&applyThread.isPostponed, with: false) { effects.append(.apply) }
    }
  }

  /// Applies durable entries while a sync runs; without this call, the next event applies them.
  package func syncBegan() { handle { () throws(MemberError) in } }

  /// Lets time pass; the timers that are due go off, each at most once.
  ///
  /// Call this before each other event, too: leases are renewed from the time that was told last.
  package func pass(to now: Instant) {
    handle { () throws(MemberError) in
      noteGap(until: now)
      if now > self.now { readyReads.refill() }
      self.now = max(self.now, now)
      machine.now = self.now
      if !isCheckingAtStart { try timersWentOff() }
      try answerReadyReads()
    }
  }

  /// The time at which the next timer goes off.
  package var nextDeadline: Instant {
    guard readyReads.awaitsTurn, !isStoreBusy else { return timers.next }
    return min(timers.next, now.adding(milliseconds: 1))
  }

  /// Hands leadership over if this member leads, before it is stopped.
  ///
  /// The member should then run on until another one leads, or for an election timeout.
  ///
  /// > Source: features.md ES-6; `TryTransferLeadershipOnShutdown`.
  package func prepareToStop() {
    handle { () throws(MemberError) in
      guard isLeader, let heir = longestConnected else { return }
      transferLeadership(to: heir)
    }
  }

  /// Stops the member; its files are closed, and can be opened again.
  ///
  /// Unless it has already stopped by itself, it first waits for the work of other threads.
  ///
  /// - Precondition: It does not wait for a sync.
  package func stop() throws(MemberError) {
    guard end == nil else { return }
    do throws(MemberError) {
      try completeApplyWork()
      for read in readers.running { try completeRead(read) }
    } catch {
      stop(after: error)
      throw error
    }
    answerAll(.stopped)
    end = .stopped
    try withState { () throws(ApplyError) in try machine.close() }
    try withLog { () throws(WALError) in try log.close() }
  }

  /// Runs what an event asks for, and whatever follows from it; stops the member on an error.
  func handle(_ body: () throws(MemberError) -> Void) {
    guard end == nil else { return }
    do throws(MemberError) {
      try body()
      try work()
      timers.run(.watchers, while: watches.isCatchingUp && !isStoreBusy, now)
      if !isStoreBusy { timers.run(.compaction, while: store.isCompacting, now) }
    } catch {
      stop(after: error)
    }
  }

  func stop(after error: MemberError) {
    answerAll(.failed(error))
    end = error
    effects.append(.stopped(error))
  }
}

// MARK: - State

extension Member {
  /// Reads from the raft node without copying it.
  ///
  /// A plain read of a class's property copies the whole node before it calls into another module,
  /// which took a tenth of the time of a request.
  @inline(__always)
  func withNode<Value>(_ read: (inout RawNode) -> Value) -> Value { read(&node) }

  /// Whether the member waits for a sync that it has asked for.
  package var isWaitingForSync: Bool { isSyncing }
  /// Whether this member leads.
  package var isLeader: Bool { node.raft.state == .leader }
  /// Id of the leader; 0 if none is known.
  package var leader: UInt64 { node.raft.lead }
  /// Term, vote, role and log of the raft node.
  package var summary: RaftSummary { node.raft.summary }
  /// Number of applied entries that are kept in memory for followers.
  package var retainedEntryCount: Int { Int(machine.appliedIndex) + 1 - Int(node.raft.firstIndex) }
  /// The members of the cluster, as of the last applied entry.
  package var cluster: RaftCluster { machine.cluster }

  /// The members to connect to: those of the cluster, or the configured ones until it is known.
  package var peers: [MemberRecord] {
    if !machine.cluster.members.isEmpty { return machine.cluster.members }
    return switch options.start {
    case .found(let cluster): cluster.members
    case .join(_, let members, _): members
    }
  }
}

// MARK: - Errors of the parts

extension Member {
  func withLog<Value>(_ body: () throws(WALError) -> Value) throws(MemberError) -> Value {
    do throws(WALError) { return try body() } catch { throw .log(error) }
  }

  func withState<Value>(_ body: () throws(ApplyError) -> Value) throws(MemberError) -> Value {
    requireStore()
    do throws(ApplyError) { return try body() } catch { throw .state(error) }
  }

  func withSnapshots<Value>(_ body: () throws(SnapError) -> Value) throws(MemberError) -> Value {
    do throws(SnapError) { return try body() } catch { throw .snapshot(error) }
  }
}
