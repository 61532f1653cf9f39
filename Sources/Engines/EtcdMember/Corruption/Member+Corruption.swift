internal import Applying
internal import ClusterState
internal import EtcdMessages
internal import MVCCStore
internal import ProtoWire
internal import SchemaFormat

// Members that have applied the same entries must have the same keys. These checks find members
// that differ: at the start of a member, and regularly by the leader, which raises an alarm.
//
// > Source: formats.md §8.4; `server/etcdserver/corrupt.go`, in etcd.
extension Member {
  /// Whether the member is still comparing its keys with those of the others at its start.
  ///
  /// Until then, it serves neither clients nor other members.
  package var isCheckingAtStart: Bool { corruptionChecks.isCheckingAtStart }

  /// Asks the others for their hashes before this member takes part in the cluster.
  func beginCheckAtStart() throws(MemberError) {
    guard options.checksCorruptionAtStart else { return }
    let own = try withState { () throws(ApplyError) in
      do throws(KVError) { return try store.hashKV() } catch { throw .store(error) }
    }
    askOthers(for: .atStart(own))
  }

  /// Begins to compare the current keys of all members.
  func beginPeriodicCheck() throws(MemberError) {
    guard isLeader, corruptionChecks.admitsPeriodicCheck else { return }
    try hashCurrentKeys { member, own in member.askOthers(for: .periodic(own)) }
  }

  /// Begins to compare the hashes that the members have kept from their last compactions.
  func beginCompactionCheck() {
    guard isLeader, corruptionChecks.admitsCompactionCheck else { return }
    check(compactions: corruptionChecks.unchecked(among: store.compactionHashes.sorted))
  }

  private func check(compactions hashes: [KeyValueHash]) {
    guard let first = hashes.first else { return announce(.compactionHashesChecked) }
    askOthers(for: .compaction(first, earlier: Array(hashes.dropFirst())))
  }

  private func askOthers(for check: CorruptionChecks.Check) {
    let others = peers.map(\.id).filter { $0 != id }
    guard !others.isEmpty else { return }
    effects.append(.askHashes(corruptionChecks.begin(check, asking: others, id: requestIDs.next())))
  }

  /// Hashes the current keys on another thread.
  private func hashCurrentKeys(_ done: @escaping (Member, KeyValueHash) -> Void) throws(MemberError)
  {
    let hash: PlannedRead<KeyValueHash>
    do throws(KVError) { hash = try store.planHashKV(at: 0) } catch { throw .store(error) }
    corruptionChecks.hashingBegan()
    try finish(hash) { member, hash in
      member.corruptionChecks.hashingEnded()
      done(member, hash)
    }
  }

  // MARK: Answers

  /// Compares the hashes that other members have answered with.
  ///
  /// - Parameters:
  ///   - answers: The answers in any order, without the members that gave none.
  ///   - inquiry: The question.
  package func hashesReceived(_ answers: [HashAnswer], to inquiry: HashInquiry) {
    let answers = answers.sorted { $0.member < $1.member }
    handle { () throws(MemberError) in
      guard let check = corruptionChecks.end(inquiry) else { return }
      let own = check.own
      let different = answers.filter {
        $0.response.hash != own.hash && $0.response.compactRevision == own.compactRevision
      }
      for answer in different { announce(.hashesDiffer(own: own, answer)) }
      switch check {
      case .atStart: if !different.isEmpty { throw .differsFromPeers(id) }
      case .periodic:
        // The followers may be ahead of what this member had applied when it asked.
        readForItself(.corruption(own, answers))
      case .compaction(_, let earlier): compare(answers, withCompaction: own, earlier: earlier)
      }
    }
  }

  /// Compares the leader's keys, as they were and as they are now, with those of its followers.
  func compare(_ answers: [HashAnswer], with earlier: KeyValueHash) throws(MemberError) {
    try hashCurrentKeys { member, later in
      let suspect = CorruptionChecks.suspect(
        among: answers,
        leader: (member.id, member.revision),
        earlier: earlier,
        later: later
      )
      if let suspect { member.raise(.corrupt, of: suspect) }
    }
  }

  /// Compares the hashes of a compaction; tries the previous one if a member had no hash for it.
  private func compare(
    _ answers: [HashAnswer],
    withCompaction own: KeyValueHash,
    earlier: [KeyValueHash]
  ) {
    guard isLeader else { return }
    let count = machine.cluster.members.count
    switch corruptionChecks.judge(answers, againstCompaction: own, of: id, memberCount: count) {
    case .same: break
    case .incomplete: check(compactions: earlier)
    case .corrupt(let suspects): for suspect in suspects { raise(.corrupt, of: suspect) }
    }
  }
}
