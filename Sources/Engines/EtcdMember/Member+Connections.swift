internal import Applying
internal import ClusterState
package import LeaseCore
internal import SchemaFormat

// Which members this one can reach. A change of the membership must not cost a cluster the quorum
// that it has now.
//
// > Source: wire.md §7; `server/etcdserver/util.go` and `server.go`, `mayAddMember`,
// > `mayRemoveMember`, in etcd.
extension Member {
  /// Notes which other members are connected.
  ///
  /// Call this whenever a connection comes up or breaks: members that are not connected cannot
  /// vouch for a change of the membership, and do not take over leadership when this one stops.
  ///
  /// - Parameter since: When each connection came up, by the member's id.
  package func connectionsChanged(_ since: [UInt64: Instant]) { connections = since }

  /// Time for which a member must have been connected.
  ///
  /// > Source: `HealthInterval`.
  private static var healthMilliseconds: Int64 { 5_000 }

  /// Number of voters that have been connected for long enough, including this member.
  private var activeVoterCount: Int {
    machine.cluster.voters.count { voter in
      if voter.id == id { return true }
      guard let since = connections[voter.id] else { return false }
      return now.milliseconds(since: since) > Self.healthMilliseconds
    }
  }

  /// Whether this member has been connected with the leader since a time, or as leader with a quorum.
  ///
  /// > Source: `isConnectedSince`, `isConnectedToQuorumSince`.
  func isConnected(since start: Instant) -> Bool {
    guard isLeader else { return connections[leader].map { $0 < start } ?? false }
    let members = machine.cluster.members
    let count = members.count { $0.id == id || connections[$0.id].map { $0 < start } ?? false }
    return count >= members.count / 2 + 1
  }

  /// Whether enough voters are connected to add a member.
  ///
  /// Older releases require all of them.
  var isHealthyForAddition: Bool {
    let count = machine.cluster.voters.count
    guard machine.rules.isSince((5, 30), (6, 11)) else { return activeVoterCount == count }
    return count == 1 || activeVoterCount >= (count + 1) / 2 + 1
  }

  /// Whether enough voters stay connected without one; a disconnected one can always be removed.
  func isHealthy(without voter: UInt64) -> Bool {
    if voter != id, connections[voter] == nil { return true }
    return activeVoterCount - 1 >= 1 + (machine.cluster.voters.count - 1) / 2
  }

  /// The voter that has been connected for longest, which takes over leadership.
  ///
  /// > Source: features.md ES-6; `longestConnected`.
  package var longestConnected: UInt64? {
    machine.cluster.voters.map(\.id)
      .filter { $0 != id && connections[$0] != nil }
      .min { (connections[$0] ?? now) < (connections[$1] ?? now) }
  }
}
