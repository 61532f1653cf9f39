internal import EtcdMessages
internal import SchemaFormat

/// Role of a directory in the compared cluster.
package enum MemberStanding: Equatable, Sendable {
  /// A member with a vote.
  case voter
  /// A member without a vote.
  case learner
  /// A database without a log: a backup, or a copy of a server's database.
  case database
  /// A directory with an older state of a member; another directory has a newer one.
  case olderCopy(of: Int)
  /// A directory with the same state of a member as another directory.
  case sameCopy(of: Int)
  /// One of two directories in which the same member continued differently; the other one belongs
  /// to the cluster.
  case secondHistory(of: Int)
  /// A member whose log conflicts with the logs of the others.
  case otherHistory
  /// A member that the cluster removed.
  case removed
  /// A member that is not in the newest membership: it joined later or was never added.
  case unknown
  /// A member of another cluster.
  case foreign(ForeignOrigin)

  /// Whether the directory can take part in the cluster as it is.
  package var isMember: Bool {
    switch self {
    case .voter, .learner: true
    case .database, .olderCopy, .sameCopy, .secondHistory, .otherHistory, .removed, .unknown,
      .foreign:
      false
    }
  }
}

/// Why a member has another cluster id, derived from its member list.
package enum ForeignOrigin: Equatable, Sendable {
  /// Its cluster has the same peer URLs, so it was created or restored with another token.
  case otherToken
  /// Its cluster has no other member, and its peer URL is one of this cluster.
  case alone
  /// Its cluster has other members.
  case otherMembers
}

/// The directories of one cluster, and the standing of every directory.
struct ClusterGrouping: Sendable {
  /// Cluster id that most directories have; nil if none has a log.
  private(set) var clusterID: UInt64?
  /// Positions of the directories that belong to the cluster.
  private(set) var positions: [Int] = []
  /// The members of the cluster.
  private(set) var roster = ClusterRoster([])
  /// Standing of each directory, by position.
  private(set) var standings: [MemberStanding]

  /// Groups directories by cluster.
  ///
  /// If there are several clusters, the one with the most members is chosen. If they have equally
  /// many, it is the one of the first directory.
  init(_ directories: [ComparedMember]) {
    standings = directories.map { _ in .database }
    var clusters: [(id: UInt64, positions: [Int])] = []
    for (position, directory) in directories.enumerated() {
      guard let id = directory.identity?.clusterID else { continue }
      if let known = clusters.firstIndex(where: { $0.id == id }) {
        clusters[known].positions.append(position)
      } else {
        clusters.append((id, [position]))
      }
    }
    func memberCount(_ positions: [Int]) -> Int {
      Set(positions.compactMap { directories[$0].identity?.nodeID }).count
    }
    let largest = clusters.map { memberCount($0.positions) }.max()
    guard let cluster = clusters.first(where: { memberCount($0.positions) == largest }) else {
      return
    }
    clusterID = cluster.id
    keep(cluster.positions, of: directories)
    for other in clusters where other.id != cluster.id {
      let foreign = ClusterRoster(other.positions.map { directories[$0] })
      for position in other.positions { standings[position] = .foreign(origin(of: foreign)) }
    }
  }

  /// Keeps only some directories in the cluster, and takes the membership from them.
  mutating func keep(_ positions: [Int], of directories: [ComparedMember]) {
    self.positions = positions
    roster = ClusterRoster(positions.map { directories[$0] })
    for position in positions { standings[position] = standing(of: directories[position]) }
  }

  /// Overrides the standing of a directory.
  mutating func set(_ position: Int, _ standing: MemberStanding) { standings[position] = standing }

  private func standing(of directory: ComparedMember) -> MemberStanding {
    guard let id = directory.identity?.nodeID else { return .unknown }
    if let member = roster.member(id) { return member.isLearner ? .learner : .voter }
    return roster.removed.contains(id) ? .removed : .unknown
  }

  private func origin(of foreign: ClusterRoster) -> ForeignOrigin {
    let own = Set(roster.members.flatMap { $0.peerURLs ?? [] })
    let others = Set(foreign.members.flatMap { $0.peerURLs ?? [] })
    guard !others.isEmpty, !own.isEmpty else { return .otherMembers }
    if others == own { return .otherToken }
    return foreign.members.count == 1 && others.isSubset(of: own) ? .alone : .otherMembers
  }
}
