internal import ClusterState
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import SchemaFormat

/// Finds the members and the peer URLs of a result, if these must differ from those in the files.
///
/// etcd changes its members only with a quorum. There is none if most members are lost, or if their
/// hosts have moved and they do not find each other. The members can then be changed only in the
/// files: in the database, and in the membership with which the log begins.
struct MembershipChange {
  /// The ways to keep a result in step with the other members, best first.
  enum LearnerRule: CaseIterable { case takeEntries, remove }

  private let input: RepairInput
  /// The way that is tried; nil for none.
  let learnerRule: LearnerRule?

  private var report: TargetReport { input.report }
  private var parts: DirectoryParts { input.parts }
  private var goal: RepairGoal { input.goal }

  init(_ input: RepairInput, learnerRule: LearnerRule? = nil) {
    (self.input, self.learnerRule) = (input, learnerRule)
  }

  /// Whether the repair must change the membership or the peer URLs.
  var changesMembers: Bool { !goal.peerURLs.isEmpty || leavesOthers }

  /// Whether the member is to go on alone, and is not the only voter yet.
  var leavesOthers: Bool {
    if learnerRule == .remove { return true }
    let members = parts.members
    return goal.goesOnAlone && report.kind == .dataDir
      && (members.map(\.id) != [parts.wal?.metadata?.nodeID] || members[0].isLearner
        || waitsForRemovedVoter)
  }

  /// Whether a plan for the only voter keeps learners, which have other keys or revisions.
  ///
  /// etcd would let them be promoted, and they would then answer other than the voter.
  func leavesLearnersApart(_ plan: RepairPlan) -> Bool {
    report.kind == .dataDir && !input.needsOthers
      && plan.log?.dropsMemberChanges != true && !parts.learners.isEmpty
      && (plan.losesData && !goal.keepsRevision || plan.losses.contains(where: \.splitsCluster))
  }

  /// Whether the WAL lacks the commit of a removal, so that raft still needs that member's vote.
  private var waitsForRemovedVoter: Bool {
    guard let wal = parts.wal, wal.isWhole, let commit = wal.hardState?.commit,
      commit < wal.lastValidIndex
    else { return false }
    return parts.membership(at: commit).confState.voters.count > 1
  }

  /// Returns a membership with one member as its only voter; all others count as removed.
  ///
  /// The cluster then rejects their messages, in case one of them runs again.
  ///
  /// - Throws: ``RepairRefusal`` if no part has a record of the member.
  func alone(_ id: UInt64, in membership: Membership, after index: UInt64) throws(RepairRefusal)
    -> Membership
  {
    let known =
      membership.members + parts.members + parts.learners + [parts.removedOwner].compactMap { $0 }
    guard var member = known.first(where: { $0.id == id }) else { throw .ownerUnknown }
    member.isLearner = false
    // etcd panics at the attributes of a member that it knows neither as present nor as removed.
    let entries = ([parts] + input.peerLogs.map(\.parts)).flatMap { $0.wal?.keptEntries ?? [] }
    let later =
      parts.membership(at: parts.wal?.lastValidIndex ?? 0).removed
      + entries.filter { $0.index > index }.compactMap { $0.payload.publishedRecord?.id }
    var result = membership
    result.members = [member]
    result.removed = Set(known.map(\.id) + membership.removed + later).subtracting([id]).sorted()
    return result
  }

  /// Returns a membership with the peer URLs of the result.
  ///
  /// - Parameters:
  ///   - membership: The membership after the last entry that the database has applied.
  ///   - changes: The later changes of the members that the new log is going to have.
  ///   - owner: The id of the member that is repaired.
  /// - Returns: The membership, and the step that changes its URLs, if there is one.
  /// - Throws: ``RepairRefusal`` if that is not possible, or the URL of another member is unknown.
  func withPeerURLs(_ membership: Membership, before changes: [LoggedEntry], owner: UInt64)
    throws(RepairRefusal) -> (Membership, RepairStep?)
  {
    var result = goal.peerURLs.isEmpty ? membership : try moved(membership, before: changes)
    if result.members.contains(where: { $0.id != owner && $0.lacksPeerURL }) {
      throw .membersUnknown
    }
    guard goal.peerURLs.isEmpty else { return (result, .movePeers(goal.peerURLs.map(\.name))) }
    guard result.members.count == 1, result.members[0].lacksPeerURL else { return (result, nil) }
    let urls = [MemberRecord.defaultPeerURL]
    result.members[0].peerURLs = urls
    // The id of a founder is a hash of its peer URLs, so it can confirm the default.
    let id = ClusterIDs.member(peerURLs: urls, token: InitialCluster.defaultToken)
    return (result, parts.wal?.metadata?.nodeID == id ? nil : .defaultPeerURL)
  }

  /// Returns a membership with the peer URLs that the operator has given.
  private func moved(_ membership: Membership, before changes: [LoggedEntry]) throws(RepairRefusal)
    -> Membership
  {
    var result = membership
    for member in goal.peerURLs {
      // Match by URL only with `--alone`: members that move may swap their URLs.
      let position = result.members.firstIndex { $0.isNamed(by: member, orByURL: goal.goesOnAlone) }
      guard let position else {
        // A member has no name before its first start.
        let known = result.members.map { other in
          let urls = (other.peerURLs ?? []).joined(separator: " ")
          return "\(other.shownName) at \(urls)"
        }
        throw .noSuchMember(member.name, known: known)
      }
      result.members[position].peerURLs = member.peerURLs
    }
    var owners: [String: String] = [:]
    for member in result.members {
      for url in member.peerURLs ?? [] {
        if let other = owners.updateValue(member.idText, forKey: url) {
          throw .urlTaken(url, members: [other, member.idText])
        }
      }
    }
    // The server would apply it again, and take the URLs from it.
    if let later = changes.first { throw .membersChange(index: later.index) }
    return result
  }
}
