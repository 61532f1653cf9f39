internal import Applying
internal import ByteCoding
internal import ClusterState
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import RaftCore
internal import WatchCore

/// Entries that are committed and durable, and wait to be applied.
struct UnappliedEntries {
  private var entries: ArraySlice<Entry> = []
  private var confChangeCount = 0

  var first: Entry? { entries.first }
  var lastIndex: UInt64? { entries.last?.index }
  var isEmpty: Bool { entries.isEmpty }

  /// Whether raft must wait for them: it acts on the membership, and the queue has a limit.
  ///
  /// > Source: features.md RN-6.
  var blocksRaft: Bool { confChangeCount > 0 || entries.count > 100_000 }

  mutating func append(_ more: [Entry]) {
    confChangeCount += more.count(where: \.isConfChange)
    if entries.isEmpty { entries = more[...] } else { entries += more }
  }

  @discardableResult
  mutating func removeFirst() -> Entry {
    let entry = entries.removeFirst()
    if entry.isConfChange { confChangeCount -= 1 }
    if entries.isEmpty { entries = [] }
    return entry
  }
}

// Applies committed entries, and answers the clients that wait for them.
extension Member {
  /// Applies entries up to the first slow one, which goes to the apply thread.
  ///
  /// > Source: features.md ES-10 to ES-16; `applyEntries`, `apply`.
  func applyEntries() throws(MemberError) {
    guard !unapplied.isEmpty else { return }
    guard !isStoreBusy, !applyThread.tasks.contains(where: { $0.isEntry || $0.isCommit }) else {
      return followBacklog()
    }
    var count = 0
    while end == nil, let entry = unapplied.first {
      if hasStarted, count == Self.backlogMax {
        // A long backlog is applied in parts, so that raft and the sockets get their turn.
        schedule(.commit)
        break
      }
      let (data, limit) = (entry.data ?? [], options.foregroundRowCountMax)
      if hasStarted,
        let slow = machine.slowEntry(EntryView(entry), data.rawSpan, keyCountMax: limit)
      {
        schedule(.entry(slow))
        break
      }
      unapplied.removeFirst()
      try apply(entry)
      count += 1
    }
    try continueAfterEntries()
  }

  /// Continues with all that has waited for entries, and notes whether a snapshot is due.
  func continueAfterEntries() throws(MemberError) {
    guard end == nil else { return }
    followBacklog()
    try answerReads()
    try admitDelayed()
    revokeExpiredLeases()
    snapshotSchedule.noteApplied(machine.appliedIndex)
  }

  /// Returns the work of applying a slow entry.
  func applying(_ entry: SlowEntry) -> BackgroundWork {
    let (machine, start, isAnswered) = (machine, now, waiting[entry.requestID] != nil)
    // The watchers belong to the member's thread.
    var change: (revision: Int64, events: [Event])?
    let notify = exchange(&store.onChange, with: { change = ($0, $1) })
    return BackgroundWork { () throws(ApplyError) in
      try machine.apply(entry, isAnswered: isAnswered)
    } completion: { member, result throws(MemberError) in
      let applied = try result.mapError(MemberError.state).get()
      machine.finish(entry)
      let first = member.unapplied.removeFirst()
      member.store.onChange = notify
      if let change { notify?(change.revision, change.events) }
      member.report(.entry(first, applied), since: start)
      member.conclude(first, applied, since: start)
    }
  }

  private func apply(_ entry: Entry) throws(MemberError) {
    let data = entry.data ?? []
    let version = machine.cluster.version
    observer?.workBegan()
    let applied = try withState { () throws(ApplyError) in
      try machine.apply(EntryView(entry), data.rawSpan, isAnswered: !waiting.isEmpty)
    }
    observer?.workEnded(.entry(entry, applied))
    try checkClusterVersion(since: version)
    if entry.isConfChange { try changeMembers(entry, applied) }
    if data.isEmpty, isLeader, !leases.lessor.isPrimary, entry.term == node.raft.term {
      // The leader's first entry of its term: from now on, this member expires leases. Raft also
      // turns a rejected membership change into an empty entry. That must not promote the lessor
      // again, which would renew leases that are being revoked.
      _ = leases.lessor.promote(
        extendMilliseconds: options.electionMilliseconds,
        now: now
      )
      renewAgain()
    }
    conclude(entry, applied, since: now)
    if applied.removedSelf { removal = now }
  }

  /// After an entry was applied: updates waiting renewals, logs it, and answers its client.
  private func conclude(_ entry: Entry, _ applied: Applied, since start: Instant) {
    if case .answered(let response) = applied.outcome {
      noteLeases(of: response)
      announce(response, to: entry)
      // As in etcd, the first step does not wait: while no key exists, HashKV counts the old rows.
      if case .compaction = response, !applyThread.tasks.contains(where: \.isCompaction) {
        schedule(.compaction)
      }
    }
    answer(applied, since: start)
  }

  private func announce(_ response: Applied.Response, to entry: Entry) {
    switch response {
    case .membership(let change): announce(.membershipChanged(change))
    case .compaction:
      if case .compaction(let request) = entry.request {
        announce(.compactionBegan(revision: request.revision))
      }
    case .alarm, .auth:
      if let request = entry.request { announce(.administered(request, response)) }
    case _: break
    }
  }

  /// Passes a membership change on to raft; one that was refused has no effect there either.
  ///
  /// > Source: features.md ES-18, RN-6; `applyConfChange`.
  private func changeMembers(_ entry: Entry, _ applied: Applied) throws(MemberError) {
    do {
      guard var change = try entry.decodedConfChange() else { return }
      if case .refused = applied.outcome { change = ConfChangeV2(ConfChange()) }
      // Raft may have received a snapshot with a newer membership while the entry waited.
      if entry.index >= node.raft.firstIndex { confState = try node.apply(change) }
    } catch let error as RaftError {
      throw .raft(error)
    } catch {
      throw .state(.undecodable("\(error)"))
    }
    if isLeader, case .answered(.membership(.promoted)) = applied.outcome {
      counts.promotedLearners += 1
    }
    effects.append(.membersChanged)
  }
}
