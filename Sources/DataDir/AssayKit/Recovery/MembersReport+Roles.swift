internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import Findings
internal import SchemaFormat

/// Which of the compared directories a plan for the cluster is about.
extension MembersReport {
  /// Sorts directories without a member id by the rows that can be read in them, the newest first.
  func newestFirst(_ sites: [MemberSite]) -> [MemberSite] {
    func revision(_ site: MemberSite) -> Int64 {
      let rows = members.first { $0.path == site.report.path }?.lastRowRevision
      return max(rows ?? 0, site.parts.backend?.revision ?? 0)
    }
    return sites.ordered { revision($0) > revision($1) }
  }

  /// Returns the index of the member that has taken over a removed member's peer URL, or nil.
  func successor(of removed: DirectoryParts) -> Int? {
    guard let old = removed.owner ?? removed.removedOwner,
      !roster.contains(where: { $0.id == old.id }),
      let new = roster.first(where: { $0.peerURLs == old.peerURLs })
    else { return nil }
    return members.firstIndex { $0.seat == new.id && $0.standing.isMember }
  }

  /// Returns whether a repair up to `index` keeps every committed entry that the member acknowledged.
  ///
  /// A wiped member may have acknowledged any entry, so it needs all entries of the other members.
  func keepsConfirmedEntries(_ position: Int, upTo index: UInt64) -> Bool {
    guard members[position].hasNewLog else {
      return index >= min(members[position].lastIndex, committedIndex)
    }
    return provesEnd && members.allSatisfy { $0.seat == nil || $0.lastIndex <= index }
  }

}

extension MembersReport.Member {
  /// Whether the directory or backup belongs to the compared cluster.
  var isOfCluster: Bool { if case .foreign = standing { false } else { true } }

}
