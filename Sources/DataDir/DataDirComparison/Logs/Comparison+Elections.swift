internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import SchemaFormat
internal import SnapFormat

/// Finds directories that lack committed entries, and can still elect a leader.
extension Comparison {
  /// Reports such an election (N3), and notes the removed members that take part in any.
  mutating func checkElections() {
    let behind = grouping.positions.filter { position in
      (grouping.standings[position].isMember || grouping.standings[position] == .removed)
        && faults[position] == nil && lastIndex(of: position) < committedIndex
        && !mayHaveGoneOn(position, to: lastIndex(of: position) + 1)
    }
    let removed = elections(among: behind).flatMap(\.votes).filter {
      grouping.standings[$0] == .removed
    }
    report.staleQuorum = Set(removed + report.staleQuorum).sorted()
    // Skip members with errors: their own reports already show the lost entries.
    let starting = behind.filter {
      members[$0].isSound
        || members[$0].reader.report?.verdict != .errors && members[$0].lastEntry.index > 0
    }
    guard let (leader, votes) = elections(among: starting).first else { return }
    let current = grouping.positions.filter { grouping.standings[$0].isMember && faults[$0] == nil }
    let holders = current.filter { !behind.contains($0) }
    if !report.findings.contains(where: { $0.problem == .commitOnMinority }) {
      let list = electorate.hasOldList(leader) ? "by an old member list, " : ""
      add(
        .commitOnMinority,
        leader,
        index: committedIndex,
        observed: "entries up to \(lastIndex(of: leader)), and a member list by which "
          + "\(paths(votes)) \(votes.count == 1 ? "is" : "are") a quorum",
        expected: "the committed entries up to \(committedIndex), as in \(paths(holders))",
        consequence: "\(list)\(paths(votes)) can elect a leader and serve old data as a second "
          + "cluster"
      )
    }
    // A member with a torn tail may have had the entries. Members that never had them are another
    // history, unless the others are a quorum that can replace them.
    let intact = starting.filter { members[$0].isSound && members[$0].log?.tail == .clean }
    let behindCount = behind.count { grouping.standings[$0] == .voter }
    if !holders.isEmpty, !elections(among: intact).isEmpty,
      grouping.roster.voters.count - behindCount < grouping.roster.quorumCount
    {
      rivals += [holders, current.filter(behind.contains)]
    }
  }

  /// Reports members that have served before, and were then started on an empty directory (N5).
  ///
  /// They look like members that lag behind. But they may have confirmed entries that only an absent
  /// member still has, so they must not count toward a quorum.
  mutating func checkWipedMembers() {
    // A member that has lost its WAL still has the client URLs of all members in its snapshot files.
    let saved = members.filter { $0.log == nil && $0.parts.layout.kind == .dataDir }
      .flatMap { $0.parts.snap?.newestStore?.membership.members ?? [] }
    for position in grouping.positions
    where grouping.standings[position].isMember && faults[position] == nil {
      // A running member, or an old digest, may have been read before its first election.
      guard members[position].parts.wasWiped(accordingTo: grouping.roster.members + saved),
        !members[position].isRunning, !members[position].isOutdated
      else { continue }
      faults[position] = "it has lost its files"
      replacedLogs.insert(position)
      report.findings.removeAll {
        $0.problem == .voteMissing && $0.place.file == members[position].path
      }
      add(
        .voteMissing,
        position,
        observed: "a WAL without any entry from a leader",
        expected: "the entries and votes of a member that has published its client URLs",
        consequence: "it was started on an empty directory, and has lost the entries that it had "
          + "confirmed; while the old leader runs, it panics with \"tocommit is out of range\""
      )
    }
  }

  /// Returns the possible elections; N7 reports those in which only removed members vote.
  private func elections(among positions: [Int]) -> [(leader: Int, votes: [Int])] {
    positions.compactMap { leader in
      guard let votes = electorate.votes(for: leader, among: positions),
        votes.contains(where: { grouping.standings[$0].isMember })
      else { return nil }
      return (leader, votes)
    }
  }

  /// Returns a directory's last raft index, without entries that a later leader has overwritten.
  func lastIndex(of position: Int) -> UInt64 {
    max(
      tails[position].map { $0 - 1 } ?? members[position].lastEntry.index,
      members[position].appliedIndex
    )
  }
}
