internal import Applying
internal import AuthCore
internal import BackendStore
internal import BoltStore
internal import ClusterState
package import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import ProtoWire
internal import RaftCore
internal import SchemaFormat
internal import WALStore

/// A client that waits until an entry is applied.
struct WaitingCall {
  /// The request of the client; nil if the member itself proposed the entry.
  var call: CallID?
  /// When the request came.
  var start: Instant
  /// The login, if the entry creates a token.
  var login: CheckedLogin?
  /// Revision of a physical compaction, which is answered only when its rows are deleted.
  var physicalCompaction: Int64?
}

/// Request ids in the order in which their clients stop waiting; all wait equally long.
struct DeadlineQueue {
  private var ids: [(id: UInt64, deadline: Instant)] = []
  private var first = 0

  mutating func append(_ id: UInt64, _ deadline: Instant) { ids.append((id, deadline)) }

  /// Removes and returns the next id whose time is over.
  mutating func next(at now: Instant) -> UInt64? {
    guard first < ids.count, ids[first].deadline <= now else { return nil }
    defer { first += 1 }
    if first >= 1_024, first * 2 > ids.count {
      ids.removeFirst(first)
      first = 0
    }
    return ids[first].id
  }
}

// Requests that change something: they go through the log, and are answered when their entry is
// applied here.
extension Member {
  /// Checks a request as the API does before it is proposed, and chooses the id of a new lease.
  ///
  /// > Source: wire.md §4.1; features.md LS-1, KV-2.
  func checked(
    _ request: InternalRaftRequest.Request
  ) throws(ClientError) -> InternalRaftRequest.Request {
    var request = request
    let check = requestCheck
    do throws(KVRefusal) {
      switch request {
      case .put(let put): try check.check(put)
      case .deleteRange(let range): try check.check(range)
      case .txn(let txn): try check.check(txn)
      default: break
      }
    } catch {
      throw .refused(.kv(error))
    }
    if case .leaseGrant(var grant) = request, grant.id == 0 {
      while grant.id == 0 { grant.id = LeaseID(choosing: requestIDs.next())?.rawValue ?? 0 }
      request = .leaseGrant(grant)
    }
    return request
  }

  /// The limits that requests must keep.
  var requestCheck: RequestCheck {
    var check = RequestCheck(rules: machine.rules.store)
    check.operationCountMax = options.operationCountMax
    check.byteCountMax = options.requestByteCountMax
    return check
  }

  /// Proposes a request; the client is answered when it is applied.
  ///
  /// - Returns: Its request id.
  ///
  /// > Source: features.md ES-20; wire.md §10, Proposals; `processInternalRaftRequestOnce`.
  @discardableResult
  func propose(
    _ request: InternalRaftRequest.Request,
    _ call: CallID,
    _ user: AuthInfo?
  ) throws(ClientError) -> UInt64 {
    guard !machine.isLearner(id) else { throw .notSupportedForLearner }
    guard machine.quota?.isAvailable(request, byteCount: Int64(storeNumbers.byteCount)) != false
    else {
      raiseNoSpace()
      throw .refused(.noSpace)
    }
    guard withNode({ $0.raft.committed }) <= machine.appliedIndex + Self.backlogMax else {
      throw .tooManyRequests
    }
    if let refusal = machine.refusalUnderAlarm(of: request, by: user) { throw .refused(refusal) }
    guard request.hasStorableName else { throw .refused(.kv(.requestTooLarge)) }
    let requestID = requestIDs.next()
    let data = encoded(request, requestID, user)
    do throws(KVRefusal) {
      try requestCheck.check(byteCount: data.count)
    } catch {
      throw .refused(.kv(error))
    }
    try propose(Entry(proposing: data), requestID, call)
    if case .compaction(let compaction) = request, compaction.physical {
      waiting[requestID]?.physicalCompaction = compaction.revision
    }
    return requestID
  }

  /// Number of committed entries that may wait to be applied; more refuse new proposals.
  ///
  /// > Source: `maxGapBetweenApplyAndCommitIndex`.
  static var backlogMax: UInt64 { 5_000 }

  private func encoded(
    _ request: InternalRaftRequest.Request,
    _ requestID: UInt64,
    _ user: AuthInfo?
  ) -> [UInt8] {
    let header = RequestHeader.with {
      $0.id = requestID
      if let user { ($0.username, $0.authRevision) = (user.username, user.revision) }
    }
    return InternalRaftRequest(request, header: header).encoded(as: options.logRelease.generation)
  }

  /// Proposes an entry, or keeps it until there is a leader.
  func propose(
    _ entry: Entry,
    _ requestID: UInt64,
    _ call: CallID?
  ) throws(ClientError) {
    if leader == Message.none {
      guard UInt64(proposals.count) < Self.backlogMax else { throw .tooManyRequests }
      proposals.append((requestID, entry))
    } else {
      do throws(RaftError) {
        try node.propose(entry)
      } catch .proposalDropped {
        throw .proposalDropped
      } catch {
        throw .failed(.raft(error))
      }
    }
    waiting[requestID] = WaitingCall(call: call, start: now)
    deadlines.append(requestID, now.adding(milliseconds: options.requestMilliseconds))
  }

  /// Submits the proposals that were queued while there was no leader.
  func proposeWaiting() {
    let entries = proposals
    proposals = []
    for (_, entry) in entries {
      // If raft drops the proposal, its client gets a timeout.
      do throws(RaftError) { try node.propose(entry) } catch { continue }
    }
  }

  /// Proposes a request of the member itself; nobody is answered.
  ///
  /// - Parameters:
  ///   - request: The request.
  ///   - user: As whom the member asks; nil for requests that need no user.
  /// - Returns: Its request id.
  @discardableResult
  func proposeOwn(_ request: InternalRaftRequest.Request, by user: AuthInfo? = nil) -> UInt64 {
    let id = requestIDs.next()
    proposeOwn(Entry(proposing: encoded(request, id, user)))
    return id
  }

  /// Proposes an entry, unless there is no leader; the member tries again if it still needs it.
  func proposeOwn(_ entry: Entry) {
    guard leader != Message.none else { return }
    do throws(RaftError) { try node.propose(entry) } catch { return }
  }

  // MARK: Answers

  /// Answers the client that waits for an entry; `start` is when the member began to apply it.
  func answer(_ applied: Applied, since start: Instant) {
    if case .refused(.noSpace) = applied.outcome { raiseNoSpace() }
    if !isPublished, publication != 0, applied.requestID == publication {
      isPublished = true
      announce(.published)
    }
    guard let waiting = waiting.removeValue(forKey: applied.requestID), let call = waiting.call
    else { return }
    observer?.clientWaited(milliseconds: start.milliseconds(since: waiting.start))
    switch applied.outcome {
    case .nothing: answer(call, .done)
    case .refused(let refusal): answer(call, .failure(.refused(refusal)))
    case .answered(.membership(let change)):
      let added: MemberRecord? = if case .added(let member) = change { member } else { nil }
      answer(call, .members(machine.cluster.members, added: added))
    case .answered(.done): answer(call, .downgrade(clusterVersion: clusterVersionText))
    case .answered(.auth(.authenticate(let response))):
      if let login = waiting.login { finish(login, response, call) }
    case .answered(let response):
      if let revision = waiting.physicalCompaction {
        return physicalCompactions.append((call, revision, response))
      }
      answer(call, .applied(response), at: response.revision)
    }
  }

  /// Calls `body`, and answers the client with the error if it throws.
  func attempt(_ call: CallID, _ body: () throws(ClientError) -> Void) {
    do throws(ClientError) { try body() } catch { answer(call, .failure(error)) }
  }

  /// Answers a client; the header has the given revision, or else the current one.
  func answer(_ call: CallID, _ body: ClientAnswer.Body, at revision: Int64? = nil) {
    var header = header
    if let revision { header.revision = revision }
    answer(call, .success(ClientAnswer(header: header, body: body)))
  }

  func answer(_ call: CallID, _ result: Result<ClientAnswer, ClientError>) {
    effects.append(.answer(call, result))
  }

  /// Header of an answer, with the current revision.
  package var header: ResponseHeader {
    var header = ResponseHeader(revision: revision)
    (header.clusterID, header.memberID, header.raftTerm) = (clusterID, id, node.raft.term)
    return header
  }

  /// Sends a timeout error to the clients whose deadlines have passed.
  ///
  /// > Source: wire.md §10, Proposals; `parseProposeCtxErr`.
  func expireCalls() {
    checkTransfer()
    expireDelayed()
    while let id = deadlines.next(at: now) {
      guard let waiting = waiting.removeValue(forKey: id), let call = waiting.call else { continue }
      counts.failedProposals += 1
      answer(call, .failure(timeout(since: waiting.start)))
    }
    proposals.removeAll { waiting[$0.requestID] == nil }
  }

  /// Returns the timeout error with the probable cause.
  private func timeout(since start: Instant) -> ClientError {
    let window = 2 * options.electionMilliseconds
    if let leaderSince, start < leaderSince, leaderSince.milliseconds(since: start) < window {
      return .timeoutDueToLeaderFail
    }
    return leader == Message.none || isConnected(since: start)
      ? .timeout : .timeoutDueToConnectionLost
  }

  /// Answers everybody who waits, because the member stops.
  func answerAll(_ error: ClientError) {
    for id in waiting.keys.sorted() {
      if let call = waiting[id]?.call { answer(call, .failure(error)) }
    }
    waiting = [:]
    for renewal in renewals.removeAll() { answer(renewal.call, .failure(error)) }
    for id in passwords.keys.sorted() {
      if let client = passwords[id] { answer(client.call, .failure(error)) }
    }
    (passwords, passwordByteCount) = ([:], 0)
    for delayed in delayedRequests { answer(delayed.call, .failure(error)) }
    delayedRequests = []
    for compaction in physicalCompactions { answer(compaction.call, .failure(error)) }
    physicalCompactions = []
    if let transfer { answer(transfer.call, .failure(error)) }
    transfer = nil
    for call in applyThread.tasks.compactMap(\.call) + readers.running.compactMap(\.call) {
      answer(call, .failure(error))
    }
    failAllReads(error)
  }
}

extension Applied.Response {
  /// The revision that belongs to the answer; nil for the current one.
  var revision: Int64? {
    let header: ResponseHeader? =
      switch self {
      case .range(let response): response.header
      case .put(let response): response.header
      case .deleteRange(let response): response.header
      case .txn(let response): response.header
      case .compaction(let response): response.header
      default: nil
      }
    return header.map(\.revision)
  }
}

extension InternalRaftRequest.Request {
  /// Whether the name of a new user or role fits into a key of the database.
  ///
  /// > Deviation: etcd proposes a longer name, and every member stops when it applies the entry.
  fileprivate var hasStorableName: Bool {
    switch self {
    case .authUserAdd(let user): user.name.utf8.count <= BoltLimits.keyByteCountMax
    case .authRoleAdd(let role): role.name.utf8.count <= BoltLimits.keyByteCountMax
    case _: true
    }
  }
}
