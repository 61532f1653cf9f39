internal import Applying
internal import ClusterState
internal import EtcdMember
internal import EtcdMessages
internal import PropertyTesting
internal import ProtoWire
internal import SchemaFormat

/// State of the simulated operator, who manages members and enables authentication.
struct OperatorState {
  /// The requests that remain to enable authentication.
  var authSetup: [InternalRaftRequest.Request]
  /// The membership as the most advanced member has known it, and the last entry of that member.
  var membership = (cluster: RaftCluster(), index: UInt64(0))
  /// Members whose removal was requested, and may still happen.
  var leaving: [UInt64] = []
  let dice: Dice

  init(_ settings: ScenarioSettings) {
    authSetup = settings.hasUsers ? Guest.setup : []
    dice = Dice(seed: settings.seed, stream: -1)
  }
}

extension EtcdCluster {
  /// Largest number of machines in a run.
  static let hostCountMax = 10

  /// Starts new members, turns off removed ones, replaces a damaged one, and enables authentication.
  func operate() throws {
    queue.add(.operate, at: now + 500)
    for member in hosts.compactMap(\.member)
    where member.machine.appliedIndex > operatorState.membership.index {
      operatorState.membership = (member.cluster, member.machine.appliedIndex)
    }
    let cluster = operatorState.membership.cluster
    for member in cluster.members where !hosts.contains(where: { $0.id == member.id }) {
      let join = MemberOptions.Start.join(
        memberID: member.id,
        members: cluster.members,
        clusterID: clusterID
      )
      let host = Host(at: hosts.count, id: member.id, join, settings)
      hosts.append(host)
      note(member.isLearner ? .learners : .joins, .member(host.position), "joins")
      try start(host)
    }
    // A removed member may never hear of it.
    for host in hosts where isHealthy && !host.isRetired && cluster.isRemoved(host.id) {
      retire(host)
    }
    guard let host = someHost(operatorState.dice, prefersLeader: true) else { return }
    if let request = nextReplacementStep { ask(host, request, .administration) }
    continueAuthSetup(on: host)
  }

  /// The request that helps to replace a member with a damaged disk; nil if none is needed.
  var nextReplacementStep: ClientRequest? {
    guard let lost = hosts.first(where: { $0.isRetired && $0.damage != nil }) else { return nil }
    if !operatorState.membership.cluster.isRemoved(lost.id) { return .removeMember(lost.id) }
    return hosts.count == settings.memberCount ? addition(isLearner: false) : nil
  }

  func continueAuthSetup(on host: Host) {
    guard let request = operatorState.authSetup.first else { return }
    ask(host, .request(request), .administration)
  }

  /// Returns a membership change that the cluster may accept or refuse.
  func membershipChange(_ dice: Dice) -> ClientRequest {
    let members = operatorState.membership.cluster.members
    guard settings.changesMembers else { return .members(linearizable: true) }
    // A member that lags proposes what conflicts with changes that it has not applied yet.
    if let id = operatorState.leaving.last, dice.oneIn(3) {
      guard dice.oneIn(2) else { return .promoteMember(id) }
      operatorState.leaving.append(id)
      return .removeMember(id)
    }
    if dice.oneIn(8) { return .promoteMember(dice.element(of: hosts).id) }
    if let learner = members.first(where: \.isLearner), dice.oneIn(2) {
      return .promoteMember(learner.id)
    }
    if members.count < ClusterSimulation.memberCountMax, hosts.count < Self.hostCountMax,
      dice.oneIn(2)
    {
      return addition(isLearner: dice.oneIn(2))
    }
    // Of two voters, one may miss that the other was removed, and would wait for it forever.
    let staying = members.count { !$0.isLearner && !operatorState.leaving.contains($0.id) }
    guard staying > 2 else { return .members(linearizable: true) }
    let id = dice.element(of: members).id
    operatorState.leaving.append(id)
    return .removeMember(id)
  }

  private func addition(isLearner: Bool) -> ClientRequest {
    .addMember(.with { ($0.peerURLs, $0.isLearner) = ([Host.url(at: hosts.count)], isLearner) })
  }
}
