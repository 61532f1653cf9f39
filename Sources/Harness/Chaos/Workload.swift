internal import ByteCoding
internal import ClientEngine
internal import EtcdMessages
internal import EtcdSimulation
internal import GRPCFormat
internal import Linearizability
internal import PropertyTesting
internal import ProtoWire

/// The clients of a cluster, and what they were told about keys.
final class Workload {
  private let cluster: LiveCluster
  private let settings: ScenarioSettings
  let watches: Watches
  private var history: [(action: KeySpaceCheck.Action, text: String)] = []
  /// The lease of each client; 0 for none.
  private var leases: [Int64]
  /// Counts requests and answers, which gives their order in time.
  private var clock = 0
  /// Start of the first transaction with a put that was refused for the revision of a read.
  private var firstRefusal = Int.max
  private(set) var openCount = 0
  private(set) var servedCount = 0

  init(_ cluster: LiveCluster, _ settings: ScenarioSettings) {
    (self.cluster, self.settings, watches) = (cluster, settings, Watches(cluster))
    leases = Array(repeating: 0, count: settings.clientCount)
  }

  /// Lets some client do something at some member; there are no users, and locks are transactions.
  func perform(_ activity: Activity, _ dice: Dice) {
    let client = dice.int(in: 0...leases.count - 1)
    guard let member = cluster.someMember(dice) else { return }
    let random = requests(of: client, dice)
    switch activity {
    case .put, .auth: send(.put(random.put()), to: member, by: client)
    case .delete: send(.deleteRange(random.delete()), to: member, by: client)
    case .range, .hash: send(.range(random.range()), to: member, by: client)
    case .txn, .lock: send(.txn(random.txn()), to: member, by: client)
    case .compact: compact(at: random.recentRevision(), on: member, by: client)
    case .lease: changeLease(of: client, on: member, dice)
    case .watch: watches.change(of: client, on: member, from: random.recentRevision(), dice)
    case .defragment: cluster.defragment(member)
    case .membership: if settings.changesMembers, dice.oneIn(4) { cluster.replace(member) }
    case .moveLeader, .downgrade: break
    }
  }

  /// Keeps a member busy with puts for a moment.
  func load(_ member: LiveMember, _ dice: Dice) {
    for chain in 0..<4 {
      let (client, end) = (chain % leases.count, cluster.now + 60)
      func next() {
        guard member.isServing, cluster.now <= end else { return }
        send(.put(requests(of: client, dice).put()), to: member, by: client) { _ in next() }
      }
      next()
    }
  }

  private func requests(of client: Int, _ dice: Dice) -> RandomRequests {
    // Most releases fail on such transactions, which would hide all other bugs.
    RandomRequests(
      dice: dice,
      revision: cluster.revision,
      lease: leases[client],
      value: Array("v\(clock)".utf8),
      hasPastReadsInTxns: settings.seed % 5 == 4
    )
  }

  // MARK: Requests

  /// Sends a request about keys, and records what comes of it.
  func send(
    _ request: KeySpaceRequest,
    to member: LiveMember,
    by client: Int,
    _ done: @escaping (_ isServed: Bool) -> Void = { _ in }
  ) {
    switch request {
    case .range(let range): send(range, .range(range), request, member, client, done) { .range($0) }
    case .put(let put): send(put, .put(put), request, member, client, done) { .put($0) }
    case .deleteRange(let range):
      send(range, .deleteRange(range), request, member, client, done) { .deleteRange($0) }
    case .txn(let txn): send(txn, .txn(txn), request, member, client, done) { .txn($0) }
    case .revoke(let lease):
      let revoke = LeaseRevokeRequest.with { $0.id = lease }
      send(revoke, .leaseRevoke(revoke), request, member, client, done) {
        .revoked(revision: $0.header?.revision ?? 0)
      }
    }
  }

  private func send<Request: RPCRequest>(
    _ message: Request,
    _ logged: InternalRaftRequest.Request,
    _ request: KeySpaceRequest,
    _ member: LiveMember,
    _ client: Int,
    _ done: @escaping (Bool) -> Void,
    answer: @escaping (Request.Response) -> KeySpaceAnswer
  ) {
    clock += 1
    let start = clock
    call(message, logged, on: member, by: client, describing: { answer($0).description }) {
      [self] result, text in
      clock += 1
      switch result {
      case .success(let response):
        let answer = answer(response)
        cluster.revision = max(cluster.revision, answer.revision ?? 0)
        history.append(
          (.init(process: client, request: request, answer: answer, start: start, end: clock), text)
        )
        done(true)
      case .failure(let failure):
        if failure.isUncertain, !(message is RangeRequest) {
          history.append((.init(process: client, request: request, start: start), text))
        }
        if case .txn = request, failure.error.code == .outOfRange {
          request.visitPuts { _ in firstRefusal = min(firstRefusal, start) }
        }
        done(false)
      }
    }
  }

  /// Makes a call, and draws it.
  private func call<Request: RPCRequest>(
    _ message: Request,
    _ logged: InternalRaftRequest.Request,
    on member: LiveMember,
    by client: Int,
    describing describe: @escaping (Request.Response) -> String = { _ in "ok" },
    _ done: @escaping (Result<Request.Response, CallFailure>, _ text: String) -> Void
  ) {
    let time = cluster.now
    guard let connection = member.client else {
      return done(.failure(CallFailure(RPCError(.unavailable, "is down"), wasSent: false)), "")
    }
    openCount += 1
    connection.call(message, CallOptions(.milliseconds(3_000))) { [self] result in
      openCount -= 1
      let (kind, outcome): (ClusterTrace.Kind, String) =
        switch result {
        case .success(let response): (.served, describe(response))
        case .failure(let failure):
          (failure.isUncertain ? .unknown : .refused, failure.error.message)
        }
      if kind == .served { servedCount += 1 }
      let text =
        "asks \(member.name): \(InternalRaftRequest(logged, header: nil).describe()) → \(outcome)"
      cluster.trace.add(kind, .client(client), text, at: time, until: cluster.now)
      done(result, "\(ClusterTrace.text(of: time)) c\(client + 1) \(text)")
    }
  }

  private func compact(at revision: Int64, on member: LiveMember, by client: Int) {
    let compaction = CompactionRequest.with { ($0.revision, $0.physical) = (revision, true) }
    watches.compactions.insert(revision)
    call(compaction, .compaction(compaction), on: member, by: client) { _, _ in }
  }

  private func changeLease(of client: Int, on member: LiveMember, _ dice: Dice) {
    guard leases[client] == 0 else {
      if dice.oneIn(3) {
        send(.revoke(lease: exchange(&leases[client], with: 0)), to: member, by: client)
      }
      return
    }
    clock += 1
    let grant = LeaseGrantRequest.with {
      ($0.id, $0.ttl) = (Int64(clock), Int64(dice.int(in: 2...5)))
    }
    call(grant, .leaseGrant(grant), on: member, by: client) { [self] result, text in
      guard case .success = result else { return }
      leases[client] = grant.id
      // Its expiry is a revocation whose answer nobody gets.
      history.append(
        (.init(process: client, request: .revoke(lease: grant.id), start: Int(grant.id)), text)
      )
    }
  }

  // MARK: Laws

  /// Checks the history; returns false if the search for an order gives up.
  func judge() -> Bool {
    for (action, text) in history {
      guard case .put(let put) = action.request, let revision = action.answer?.revision else {
        continue
      }
      watches.require(put.key, changedAt: revision, by: text)
    }
    // One undecided history makes the whole run end with status 8, so search longer than usual.
    switch KeySpaceCheck(workMax: 10 * KeySpaceCheck.defaultWorkMax).verdict(
      on: history.map(\.action)
    ) {
    case .linearizable: return true
    case .undecided: return false
    case .notLinearizable(let found):
      let others = found.core.filter { $0 != found.operation }.map { "\n  " + history[$0].text }
      // A restart or a snapshot makes members equal again, so their files need not show the cause.
      let bug: KnownBug? =
        cluster.members.count == 1
        ? (cluster.killCount > 0 ? .unwrittenEntry : nil)
        : (firstRefusal < history[found.operation].action.end ?? .max ? .refusedWrite : nil)
      cluster.report(
        .linearizability,
        "\(history[found.operation].text); \(found.reason)\(others.joined())",
        bug
      )
      return true
    }
  }
}
