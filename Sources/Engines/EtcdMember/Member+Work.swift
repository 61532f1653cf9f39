internal import Applying
internal import ByteCoding
internal import ClusterState
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import RaftCore
internal import SnapStore
internal import WALStore

// The run loop: handles each `Ready` of raft in a crash-safe order.
extension Member {
  /// Does everything that can be done before a sync ends.
  ///
  /// > Source: features.md RN-1 to RN-7, ES-10; `raftNode.start` and `applyAll`.
  func work() throws(MemberError) {
    defer { announceRaftEvents() }
    try applyEntries()
    while !isSyncing, end == nil, !isCheckingAtStart {
      if let write = writeAfterSnapshot.take() {
        try append(write)
        log.requireSync()
      }
      if let step = waitingStep.take() ?? steps?.next() {
        guard !mustWait(step) else { return waitingStep = step }
        try carryOut(step)
        continue
      }
      steps = nil
      // Between two `Ready`s, raft has advanced past every applied entry, so those may be dropped.
      if snapshotSchedule.isDue, !isStoreBusy {
        snapshotSchedule.meetDemand()
        try takeSnapshot()
        continue
      }
      noteRole()
      guard var ready = node.nextReady() else { break }
      if mayApplyDuringSync(ready) {
        // They are applied at the first event after the sync was requested, so that both overlap.
        unapplied.append(exchange(&ready.committedEntries, with: []))
      }
      try readsConfirmed(ready.readStates)
      steps = withNode { $0.steps(for: ready) }
    }
  }

  /// Whether a leader may apply the committed entries of a `Ready` while its new ones are synced.
  ///
  /// They must be durable already. A membership change waits for the commit index, too.
  ///
  /// > Source: features.md RN-4; `shouldWaitWALSync`.
  private func mayApplyDuringSync(_ ready: Ready) -> Bool {
    guard let last = ready.committedEntries.last, let new = ready.entries.first else {
      return false
    }
    return last.index < new.index && isLeader && ready.snapshot == nil
      && !ready.committedEntries.contains(where: \.isConfChange)
  }

  /// Whether a step waits for the apply thread.
  private func mustWait(_ step: ReadySteps.Step) -> Bool {
    guard !applyThread.tasks.isEmpty else { return false }
    return switch step {
    case .restore: !unapplied.isEmpty
    case .advance: unapplied.blocksRaft
    case .send, .persist, .sync, .apply: isRestoring
    }
  }

  private func carryOut(_ step: ReadySteps.Step) throws(MemberError) {
    switch step {
    case .send(let messages): try send(messages)
    case .persist(let write): try persist(write)
    case .sync: try syncLog()
    case .restore(let snapshot): schedule(.restore(snapshot))
    case .apply(let entries):
      unapplied.append(entries)
      try applyEntries()
    case .advance:
      try applyEntries()
      node.advance()
    }
  }

  /// Sends messages; of several `MsgAppResp`, it sends only the last.
  ///
  /// > Source: wire.md §10, Sending; `processMessages`.
  private func send(_ messages: [Message]) throws(MemberError) {
    let lastConfirmation = messages.lastIndex { $0.type == .appResp }
    for (position, message) in messages.enumerated() {
      if message.type == .appResp, position != lastConfirmation { continue }
      if machine.cluster.isRemoved(message.to) { continue }
      if message.type == .snap {
        try withStore { member throws(MemberError) in try member.sendSnapshot(message) }
      } else {
        effects.append(.send(message))
      }
    }
  }

  /// Writes to the log; a snapshot comes first, so that no commit index is ahead of the log.
  ///
  /// > Source: features.md RN-5.
  private func persist(_ write: StorageWrite) throws(MemberError) {
    if let snapshot = write.snapshot {
      writeAfterSnapshot = write
      try save(snapshot.value)
    } else {
      try append(write)
    }
    do throws(StorageError) {
      try node.store(write)
    } catch {
      throw .storage(error)
    }
  }

  private func append(_ write: StorageWrite) throws(MemberError) {
    guard !write.isEmpty else { return }
    var state = write.hardState
    // The only voter commits an entry by writing it. Up to 3.5 the log says so in the same write,
    // and tools such as `etcdutl backup` rely on that.
    if machine.rules.hasV2Store, isLeader, confState.voters == [id], let last = write.entries.last {
      state = state ?? log.state
      state?.commit = last.index
    }
    if let commit = log.state?.commit, commit > state?.commit ?? .max { state?.commit = commit }
    try withLog { () throws(WALError) in try log.save(state, write.entries) }
  }

  /// Saves a snapshot file, then the log record that makes it valid.
  ///
  /// As in etcd, the record is synced before another one is written. Readers rely on this to tell a
  /// torn write from corruption.
  func save(_ snapshot: RaftSnapshot) throws(MemberError) {
    let metadata = snapshot.metadata
    observer?.workBegan()
    try withSnapshots { () throws(SnapError) in try snapshots.save(snapshot) }
    observer?.workEnded(.snapshot)
    try withLog { () throws(WALError) in
      try log.save(
        WALSnapshot(index: metadata.index, term: metadata.term, confState: metadata.confState)
      )
    }
    snapshotSchedule.noteSaved(metadata.index)
    try syncLog()
  }

  /// Asks for the next sync of the log; without one, everything saved is durable.
  func syncLog() throws(MemberError) {
    let next = try withLog { () throws(WALError) in try log.nextSync() }
    isSyncing = next != nil
    if let next { return effects.append(.sync(next)) }
    // A snapshot from the leader is valid only when the commit index after it is durable.
    guard writeAfterSnapshot == nil, let index = snapshotSchedule.noteLogDurable() else { return }
    log.release(to: index)
    _ = try withSnapshots { () throws(SnapError) in
      try snapshots.releaseDatabases(before: index)
    }
  }

  // MARK: Role

  /// Handles a change of the leader or of this member's role.
  ///
  /// > Source: features.md ES-2; `updateLeadership`.
  private func noteRole() {
    let new = SoftState(lead: leader, state: node.raft.state)
    guard new != role else { return }
    let old = role
    role = new
    if old.state == .leader, new.state != .leader {
      leaderSince = nil
      revocations.abandon()
      transfers.abandonSending()
      compactor.pause()
      passOnRenewals()
      withLessor { $0.renewalsEnded($0.leases.lessor.demote()) }
    }
    mayBeDeposed = false
    if new.state == .leader, old.state != .leader {
      leaderSince = now
      compactor.resume(now)
    }
    if new.lead != old.lead {
      announce(.leaderChanged(leader: new.lead, term: node.raft.term, previous: old.lead))
    }
    guard new.lead != Message.none, new.lead != old.lead else { return }
    counts.leaderChanges += 1
    failReads(.leaderChanged)
    checkTransfer()
    proposeWaiting()
    publish()
  }
}
