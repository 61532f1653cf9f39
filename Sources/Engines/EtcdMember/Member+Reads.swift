internal import Applying
internal import AuthCore
internal import ClusterState
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import RaftCore

/// A read that a client waits for.
struct WaitingRead {
  /// What is read.
  enum Query {
    case range(RangeRequest)
    case txn(TxnRequest)
    case members
    /// The hash of the keys at a revision.
    case hashKV(Int64)
    /// The database, which the caller copies.
    case snapshot
    /// The password of a login, which must be the newest.
    case login(InternalAuthenticateRequest)
    /// The permission to set a password, which a member that lags behind may not know yet.
    case password(InternalRaftRequest.Request)
    /// The renewal of a lease, by a member that must make sure that it leads.
    case renewal(LeaseID)
    /// The leader's keys, compared with what its followers have answered.
    case corruption(KeyValueHash, [HashAnswer])
    /// A downgrade, which depends on the newest version of the cluster.
    case downgrade(DowngradeRequest)

    var isRenewal: Bool { if case .renewal = self { true } else { false } }

    /// Whether the member may answer from what it has applied so far.
    var isSerializable: Bool {
      switch self {
      case .range(let request): request.serializable
      case .txn(let txn): txn.isSerializable
      case .hashKV, .snapshot: true
      case .members, .login, .password, .downgrade, .renewal, .corruption: false
      }
    }
  }

  var query: Query
  /// The request of the client; nil if the member itself reads.
  var call: CallID?
  var user: AuthInfo?
  var deadline: Instant
}

/// Linearizable reads: those that wait for the next round, and those of the current one.
///
/// One round asks raft for one read index, and serves all reads that came before it began.
///
/// > Source: features.md KV-13, KV-14; wire.md §10, Linearizable reads; `linearizableReadLoop`.
struct ReadQueue {
  /// Reads for the next round.
  var next: [WaitingRead] = []
  /// Reads of the current round.
  var current: [WaitingRead] = []
  /// Contexts under which the current round has asked.
  var contexts: [[UInt8]] = []
  /// When the current round asks again.
  var retry = Instant(milliseconds: .max)
  /// The read index of the current round; nil until raft has confirmed it.
  var index: UInt64?
}

extension Member {
  /// Reads at once, or when this member has applied all that was committed by now.
  func read(
    _ query: WaitingRead.Query,
    _ call: CallID,
    _ user: AuthInfo?,
    allowsLearner: Bool = false
  ) throws(ClientError) {
    try check(query)
    guard readyReads.count + reads.next.count + largeReads.waiting.count < Self.waitingReadCountMax
    else {
      throw .tooManyRequests
    }
    let deadline = now.adding(milliseconds: options.requestMilliseconds)
    let read = WaitingRead(query: query, call: call, user: user, deadline: deadline)
    if query.isSerializable {
      readyReads.append(read)
      do throws(MemberError) { return try answerReadyReads() } catch { throw .failed(error) }
    }
    guard allowsLearner || !machine.isLearner(id) else { throw .notSupportedForLearner }
    reads.next.append(read)
    beginRound()
  }

  /// Number of reads that may wait; a client can send them faster than they are answered.
  private static var waitingReadCountMax: Int { 100_000 }

  /// Starts a linearizable read for the member itself.
  func readForItself(_ query: WaitingRead.Query) {
    let deadline = now.adding(milliseconds: options.requestMilliseconds)
    reads.next.append(WaitingRead(query: query, deadline: deadline))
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
    guard reads.current.isEmpty, !reads.next.isEmpty else { return }
    reads.current = reads.next
    reads.next = []
    reads.index = nil
    reads.contexts = []
    askForIndex()
  }

  private func askForIndex() {
    let id = requestIDs.next()
    let context = (0..<8).map { UInt8(truncatingIfNeeded: id >> UInt64(56 - 8 * $0)) }
    reads.contexts.append(context)
    reads.retry = now.adding(milliseconds: Self.readRetryMilliseconds)
    node.readIndex(context)
  }

  /// Time after which a round asks again.
  ///
  /// > Source: wire.md §10; `readIndexRetryTime`.
  private static var readRetryMilliseconds: Int64 { 500 }

  /// Notes the read indexes that raft has confirmed.
  func readsConfirmed(_ states: [ReadState]) throws(MemberError) {
    for state in states where reads.contexts.contains(state.requestContext) {
      // Any of the indexes will do: each was asked for after the reads had come.
      reads.index = min(reads.index ?? .max, state.index)
    }
    try answerReads()
  }

  /// Answers the reads whose index is applied, and begins the next round.
  func answerReads() throws(MemberError) {
    guard let index = reads.index, index <= machine.appliedIndex else { return }
    let answered = reads.current
    reads = ReadQueue(next: reads.next)
    for read in answered {
      if read.query.isRenewal { mayBeDeposed = false }
      // A renewal needs only the lessor, so it does not wait for the store.
      if read.query.isRenewal, !isLessorBusy { try answer(read) } else { readyReads.append(read) }
    }
    try answerReadyReads()
    beginRound()
  }

  /// Fails the reads that have timed out, and requests the read index again for the others.
  func expireReads() {
    if let first = reads.current.first, first.deadline <= now {
      counts.failedReadIndexes += 1
      announce(.readIndexTimedOut)
      failReads(.timeout)
    }
    if !reads.current.isEmpty, reads.index == nil, reads.retry <= now {
      counts.slowReadIndexes += 1
      announce(.readIndexRetried)
      askForIndex()
    }
  }

  /// Tells the reads of the current round that they failed, and begins the next round.
  func failReads(_ error: ClientError) {
    let failed = reads.current
    reads = ReadQueue(next: reads.next)
    for read in failed { if let call = read.call { answer(call, .failure(error)) } }
    if end == nil { beginRound() }
  }

  /// Forwards waiting lease renewals to the new leader.
  func passOnRenewals() {
    for read in reads.current + reads.next where read.query.isRenewal {
      if let call = read.call { answer(call, .failure(.notLeader(leader: leader))) }
    }
    reads.current.removeAll(where: \.query.isRenewal)
    reads.next.removeAll(where: \.query.isRenewal)
  }

  /// Moves the renewals of the current round to the next one.
  func postponeRenewals() {
    reads.next += reads.current.filter(\.query.isRenewal)
    reads.current.removeAll(where: \.query.isRenewal)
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
      reads.current.removeAll(where: isDropped)
      reads.next.removeAll(where: isDropped)
      readyReads.removeAll(where: isDropped)
      largeReads.waiting.removeAll(where: isDropped)
      beginRound()
    }
  }

  // MARK: Answers

  /// Answers reads that no longer wait for raft, up to a number of keys.
  ///
  /// The rest is answered in the next millisecond, so that many reads do not delay heartbeats and
  /// watchers.
  func answerReadyReads() throws(MemberError) {
    guard !isStoreBusy else { return }
    var count = 0
    defer { readyReads.removeFirst(count) }
    while count < readyReads.count, readAllowance > 0 {
      try answer(readyReads[count])
      count += 1
    }
  }

  /// Number of keys with small values that are read without a pause.
  static var readAllowanceMax: Int { 5_000 }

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

extension TxnRequest {
  /// Whether all its reads are serializable.
  ///
  /// > Source: `isTxnSerializable` in `server/etcdserver/txn`.
  var isSerializable: Bool {
    (success + failure).allSatisfy { operation in
      if case .range(let range) = operation.request { range.serializable } else { false }
    }
  }
}
