internal import ClientEngine
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire

/// A short, fixed sequence of requests that checks one law.
struct Probe: Sendable {
  let law: APILaw
  let body: @Sendable (Trial) throws -> Void

  init(_ law: APILaw, _ body: @escaping @Sendable (Trial) throws -> Void) {
    (self.law, self.body) = (law, body)
  }

  static let all = [
    bytes, linearizable, bookmarkable, watchIDs, fragments, compactedWatch, oldestRevision, expiry,
    renewal, errors, limits, lock, election, members, users, permissions,
  ]
}

extension Probe {
  private static let bytes = Probe(.bytes) { trial in
    let names: [[UInt8]] = [
      [], [0], [1, 0xff], [0x25], [0x41], [0x5f], [0x61], [0xc3], [0xff, 0xff],
    ]
    let puts = names.map { name in
      PutRequest.with { ($0.key, $0.value) = (trial.key("k") + name, name) }
    }
    for put in puts.reversed() { try trial.call(put) }
    func text(_ key: [UInt8], _ value: [UInt8]) -> String {
      "\(trial.shell.word(key))=\(trial.shell.word(value))"
    }
    try trial.expect(
      trial.readAll().kvs.map { text($0.key, $0.value) }.joined(separator: " "),
      puts.map { text($0.key, $0.value) }.joined(separator: " ")
    )
  }

  /// Invalid sort options are left out, because they crash etcd up to 3.5.
  private static let errors = Probe(.errors) { trial in
    func refuse(_ request: some RPCRequest, _ code: StatusCode, _ text: String) throws {
      try trial.unrecorded { try trial.refuse(request, code, text) }
    }
    func put(_ change: (inout PutRequest) -> Void = { _ in }) -> PutRequest {
      var put = PutRequest.with { ($0.key, $0.value) = (trial.key("a"), Array("v".utf8)) }
      change(&put)
      return put
    }
    let future = try trial.begin() + 1_000_000_000
    // Only a read, because a server that accepted a write would change a key outside the prefix.
    try refuse(RangeRequest(), .invalidArgument, "key is not provided")
    try refuse(put { $0.ignoreValue = true }, .invalidArgument, "value is provided")
    try refuse(
      put { ($0.ignoreLease, $0.lease) = (true, 1) },
      .invalidArgument,
      "lease is provided"
    )
    try refuse(put { $0.ignoreLease = true }, .invalidArgument, "key not found")
    for second in [RequestOp(.put(put())), RequestOp(.deleteRange(.with { $0.key = put().key }))] {
      let txn = TxnRequest.with { $0.success = [RequestOp(.put(put())), second] }
      try refuse(txn, .invalidArgument, "duplicate key given in txn request")
    }
    let early = RangeRequest.with { ($0.key, $0.revision) = (trial.key("a"), future) }
    try refuse(early, .outOfRange, "mvcc: required revision is a future revision")
    try refuse(
      LeaseGrantRequest.with { $0.ttl = 9_000_000_001 },
      .outOfRange,
      "too large lease TTL"
    )
    let lease = try trial.grant(60).id
    let again = LeaseGrantRequest.with { ($0.id, $0.ttl) = (lease, 60) }
    try refuse(again, .failedPrecondition, "lease already exists")
    try trial.call(LeaseRevokeRequest.with { $0.id = lease })
    try refuse(LeaseRevokeRequest.with { $0.id = lease }, .notFound, "requested lease not found")
    try refuse(put { $0.lease = lease }, .notFound, "requested lease not found")
    try trial.expect("\(trial.readAll().kvs.count) keys", "0 keys")
  }

  private static let limits = Probe(.limits) { trial in
    let options = trial.run.options
    func txn(_ count: Int) -> TxnRequest {
      .with {
        $0.success = Array(
          repeating: RequestOp(.range(.with { $0.key = trial.key("a") })),
          count: count
        )
      }
    }
    try trial.unrecorded {
      let count = options.operationCountMax
      try trial.expect("\(trial.call(txn(count)).responses.count) results", "\(count) results")
      try trial.refuse(txn(count + 1), .invalidArgument, "too many operations in txn request")
    }
    // The key and the envelope of the request count, too.
    let value = [UInt8](repeating: 0, count: max(0, options.requestByteCountMax - 1_024))
    try trial.put("a", value)
    let stored = try trial.readAll().kvs.first?.value ?? []
    try trial.require(stored == value, "\(stored.count) bytes", expected: "\(value.count) zeros")
    let large = PutRequest.with {
      ($0.key, $0.value) = (trial.key("a"), value + repeatElement(0, count: 1_024))
    }
    try trial.refuse(large, .invalidArgument, "request is too large")
  }

  private static let members = Probe(.members) { trial in
    try trial.begin()
    let revision = try trial.put("a")
    try trial.call(AlarmRequest())
    var hashes: [Int64: UInt32] = [:]
    for client in trial.run.clients {
      // A linearizable read makes the member catch up.
      try trial.call(RangeRequest.with { $0.key = trial.key("a") }, with: client)
      let status = try trial.call(StatusRequest(), with: client)
      let ids = try trial.call(MemberListRequest(), with: client).members.map(\.id)
      // A proxy lists proxies, which have no IDs.
      try trial.require(
        Set(ids) == [0] || Set(ids).isSuperset(of: [status.leader, status.header?.memberID ?? 0]),
        "members \(ids), leader \(status.leader), answered by \(status.header?.memberID ?? 0)",
        expected: "that the leader and the endpoint are members"
      )
      // A hash reads the whole database, which is too much to ask of a cluster in use.
      guard trial.run.isAlone, Set(ids) != [0] else { continue }
      let hash = try trial.call(HashKVRequest.with { $0.revision = revision }, with: client)
      if let other = hashes.updateValue(hash.hash, forKey: hash.compactRevision) {
        try trial.expect("hash \(hash.hash)", "hash \(other)")
      }
    }
  }
}
