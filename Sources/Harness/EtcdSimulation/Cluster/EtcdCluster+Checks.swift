internal import Applying
internal import ClusterState
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import MVCCStore
internal import RaftCore
internal import SchemaFormat
internal import SnapStore

// The laws that are checked while a run goes on.
extension EtcdCluster {
  /// Longest time for an answer before the first fault.
  private static let calmMilliseconds = 2_000

  /// Checks what a member has applied since the last check; after a start, all that it stores.
  func check(_ member: Member, on host: Host) throws {
    if host.damage == nil, !host.files.hasFailed {
      try host.promises.check(on: host.files, host.options, now: member.now)
    }
    let machine = member.machine
    guard machine.appliedIndex != host.checked?.index else { return }
    try ClusterLaw.agreement.require(
      machine.appliedIndex >= host.checked?.index ?? 0,
      "the applied index of \(host.name) goes back to \(machine.appliedIndex)"
    )
    try ClusterLaw.equalHashes.require(
      machine.alarms.alarms.isEmpty,
      "\(host.name) has applied an alarm: \(machine.alarms.alarms.map(\.alarm))"
    )
    try compare(machine.confState.confState, of: "its raft", on: host)
    try states.read(machine, of: host.name)
    let known = keys.last
    try keys.read(machine.store, of: host.name, after: host.checked?.revision ?? 1, calls.tick())
    counts.add(.revisions, Int(keys.last - known))
    counts.add(.expiries, try leases.noteEnds(in: machine, at: now))
    host.checked = (machine.appliedIndex, machine.revision)
  }

  /// Checks the membership in a snapshot that a member sends.
  func check(_ snapshot: Snapshot?, sentBy host: Host) throws {
    guard let snapshot, snapshot.index == host.member?.machine.appliedIndex else { return }
    try compare(snapshot.confState, of: "the snapshot that it sends", on: host)
  }

  /// Checks the membership in the snapshot that a member has just saved.
  func checkSnapshot(at index: UInt64, savedBy host: Host) throws {
    guard settings.changesMembers, index == host.member?.machine.appliedIndex else { return }
    let disk = host.files.afterKill()
    disk.cancelFaults()
    guard let saved = try Snapshotter("member/snap", in: disk).load()?.metadata,
      saved.index == index
    else { return }
    try compare(saved.confState, of: "the snapshot that it saves", on: host)
  }

  private func compare(_ raft: ConfState, of owner: String, on host: Host) throws {
    guard let cluster = host.member?.cluster else { return }
    let (voters, all) = (cluster.voters.map(\.id), cluster.members.map(\.id))
    try ClusterLaw.agreement.require(
      voters.sorted() == raft.voters.sorted()
        && all.sorted() == (raft.voters + raft.learners).sorted(),
      "\(host.name) lists \(voters.count) voters and \(all.count - voters.count) learners, but "
        + "\(owner) has \(raft.voters.count) and \(raft.learners.count), or others"
    )
  }

  // MARK: Answers

  /// Checks what holds for the answers to all kinds of requests.
  func check(_ call: ClientCall, answeredBy host: Host) throws {
    guard let answer = call.answer, let member = host.member else {
      let isUnavailable =
        call.error?.isUncertain == true
        || [.leaderChanged, .tooManyRequests, .proposalDropped].contains(call.error)
      return try ClusterLaw.progress.require(
        !isCalm(call) || !isUnavailable,
        "without a fault, \(call)"
      )
    }
    let header = answer.header
    try ClusterLaw.linearizability.require(
      (header.clusterID, header.memberID) == (clusterID, host.id)
        && header.revision == call.revisionOfKeys ?? header.revision,
      "\(call), but its header has revision \(header.revision), or names another member"
    )
    // The applied index shows a stale read even if no key has changed.
    try ClusterLaw.linearizability.require(
      !call.isLinearizableRead || member.machine.appliedIndex >= call.appliedIndex,
      "\(call) after entry \(member.machine.appliedIndex), but \(call.appliedIndex) was applied before"
    )
    if case .request(.compaction(let compaction)) = call.request, compaction.physical {
      host.promises.noteCompaction(at: compaction.revision)
    }
  }

  /// Checks that a member that stops has answered all its clients.
  func requireAnswers(of host: Host) throws {
    guard let open = host.openCalls.min() else { return }
    throw BrokenClusterLaw(law: .boundedQueues, evidence: "\(host.name) stops, and \(calls[open])")
  }

  /// Checks that no request waits for long before the first fault.
  func checkCalm() throws {
    if calmSince == nil, hosts.allSatisfy({ $0.member?.isPublished == true }) { calmSince = now }
    for call in hosts.flatMap(\.openCalls).sorted().map({ calls[$0] }) where isCalm(call) {
      // A physical compaction waits until its rows are deleted, which can take longer.
      if case .request(.compaction) = call.request { continue }
      try ClusterLaw.progress.require(
        now - call.sent.time < Self.calmMilliseconds,
        "without a fault, \(call)"
      )
    }
  }

  private func isCalm(_ call: ClientCall) -> Bool {
    !isDisturbed && call.sent.time >= calmSince ?? .max
  }
}
