internal import Applying
internal import AuthCore
internal import EtcdMember
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import PropertyTesting
internal import ProtoWire
internal import SchemaFormat

/// What a client remembers between its requests.
final class Client {
  let number: Int
  /// Its lease; 0 for none.
  var lease: Int64 = 0
  var lock = LockRecipe()
  var watch: ClientWatch?
  /// Its token as the ``Guest``; nil before a login.
  var token: String?

  init(_ number: Int) { self.number = number }
}

// What the clients ask, and what they make of the answers. They do not wait for an answer before
// they send the next request.
extension EtcdCluster {
  /// Lets some client do something at some member.
  func perform(_ activity: Activity, _ dice: Dice) throws {
    let client = dice.element(of: clients)
    let needsLeader =
      activity == .lease || activity == .moveLeader || activity == .membership && dice.oneIn(2)
    guard let host = someHost(dice, prefersLeader: needsLeader), host.member != nil else { return }
    let value = Array("v\(calls.all.count)".utf8)
    let random = RandomRequests(
      dice: dice,
      revision: keys.last,
      lease: client.lease,
      value: value,
      hasPastReadsInTxns: settings.hasPastReadsInTxns
    )
    func send(_ request: ClientRequest, _ purpose: ClientCall.Purpose = .plain) {
      ask(host, request, purpose, by: client)
    }
    // The first key is never deleted. Without any key, etcd's HashKV depends on how far a compaction
    // has got, and its corruption checks raise false alarms; see `HashKVScope`.
    if keys.last == 1 { return send(.request(.put(.with { $0.key = Array("first".utf8) }))) }
    if activity == .moveLeader || activity == .membership { isDisturbed = true }
    switch activity {
    case .put: send(.request(.put(random.put())))
    case .delete: send(.request(.deleteRange(random.delete())))
    case .range: send(.request(.range(random.range())))
    case .txn: send(.request(.txn(random.txn())))
    case .compact:
      let revision = random.recentRevision()
      keys.compactRevision = max(keys.compactRevision, revision)
      send(.request(.compaction(.with { ($0.revision, $0.physical) = (revision, dice.oneIn(2)) })))
    case .lease: send(leaseRequest(of: client, dice))
    case .lock:
      guard let txn = client.lock.next(lease: client.lease, dice) else {
        return send(leaseRequest(of: client, dice))
      }
      send(.request(.txn(txn)), .lock)
    case .watch: try changeWatch(of: client, on: host, random)
    case .auth:
      guard settings.hasUsers, operatorState.authSetup.isEmpty else { return }
      if dice.oneIn(6) { return send(.request(Guest.permissionChange(isGrant: dice.oneIn(2)))) }
      send(.request(Guest.request(hasToken: client.token != nil, value, dice)), .guest)
    case .membership: send(membershipChange(dice))
    case .hash:
      let revision = random.recentRevision()
      for host in hosts { ask(host, .hashKV(revision: revision), .plain, by: client) }
    case .defragment: send(.defragment)
    case .moveLeader: send(.moveLeader(dice.element(of: hosts).id))
    case .downgrade:
      // The servers keep their release, and one of 3.5 would not start again during a downgrade.
      guard settings.release.minor > 5 else { return send(.status) }
      let action = dice.oneIn(2)
      let target = "3.\(settings.release.minor - 1)"
      send(.downgrade(.with { ($0.action, $0.version) = (action ? .enable : .cancel, target) }))
    }
  }

  private func leaseRequest(of client: Client, _ dice: Dice) -> ClientRequest {
    let lease = client.lease
    if lease == 0 || dice.oneIn(12) {
      return .request(.leaseGrant(.with { $0.ttl = Int64(dice.int(in: 2...5)) }))
    }
    if dice.oneIn(8) { return .timeToLive(.with { ($0.id, $0.keys) = (lease, true) }) }
    guard dice.oneIn(10) else { return .keepAlive(LeaseID(lease)) }
    leases.revoke(lease)
    return .request(.leaseRevoke(.with { $0.id = lease }))
  }

  /// Sends a request to a member if that runs; without a client, it is the operator's.
  func ask(
    _ host: Host,
    _ request: ClientRequest,
    _ purpose: ClientCall.Purpose,
    by client: Client? = nil
  ) {
    guard host.member != nil else { return }
    let user =
      purpose == .guest ? Credentials(token: client?.token) : Credentials(commonName: "root")
    let moment = (now, states.appliedIndex)
    let call = calls.add(request, purpose, client: client?.number, to: host, at: moment)
    counts.add(.requests)
    schedule(.request(call, user), on: host, after: 1)
  }

  /// Delivers a request to a member; half of the renewals try `renewAtOnce` first, as in the server.
  func hand(_ number: Int, of user: Credentials, to host: Host) throws {
    guard let member = host.member else { return }
    host.openCalls.insert(number)
    if case .keepAlive(let lease) = calls[number].request, number.isMultiple(of: 2),
      let ttl = member.renewAtOnce(lease)
    {
      let answer = ClientAnswer(header: member.header, body: .renewed(ttl: ttl))
      return try answered(number, .success(answer), by: host)
    }
    member.handle(calls[number].request, CallID(UInt64(number)), user)
  }

  /// Records and checks the answer to a request.
  func answered(_ number: Int, _ result: Result<ClientAnswer, ClientError>, by host: Host) throws {
    try calls.answer(number, result, at: now)
    host.openCalls.remove(number)
    let call = calls[number]
    try check(call, answeredBy: host)
    counts.add(call.answer != nil ? .successes : call.isRefused ? .refusals : .uncertainAnswers)
    guard let client = call.client.map({ clients[$0] }) else {
      if let step = operatorState.authSetup.first, call.request == .request(step),
        Guest.isSetupStepDone(call.error)
      {
        operatorState.authSetup.removeFirst()
        continueAuthSetup(on: host)
      }
      return
    }
    if call.purpose == .guest, let count = try Guest.check(call, in: calls) { counts.add(count) }
    if let answer = call.answer { return try succeeded(call, answer, client, host) }
    switch (call.request, call.error) {
    case (_, .refused(.kv(.leaseNotFound))): client.lease = 0
    case (_, .refused(.auth(.invalidAuthToken))): client.token = nil
    case (_, .defragmentationFailed): counts.add(.failedDefragmentations)
    case (.removeMember(let id), _) where call.isRefused:
      if let place = operatorState.leaving.firstIndex(of: id) {
        operatorState.leaving.remove(at: place)
      }
    default: break
    }
  }

  /// Whether a leader has a successor, and cannot know it yet.
  ///
  /// It can once it has heard from a later leader, has noticed a pause of its own, or has had time to
  /// miss its quorum twice, also by a slow clock.
  private func isUnaware(_ host: Host, leading term: UInt64) -> Bool {
    guard let succession = elections.filter({ $0.key > term }).values.min() else { return false }
    return host.heardTerm <= term && host.resumed <= succession
      && now - succession < 3 * host.options.electionTicks * Int(host.options.heartbeatMilliseconds)
  }

  private func succeeded(_ call: ClientCall, _ answer: ClientAnswer, _ client: Client, _ host: Host)
    throws
  {
    switch (call.request, answer.body) {
    case (_, .applied(.leaseGrant(let lease))):
      client.lease = lease.id
      let index = host.member?.machine.appliedIndex ?? 0
      leases.grant(lease.id, ttl: lease.ttl, index: index, sentAt: call.sent.time)
    case (.keepAlive(let lease), .renewed(let ttl)):
      guard ttl > 0 else { return client.lease = 0 }
      if isUnaware(host, leading: answer.header.raftTerm) { return counts.add(.staleRenewals) }
      counts.add(.renewals)
      try leases.renew(lease.rawValue, sentAt: call.sent.time)
    case (.request(.txn(let txn)), .applied(.txn(let response))) where call.purpose == .lock:
      if let count = client.lock.receive(response, to: txn) { counts.add(count) }
    case (_, .applied(.auth(.authenticate(let response)))): client.token = response.token
    case (.hashKV(let revision), .hashKV(let response)):
      if try keys.compare(response, at: revision, of: host.name) { counts.add(.comparedHashes) }
    case (.promoteMember, _): counts.add(.promotions)
    case (.defragment, _): counts.add(.defragmentations)
    case (.downgrade(let request), _) where request.action == .enable: counts.add(.downgrades)
    default: break
    }
  }
}
