internal import EtcdMessages
internal import EtcdSimulation
internal import Linearizability
internal import PropertyTesting
internal import ProtoWire

/// The clients of a cluster: turns the steps of a scenario into the requests of its ``Traffic``.
final class Workload {
  let calls: LiveCalls
  let watches: Watches
  /// The guest; nil without authentication.
  let guest: LiveGuest?
  /// The sender of Kubernetes' requests; nil for other traffic.
  let apiServer: APIServer?
  private let cluster: LiveCluster
  private let plan: Plan
  /// The lease of each client; 0 for none.
  private var leases: [Int64]

  init(_ cluster: LiveCluster, _ plan: Plan) {
    (self.cluster, self.plan) = (cluster, plan)
    (calls, watches) = (LiveCalls(cluster), Watches(cluster))
    guest = cluster.traffic == .users ? LiveGuest(cluster, calls) : nil
    apiServer = cluster.traffic == .kubernetes ? APIServer(cluster, calls, watches) : nil
    leases = Array(repeating: 0, count: plan.scenario.settings.clientCount)
  }

  /// Lets some client do something at some member; locks are transactions.
  func perform(_ activity: Activity, _ dice: Dice) {
    let client = dice.int(in: 0...leases.count - 1)
    guard let member = cluster.someMember(dice) else { return }
    let (random, sender) = (requests(of: client, dice), Sender(client: client, member: member))
    guest?.act(from: sender, dice)
    apiServer?.work(from: sender, dice)
    switch activity {
    case .watch: watches.change(of: client, on: member, from: random.recentRevision(), dice)
    case .defragment: cluster.defragment(member)
    case .membership:
      if plan.scenario.settings.changesMembers, dice.oneIn(4) { cluster.replace(member) }
    case _ where apiServer != nil, .moveLeader, .downgrade: break
    case .put, .auth, .delete, .range, .hash, .txn, .lock:
      calls.send(request(activity, of: client, dice), from: sender)
    case .compact: calls.compact(at: random.recentRevision(), isPhysical: true, from: sender)
    case .lease: changeLease(from: sender, dice)
    }
  }

  /// Keeps a member busy with writes for a moment.
  func load(_ member: LiveMember, _ dice: Dice) {
    if let apiServer { return apiServer.work(from: Sender(client: 0, member: member), dice) }
    keepBusy(member, forMilliseconds: 60) { [self] sender, done in
      calls.send(.put(requests(of: sender.client, dice).put()), from: sender) { _ in done() }
    }
  }

  /// Keeps a member busy with requests of all kinds about keys, with compactions and with hashes.
  func mix(at member: LiveMember, forMilliseconds duration: Int, _ dice: Dice) {
    let hasHashes = dice.oneIn(2)
    keepBusy(member, forMilliseconds: duration) { [self] sender, done in
      // A hash makes etcd commit its database, between any two steps of the other requests.
      if hasHashes, dice.oneIn(3) {
        return calls.call(HashRequest(), "hash the database", from: sender) { _ in done() }
      }
      guard dice.oneIn(25) else {
        let activity = dice.element(of: [Activity.put, .put, .put, .txn, .txn, .delete, .range])
        return calls.send(request(activity, dice), from: sender) { _ in done() }
      }
      let revision = requests(of: sender.client, dice).recentRevision()
      calls.compact(at: revision, isPhysical: false, from: sender, done)
    }
  }

  /// Returns a request about keys with any options; a transaction for an activity that is none.
  func request(_ activity: Activity, of client: Int = 0, _ dice: Dice) -> KeySpaceRequest {
    let random = requests(of: client, dice)
    return switch activity {
    case .put, .auth: .put(random.put())
    case .delete: .deleteRange(random.delete())
    case .range, .hash: .range(random.range())
    default: .txn(random.txn())
    }
  }

  /// Lets four clients send one request after the other.
  private func keepBusy(
    _ member: LiveMember,
    forMilliseconds duration: Int,
    with send: @escaping (Sender, _ done: @escaping () -> Void) -> Void
  ) {
    let (end, start) = (cluster.now + duration, member.startCount)
    for chain in 0..<4 {
      func next() {
        guard member.isServing, member.startCount == start, cluster.now <= end else { return }
        send(Sender(client: chain % leases.count, member: member), next)
      }
      next()
    }
  }

  private func requests(of client: Int, _ dice: Dice) -> RandomRequests {
    RandomRequests(
      dice: dice,
      revision: cluster.revision,
      lease: leases[client],
      value: calls.newValue(),
      hasPastReadsInTxns: plan.hasPastReadsInTxns
    )
  }

  private func changeLease(from sender: Sender, _ dice: Dice) {
    if leases[sender.client] == 0 {
      calls.grantLease(seconds: dice.int(in: 2...5), from: sender) {
        self.leases[sender.client] = $0
      }
    } else if dice.oneIn(3) {
      calls.send(.revoke(lease: exchange(&leases[sender.client], with: 0)), from: sender)
    }
  }
}
