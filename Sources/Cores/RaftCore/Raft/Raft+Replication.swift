internal import EtcdMessages

extension Raft {
  // MARK: Sending

  /// Sends all other members the entries they lack, or at least the commit index.
  mutating func broadcastAppend() {
    for position in tracker.progress.indices where tracker.progress[position].id != id {
      sendAppend(position)
    }
  }

  /// Sends a member the entries it lacks, or at least the commit index.
  mutating func sendAppend(_ position: Int) { _ = maybeSendAppend(position, evenIfEmpty: true) }

  /// Sends a member an append or a snapshot, unless it is paused.
  ///
  /// - Parameters:
  ///   - position: Position of the member in the progress map.
  ///   - evenIfEmpty: Whether to send an append without entries.
  /// - Returns: Whether something was sent.
  ///
  /// > Source: features.md RAFT-12; raft-interaction.md §4.4.
  mutating func maybeSendAppend(_ position: Int, evenIfEmpty: Bool) -> Bool {
    let (id, next, isPaused, isFull) = tracker.progress.sending(at: position)
    if isPaused { return false }
    let previous: EntryID
    var entries: [Entry] = []
    do throws(StorageError) {
      previous = EntryID(term: try log.term(at: next - 1), index: next - 1)
      // With a full window, send only an empty append. Its response frees the window if all earlier
      // appends were lost.
      if !isFull { entries = try log.entries(from: next, limit: config.appendLimit) }
    } catch {
      return maybeSendSnapshot(position)
    }
    if entries.isEmpty, !evenIfEmpty { return false }
    let (count, byteCount) = (entries.count, entries.payloadByteCount)
    send(
      Message(
        .app,
        to: id,
        logTerm: previous.term,
        index: previous.index,
        commit: log.committed,
        entries: entries
      )
    )
    tracker.progress[position].sentEntries(count, byteCount: byteCount)
    tracker.progress[position].sentCommit = log.committed
    return true
  }

  /// Sends a member a snapshot, because entries that it lacks were compacted.
  private mutating func maybeSendSnapshot(_ position: Int) -> Bool {
    let progress = tracker.progress[position]
    guard progress.isRecentlyActive else {
      note(.ignoredInactiveForSnapshot(progress.id))
      return false
    }
    let snapshot: Snapshot
    do throws(StorageError) {
      snapshot = try log.snapshot()
    } catch {
      note(.snapshotUnavailable(progress.id))
      return false
    }
    precondition(!snapshot.isEmpty, "entries were compacted that no snapshot contains")
    let (firstIndex, commit) = (log.firstIndex, log.committed)
    note(.sentSnapshot(snapshot.id, firstIndex: firstIndex, commit: commit, progress))
    tracker.progress[position].becomeSnapshot(snapshot.index)
    note { .pausedForSnapshot($0.tracker.progress[position]) }
    var message = Message(.snap, to: progress.id)
    message.snapshot = snapshot
    send(message)
    return true
  }

  /// Sends a heartbeat to all other members.
  mutating func broadcastHeartbeat() {
    let context = readOnly.lastContext(config.earlierBehavior)
    for position in tracker.progress.indices where tracker.progress[position].id != id {
      // The member may lack committed entries: never tell it to commit an index that its log may
      // not have.
      let commit = min(tracker.progress[position].match, log.committed)
      var message = Message(.heartbeat, to: tracker.progress[position].id, commit: commit)
      if !context.isEmpty { message.context = context }
      send(message)
      tracker.progress[position].sentCommit = commit
    }
  }

  // MARK: Committing

  /// Advances the commit index to what a quorum has; true if it has changed.
  ///
  /// Entries of earlier terms are committed only together with a later entry of this term. Until
  /// then, another leader may overwrite them even if a quorum has them.
  ///
  /// > Source: Raft, §5.4.2.
  mutating func maybeCommit() -> Bool {
    defer { trace(.commit) }
    let index = tracker.committedIndex
    guard index > log.committed, index <= log.lastIndex else { return false }
    guard log.matches(EntryID(term: term, index: index)) else { return false }
    log.committed = index
    return true
  }

  // MARK: Answers

  /// Handles a member's response to an append or a snapshot.
  ///
  /// > Source: features.md RAFT-17; raft-interaction.md §4.4.
  mutating func handleAppendResponse(_ message: Message, _ position: Int) {
    tracker.progress[position].isRecentlyActive = true
    if message.reject { return handleRejection(message, position) }
    acknowledge(message.index, by: message.from, position)
  }

  /// Returns the MsgAppResp with which the leader acknowledges its own append.
  func ownAcknowledgment(of last: EntryID) -> Message {
    Message(.appResp, to: id, from: id, term: last.term, index: last.index)
  }

  /// Handles the leader's own acknowledgment of a durable append, like a response message.
  mutating func handleOwnAppend(_ last: EntryID) throws(RaftError) {
    guard last.term == term, state == .leader, let own = tracker.progress.position(of: id) else {
      return try step(ownAcknowledgment(of: last))
    }
    trace { .receive($0.ownAcknowledgment(of: last)) }
    tracker.progress[own].isRecentlyActive = true
    acknowledge(last.index, by: id, own)
  }

  private mutating func acknowledge(_ index: UInt64, by from: UInt64, _ position: Int) {
    // The member has entries that the leader lacks, so the leader has lost entries. Ignore the
    // response.
    guard index <= log.lastIndex else { return }
    let isProbed =
      tracker.progress[position].match == index && tracker.progress[position].state == .probe
    guard tracker.progress[position].update(match: index) || isProbed else { return }
    switch tracker.progress[position].state {
    case .probe: tracker.progress[position].becomeReplicate()
    case .snapshot:
      // Any snapshot that lets the member continue from the log is enough, not only the one that
      // was sent.
      if tracker.progress[position].match + 1 >= log.firstIndex {
        note { .recoveredFromSnapshot($0.tracker.progress[position]) }
        tracker.progress[position].becomeProbe()
        tracker.progress[position].becomeReplicate()
      }
    case .replicate: tracker.progress[position].inflights.free(upTo: index)
    }
    if maybeCommit() {
      releasePendingReadIndexMessages()
      broadcastAppend()
    } else if from != id, tracker.progress[position].canLearnCommit(log.committed) {
      sendAppend(position)
    }
    // There may now be room for several appends, if their size is limited.
    if from != id { while maybeSendAppend(position, evenIfEmpty: false) {} }
    if from == leadTransferee, tracker.progress[position].match == log.lastIndex {
      note(.sentTimeoutNow(to: from, isImmediate: false))
      sendTimeoutNow(to: from)
    }
  }

  /// Handles a rejected append: continues from an earlier index, where the logs may agree.
  private mutating func handleRejection(_ message: Message, _ position: Int) {
    let (from, index) = (message.from, message.index)
    let hint = EntryID(term: message.logTerm, index: message.rejectHint)
    note(.receivedRejection(from: from, index: index, hint: hint))
    var probe = hint.index
    // Up to the hint, the member's terms are at most `hint.term`. The logs can agree only where the
    // leader's term is not higher.
    if hint.term > 0 { probe = log.conflict(atOrBefore: hint.index, term: hint.term).index }
    guard tracker.progress[position].stepBack(rejected: index, hint: probe) else { return }
    note { .steppedBack($0.tracker.progress[position]) }
    if tracker.progress[position].state == .replicate {
      tracker.progress[position].becomeProbe()
    }
    sendAppend(position)
  }

  /// Handles a member's response to a heartbeat.
  ///
  /// > Source: features.md RAFT-18.
  mutating func handleHeartbeatResponse(_ message: Message, _ position: Int) {
    tracker.progress[position].isRecentlyActive = true
    tracker.progress[position].isAppendFlowPaused = false
    if tracker.progress[position].match < log.lastIndex
      || tracker.progress[position].state == .probe
    {
      sendAppend(position)
    }
    acknowledgeRead(message)
  }

  /// Handles the report whether a snapshot was sent successfully.
  ///
  /// > Source: features.md RAFT-19.
  mutating func handleSnapshotStatus(_ message: Message, _ position: Int) {
    guard tracker.progress[position].state == .snapshot else { return }
    if message.reject {
      tracker.progress[position].pendingSnapshot = 0
      tracker.progress[position].becomeProbe()
      note { .snapshotFailed($0.tracker.progress[position]) }
    } else {
      tracker.progress[position].becomeProbe()
      note { .snapshotSucceeded($0.tracker.progress[position]) }
    }
    // In both cases, wait for a response from the member before the next append.
    tracker.progress[position].isAppendFlowPaused = true
  }

  /// Handles the report that a member is unreachable.
  mutating func handleUnreachable(_ position: Int) {
    // The appends in flight are most likely lost.
    if tracker.progress[position].state == .replicate { tracker.progress[position].becomeProbe() }
    note { .unreachable($0.tracker.progress[position]) }
  }
}
