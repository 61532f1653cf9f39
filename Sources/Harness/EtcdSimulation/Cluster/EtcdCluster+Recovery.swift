internal import Applying
internal import AuthCore
internal import ClusterState
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import ProtoWire
internal import RaftCore
internal import SchemaFormat

// The end of a run: the faults stop, the cluster must recover, and the history is judged.
extension EtcdCluster {
  /// Time within which a cluster without faults must reach each stage of its recovery.
  private static let recoveryMilliseconds = 60_000

  /// Runs the whole scenario and the recovery, and checks all laws.
  func runToEnd() throws {
    defer { counts.add(.seconds, now / 1_000) }
    try run(until: scenario.end)
    try heal()
    // This comes before the probes, because a new request could restart a stuck queue and hide it.
    let end = now
    try wait(.boundedQueues, unless: "\(waitingCall?.description ?? "")") {
      waitingCall?.sent.time ?? .max > end
    }
    try wait(.progress, unless: "a voter does not serve writes and reads", until: probe)
    try wait(.progress, unless: "a damaged member is not replaced") { nextReplacementStep == nil }
    try wait(.boundedQueues, unless: "\(waitingCall?.description ?? "")") { waitingCall == nil }
    try wait(.leasesExpire, unless: "leases live on that nobody renews") {
      members.allSatisfy { $0.machine.leaseCount == 0 }
    }
    try wait(.progress, unless: "members lag behind") { hasSettled }
    try compareMembers()
    try finishWatches()
    try calls.requireLinearizable(with: keys)
    try LockRecipe.requireFencing(keys)
    for host in hosts where !host.isRetired {
      try requireBounds(of: host)
      try verify(host)
    }
  }

  private var members: [Member] { hosts.compactMap(\.member) }

  private func heal() throws {
    trace?.add(.recovery, .network, "all faults end", at: now)
    isHealthy = true
    (network.lossEnd, network.duplicationEnd, network.delayEnd) = (0, 0, 0)
    healPartition()
    for client in clients { client.watch?.stalledUntil = 0 }
    for host in hosts {
      host.slowUntil = 0
      host.files.cancelFaults()
      try resume(host)
      try start(host)
    }
  }

  /// Lets time pass until a condition holds, and breaks a law if that takes too long.
  private func wait(
    _ law: ClusterLaw,
    unless complaint: @autoclosure () -> String,
    until isReached: () throws -> Bool
  ) throws {
    let deadline = now + Self.recoveryMilliseconds
    while try !isReached() {
      try law.require(now < deadline, "after a minute without faults, \(complaint())\(roles)")
      try run(until: now + 1_000)
    }
  }

  /// Returns whether each voter has served a write and a read; asks those that have not.
  private func probe() -> Bool {
    let key = Array("probe".utf8)
    let requests: [ClientRequest] = [
      .request(.put(.with { $0.key = key })), .request(.range(.with { $0.key = key })),
    ]
    let served = calls.all.filter { $0.purpose == .probe && $0.answer != nil }
    var isServing = true
    for host in hosts where !host.isRetired && host.member?.status.isLearner != true {
      for request in requests
      where !served.contains(where: { $0.host == host.position && $0.request == request }) {
        ask(host, request, .probe)
        isServing = false
      }
    }
    return isServing
  }

  /// A request that a process has not answered although it still runs.
  private var waitingCall: ClientCall? {
    calls.all.first { $0.result == nil && hosts[$0.host].process == $0.process }
  }

  /// Whether all members run, have applied the same entries, and have nothing left to do.
  private var hasSettled: Bool {
    members.allSatisfy {
      $0.machine.appliedIndex == members.first?.summary.lastIndex && $0.isPublished
        && !$0.machine.store.isCompacting && $0.cluster.members.count == members.count
    }
  }

  private func compareMembers() throws {
    for member in members {
      let (machine, first, name) = (member.machine, members[0].machine, member.options.name)
      try ClusterLaw.durability.require(
        machine.revision == keys.last,
        "\(name) ends at revision \(machine.revision), but \(keys.last) was applied"
      )
      _ = try keys.compare(machine.store.hashKV(HashKVRequest()), at: keys.last, of: name)
      try ClusterLaw.agreement.require(
        machine.compactRevision == first.compactRevision && machine.auth.rows == first.auth.rows
          && machine.cluster.voters.map(\.id) == first.cluster.voters.map(\.id),
        "\(name) and \(members[0].options.name) differ in compact revision, users or voters"
      )
      try machine.checkInvariants()
    }
    try ClusterLaw.leasesExpire.require(
      keys.pairs(at: keys.last).allSatisfy { $0.lease == 0 },
      "a key has outlived its lease"
    )
  }

  private func finishWatches() throws {
    for client in clients {
      if client.watch?.isConnected == false, let host = hosts.first(where: { !$0.isRetired }) {
        try resumeWatch(of: client, on: host)
      }
      try wait(.reliable, unless: "the watch of c\(client.number + 1) still lacks events") {
        client.watch?.check.firstMissing(through: keys.last, keys) == nil
      }
    }
  }

  /// Checks that entries in memory do not pile up.
  private func requireBounds(of host: Host) throws {
    let count = host.member?.retainedEntryCount ?? 0
    // A leader keeps all entries while it sends snapshots.
    let allowance = 2 * settings.snapshotCount + settings.catchUpEntryCount + 200
    try ClusterLaw.boundedQueues.require(
      count <= allowance,
      "\(host.name) keeps \(count) applied entries in memory"
    )
  }

  /// Role and log of each member, one line each.
  private var roles: String {
    members.map { member in
      let raft = member.summary
      let voters = hosts.filter { member.cluster.member($0.id)?.isLearner == false }.map(\.name)
      return "\n  \(member.options.name): \(raft.state) in term \(raft.term), last entry "
        + "\(raft.lastIndex), commit \(raft.committed), applied \(member.machine.appliedIndex), "
        + "voters \(voters.joined(separator: " "))"
    }.joined()
  }
}
