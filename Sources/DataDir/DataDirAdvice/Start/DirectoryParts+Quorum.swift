internal import ByteCoding
package import DataDirCheck
internal import EtcdMessages
internal import Findings
package import SchemaFormat

/// C10: whether the voters that have ever run are a quorum.
///
/// `member add` leaves the name of a member empty, and the member publishes it at its first start.
/// The founders of a cluster have their names from the beginning.
///
/// > Source: wire.md §7; upstream `server/etcdserver/api/membership/member.go`, `IsStarted`.
extension DirectoryParts {
  /// Voters that were added, and of which no part shows a start.
  ///
  /// An addition counts even if the WAL does not show its commit: the next start may commit it.
  package var absentVoters: [MemberRecord] {
    guard let wal, wal.isWhole, snap?.loaded.map({ $0.membership != nil }) ?? true else {
      return addedSinceSnapshot.filter(isAbsentVoter)
    }
    return members.filter(isAbsentVoter)
  }

  /// The members that a sound WAL adds after a snapshot which has no names, as since 3.7.
  private var addedSinceSnapshot: [MemberRecord] {
    guard wal?.isWhole == true, let state = snap?.loaded?.confState else { return [] }
    return members.filter { !(state.voters + state.learners).contains($0.id) }
  }

  private func isAbsentVoter(_ member: MemberRecord) -> Bool {
    member.name.isEmpty && member.clientURLs.isEmpty && member.id != wal?.metadata?.nodeID
      && !member.isLearner
  }

  /// The finding if the cluster needs these voters for a quorum.
  var quorumFinding: Finding? {
    let (absent, voterCount) = (absentVoters, members.count { !$0.isLearner })
    guard owner != nil, !absent.isEmpty, voterCount - absent.count <= voterCount / 2
    else { return nil }
    let names = absent.map { "\($0.idText) at \(shown($0.peerURLs ?? []))" }
    return Finding(
      .votersNeverStarted,
      at: Place(file: wal?.directory),
      observed: "\(voterCount) voters, and no start of \(names.joined(separator: " or "))",
      expected: "\(voterCount / 2 + 1) voters that have started"
    )
  }
}
