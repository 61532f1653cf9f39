internal import EtcdMessages
internal import EtcdSimulation
internal import Linearizability
internal import PropertyTesting

/// Makes one member do a ``Chore``.
struct ChoreStarter {
  let member: LiveMember
  let workload: Workload
  let waiter: Waiter
  let dice: Dice

  /// More entries than lie between two snapshots in a cluster with this chore.
  private static let lagEntryCount = 15

  private var cluster: LiveCluster { waiter.cluster }
  private var sender: Sender { Sender(client: 0, member: member) }

  /// Does all that leads up to a chore.
  func prepare(_ chore: Chore) throws {
    switch chore {
    case .requests, .defragmentation: break
    case .compaction:
      for _ in 0..<dice.int(in: 1...5) { try write(.put) }
      try write(dice.element(of: [.txn, .delete, .delete]))
    case .snapshot: try leaveBehind()
    }
  }

  /// Starts a prepared chore; returns a check for whether it has ended.
  func begin(_ chore: Chore) -> () -> Bool {
    var isDone = false
    switch chore {
    case .requests:
      workload.mix(at: member, forMilliseconds: 250, dice)
      cluster.after(250) { isDone = true }
    case .compaction:
      let revision = cluster.revision - (dice.oneIn(4) ? 1 : 0)
      workload.calls.compact(at: revision, isPhysical: true, from: sender) { isDone = true }
    case .defragmentation:
      if !dice.oneIn(4) { workload.load(member, dice) }
      cluster.after(dice.int(in: 5...40)) { cluster.defragment(member) { isDone = true } }
    case .snapshot:
      cluster.heal()
      return { [revision = cluster.revision] in member.revision >= revision }
    }
    return { isDone }
  }

  private func write(_ activity: Activity) throws {
    var isAnswered = false
    workload.calls.send(workload.request(activity, dice), from: sender) { _ in isAnswered = true }
    try waiter.wait(milliseconds: 500) { isAnswered }
  }

  /// Cuts the member off with its watchers, until the others have dropped the entries that it lacks.
  ///
  /// etcd keeps 5,000 entries for members that lag, and all of them for 30 seconds after it has sent
  /// a snapshot. But after a start it has only those since its last snapshot.
  private func leaveBehind() throws {
    let others = cluster.members.filter { $0 !== member }
    guard let other = others.first else { return }
    workload.watches.attach(to: member)
    workload.guest?.readEverywhere(by: 0)
    guard try waiter.put(2, at: other, dice) else { return }
    try waiter.wait(milliseconds: 30)
    cluster.cut(member, from: nil, for: nil)
    workload.guest?.changePermission(from: Sender(client: 0, member: other))
    guard try waiter.put(Self.lagEntryCount, at: other, dice) else { return }
    for other in others { cluster.kill(other, forMilliseconds: 0) }
    _ = try waiter.put(1, at: other, dice)
  }
}
