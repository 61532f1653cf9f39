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
    for task in timers.due(at: now) {
      switch task {
      case .tick: node.tick()
      case .clients:
        if let removal, now.milliseconds(since: removal) >= Self.removalMilliseconds {
          return stopAfterRemoval()
        }
        expireCalls()
        expireReads()
        reportProgress()
        reportSlowTransfers()
        checkCompactor()
        try defragmentAfterTransfer()
        watches.moveVictims()
        try syncWatchers()
      case .watchers: try syncWatchers()
      case .commit: try commit()
      case .compaction: try compact()
      case .leases:
        machine.expireTokens()
        checkLeases()
        proposeSync()
      case .housekeeping: try keepHouse()
      case .corruption: try beginPeriodicCheck()
      case .compactions: beginCompactionCheck()
      }
    }
  }

  /// Time for which a removed member goes on, so that the others learn that the removal is committed.
  ///
  /// > Source: features.md ES-12.
  private static var removalMilliseconds: Int64 { 1_000 }

  /// Deletes the next rows of a compaction.
  ///
  /// > Source: features.md CMP-3; wire.md §18.
  private func compact() throws(MemberError) {
    guard machine.store.isCompacting else { return }
    observer?.workBegan()
    try withState { () throws(ApplyError) in
      var pace = CompactionPace()
      pace.rowCountMax = options.compactionRowCount
      do throws(KVError) { try machine.store.compactBatch(pace) } catch { throw .store(error) }
    }
    observer?.workEnded(.compactionStep(isLast: !machine.store.isCompacting))
    if machine.store.isCompacting { return }
    effects.append(.happened(.compactionFinished(revision: machine.store.compactRevision)))
  }

  /// Answers the physical compactions that have finished, after making their deletions durable.
  ///
  /// > Source: features.md KV-12; wire.md §4.5.
  func answerPhysicalCompactions() throws(MemberError) {
    while let first = physicalCompactions.first, machine.store.hasCompacted(at: first.revision) {
      try withState { () throws(ApplyError) in try machine.commit() }
      physicalCompactions.removeFirst()
      answer(first.call, .applied(first.response))
    }
  }

  /// Commits the database.
  private func commit() throws(MemberError) {
    try withState { () throws(ApplyError) in
      do throws(BackendError) { try machine.backend.intervalElapsed() } catch {
        throw .backend(error)
      }
    }
  }

  /// Removes files that are not needed, and publishes the name if it is lost.
  ///
  /// > Source: features.md ES-8, ES-9; `purgeFile`.
  private func keepHouse() throws(MemberError) {
    _ = try withSnapshots { () throws(SnapError) in
      try snapshots.purge(keeping: options.keptSnapshotCount, and: durableSnapshotIndex)
    }
    _ = try withLog { () throws(WALError) in
      try WAL.purge(options.logPath(in: directory), keeping: options.keptSegmentCount, in: files)
    }
    publish()
    try updateStorageVersion()
  }

  /// Proposes an automatic compaction if one is due.
  private func checkCompactor() {
    if let revision = compactor.next(machine.revision, compacted: machine.compactRevision, now) {
      proposeOwn(.compaction(.with { $0.revision = revision }))
    }
  }

  // MARK: Alarms

  /// Proposes the alarm that the database is full, unless it is already raised.
  ///
  /// > Source: features.md ES-16, ALM-6.
  func raiseNoSpace() { raise(.noSpace, of: id) }

  /// Proposes an alarm, unless it is already raised.
  func raise(_ alarm: AlarmType, of member: UInt64) {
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
      databaseByteCount: machine.backend.byteCount,
      databaseByteCountInUse: machine.backend.byteCountInUse,
      leader: leader,
      committedIndex: node.raft.summary.committed,
      term: node.raft.term,
      appliedIndex: machine.appliedIndex,
      isLearner: machine.isLearner(id),
      errors: errors,
      storageVersion: machine.storageVersion,
      quotaByteCount: options.quota.byteCountMax ?? -1,
      downgrade: machine.cluster.downgrade
    )
  }

  func hashKV(at revision: Int64) throws(ClientError) -> HashKVResponse {
    do throws(KVError) {
      return try machine.store.hashKV(.with { $0.revision = revision })
    } catch .refused(let refusal) {
      throw .refused(.kv(refusal))
    } catch {
      throw .failed(.state(.store(error)))
    }
  }

  /// Hashes the whole database.
  func hash() throws(ClientError) -> UInt32 {
    do throws(KVError) {
      return try machine.store.hash().hash
    } catch {
      throw .failed(.state(.store(error)))
    }
  }

  /// Defragments the database; the leader of a large one first transfers leadership.
  ///
  /// > Deviation: etcd's raft runs on while it defragments. This member's does not, so the whole
  /// > cluster would wait for it.
  func requestDefragmentation(_ call: CallID) throws(ClientError) {
    guard isLeader, machine.backend.byteCountInUse > options.leaderDefragmentationByteCountMax,
      let successor = longestConnected
    else { return try defragment(call) }
    node.transferLeadership(to: successor)
    defragmentations.append((call, now.adding(milliseconds: options.electionMilliseconds)))
  }

  /// Defragments once another member leads, or the transfer has timed out.
  private func defragmentAfterTransfer() throws(MemberError) {
    guard let (call, deadline) = defragmentations.first,
      leader != id && leader != Message.none || deadline <= now
    else { return }
    defragmentations.removeFirst()
    do throws(ClientError) { try defragment(call) } catch {
      answer(call, .failure(error))
      if case .failed(let failure) = error { throw failure }
    }
  }

  /// Writes the database anew without its free pages; nothing else happens meanwhile.
  ///
  /// If the copy cannot be written, as on a full disk, the member continues with the old file.
  private func defragment(_ call: CallID) throws(ClientError) {
    do throws(BackendError) {
      try machine.backend.defragment()
    } catch {
      guard machine.backend.isRunning else { throw .failed(.state(.backend(error))) }
      throw .defragmentationFailed(error.message)
    }
    answer(call, .done)
  }
}
