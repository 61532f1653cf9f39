internal import Applying
internal import AuthCore
internal import ClusterState
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import ProtoWire
internal import RaftCore
internal import SchemaFormat

/// A request that waits until the member has applied an entry.
struct DelayedRequest {
  var request: ClientRequest
  var call: CallID
  var credentials: Credentials
  /// Index of the entry.
  var index: UInt64
  var deadline: Instant
  /// The error if the entry is not applied in time.
  var expiry: ClientError
}

// The first steps of a request: authentication, permission, and the choice of a handler.
extension Member {
  /// Handles a request of a client; the answer follows as an effect.
  ///
  /// - Parameters:
  ///   - request: The request. For a login, the caller puts 16 random letters into `simpleToken`.
  ///   - call: Identifies the answer.
  ///   - credentials: Who asks.
  package func handle(
    _ request: ClientRequest,
    _ call: CallID,
    _ credentials: Credentials = .none
  ) {
    if let end { return answer(call, .failure(.failed(end))) }
    handle { () throws(MemberError) in try admit(request, call, credentials) }
  }

  /// Handles a request if its user has permission.
  private func admit(
    _ request: ClientRequest,
    _ call: CallID,
    _ credentials: Credentials,
    hasWaited: Bool = false
  ) throws(MemberError) {
    do throws(ClientError) {
      if !hasWaited, try delay(request, call, credentials) { return }
      try answer(request, call, try user(of: request, credentials), isServer: credentials.isServer)
    } catch {
      if case .failed(let failure) = error { throw failure }
      noteRefusal(of: request, error)
      answer(call, .failure(error))
    }
  }

  private func answer(
    _ request: ClientRequest,
    _ call: CallID,
    _ user: AuthInfo?,
    isServer: Bool
  ) throws(ClientError) {
    switch request {
    // The health check of a learner is a linearizable read.
    case .request(.range(let range)): try read(.range(range), call, user, allowsLearner: isServer)
    case .request(.txn(let txn)) where txn.isReadOnly: try read(.txn(txn), call, user)
    case .request(.authenticate(let login)): try read(.login(login), call, nil)
    case .request(.v2(let request)): try proposeV2(request, call)
    case .request(let request):
      if try hashPassword(in: request, call, user) { return }
      try propose(checked(request), call, user)
    case .keepAlive(let lease): try keepAlive(lease, call)
    case .timeToLive(let request): try timeToLive(request, call)
    case .leases: answer(call, .leases(leases.lessor.leases))
    case .addMember(let request): try addMember(request, call)
    case .removeMember(let id): try removeMember(id, call)
    case .updateMember(let request): try updateMember(request, call)
    case .promoteMember(let id): try promoteMember(id, call)
    case .members(let isLinearizable):
      if !isLinearizable { return answer(call, .members(machine.cluster.members, added: nil)) }
      try read(.members, call, user)
    case .hashKV(let revision): try read(.hashKV(revision), call, user)
    case .hash: try self.request(.hash(call))
    case .snapshot: try read(.snapshot, call, user)
    case .moveLeader(let id): try moveLeader(to: id, call)
    case .downgrade(let request): try read(.downgrade(request), call, user)
    case .awaitToken: answer(call, .done)
    case .status: answer(call, .status(status))
    case .defragment: try self.request(.defragment(call))
    }
  }

  // MARK: Users

  /// Returns the user of a request; nil if authentication is off or there are no credentials.
  ///
  /// - Throws: ``ClientError/refused(_:)`` if the user has no permission.
  private func user(
    of request: ClientRequest,
    _ credentials: Credentials
  ) throws(ClientError) -> AuthInfo? {
    let access = request.access(in: machine.rules)
    guard machine.auth.isEnabled, access != .open else { return nil }
    do throws(AuthError) {
      let user = try identify(credentials)
      switch access {
      case .open, .atApply: break
      case .user:
        guard let user else { throw .userEmpty }
        try checkKeysOfLeases(in: request, by: user)
      case .admin: try machine.auth.checkAdmin(user ?? .anonymous)
      }
      return user
    } catch {
      let isInternal = request.isMaintenance && machine.rules.version.minor < 6
      throw isInternal ? .maintenanceRefused(error) : .refused(.auth(error))
    }
  }

  /// Authenticates a client.
  func identify(_ credentials: Credentials) throws(AuthError) -> AuthInfo? {
    if credentials.isServer { return machine.auth.root }
    if !options.usesTokens, machine.auth.isEnabled, credentials.token != nil {
      throw .invalidAuthToken
    }
    if let tokens = options.signedTokens, machine.auth.isEnabled, let token = credentials.token {
      guard let claims = tokens.claims(in: token, now: (timeOfDay ?? now).milliseconds / 1_000)
      else {
        throw .invalidAuthToken
      }
      return claims.info
    }
    return try machine.identify(token: credentials.token, commonName: credentials.commonName)
  }

  /// Checks that a user may write the keys of a lease to renew it, and read them to list them.
  ///
  /// > Source: wire.md §6; `checkLeaseRenew`, `checkLeaseTimeToLive`, `checkLeaseLeases`.
  private func checkKeysOfLeases(
    in request: ClientRequest,
    by user: AuthInfo
  ) throws(AuthError) {
    guard request == .leases || request.isAboutLease, !machine.auth.isAdmin(user) else { return }
    let lessor = leases.lessor
    switch request {
    case .keepAlive(let lease):
      for key in lessor.keys(of: lease) { try machine.auth.checkWrite(user, key: key) }
    case .timeToLive(let request) where request.keys:
      for key in lessor.keys(of: LeaseID(request.id)) {
        try machine.auth.checkRead(user, key: key)
      }
    case .leases:
      for key in lessor.leases.flatMap({ lessor.keys(of: $0) }) {
        try machine.auth.checkRead(user, key: key)
      }
    case _: break
    }
  }

  // MARK: Requests that wait for an entry

  /// Delays a request until the member has applied an entry; returns false if no delay is needed.
  ///
  /// A simple token contains the index of the entry that creates it. The leader answers requests
  /// about leases only after it has applied all committed entries.
  ///
  /// > Source: wire.md §6, §9; `tokenSimple.isValidSimpleToken`, `waitAppliedIndex`, in etcd.
  private func delay(
    _ request: ClientRequest,
    _ call: CallID,
    _ credentials: Credentials
  ) throws(ClientError) -> Bool {
    var delayed = DelayedRequest(
      request: request,
      call: call,
      credentials: credentials,
      index: 0,
      deadline: now.adding(milliseconds: options.requestMilliseconds),
      expiry: .refused(.auth(.invalidAuthToken))
    )
    if credentials.token != nil, request.access(in: machine.rules) != .open {
      delayed.index = machine.auth.index(ofToken: credentials.token) ?? 0
    }
    if request.isAboutLease, isLeader, machine.appliedIndex >= delayed.index {
      delayed.index = withNode { $0.raft.committed }
      delayed.deadline = now.adding(milliseconds: Self.leaseWaitMilliseconds)
      delayed.expiry = .timeoutWaitAppliedIndex
    }
    if isLessorBusy, machine.appliedIndex >= delayed.index,
      request == .leases || request.isAboutLease && machine.auth.isEnabled
    {
      // These read the lessor on a follower, too.
      (delayed.index, delayed.expiry) = (machine.appliedIndex + 1, .timeout)
    }
    guard delayed.index > machine.appliedIndex else { return false }
    guard delayedRequests.count < Self.delayedRequestCountMax else { throw .tooManyRequests }
    delayedRequests.append(delayed)
    return true
  }

  /// Time limit for a request about a lease.
  ///
  /// > Source: `applyTimeout` in `server/etcdserver/v3_server.go`.
  private static var leaseWaitMilliseconds: Int64 { 1_000 }

  /// Maximum number of delayed requests; a client can send tokens with any index.
  private static var delayedRequestCountMax: Int { 5_000 }

  /// Handles the delayed requests whose entries are applied.
  func admitDelayed() throws(MemberError) {
    guard !delayedRequests.isEmpty else { return }
    let ready = delayedRequests.filter { $0.index <= machine.appliedIndex }
    delayedRequests.removeAll { $0.index <= machine.appliedIndex }
    for one in ready { try admit(one.request, one.call, one.credentials, hasWaited: true) }
  }

  /// Answers the delayed requests whose deadlines have passed.
  func expireDelayed() {
    for one in delayedRequests where one.deadline <= now {
      answer(one.call, .failure(one.expiry))
    }
    delayedRequests.removeAll { $0.deadline <= now }
  }
}

extension ClientRequest {
  /// Whether the request is about a lease.
  fileprivate var isAboutLease: Bool {
    switch self {
    case .keepAlive, .timeToLive: true
    case _: false
    }
  }
}
