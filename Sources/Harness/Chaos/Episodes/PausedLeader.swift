internal import EtcdMessages
internal import EtcdSimulation
internal import Linearizability
internal import PropertyTesting

/// An episode in which the leader sleeps through the election of its successor, and then is read.
///
/// Its links are slow, so that it wakes up to old messages, and hears of the election only later.
struct PausedLeader {
  let workload: Workload
  let waiter: Waiter
  let dice: Dice

  private var cluster: LiveCluster { waiter.cluster }

  func run() throws {
    guard let position = cluster.leader else { return }
    let leader = cluster.members[position]
    let followers = cluster.members.filter { $0 !== leader }
    let distant = dice.element(of: followers)
    let link = dice.oneIn(5) ? (distant, leader) : (leader, distant)
    cluster.slowDown(from: link.0, to: link.1, by: dice.element(of: [100, 550, 600, 700]))
    try read(at: followers, forMilliseconds: dice.int(in: 200...1_500))

    let start = cluster.now
    cluster.pause(leader, for: nil)
    cluster.circumstances.insert(.pausedLeader)
    defer { cluster.resume(leader) }
    for follower in followers { cluster.slowDown(from: follower, to: leader, by: nil) }
    try waiter.wait(milliseconds: 4_000) { cluster.leader != position }
    let successor = followers.first { $0.position == cluster.leader } ?? distant
    guard try waiter.put(1, at: successor, dice) else { return }

    // What was sent to it during the pause arrives at the same pace, only so much later.
    let latency = cluster.now - start + 30
    for follower in followers { cluster.slowDown(from: follower, to: leader, by: latency) }
    cluster.resume(leader)
    try read(at: cluster.members, forMilliseconds: 700)
  }

  /// Keeps one linearizable read of all keys open at each of some members.
  private func read(at members: [LiveMember], forMilliseconds duration: Int) throws {
    let end = cluster.now + duration
    for member in members {
      func next() {
        guard cluster.now < end else { return }
        workload.calls.send(.everything, from: Sender(client: 0, member: member)) { _ in
          cluster.after(50, next)
        }
      }
      next()
    }
    try waiter.wait(milliseconds: duration)
  }
}
