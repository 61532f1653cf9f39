internal import ClientEngine
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire

// A slow machine cannot break these laws: a lease ends early only if it is gone before a TTL has
// passed since its grant or renewal was sent.
extension Probe {
  static let expiry = Probe(.expiry) { trial in
    let sent = trial.now
    let lease = try trial.grantShortLease()
    let stream = RecordedWatches(trial)
    try stream.create(trial.watch(from: trial.attachKey(to: lease, grantedAt: sent)))
    try trial.awaitExpiry(of: lease, renewedAt: sent)
    try stream.response("the deletion of the key") { $0.events.contains { $0.type == .delete } }
    let renewal = try trial.call(LeaseKeepAliveRequest.with { $0.id = lease.id })
    try trial.expect("TTL \(renewal.ttl)", "TTL 0")
    let life = try trial.call(LeaseTimeToLiveRequest.with { $0.id = lease.id })
    try trial.expect("TTL \(life.ttl)", "TTL -1")
  }

  static let renewal = Probe(.renewal) { trial in
    var sent = trial.now
    let lease = try trial.grantShortLease()
    try trial.attachKey(to: lease, grantedAt: sent)
    for _ in 0..<2 {
      try trial.wait(lease.ttl * 400)
      trial.shell.lines.append("sleep \(Double(lease.ttl * 4) / 10)")
      let time = trial.now
      let ttl = try trial.call(LeaseKeepAliveRequest.with { $0.id = lease.id }).ttl
      try trial.skipIfExpired(lease, renewedAt: sent)
      try trial.expect("TTL \(ttl)", "TTL \(lease.ttl)")
      sent = time
    }
    let left = try trial.call(LeaseTimeToLiveRequest.with { $0.id = lease.id }).ttl
    let listed = try trial.call(LeaseLeasesRequest()).leases.map(\.id)
    try trial.skipIfExpired(lease, renewedAt: sent)
    try trial.require(
      (0...lease.ttl).contains(left),
      "\(left) s left",
      expected: "0 to \(lease.ttl)"
    )
    try trial.require(listed.contains(lease.id), "a list without the lease", expected: "the lease")
    try trial.awaitExpiry(of: lease, renewedAt: sent)
  }

  static let lock = Probe(.lock) { trial in
    func request() throws -> LockRequest {
      let lease = try trial.unrecorded { try trial.grant(600).id }
      return .with { ($0.name, $0.lease) = (trial.key("lock"), lease) }
    }
    let first = try trial.call(request())
    let second = try trial.queue(request()) {
      try trial.call(UnlockRequest.with { $0.key = first.key })
    }
    let keys = try trial.readAll().kvs.map { trial.shell.word($0.key) }
    try trial.expect("keys \(keys)", "keys \([trial.shell.word(second.key)])")
  }

  static let election = Probe(.election) { trial in
    let name = trial.key("election")
    func campaign(_ value: String) throws -> CampaignRequest {
      let lease = try trial.unrecorded { try trial.grant(600).id }
      return .with { ($0.name, $0.lease, $0.value) = (name, lease, Array(value.utf8)) }
    }
    func expectLeader(_ value: String) throws {
      let leader = try trial.call(LeaderRequest.with { $0.name = name }).kv?.value ?? []
      try trial.expect("leader " + trial.shell.word(leader), "leader " + value)
    }
    let first = try trial.call(campaign("one")).leader
    let proclaim = ProclaimRequest.with { ($0.leader, $0.value) = (first, Array("new".utf8)) }
    _ = try trial.queue(campaign("two")) {
      try expectLeader("one")
      try trial.call(proclaim)
      try expectLeader("new")
      try trial.call(ResignRequest.with { $0.leader = first })
    }
    try trial.expect(trial.send(proclaim).text, RPCError(.unknown, "election: not leader").text)
    try expectLeader("two")
  }
}

extension Trial {
  func grant(_ seconds: Int64) throws -> LeaseGrantResponse {
    try call(LeaseGrantRequest.with { $0.ttl = seconds })
  }

  fileprivate func grantShortLease() throws -> LeaseGrantResponse {
    try begin()
    let lease = try grant(3)
    try require(lease.ttl >= 3, "TTL \(lease.ttl)", expected: "at least 3")
    if lease.ttl > 60 { throw NotApplicable(reason: "the shortest TTL is \(lease.ttl) seconds") }
    return lease
  }

  /// Puts a key with a lease, and returns the revision.
  @discardableResult
  fileprivate func attachKey(to lease: LeaseGrantResponse, grantedAt sent: Int64) throws -> Int64 {
    let result = Result { try put("a", lease: lease.id) }
    try skipIfExpired(lease, renewedAt: sent)
    return try result.get()
  }

  fileprivate func skipIfExpired(_ lease: LeaseGrantResponse, renewedAt sent: Int64) throws {
    guard now - sent >= lease.ttl * 1_000 else { return }
    throw NotApplicable(reason: "the requests took longer than the TTL of the lease")
  }

  /// Reads the key of a lease until it is gone, which must happen neither early nor very late.
  fileprivate func awaitExpiry(of lease: LeaseGrantResponse, renewedAt sent: Int64) throws {
    let (life, start) = (lease.ttl * 1_000, now)
    var isLate = false
    while !isLate, case let asked = now, try !unrecorded(readAll).kvs.isEmpty {
      isLate = asked > start + life + waitMillisecondsMax
      try wait(50)
    }
    shell.lines += ["sleep \(Double(now - start) / 1_000)", "etcdctl get ${P}/a"]
    // The two clocks may differ a little in speed.
    try require(
      !isLate && now - sent >= life - life / 100,
      "the key \(isLate ? "is still there" : "is gone") after \(now - sent) ms",
      expected: "that it goes soon after \(life) ms"
    )
  }

  /// Sends a request that must wait in line until `release` has run, and returns its response.
  fileprivate func queue<Request: RPCRequest>(
    _ request: Request,
    until release: () throws -> Void
  ) throws -> Request.Response {
    var result: Result<Request.Response, RPCError>?
    shell.add(request)
    openWork.append(client.call(request, .unlimited) { result = $0.mapError(\.error) })
    try wait(300) { result != nil }
    try expect(result?.text ?? "the second client waits", "the second client waits")
    try release()
    try wait { result != nil }
    guard case .success(let response) = result else {
      throw violation(result?.text ?? "the second client still waits", "success")
    }
    return response
  }
}
