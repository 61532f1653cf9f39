internal import EtcdMessages
internal import MVCCStore

/// A member's comparisons of its keys with those of the others, and what follows from the hashes.
///
/// At most one check of each kind is under way.
///
/// > Source: formats.md §8.4; `server/etcdserver/corrupt.go`, in etcd.
struct CorruptionChecks {
  /// A check for which the member has requested hashes.
  enum Check {
    /// Compares its own hash before it takes part in the cluster.
    case atStart(KeyValueHash)
    /// Compares its hash, as leader, with those of its followers.
    case periodic(KeyValueHash)
    /// Compares the hash of a compaction; the earlier ones, newest first, are tried if that fails.
    case compaction(KeyValueHash, earlier: [KeyValueHash])

    /// The member's own hash, with which the answers are compared.
    var own: KeyValueHash {
      switch self {
      case .atStart(let hash), .periodic(let hash), .compaction(let hash, _): hash
      }
    }
  }

  /// What the hashes of a compaction say.
  enum CompactionVerdict: Equatable {
    /// All members have the same keys.
    case same
    /// Those that have answered agree, but a member had no hash for this compaction.
    case incomplete
    /// These members differ from the majority; only member 0 if there is no majority.
    case corrupt([UInt64])
  }

  /// Checks that wait for hashes of other members, by the id of the inquiry.
  private var waiting: [UInt64: Check] = [:]
  /// Whether the member is hashing its own keys for a periodic check.
  private var isHashing = false
  /// Revision of the newest compaction after which all members had the same keys.
  private var checkedCompaction: Int64 = 0

  /// Whether the check at the start waits for its answers.
  var isCheckingAtStart: Bool {
    waiting.values.contains { if case .atStart = $0 { true } else { false } }
  }

  /// Whether a periodic check may begin.
  var admitsPeriodicCheck: Bool {
    !isHashing && !waiting.values.contains { if case .periodic = $0 { true } else { false } }
  }

  /// Whether a check of compactions may begin.
  var admitsCompactionCheck: Bool {
    !waiting.values.contains { if case .compaction = $0 { true } else { false } }
  }

  mutating func hashingBegan() { isHashing = true }
  mutating func hashingEnded() { isHashing = false }

  /// Returns the hashes of the compactions that are not known to be sound, newest first.
  func unchecked(among ascending: [KeyValueHash]) -> [KeyValueHash] {
    ascending.reversed().filter { $0.revision > checkedCompaction }
  }

  /// Returns the question for a check, and waits for its answers.
  mutating func begin(_ check: Check, asking members: [UInt64], id: UInt64) -> HashInquiry {
    waiting[id] = check
    return HashInquiry(id: id, revision: check.own.revision, members: members)
  }

  /// Returns the check that has waited for the answers to a question; nil if none does.
  mutating func end(_ inquiry: HashInquiry) -> Check? { waiting.removeValue(forKey: inquiry.id) }

  /// Judges the hashes of a compaction, and remembers it if all members agree.
  ///
  /// > Source: `CompactHashCheck`, `checkPeerHashes`.
  mutating func judge(
    _ answers: [HashAnswer],
    againstCompaction own: KeyValueHash,
    of member: UInt64,
    memberCount: Int
  ) -> CompactionVerdict {
    var members = [own.hash: [member]]
    let comparable = answers.filter { $0.response.compactRevision == own.compactRevision }
    for answer in comparable { members[answer.response.hash, default: []].append(answer.member) }
    if members.count == 1 {
      guard comparable.count + 1 >= memberCount else { return .incomplete }
      checkedCompaction = max(checkedCompaction, own.revision)
      return .same
    }
    guard let majority = members.first(where: { $0.value.count > memberCount / 2 }) else {
      return .corrupt([0])
    }
    members[majority.key] = nil
    return .corrupt(members.values.flatMap { $0 }.sorted())
  }

  /// Returns the member that a periodic check finds corrupt; nil if there is none.
  ///
  /// - Parameters:
  ///   - answers: What the followers have answered, in the order of their ids.
  ///   - leader: Id of the leader, and its current revision.
  ///   - earlier: The leader's hash when it asked.
  ///   - later: Its hash after the answers and a linearizable read.
  /// - Returns: The id.
  ///
  /// > Source: `PeriodicCheck`.
  static func suspect(
    among answers: [HashAnswer],
    leader: (id: UInt64, revision: Int64),
    earlier: KeyValueHash,
    later: KeyValueHash
  ) -> UInt64? {
    let isSameState =
      later.revision == earlier.revision && later.compactRevision == earlier.compactRevision
    if isSameState, later.hash != earlier.hash { return leader.id }
    return answers.first { answer in
      let found = answer.response
      return found.header?.revision ?? 0 > leader.revision
        || found.compactRevision > later.compactRevision
        || found.compactRevision == earlier.compactRevision && found.hash != earlier.hash
    }?.member
  }
}
