internal import EtcdMessages
internal import EtcdSimulation
internal import Linearizability
internal import PropertyTesting

/// The clients of a cluster: turns the steps of a scenario into the requests of its ``Traffic``.
final class Workload {
  let calls: LiveCalls
  let watches: Watches
  /// The guest; nil without authentication.
  let guest: LiveGuest?
  /// The sender of Kubernetes' requests; nil for other traffic.
  let apiServer: APIServer?
  private let cluster: LiveCluster
  private let settings: ScenarioSettings
  /// The lease of each client; 0 for none.
  private var leases: [Int64]

  init(_ cluster: LiveCluster, _ settings: ScenarioSettings) {
    (self.cluster, self.settings) = (cluster, settings)
    (calls, watches) = (LiveCalls(cluster), Watches(cluster))
    guest = cluster.traffic == .users ? LiveGuest(cluster, calls) : nil
    apiServer = cluster.traffic == .kubernetes ? APIServer(cluster, calls, watches) : nil
    leases = Array(repeating: 0, count: settings.clientCount)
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
    case .membership: if settings.changesMembers, dice.oneIn(4) { cluster.replace(member) }
    case _ where apiServer != nil, .moveLeader, .downgrade: break
    case .put, .auth: calls.send(.put(random.put()), from: sender)
    case .delete: calls.send(.deleteRange(random.delete()), from: sender)
    case .range, .hash: calls.send(.range(random.range()), from: sender)
    case .txn, .lock: calls.send(.txn(random.txn()), from: sender)
    case .compact: calls.compact(at: random.recentRevision(), isPhysical: true, from: sender)
    case .lease: changeLease(from: sender, dice)
    }
  }

  /// Keeps a member busy with writes for a moment.
  func load(_ member: LiveMember, _ dice: Dice) {
    if let apiServer { return apiServer.work(from: Sender(client: 0, member: member), dice) }
    for chain in 0..<4 {
      let (sender, end) = (Sender(client: chain % leases.count, member: member), cluster.now + 60)
      func next() {
        guard member.isServing, cluster.now <= end else { return }
        calls.send(.put(requests(of: sender.client, dice).put()), from: sender) { _ in next() }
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
      value: calls.newValue(),
      hasPastReadsInTxns: settings.seed % 5 == 4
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
