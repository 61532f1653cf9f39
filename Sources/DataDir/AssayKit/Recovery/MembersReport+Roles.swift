internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import Findings
internal import SchemaFormat

/// Which of the compared directories a plan for the cluster is about.
extension MembersReport {
  /// Whether a directory has no WAL, and the members are named before it and have come further.
  ///
  /// The order decides, because a restore begins the indexes again.
  func isLeftover(_ place: Int) -> Bool {
    let (own, seated) = (members[place], members[..<place].filter { $0.seat != nil })
    return own.seat == nil && roster.allSatisfy { seated.map(\.seat).contains($0.id) }
      && seated.contains { $0.lastIndex > own.reachedIndex }
  }

  /// Whether a directory has errors, and is an earlier copy of a sound member that is named, too.
  func isDamagedCopy(_ place: Int, _ report: TargetReport) -> Bool {
    guard case .olderCopy(let newer) = members[place].standing else { return false }
    return report.verdict == .errors && members[newer].isSound
  }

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

  /// Returns the directories without a WAL that no member needs after the planned repairs.
  func spares(among damaged: [Int], repaired: Set<Int>) -> [Int] {
    let unseated = damaged.filter { members[$0].seat == nil }
    let emptySeats = roster.count - members.count { $0.seat != nil }
    guard emptySeats > 0, unseated.count(where: repaired.contains) == emptySeats else { return [] }
    return unseated.filter { !repaired.contains($0) }
  }

  /// Returns whether a repair up to `index` keeps every committed entry that the member acknowledged.
  ///
  /// A wiped member may have acknowledged any entry, so it needs all entries of the other members.
  func keepsConfirmedEntries(_ place: Int, upTo index: UInt64) -> Bool {
    guard members[place].hasNewLog else {
      return index >= min(members[place].lastIndex, committedIndex)
    }
    return provesEnd && members.allSatisfy { $0.seat == nil || $0.lastIndex <= index }
  }

  /// Whether a directory belongs to the cluster and must be repaired or replaced.
  ///
  /// A single member has no leader to resend lost entries, so a torn WAL counts as damage then.
  func isDamaged(_ place: Int, _ report: TargetReport) -> Bool {
    let source = members[place].source
    let lacksEntries = roster.count == 1 && source?.lostEntryCount ?? 0 > 0
    return members[place].isOfCluster
      && (source?.isUsable == false
        || report.findings.contains {
          $0.asksForRecovery && ($0.severity == .error || lacksEntries)
        })
  }
}

extension MembersReport.Member {
  /// Whether the directory or backup belongs to the compared cluster.
  var isOfCluster: Bool { if case .foreign = standing { false } else { true } }

  /// Whether it is the data directory of a member, or may be one that has lost its log.
  func belongs(to report: TargetReport) -> Bool {
    report.kind == .dataDir && (seat != nil || standing == .database)
  }
}
