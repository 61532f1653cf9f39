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
  package var absentVoters: [MemberRecord] {
    guard let wal, wal.isWhole, snap?.loaded.map({ $0.membership != nil }) ?? true else {
      return []
    }
    let committed = membership(at: max(wal.hardState?.commit ?? 0, backend?.consistentIndex ?? 0))
    return members.filter { member in
      member.name.isEmpty && member.clientURLs.isEmpty && member.id != wal.metadata?.nodeID
        && !member.isLearner && committed.members.contains { $0.id == member.id }
    }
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
