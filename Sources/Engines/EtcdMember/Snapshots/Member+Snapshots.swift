internal import Applying
package import BackendStore
internal import ByteCoding
internal import ClusterState
internal import EtcdMessages
internal import LeaseCore
internal import RaftCore
internal import SchemaFormat
internal import SnapFormat
package import SnapStore
internal import StoreV2
internal import WatchCore

// Snapshots: to shorten the log, and to bring up a member that is too far behind.
extension Member {
  /// Saves a snapshot of what is applied, and drops the entries that it makes unnecessary.
  ///
  /// > Source: features.md SNAP-1 to SNAP-3; `snapshot`.
  func takeSnapshot() throws(MemberError) {
    // Otherwise raft has just received a newer snapshot.
    guard retainedEntryCount >= 0 else { return }
    let snapshot = try currentSnapshot()
    try withState { () throws(ApplyError) in try machine.commit() }
    try save(snapshot.value)
    announce(.snapshotSaved(index: snapshot.index))
    node.offer(snapshot)
    guard !transfers.holdsLog(at: now), snapshot.index > options.catchUpEntryCount else { return }
    let index = snapshot.index - options.catchUpEntryCount
    guard index >= node.raft.firstIndex else { return }
    do throws(StorageError) { try node.compact(to: index) } catch { throw .storage(error) }
    announce(.logCompacted(index: index))
  }

  /// The snapshot of what is applied: its place in the log, and the v2 store with the membership.
  private func currentSnapshot() throws(MemberError) -> Snapshot {
    let index = machine.appliedIndex
    let id = EntryID(term: node.raft.term(at: index), index: index)
    let data = machine.storeV2?.saved ?? V2Store(membership: membership).encoded
    return Snapshot(id: id, confState: confState, data: data)
  }

  private var membership: V2Membership {
    let cluster = machine.cluster
    return V2Membership(
      members: cluster.members,
      removed: cluster.removed,
      version: cluster.version?.description
    )
  }

  // MARK: Sending

  /// Sends a snapshot of the current state instead of the one that raft knows, with the database.
  ///
  /// > Source: features.md SNAP-5; `createMergedSnapshotMessage`.
  func sendSnapshot(_ message: Message) throws(MemberError) {
    guard isLeader, message.term == node.raft.term else { return }
    guard transfers.maySend else { return node.reportSnapshot(to: message.to, failed: true) }
    var message = message
    message.snapshot = try currentSnapshot()
    effects.append(.sendSnapshot(message, try transfers.begin(from: backend, now: now)))
    transfers.sendingBegan()
  }

  /// Begins to send a snapshot of the database to a client.
  ///
  /// The client gets the pieces, each with the number of bytes that remain, and at last the SHA-256
  /// digest of all of them. Call this when ``ClientRequest/snapshot`` is answered, before
  /// the apply thread begins more work. The caller must end the snapshot, even if the client disconnects.
  ///
  /// - Returns: The snapshot, which later changes do not affect.
  /// - Throws: ``MemberError``; the member has then stopped.
  ///
  /// > Source: formats.md §4.1; `server/etcdserver/api/v3rpc/maintenance.go`, `Snapshot`, in etcd.
  package func beginSnapshot() throws(MemberError) -> BackendSnapshot {
    if let end { throw end }
    var snapshot: BackendSnapshot?
    handle { () throws(MemberError) in snapshot = try transfers.begin(from: backend, now: now) }
    guard let snapshot else { throw end ?? .stopped }
    return snapshot
  }

  /// Ends a snapshot of the database, so that its pages can be reused.
  package func endSnapshot(_ snapshot: BackendSnapshot) {
    // This can only fail to close a file that was replaced.
    let close = { (_: Member) in _ = Result(catching: snapshot.end) }
    if isStoreBusy { applyThread.waitingSteps.append(close) } else { close(self) }
  }

  /// Notes how the sending of a snapshot has ended.
  package func snapshotSent(to id: UInt64, isReceived: Bool) {
    handle { () throws(MemberError) in
      let holdEnd = isReceived ? now.adding(milliseconds: options.logHoldMilliseconds) : nil
      transfers.sendingEnded(holdingLogUntil: holdEnd)
      node.reportSnapshot(to: id, failed: !isReceived)
    }
  }

  // MARK: Receiving

  /// Begins to receive the database of a snapshot, before its message is handled.
  ///
  /// - Parameter index: Index of the last entry that the snapshot contains.
  /// - Returns: The empty database.
  /// - Throws: ``SnapError``
  package func receiveDatabase(index: UInt64) throws(SnapError) -> ReceivedDatabase {
    try snapshots.receiveDatabase(index: index)
  }

  /// Returns the work of opening the database of a snapshot, whose files are durable.
  ///
  /// > Source: features.md ES-11; `applySnapshot`.
  func restoring(_ snapshot: Snapshot) -> BackgroundWork {
    announce(.restoreBegan(snapshot.id))
    let start = MemberStart(files: files, directory: directory, options: options, now: now)
    return BackgroundWork { [machine, snapshots, id] () throws(MemberError) in
      try Self.replaceDatabase(of: machine, with: snapshot, snapshots)
      return try start.machine(of: id, from: snapshot.value)
    } completion: { member, result throws(MemberError) in
      member.adopt(try result.get(), snapshot)
    }
  }

  private static func replaceDatabase(
    of machine: StateMachine,
    with snapshot: Snapshot,
    _ snapshots: Snapshotter
  ) throws(MemberError) {
    do throws(ApplyError) { try machine.close() } catch { throw .state(error) }
    do throws(SnapError) {
      try snapshots.installDatabase(index: snapshot.index)
    } catch {
      throw .snapshot(error)
    }
  }

  /// Continues with the state machine of a snapshot.
  private func adopt(_ restored: StateMachine, _ snapshot: Snapshot) {
    let replaced = exchange(&machine, with: restored)
    machine.now = now
    machine.takeClients(of: replaced)
    confState = snapshot.confState
    watches.restore(revision: revision)
    followChanges()
    snapshotSchedule.meetDemand()
    answerPhysicalCompactions()
    announce(.restoreEnded(snapshot.id))
    effects.append(.membersChanged)
  }
}
