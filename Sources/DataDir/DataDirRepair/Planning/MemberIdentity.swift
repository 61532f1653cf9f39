internal import ClusterState
internal import DataDirCheck
internal import EtcdMessages
internal import SchemaFormat

/// Decides which member a directory belongs to.
///
/// Only its WAL says that; a database does not.
struct MemberIdentity {
  private let input: RepairInput

  private var parts: DirectoryParts { input.parts }
  private var goal: RepairGoal { input.goal }
  private var peerLogs: [PeerLog] { input.peerLogs }

  init(_ input: RepairInput) { self.input = input }

  /// Whether the member needs others for a quorum.
  ///
  /// Without a WAL the member id is unknown, so the directory may belong to a learner. A wiped member
  /// may have no member list, so the lists of the other members are used.
  var needsOthers: Bool {
    let isUnlisted = parts.members.isEmpty && peerLogs.contains(where: \.parts.needsOthers)
    return parts.needsOthers
      || parts.wal?.metadata == nil && (isUnlisted || !absentLearners.isEmpty)
      || input.related.wasWiped
  }

  /// IDs of learners that have started at least once, and whose WALs are not among the sources.
  ///
  /// Up to 3.5, a database may lack the name of a member that has joined.
  private var absentLearners: [UInt64] {
    peerLogs.flatMap(\.parts.learners).filter { learner in
      !learner.name.isEmpty && !peerLogs.contains { $0.metadata.nodeID == learner.id }
    }.map(\.id)
  }

  /// Returns the ids of the member and its cluster; one that leaves the others need not be listed.
  func metadata(_ membership: Membership, leavesOthers: Bool) throws(RepairRefusal)
    -> MemberMetadata
  {
    let members = membership.members.map(\.id)
    var metadata = parts.wal?.metadata
    if metadata == nil || metadata?.clusterID == 0 || metadata?.nodeID == 0,
      let id = owner(among: membership)
    {
      if let cluster = peerLogs.first?.metadata.clusterID {
        metadata = MemberMetadata(nodeID: id, clusterID: cluster)
      } else if membership.confState.voters.count == 1 || goal.goesOnAlone {
        metadata = MemberMetadata(founder: id)
      }
    }
    guard let metadata, metadata.clusterID != 0 else {
      throw RepairRefusal.ownerUnknown
    }
    guard members.contains(metadata.nodeID) || leavesOthers else {
      // A member that joins gets the entries from before it was added, too.
      let isRemoved = membership.removed.contains(metadata.nodeID) || parts.wal?.isWhole != false
      throw isRemoved ? .removed(member: metadata.nodeID) : .joinedLater(member: metadata.nodeID)
    }
    return metadata
  }

  /// Returns the member whose directory this is, if its log does not tell; nil if nothing does.
  private func owner(among membership: Membership) -> UInt64? {
    let others = Set(peerLogs.map(\.metadata.nodeID))
    let removed = peerLogs.flatMap { $0.parts.membership(at: $0.lastEntry.index).removed }
    // A learner that has never started has no name, and no files.
    let started = absentLearners
    let left = membership.members.filter { member in
      !others.contains(member.id) && !removed.contains(member.id)
        && !(member.isLearner && member.name.isEmpty && !started.contains(member.id))
    }
    let damaged = input.peers.compactMap(\.parts.wal?.metadata?.nodeID)
    let unnamed = left.map(\.id).filter { !damaged.contains($0) }
    let given = (goal.goesOnAlone ? goal.peerURLs : []) + [goal.member].compactMap { $0 }
    let named = membership.members.filter { member in
      given.contains { member.isNamed(by: $0, orByURL: true) }
    }
    // The only voter may be among the others, since a copy of this member looks like another one.
    let voters =
      others.isEmpty || left.isEmpty && started.isEmpty ? membership.confState.voters : []
    let guesses = mayBeRemoved(removed) ? [] : [left.map(\.id), unnamed, voters]
    return ([named.map(\.id)] + guesses).first { $0.count == 1 }?.first
  }

  /// Whether the database may be that of a removed member, which must not get another member's id.
  private func mayBeRemoved(_ removed: [UInt64]) -> Bool {
    let entries = peerLogs.flatMap { $0.parts.wal?.keptEntries ?? [] }
    let index = parts.backend?.consistentIndex ?? 0
    // After its removal, a member applies only the few entries that were still in flight.
    let justRemoved = entries.compactMap { entry -> UInt64? in
      guard case .confChange(let change) = entry.payload, change.type == .removeNode,
        entry.index <= index, index - entry.index < 16
      else { return nil }
      return change.nodeID
    }
    // A member that has never started has no name, and no files.
    let started = (parts.members + entries.compactMap(\.payload.publishedRecord))
      .filter { !$0.name.isEmpty }.map(\.id)
    let named = peerLogs.map(\.metadata.nodeID)
    return (parts.members.map(\.id).filter(removed.contains) + justRemoved).contains {
      started.contains($0) && !named.contains($0)
    }
  }
}

extension MemberRecord {
  /// Returns whether a `NAME=URL` of the operator means this member.
  ///
  /// Up to 3.5, a database lacks the name of a member that has joined, so its URLs can count instead.
  func isNamed(by given: MemberRecord, orByURL: Bool) -> Bool {
    name == given.name || idText == given.name
      || orByURL && name.isEmpty && !lacksPeerURL
        && Set(peerURLs ?? []) == Set(given.peerURLs ?? [])
  }
}

extension MemberMetadata {
  /// The ids in the log of a member that founded its cluster alone.
  ///
  /// > Source: formats.md §9.6: the cluster's id follows from those of its founders.
  init(founder id: UInt64) {
    self.init(nodeID: id, clusterID: ClusterIDs.cluster(members: [id]))
  }
}
