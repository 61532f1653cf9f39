internal import DataDirCheck
internal import EtcdMessages
internal import SchemaFormat

/// Answers who can win an election when some of the compared directories are started.
///
/// A candidate counts votes by the member list in its own files. After a rollback to a time when
/// the cluster was smaller, a minority of today's voters can be a quorum:
///
///     m1  m2        know three voters, and elect m1
///     m3  m4  m5    know five voters, and have later entries
///
/// In a healthy cluster, every winner has all committed entries: after a single membership change,
/// the old and the new quorums always overlap.
///
/// > Source: Ongaro, "Consensus: Bridging Theory and Practice", sections 3.6.1 and 4.1.
package struct Electorate: Sendable {
  /// A member's id, last entry and voter lists.
  private struct Voter {
    let id: UInt64
    let lastEntry: LogPosition
    let knownVoters: Set<UInt64>
    /// The voter list after all entries of its WAL are committed.
    let nextVoters: Set<UInt64>
  }

  private let voters: [Voter?]
  private let currentVoters: Set<UInt64>

  /// Takes the directories in the order of the command line, and the newest member list.
  init(_ members: [ComparedMember], roster: ClusterRoster) {
    let current = Set(roster.voters.map(\.id))
    currentVoters = current
    voters = members.map { member in
      guard let id = member.identity?.nodeID else { return nil }
      func voters(at index: UInt64?) -> Set<UInt64> {
        let known = member.parts.membership(at: index ?? 0).confState.voters
        // A repair gives a member list to a directory that has lost it.
        return known.isEmpty && !member.isSound ? current : Set(known)
      }
      // Raft ignores the consistent index, which may be ahead of the commit index in the WAL.
      return Voter(
        id: id,
        lastEntry: member.lastEntry,
        knownVoters: voters(at: member.log?.hardState?.commit),
        nextVoters: voters(at: member.log?.lastValidIndex)
      )
    }
  }

  /// Whether a directory counts votes by another member list than the newest.
  package func hasOldList(_ position: Int) -> Bool {
    voters[position]?.knownVoters != currentVoters
  }

  /// Returns the directories whose votes elect a candidate; nil if it cannot win.
  ///
  /// - Parameters:
  ///   - candidate: Position of the candidate.
  ///   - positions: Positions of the directories that run.
  ///   - others: Ids of further members that vote for anybody.
  /// - Returns: The positions of the votes.
  package func votes(for candidate: Int, among positions: [Int], and others: Set<UInt64> = [])
    -> [Int]?
  {
    guard let own = voters[candidate], own.knownVoters.contains(own.id) else { return nil }
    let votes = positions.filter { position in
      voters[position].map { own.knownVoters.contains($0.id) && $0.lastEntry <= own.lastEntry }
        == true
    }
    let ids = others.union(votes.compactMap { voters[$0]?.id }).intersection(own.knownVoters)
    return ids.count > own.knownVoters.count / 2 ? votes : nil
  }

  /// Whether some directories can elect a leader, with further members that vote for anybody.
  package func canElect(among positions: [Int], and others: Set<UInt64> = []) -> Bool {
    others.intersection(currentVoters).count > currentVoters.count / 2
      || positions.contains { votes(for: $0, among: positions, and: others) != nil }
  }

  /// Whether some directories elect a leader, and keep a quorum after its pending membership change.
  package func canServe(among positions: [Int]) -> Bool {
    let ids = Set(positions.compactMap { voters[$0]?.id })
    let lists = positions.filter { votes(for: $0, among: positions) != nil }
      .compactMap { voters[$0]?.nextVoters }
    return !lists.isEmpty && lists.allSatisfy { $0.intersection(ids).count > $0.count / 2 }
  }
}
