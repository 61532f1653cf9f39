internal import ByteCoding
package import SchemaFormat

/// State of a cluster: its members, the ids of removed members, and the cluster version.
///
/// - Invariant: `members` and `removed` are sorted by id, and no id is in both.
///
/// > Source: formats.md §6.1, §9.3; `server/etcdserver/api/membership/cluster.go`, `RaftCluster`,
/// > in etcd.
package struct RaftCluster: Equatable, Sendable {
  /// Rules of the emulated release.
  package var rules: ClusterRules
  /// Members by ascending id.
  package private(set) var members: [MemberRecord] = []
  /// Ids of removed members, ascending; they cannot be used again.
  package private(set) var removed: [UInt64] = []
  /// Cluster version; nil until it is decided.
  package internal(set) var version: SemanticVersion?
  /// The current or last downgrade; nil if there was none.
  package internal(set) var downgrade: DowngradeRecord?

  /// Creates the state that a database or a v2 store contains.
  package init(
    rules: ClusterRules = ClusterRules(),
    members: [MemberRecord] = [],
    removed: [UInt64] = [],
    version: SemanticVersion? = nil,
    downgrade: DowngradeRecord? = nil
  ) {
    self.rules = rules
    self.version = version
    self.downgrade = downgrade
    for member in members { put(member) }
    for id in removed { markRemoved(id) }
  }

  /// The member with an id; nil if there is none.
  ///
  /// - Complexity: O(*members*)
  package func member(_ id: UInt64) -> MemberRecord? { members.first { $0.id == id } }

  /// Whether an id belongs to a removed member.
  package func isRemoved(_ id: UInt64) -> Bool { removed.contains(id) }

  /// Voters, by ascending id.
  package var voters: [MemberRecord] { members.filter { !$0.isLearner } }

  /// Learners, by ascending id.
  package var learners: [MemberRecord] { members.filter(\.isLearner) }

  /// Adds a member, or replaces the one with the same id.
  mutating func put(_ member: MemberRecord) {
    let index = members.firstIndex { $0.id >= member.id } ?? members.endIndex
    if index < members.endIndex, members[index].id == member.id {
      members[index] = member
    } else {
      members.insert(member, at: index)
    }
  }

  mutating func drop(_ id: UInt64) { members.removeAll { $0.id == id } }

  mutating func markRemoved(_ id: UInt64) {
    let index = removed.firstIndex { $0 >= id } ?? removed.endIndex
    if index == removed.endIndex || removed[index] != id { removed.insert(id, at: index) }
  }
}

/// A row in a bucket of the cluster that cannot be decoded.
package struct ClusterRowError: Error, Equatable, Sendable {
  /// Bucket the row is in.
  package var bucket: EtcdBucket
  /// Key of the row.
  package var key: [UInt8]
  /// What is wrong with it.
  package var reason: String
}

// MARK: - Rows

extension RaftCluster {
  /// Creates the state from the rows of the buckets `members`, `members_removed` and `cluster`.
  ///
  /// - Throws: ``ClusterRowError`` for the first row that cannot be decoded; upstream panics.
  package init(
    rules: ClusterRules = ClusterRules(),
    stored: [RowChange]
  ) throws(ClusterRowError) {
    self.init(rules: rules)
    for row in stored {
      guard let value = row.value else { continue }
      switch row.bucket {
      case .members: put(try Self.member(row, value))
      case .membersRemoved: markRemoved(try Self.id(row))
      case .cluster: try read(row, value)
      default: continue
      }
    }
  }

  private static func member(
    _ row: RowChange,
    _ value: [UInt8]
  ) throws(ClusterRowError) -> MemberRecord {
    let id = try id(row)
    do throws(RecordError) {
      let member = try MemberRecord(parsing: value.rawSpan)
      guard member.id == id else { throw RecordError.missing("id") }
      return member
    } catch {
      throw ClusterRowError(bucket: row.bucket, key: row.key, reason: error.message)
    }
  }

  private static func id(_ row: RowChange) throws(ClusterRowError) -> UInt64 {
    guard let id = parseHexID(String(decoding: row.key, as: UTF8.self)) else {
      throw ClusterRowError(bucket: row.bucket, key: row.key, reason: "the key is not a member id")
    }
    return id
  }

  private mutating func read(_ row: RowChange, _ value: [UInt8]) throws(ClusterRowError) {
    switch ClusterKey(rawValue: String(decoding: row.key, as: UTF8.self)) {
    case .clusterVersion:
      guard let version = SemanticVersion(parsing: value.rawSpan) else {
        throw ClusterRowError(bucket: row.bucket, key: row.key, reason: "not a version")
      }
      self.version = version
    case .downgrade:
      do throws(RecordError) {
        downgrade = try DowngradeRecord(parsing: value.rawSpan)
      } catch {
        throw ClusterRowError(bucket: row.bucket, key: row.key, reason: error.message)
      }
    case nil: return
    }
  }

  /// Key of a member's row.
  package static func key(_ id: UInt64) -> [UInt8] { Array(hexadecimal(id).utf8) }
}

/// A violated invariant of the cluster state.
///
/// The checks throw instead of trapping, so that a property test can shrink the history that
/// violated the invariant.
package struct BrokenClusterInvariant: Error, Equatable, Sendable {
  /// Which invariant is violated, where, and the values found.
  package let message: String
}

extension RaftCluster {
  /// Throws if the state violates an invariant.
  package func checkInvariants() throws(BrokenClusterInvariant) {
    let ids = members.map(\.id)
    try require(zip(ids, ids.dropFirst()).allSatisfy { $0 < $1 }, "members out of order: \(ids)")
    try require(
      zip(removed, removed.dropFirst()).allSatisfy { $0 < $1 },
      "removed ids out of order: \(removed)"
    )
    for id in ids { try require(!removed.contains(id), "member \(id) was removed") }
    let urls = members.flatMap { $0.peerURLs ?? [] }.map { Array($0.utf8) }
    let byMember = members.map { Set(($0.peerURLs ?? []).map { Array($0.utf8) }).count }
    try require(Set(urls).count == byMember.reduce(0, +), "two members share a peer URL")
    try require(
      learners.count <= rules.learnerCountMax,
      "\(learners.count) learners, \(rules.learnerCountMax) allowed"
    )
  }

  /// Throws if the change from an earlier state to this one violates an invariant.
  package func checkStep(from earlier: RaftCluster) throws(BrokenClusterInvariant) {
    for id in earlier.removed { try require(removed.contains(id), "removed id \(id) was lost") }
    for member in earlier.members where self.member(member.id) == nil {
      try require(removed.contains(member.id), "member \(member.id) was lost")
    }
    try require(version != nil || earlier.version == nil, "the cluster version was lost")
  }

  private func require(
    _ condition: Bool,
    _ message: @autoclosure () -> String
  ) throws(BrokenClusterInvariant) {
    guard condition else { throw BrokenClusterInvariant(message: message()) }
  }
}

/// Checks whether a membership change would leave the cluster without a quorum.
///
/// Only started members count, which are those that have published a name.
///
/// > Source: wire.md §7; `membership/cluster.go`, `IsReadyToAddVotingMember` and after, in etcd.
extension RaftCluster {
  /// Whether a voter may be added.
  ///
  /// The quorum must be reached without the new voter, which has not started yet.
  package var isReadyToAddVoter: Bool {
    // A cluster with a single member can always grow, for example after its data was restored.
    if voters.count == 1, startedCount(voters) == 1 { return true }
    return hasQuorum(voters, added: 1, started: 0)
  }

  /// Whether a voter may be removed.
  package func isReadyToRemoveVoter(_ id: UInt64) -> Bool {
    hasQuorum(voters.filter { $0.id != id }, added: 0, started: 0)
  }

  /// Whether a learner may be promoted; the learner counts as started.
  package var isReadyToPromoteLearner: Bool { hasQuorum(voters, added: 1, started: 1) }

  private func hasQuorum(_ members: [MemberRecord], added: Int, started: Int) -> Bool {
    let count = members.count + added
    let quorum = count / 2 + 1
    return startedCount(members) + started >= quorum
  }

  private func startedCount(_ members: [MemberRecord]) -> Int {
    members.count { !$0.name.isEmpty }
  }

  /// Whether a learner's log is close enough to the leader's log for a promotion.
  ///
  /// > Source: `server/etcdserver/server.go`, `isLearnerReady`: 90 %, in etcd.
  package static func isLearnerReady(match: UInt64, leaderMatch: UInt64) -> Bool {
    Double(match) >= Double(leaderMatch) * 0.9
  }
}
