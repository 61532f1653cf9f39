internal import EtcdMessages

extension RawNode {
  @inline(__always)
  private var appliesUnstable: Bool { !raft.config.asyncStorageWrites }

  @inline(__always)
  private var hasNewHardState: Bool {
    raft.term != previousTerm || raft.vote != previousVote || raft.committed != previousCommit
  }

  /// Whether ``ready()`` has something to return.
  @inline(__always)
  package var hasReady: Bool {
    !raft.messages.isEmpty || !raft.messagesAfterAppend.isEmpty
      || raft.log.unstable.hasNextEntries || hasNewHardState
      || raft.log.hasNextCommitted(allowingUnstable: appliesUnstable)
      || raft.log.unstable.nextSnapshot != nil || !raft.readStates.isEmpty
      || raft.softState != previousSoftState
  }

  /// Returns all pending work, or nil if there is none.
  ///
  /// - Precondition: ``advance()`` was called for the previous ready, unless storage writes are
  ///   asynchronous.
  package mutating func nextReady() -> Ready? { hasReady ? ready() : nil }

  /// Returns all pending work.
  ///
  /// - Precondition: ``advance()`` was called for the previous ready, unless storage writes are
  ///   asynchronous.
  package mutating func ready() -> Ready {
    precondition(
      stepsOnAdvance.isEmpty && ownAppends.isEmpty && appendAck == nil && appliedAck == nil,
      "advance() was not called for the previous ready"
    )
    var ready = Ready()
    handOut(&ready)
    raft.trace(.ready)
    return ready
  }

  private mutating func handOut(_ ready: inout Ready) {
    ready.entries = raft.log.unstable.nextEntries
    ready.committedEntries = raft.log.nextCommitted(allowingUnstable: appliesUnstable)
    ready.snapshot = raft.log.unstable.nextSnapshot
    swap(&ready.readStates, &raft.readStates)
    swap(&ready.messages, &raft.messages)
    if raft.softState != previousSoftState {
      previousSoftState = raft.softState
      ready.softState = previousSoftState
    }
    takeHardState(&ready)
    if appliesUnstable { prepareAdvance(&ready) } else { addStorageMessages(&ready) }
    if !raft.messagesAfterAppend.isEmpty {
      raft.messagesAfterAppend.removeAll(keepingCapacity: true)
    }
    raft.log.unstable.accept()
    if !ready.committedEntries.isEmpty { acceptApplying(ready.committedEntries) }
  }

  private mutating func acceptApplying(_ entries: [Entry]) {
    let ack = AppliedAck(entries, as: raft.config.entryEncoding)
    raft.log.acceptApplying(
      to: ack.index,
      byteCount: ack.byteCount,
      allowingUnstable: appliesUnstable
    )
    if appliesUnstable { appliedAck = ack }
  }

  @inline(__always)
  private func takenHardState() -> HardState {
    HardState(term: raft.term, vote: raft.vote, commit: raft.committed)
  }

  private mutating func takeHardState(_ ready: inout Ready) {
    ready.mustSync = Ready.mustSync(
      term: raft.term != previousTerm,
      vote: raft.vote != previousVote,
      entryCount: ready.entries.count
    )
    guard hasNewHardState else { return }
    ready.hardState = takenHardState()
    previousTerm = raft.term
    previousVote = raft.vote
    previousCommit = raft.committed
  }

  // MARK: Synchronous storage writes

  /// Adds the messages that wait for the write, and keeps the member's messages to itself.
  private mutating func prepareAdvance(_ ready: inout Ready) {
    if !raft.messagesAfterAppend.isEmpty { sortPromises(&ready) }
    swap(&ownAppends, &raft.ownAppends)
    appendAck = nextAppendAck(ready.snapshot)
  }

  private mutating func sortPromises(_ ready: inout Ready) {
    let own = raft.messagesAfterAppend.count { $0.to == id }
    if own == raft.messagesAfterAppend.count {
      swap(&stepsOnAdvance, &raft.messagesAfterAppend)
    } else if own == 0, ready.messages.isEmpty {
      swap(&ready.messages, &raft.messagesAfterAppend)
    } else {
      ready.messages += raft.messagesAfterAppend.filter { $0.to != id }
      stepsOnAdvance += raft.messagesAfterAppend.filter { $0.to == id }
    }
  }

  /// Records that everything in the last ready is durable and applied.
  ///
  /// - Precondition: Storage writes are synchronous.
  package mutating func advance() {
    precondition(!raft.config.asyncStorageWrites, "advance() with asynchronous storage writes")
    if !stepsOnAdvance.isEmpty {
      var steps: [Message] = []
      swap(&steps, &stepsOnAdvance)
      for message in steps {
        acknowledgeOwnAppends(before: message.term)
        runInfallible { (raft) throws(RaftError) in try raft.step(message) }
      }
      // Keeps the capacity. There are one or two elements: removing all at once would take longer.
      while !steps.isEmpty { steps.removeLast() }
      swap(&steps, &stepsOnAdvance)
    }
    if !ownAppends.isEmpty { acknowledgeOwnAppends() }
    if let ack = appendAck {
      appendAck = nil
      runInfallible { (raft) throws(RaftError) in try raft.appended(ack) }
    }
    if let ack = appliedAck {
      appliedAck = nil
      runInfallible { (raft) throws(RaftError) in try raft.applied(ack) }
    }
  }

  /// Acknowledges what the member appended as leader before a given term.
  private mutating func acknowledgeOwnAppends(before term: UInt64) {
    let earlier = ownAppends.prefix { $0.term < term }
    for last in earlier {
      runInfallible { (raft) throws(RaftError) in try raft.handleOwnAppend(last) }
    }
    ownAppends.removeFirst(earlier.count)
  }

  private mutating func acknowledgeOwnAppends() {
    for position in ownAppends.indices {
      let last = ownAppends[position]
      runInfallible { (raft) throws(RaftError) in try raft.handleOwnAppend(last) }
    }
    while !ownAppends.isEmpty { ownAppends.removeLast() }
  }

  // MARK: Asynchronous storage writes

  /// Adds the messages to the storage threads, which respond when they are done.
  ///
  /// > Source: raft-interaction.md §4.2.
  private func addStorageMessages(_ ready: inout Ready) {
    if !ready.entries.isEmpty || ready.hardState != nil || ready.snapshot != nil
      || !raft.messagesAfterAppend.isEmpty
    {
      var message = Message(
        .storageAppend,
        to: Message.appendThread,
        from: id,
        entries: ready.entries
      )
      if let hardState = ready.hardState {
        message.term = hardState.term
        message.vote = hardState.vote
        message.commit = hardState.commit
      }
      message.snapshot = ready.snapshot
      let ack = nextAppendAck(ready.snapshot)
      message.responses = raft.messagesAfterAppend + (ack.map { [$0.message(to: id)] } ?? [])
      ready.messages.append(message)
    }
    if !ready.committedEntries.isEmpty {
      var message = Message(
        .storageApply,
        to: Message.applyThread,
        from: id,
        entries: ready.committedEntries
      )
      message.responses = [
        Message(
          .storageApplyResp,
          to: id,
          from: Message.applyThread,
          entries: ready.committedEntries
        )
      ]
      ready.messages.append(message)
    }
  }

  /// Confirmation that storage returns after this write; nil if there is nothing to confirm.
  ///
  /// It covers all unstable entries, including those that were handed out earlier. A confirmation
  /// that was requested in an earlier term is ignored, so the latest one must cover them all.
  @inline(__always)
  private func nextAppendAck(_ snapshot: Snapshot?) -> AppendAck? {
    let hasUnstable = !raft.log.unstable.entries.isEmpty
    guard hasUnstable || snapshot != nil else { return nil }
    return AppendAck(
      term: raft.term,
      last: hasUnstable ? raft.log.lastID : .zero,
      snapshot: snapshot
    )
  }
}
