internal import Applying
internal import BackendStore
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import RaftCore

/// A slow change of the store, for the apply thread.
enum ApplyTask {
  /// Applies the first of the unapplied entries.
  case entry(SlowEntry)
  /// Commits the database.
  case commit
  /// Runs the next step of a compaction.
  case compaction
  /// Replaces the state machine.
  case restore(Snapshot)
  /// Writes the database anew for a client.
  case defragment(CallID)
  /// Commits and hashes the whole database for a client.
  case hash(CallID)

  var isEntry: Bool { if case .entry = self { true } else { false } }
  var isCommit: Bool { if case .commit = self { true } else { false } }
  var isCompaction: Bool { if case .compaction = self { true } else { false } }
  var isRestore: Bool { if case .restore = self { true } else { false } }

  /// The client that waits for the task, if any.
  var call: CallID? {
    switch self {
    case .defragment(let call), .hash(let call): call
    case .entry, .commit, .compaction, .restore: nil
    }
  }
}

/// The tasks of the apply thread, and what waits for them.
struct ApplyThread {
  /// The tasks in order; the first stays here while it runs.
  var tasks: [ApplyTask] = []
  /// The work of the first task, once it has begun.
  var work: BackgroundWork?
  /// The numbers of the store before that work.
  var numbers = StoreNumbers()
  /// Whether the first task waits for the end of a sync.
  var isPostponed = false
  /// Steps of the member that wait until the work has ended.
  var waitingSteps: [(Member) throws(MemberError) -> Void] = []
  /// Timers that went off meanwhile.
  var lateTimers: [Timers.Purpose] = []
}

// The apply thread runs whatever changes the store and may take long: large entries, commits,
// compactions, defragmentations, and snapshots from the leader. Other entries take less time than a
// switch of threads, so the member's thread applies them.
//
//     member's thread ── beginApplyWork ── raft, log, proposals, sockets ─── workEnded ──▶
//                              │                                                ▲
//     apply thread             └────── store and backend; for entries, lessor ──┘
//
// Only one thread uses the store at a time. While it is busy, reads and committed entries wait.
//
// > Source: features.md ES-10; `EtcdServer.run` in `server/etcdserver/server.go`, in etcd.
extension Member {
  /// Whether the apply thread uses store and backend.
  var isStoreBusy: Bool { applyThread.work != nil }
  /// Whether it uses the lessor, too.
  var isLessorBusy: Bool { isStoreBusy && applyThread.tasks[0].isEntry }
  /// Whether a snapshot from the leader is being applied.
  package var isRestoring: Bool { applyThread.tasks.contains(where: \.isRestore) }

  /// Whether the database is being defragmented.
  package var isDefragmenting: Bool {
    if case .defragment = applyThread.tasks.first { true } else { false }
  }

  // MARK: Access

  var store: KVStore {
    requireStore()
    return machine.store
  }

  var backend: Backend { store.backend }

  var leases: SharedLessor {
    if isLessorBusy { requireStore() }
    return machine.leases
  }

  /// Checks that the store is not busy; a release build waits instead, which is slow but safe.
  func requireStore() {
    assert(!isStoreBusy, "the apply thread uses the store")
    applyThread.work?.run()
  }

  /// Revisions, sizes and counters of the store; while it is busy, those from before.
  package var storeNumbers: StoreNumbers {
    isStoreBusy ? applyThread.numbers : StoreNumbers(machine.store, firstKeyCount: firstKeyCount)
  }

  var revision: Int64 { isStoreBusy ? applyThread.numbers.revision : machine.revision }

  /// Runs a step that needs the store: now, or when the apply thread has finished.
  func withStore(_ step: @escaping (Member) throws(MemberError) -> Void) throws(MemberError) {
    if isStoreBusy { applyThread.waitingSteps.append(step) } else { try step(self) }
  }

  /// Does the same for a step that needs the lessor.
  func withLessor(_ step: @escaping (Member) -> Void) {
    if isLessorBusy { applyThread.waitingSteps.append(step) } else { step(self) }
  }

  // MARK: Tasks

  /// Queues a task.
  func schedule(_ task: ApplyTask) {
    if applyThread.tasks.isEmpty { effects.append(.apply) }
    applyThread.tasks.append(task)
  }

  /// Queues a task for a client.
  func request(_ task: ApplyTask) throws(ClientError) {
    guard applyThread.tasks.count < 100 else { throw .tooManyRequests }
    schedule(task)
  }

  /// Returns the work that ``MemberEffect/apply`` has announced; nil if there is none for now.
  ///
  /// Send the pending watch responses first, because some of them need the store.
  package func beginApplyWork() -> BackgroundWork? {
    guard end == nil, !isStoreBusy, let task = applyThread.tasks.first else { return nil }
    // A snapshot needs a moment without a sync and without a task.
    applyThread.isPostponed = snapshotSchedule.isDue && isSyncing
    guard !applyThread.isPostponed else { return nil }
    applyThread.numbers = storeNumbers
    applyThread.work =
      switch task {
      case .entry(let entry): applying(entry)
      case .commit: committing()
      case .compaction: compacting()
      case .restore(let snapshot): restoring(snapshot)
      case .defragment(let call): defragmenting(call)
      case .hash(let call): hashing(call)
      }
    return applyThread.work
  }

  /// Continues after work of the apply thread or of a reader.
  package func workEnded(_ work: BackgroundWork) {
    handle { () throws(MemberError) in
      if work === applyThread.work {
        try completeApplyWork()
        for timer in exchange(&applyThread.lateTimers, with: []) { try timerWentOff(timer) }
        try continueAfterEntries()
      } else {
        try completeRead(work)
      }
      try resumeReads()
    }
  }

  /// Waits for the running task, if any, and takes the store back.
  func completeApplyWork() throws(MemberError) {
    guard let work = applyThread.work.take() else { return }
    try work.complete(for: self)
    applyThread.tasks.removeFirst()
    if !applyThread.tasks.isEmpty { effects.append(.apply) }
    for step in exchange(&applyThread.waitingSteps, with: []) { try step(self) }
  }
}
