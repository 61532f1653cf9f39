internal import Applying
internal import ClusterState
package import EtcdMessages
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
  package var isCheckingAtStart: Bool { corruptionChecks.values.contains(where: \.isAtStart) }

  /// Asks the others for their hashes before this member takes part in the cluster.
  func beginCheckAtStart() throws(MemberError) {
    guard options.checksCorruptionAtStart else { return }
    let own = try withState { () throws(ApplyError) in
      do throws(KVError) { return try store.hashKV() } catch { throw .store(error) }
    }
    ask(at: own.revision, .atStart(own))
  }

  /// Begins to compare the current keys of all members.
  func beginPeriodicCheck() throws(MemberError) {
    guard isLeader, !isHashing, !corruptionChecks.values.contains(where: \.isPeriodic) else {
      return
    }
    try hashCurrentKeys { member, own in member.ask(at: own.revision, .periodic(own)) }
  }

  /// Begins to compare the hashes that the members have kept from their last compactions.
  func beginCompactionCheck() {
    guard isLeader, !corruptionChecks.values.contains(where: \.isAboutCompactions) else { return }
    let hashes = store.compactionHashes.sorted.reversed()
    check(compactions: hashes.filter { $0.revision > checkedCompaction })
  }

  private func check(compactions hashes: [KeyValueHash]) {
    guard let first = hashes.first else {
      return announce(.compactionHashesChecked)
    }
    ask(at: first.revision, .compactions(hashes))
  }

  private func ask(at revision: Int64, _ check: CorruptionCheck) {
    let others = peers.map(\.id).filter { $0 != id }
    guard !others.isEmpty else { return }
    let inquiry = HashInquiry(id: requestIDs.next(), revision: revision, members: others)
    corruptionChecks[inquiry.id] = check
    effects.append(.askHashes(inquiry))
  }

  /// Hashes the current keys on another thread.
  private func hashCurrentKeys(_ done: @escaping (Member, KeyValueHash) -> Void) throws(MemberError)
  {
    let hash: PlannedRead<KeyValueHash>
    do throws(KVError) { hash = try store.planHashKV(at: 0) } catch { throw .store(error) }
    isHashing = true
    try finish(hash) { member, hash in
      member.isHashing = false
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
      guard let check = corruptionChecks.removeValue(forKey: inquiry.id), let own = check.own
      else { return }
      let different = answers.filter {
        $0.response.hash != own.hash && $0.response.compactRevision == own.compactRevision
      }
      for answer in different { announce(.hashesDiffer(own: own, answer)) }
      switch check {
      case .atStart: if !different.isEmpty { throw .differsFromPeers(id) }
      case .periodic:
        // The followers may be ahead of what this member had applied when it asked.
        readForItself(.corruption(own, answers))
      case .compactions(let hashes): compare(answers, with: hashes)
      }
    }
  }

  /// Compares the leader's keys, as they were and as they are now, with those of its followers.
  ///
  /// > Source: `PeriodicCheck`.
  func compare(_ answers: [HashAnswer], with earlier: KeyValueHash) throws(MemberError) {
    try hashCurrentKeys { member, now in member.compare(answers, with: earlier, and: now) }
  }

  private func compare(_ answers: [HashAnswer], with earlier: KeyValueHash, and now: KeyValueHash) {
    let isSameState =
      now.revision == earlier.revision && now.compactRevision == earlier.compactRevision
    if isSameState, now.hash != earlier.hash { return raiseCorrupt(id) }
    let suspect = answers.first { answer in
      let found = answer.response
      return found.header?.revision ?? 0 > revision
        || found.compactRevision > now.compactRevision
        || found.compactRevision == earlier.compactRevision && found.hash != earlier.hash
    }
    if let suspect { raiseCorrupt(suspect.member) }
  }

  /// Compares the hashes of a compaction; tries the previous one if a member had no hash for it.
  ///
  /// > Source: `CompactHashCheck`, `checkPeerHashes`.
  private func compare(_ answers: [HashAnswer], with hashes: [KeyValueHash]) {
    guard isLeader, let own = hashes.first else { return }
    var members = [own.hash: [id]]
    let comparable = answers.filter { $0.response.compactRevision == own.compactRevision }
    for answer in comparable { members[answer.response.hash, default: []].append(answer.member) }
    let count = machine.cluster.members.count
    if members.count == 1 {
      guard comparable.count + 1 >= count else {
        return check(compactions: Array(hashes.dropFirst()))
      }
      checkedCompaction = max(checkedCompaction, own.revision)
      return
    }
    let majority = members.first { $0.value.count > count / 2 }
    // Without a majority it is unknown which members are wrong; the alarm names none.
    guard let majority else { return raiseCorrupt(0) }
    members[majority.key] = nil
    for suspect in members.values.flatMap({ $0 }).sorted() { raiseCorrupt(suspect) }
  }

  private func raiseCorrupt(_ member: UInt64) { raise(.corrupt, of: member) }
}

/// A request to other members for the hash of their keys.
///
/// A member that does not answer, or refuses because it has no such revision, is left out.
package struct HashInquiry: Equatable, Sendable {
  /// Identifies the request in the answers.
  let id: UInt64
  /// The revision to hash, as in ``ClientRequest/hashKV(revision:)``.
  package let revision: Int64
  /// Ids of the members to ask.
  package let members: [UInt64]
}

/// The answer of one member.
package struct HashAnswer: Equatable, Sendable {
  /// Id of the member.
  package var member: UInt64
  /// Its answer.
  package var response: HashKVResponse

  /// Creates an answer.
  package init(member: UInt64, response: HashKVResponse) {
    (self.member, self.response) = (member, response)
  }
}

/// The check for which a member has requested hashes.
enum CorruptionCheck: Equatable {
  /// Compares its own hash before it takes part in the cluster.
  case atStart(KeyValueHash)
  /// Compares its hash, as leader, with those of its followers.
  case periodic(KeyValueHash)
  /// Compares the hashes of compactions, newest first; the first one was requested.
  case compactions([KeyValueHash])

  /// The member's own hash, with which the answers are compared.
  var own: KeyValueHash? {
    switch self {
    case .atStart(let hash), .periodic(let hash): hash
    case .compactions(let hashes): hashes.first
    }
  }

  var isPeriodic: Bool { if case .periodic = self { true } else { false } }
  var isAboutCompactions: Bool { if case .compactions = self { true } else { false } }
  var isAtStart: Bool { if case .atStart = self { true } else { false } }
}
