internal import Applying
internal import AuthCore
internal import ClusterState
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import RaftCore

// Reads: a linearizable one waits for a round of raft, and each for its turn.
extension Member {
  /// Reads at once, or when this member has applied all that was committed by now.
  func read(
    _ query: WaitingRead.Query,
    _ call: CallID,
    _ user: AuthInfo?,
    allowsLearner: Bool = false
  ) throws(ClientError) {
    try check(query)
    guard readyReads.count + readRounds.nextCount < Self.waitingReadCountMax else {
      throw .tooManyRequests
    }
    let deadline = now.adding(milliseconds: options.requestMilliseconds)
    let read = WaitingRead(query: query, call: call, user: user, deadline: deadline)
    if query.isSerializable {
      readyReads.add(read)
      do throws(MemberError) { return try answerReadyReads() } catch { throw .failed(error) }
    }
    guard allowsLearner || !machine.isLearner(id) else { throw .notSupportedForLearner }
    readRounds.add(read)
    beginRound()
  }

  /// Number of reads that may wait; a client can send them faster than they are answered.
  private static var waitingReadCountMax: Int { 100_000 }

  /// Starts a linearizable read for the member itself.
  func readForItself(_ query: WaitingRead.Query) {
    let deadline = now.adding(milliseconds: options.requestMilliseconds)
    readRounds.add(WaitingRead(query: query, deadline: deadline))
    beginRound()
  }

  private func check(_ query: WaitingRead.Query) throws(ClientError) {
    let check = requestCheck
    do throws(KVRefusal) {
      switch query {
      case .range(let range): try check.check(range)
      case .txn(let txn): try check.check(txn)
      case .members, .login, .password, .downgrade, .renewal, .corruption, .hashKV, .snapshot: break
      }
    } catch {
      throw .refused(.kv(error))
    }
  }

  // MARK: Rounds

  /// Begins a round if none is under way and somebody waits.
  private func beginRound() {
    if readRounds.begin() { askForIndex() }
  }

  private func askForIndex() {
    node.readIndex(readRounds.ask(requestID: requestIDs.next(), now: now))
  }

  /// Notes the read indexes that raft has confirmed.
  func readsConfirmed(_ states: [ReadState]) throws(MemberError) {
    readRounds.confirm(states)
    try answerReads()
  }

  /// Answers the reads whose index is applied, and begins the next round.
  func answerReads() throws(MemberError) {
    guard let answered = readRounds.finish(appliedIndex: machine.appliedIndex) else { return }
    for read in answered {
      if read.query.isRenewal { mayBeDeposed = false }
      // A renewal needs only the lessor, so it does not wait for the store.
      if read.query.isRenewal, !isLessorBusy { try answer(read) } else { readyReads.add(read) }
    }
    try answerReadyReads()
    beginRound()
  }

  /// Fails the reads that have timed out, and requests the read index again for the others.
  func expireReads() {
    if readRounds.hasTimedOut(at: now) {
      counts.failedReadIndexes += 1
      announce(.readIndexTimedOut)
      failReads(.timeout)
    }
    if readRounds.needsRetry(at: now) {
      counts.slowReadIndexes += 1
      announce(.readIndexRetried)
      askForIndex()
    }
  }

  /// Tells the reads of the current round that they failed, and begins the next round.
  func failReads(_ error: ClientError) {
    fail(readRounds.end(), error)
    if end == nil { beginRound() }
  }

  /// Fails all reads that have no reader, because the member stops.
  func failAllReads(_ error: ClientError) {
    fail(readRounds.end(), error)
    fail(readyReads.remove { _ in true }, error)
    fail(readRounds.remove { _ in true }, error)
  }

  private func fail(_ reads: [WaitingRead], _ error: ClientError) {
    for read in reads { if let call = read.call { answer(call, .failure(error)) } }
  }

  /// Forwards waiting lease renewals to the new leader.
  func passOnRenewals() {
    fail(readRounds.remove(where: \.query.isRenewal), .notLeader(leader: leader))
  }

  /// Moves the renewals of the current round to the next one.
  func postponeRenewals() {
    readRounds.postponeRenewals()
    beginRound()
  }

  /// Drops the waiting reads of clients that are gone; their calls get no answer.
  ///
  /// Otherwise clients that time out and retry would fill the queue with useless reads.
  ///
  /// - Complexity: O(*n*) in the waiting reads
  package func cancelReads(where isCanceled: (CallID) -> Bool) {
    handle { () throws(MemberError) in
      func isDropped(_ read: WaitingRead) -> Bool { read.call.map(isCanceled) ?? false }
      readRounds.remove(where: isDropped)
      readyReads.remove(where: isDropped)
      beginRound()
    }
  }

  // MARK: Answers

  /// Answers reads that no longer wait for raft, until a pause is due.
  func answerReadyReads() throws(MemberError) {
    guard !isStoreBusy else { return }
    while let read = readyReads.next {
      try answer(read)
      readyReads.removeNext()
    }
  }

  /// Reads from the state machine and answers.
  ///
  /// > Source: features.md KV-9; `doSerialize`.
  func answer(_ read: WaitingRead) throws(MemberError) {
    if case .corruption(let hash, let answers) = read.query {
      return try compare(answers, with: hash)
    }
    guard let call = read.call else { return }
    switch read.query {
    case .range(let range): try answer(call, .range(range), of: read)
    case .txn(let txn): try answer(call, .txn(txn), of: read)
    case .members: answer(call, .members(machine.cluster.members, added: nil))
    case .hashKV(let revision): try answer(call, withHashAt: revision, of: read)
    case .snapshot: answer(call, .snapshot(storageVersion: machine.storageVersion))
    case .login(let login):
      attempt(call) { () throws(ClientError) in try checkPassword(of: login, call) }
    case .password(let request):
      if let refusal = adminRefusal(of: read.user) {
        return answer(call, .failure(.refused(.auth(refusal))))
      }
      attempt(call) { () throws(ClientError) in _ = try hashPassword(in: request, call, read.user) }
    case .downgrade(let request):
      attempt(call) { () throws(ClientError) in try downgrade(request, call) }
    case .renewal(let lease):
      attempt(call) { () throws(ClientError) in try keepAlive(lease, call) }
    case .corruption: break
    }
  }
}
