internal import ByteCoding
internal import DataDirCheck
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// Finds directories that can elect a leader by an old member list.
///
/// A member counts votes by the member list in its own files. After a rollback to a time when the
/// cluster was smaller, a minority of today's voters can be a quorum:
///
///     m1  m2        know three voters, and elect m1
///     m3  m4  m5    know five voters, and have later entries
///
/// This cannot happen in a healthy cluster: after a single membership change, the old and the new
/// quorums always overlap.
///
/// > Source: Ongaro, "Consensus: Bridging Theory and Practice", section 4.1.
extension Comparison {
  /// A directory that lacks committed entries, and those whose votes make it the leader.
  private struct Election {
    var leader: Int
    var votes: [Int]
  }

  /// Marks the members that can win such an election, and reports the first (N3).
  mutating func checkOldQuorums() {
    let elections = oldElections()
    guard let first = elections.first else { return }
    oldLeaders = Set(elections.map(\.leader))
    let removed = Set(elections.flatMap(\.votes)).filter { grouping.standings[$0] == .removed }
    report.staleQuorum = removed.union(report.staleQuorum).sorted()
    // The report of a damaged member already says that it has lost entries.
    guard first.votes.allSatisfy({ members[$0].isSound && members[$0].log?.end == .clean }),
      !report.findings.contains(where: { $0.problem == .commitOnMinority })
    else { return }
    let current = grouping.places.filter { grouping.standings[$0].isMember && faults[$0] == nil }
    let holders = current.filter { lastIndex(of: $0) >= committedIndex }
    add(
      .commitOnMinority,
      first.leader,
      index: committedIndex,
      observed: "entries up to \(lastIndex(of: first.leader)), and a member list by which "
        + "\(paths(first.votes)) \(first.votes.count == 1 ? "is" : "are") a quorum",
      expected: "the committed entries up to \(committedIndex), as in \(paths(holders))",
      consequence: "by an old member list, \(paths(first.votes)) can elect a leader and serve old "
        + "data as a second cluster"
    )
    let behind = current.filter { !holders.contains($0) }
    let behindCount = behind.count { grouping.standings[$0] == .voter }
    if !holders.isEmpty, grouping.roster.voters.count - behindCount < grouping.roster.quorumCount {
      rivals += [holders, behind]
    }
  }

  private func oldElections() -> [Election] {
    let behind = grouping.places.filter { place in
      (grouping.standings[place].isMember || grouping.standings[place] == .removed)
        && faults[place] == nil && lastIndex(of: place) < committedIndex
    }
    let today = Set(grouping.roster.voters.map(\.id))
    return behind.compactMap { leader in
      let roster = ClusterRoster([members[leader]])
      let ids = Set(roster.voters.map(\.id))
      let votes = behind.filter { place in
        members[place].identity.map { ids.contains($0.nodeID) } == true
          && members[place].lastEntry <= members[leader].lastEntry
      }
      // ``QuorumCheck`` covers an unchanged member list; N7 covers a quorum of removed members.
      guard ids != today || today.count == 1, votes.contains(leader),
        votes.count >= roster.quorumCount,
        votes.contains(where: { grouping.standings[$0].isMember })
      else { return nil }
      return Election(leader: leader, votes: votes)
    }
  }

  /// Returns a directory's last raft index, without entries that a later leader has overwritten.
  func lastIndex(of place: Int) -> UInt64 {
    max(tails[place].map { $0 - 1 } ?? members[place].lastEntry.index, members[place].appliedIndex)
  }
}
