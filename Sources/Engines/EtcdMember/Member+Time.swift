internal import Applying
internal import BackendStore
internal import ClusterState
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import ProtoWire
internal import RaftCore
internal import SnapStore
internal import WALStore
internal import WatchCore

// Timers and maintenance.
extension Member {
  func timersWentOff() throws(MemberError) {
    for timer in timers.due(at: now) where end == nil { try timerWentOff(timer) }
  }

  /// Does what a timer is for; if that needs a busy store, when the apply thread has finished.
  func timerWentOff(_ timer: Timers.Purpose) throws(MemberError) {
    switch timer {
    case .tick: node.tick()
    case .progress: watches.tickProgress()
    case .clients:
      if let removal, now.milliseconds(since: removal) >= Self.removalMilliseconds {
        return stopAfterRemoval()
      }
      expireCalls()
      expireReads()
      for report in transfers.dueReports(at: now) { announce(report) }
      checkCompactor()
      watches.moveVictims()
      try timerWentOff(.watchers)
    case .compaction:
      if !applyThread.tasks.contains(where: \.isCompaction) { schedule(.compaction) }
    case _ where isStoreBusy:
      if !applyThread.lateTimers.contains(timer) { applyThread.lateTimers.append(timer) }
    case .watchers: try syncWatchers()
    case .commit:
      guard backend.batch.pendingCount > 0 else { return }
      if !applyThread.tasks.contains(where: \.isCommit) { schedule(.commit) }
    case .leases:
      machine.expireTokens()
      checkLeases()
      proposeSync()
    case .housekeeping: try keepHouse()
    case .corruption: try beginPeriodicCheck()
    case .compactions: beginCompactionCheck()
    }
  }

  /// Time for which a removed member goes on, so that the others learn that the removal is committed.
  ///
  /// > Source: features.md ES-12.
  private static var removalMilliseconds: Int64 { 1_000 }

  /// Returns the work of deleting the next rows of a compaction.
  ///
  /// A physical compaction is answered once its deletions are durable.
  ///
  /// > Source: features.md CMP-3, KV-12; wire.md §4.5, §18.
  func compacting() -> BackgroundWork {
    let (store, start, awaited) = (store, now, physicalCompactions.first?.revision)
    let wasCompacting = store.isCompacting
    var pace = CompactionPace()
    pace.rowCountMax = options.compactionRowCount
    return BackgroundWork { [pace] () throws(KVError) in
      let wasInIndex = store.isCompactingIndex
      try store.compactBatch(pace)
      // etcd makes no pause between the index and the first rows.
      if wasInIndex, !store.isCompactingIndex { try store.compactBatch(pace) }
      if let awaited, store.hasCompacted(at: awaited) { try store.commit() }
    } completion: { member, result throws(MemberError) in
      try result.mapError(MemberError.store).get()
      // The pause before the next step begins now.
      member.timers.run(.compaction, while: false, member.now)
      member.answerPhysicalCompactions()
      // A snapshot may have replaced the store since the step was queued.
      guard wasCompacting else { return }
      member.report(.compactionStep(isLast: !store.isCompacting), since: start)
      if store.isCompacting { return }
      member.announce(.compactionFinished(revision: store.compactRevision))
    }
  }

  /// Answers the physical compactions that have finished; call it after a commit.
  func answerPhysicalCompactions() {
    while let first = physicalCompactions.first, store.hasCompacted(at: first.revision) {
      physicalCompactions.removeFirst()
      answer(first.call, .applied(first.response))
    }
  }

  /// Returns the work of committing the database.
  func committing() -> BackgroundWork {
    BackgroundWork(backend.intervalElapsed) { _, result throws(MemberError) in
      try result.mapError(MemberError.backend).get()
    }
  }

  /// Removes files that are not needed, and publishes the name if it is lost.
  ///
  /// > Source: features.md ES-8, ES-9; `purgeFile`.
  private func keepHouse() throws(MemberError) {
    let logPath = options.logPath(in: directory)
    let oldSnapshots = try withSnapshots { () throws(SnapError) in
      try snapshots.purge(keeping: options.keptSnapshotCount, and: snapshotSchedule.durableIndex)
    }
    for name in oldSnapshots { announce(.purged(path: "\(directory)/member/snap/\(name)")) }
    let oldSegments = try withLog { () throws(WALError) in
      try WAL.purge(logPath, keeping: options.keptSegmentCount, in: files)
    }
    for name in oldSegments { announce(.purged(path: "\(logPath)/\(name)")) }
    publish()
    try updateStorageVersion()
  }

  /// Proposes an automatic compaction if one is due.
  private func checkCompactor() {
    if let revision = compactor.next(revision, compacted: storeNumbers.compactRevision, now) {
      announce(.autoCompactionProposed(revision: revision))
      proposeOwn(.compaction(.with { $0.revision = revision }))
    }
  }

  // MARK: Alarms

  /// Proposes the alarm that the database is full, unless it is already raised.
  ///
  /// > Source: features.md ES-16, ALM-6.
  func raiseNoSpace() { raise(.noSpace, of: id) }

  /// Proposes an alarm, unless it is already raised.
  func raise(_ alarm: AlarmType, of suspect: UInt64) {
    let member = alarm == .corrupt && !machine.rules.namesCorruptMember ? 0 : suspect
    let isRaised = machine.alarms.alarms(of: alarm).contains { $0.memberID == member }
    guard !isRaised else { return }
    proposeOwn(.alarm(.with { ($0.action, $0.alarm, $0.memberID) = (.activate, alarm, member) }))
  }

  // MARK: Maintenance

  /// State of the member.
  package var status: MemberStatus {
    var errors = leader == Message.none ? ["etcdserver: no leader"] : []
    errors += machine.alarms.alarms.map { "memberID:\($0.memberID) alarm:\($0.alarm) " }
    return MemberStatus(
      version: options.release,
      databaseByteCount: storeNumbers.byteCount,
      databaseByteCountInUse: storeNumbers.byteCountInUse,
      leader: leader,
      committedIndex: node.raft.summary.committed,
      term: node.raft.term,
      appliedIndex: machine.appliedIndex,
      isLearner: machine.isLearner(id),
      errors: errors,
      storageVersion: machine.detectedStorageVersion,
      quotaByteCount: options.quota.byteCountMax ?? -1,
      downgrade: machine.cluster.downgrade
    )
  }

  /// Returns the work of hashing the whole database.
  func hashing(_ call: CallID) -> BackgroundWork {
    BackgroundWork { [store] () throws(KVError) in
      try store.hash().hash
    } completion: { member, result throws(MemberError) in
      member.answer(call, .hash(try result.mapError(MemberError.store).get()))
    }
  }

  /// Returns the work of writing the database anew, without its free pages.
  ///
  /// If the copy cannot be written, as on a full disk, the member continues with the old file.
  func defragmenting(_ call: CallID) -> BackgroundWork {
    announce(.defragmentationBegan(storeNumbers))
    return BackgroundWork(backend.defragment) { member, result throws(MemberError) in
      guard case .failure(let error) = result else {
        member.announce(.defragmentationEnded(member.storeNumbers))
        return member.answer(call, .done)
      }
      guard member.backend.isRunning else { throw .backend(error) }
      member.announce(.defragmentationFailed(reason: error.message))
      member.answer(call, .failure(.defragmentationFailed(error.message)))
    }
  }
}
