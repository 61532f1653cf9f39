internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Histories

/// Checks that committed entries and votes are still on the disks of a quorum.
///
/// A commit and an election each need a quorum of members that wrote to disk before they answered.
/// Members without a directory count as having everything, so a finding is certain.
///
/// > Source: Raft, sections 5.2 and 5.4; `raft.MustSync` in etcd's raft.
struct QuorumCheck: Sendable {
  /// Committed entries that too few members have.
  struct MissingCommit: Equatable, Sendable {
    /// The entries that are missing.
    var indexes: ClosedRange<UInt64>
    /// Positions of the directories that have all of them.
    var holders: [Int]
  }

  /// An election whose winner has fewer votes than a quorum on the disks.
  struct MissingVote: Equatable, Sendable {
    /// Term of the election.
    var term: UInt64
    /// Highest number of votes that one candidate can have had.
    var voteCount: Int
    /// Positions of the directories that have no vote in the term.
    var suspects: [Int]
  }

  /// The voters, each with its directory's position and its last index that was not overwritten.
  let voters: [(position: Int, member: ComparedMember, end: UInt64)]
  /// The members of the cluster.
  let roster: ClusterRoster

  /// Number of voters without a directory.
  private var absentCount: Int { max(0, roster.voters.count - voters.count) }

  /// Finds committed entries that fewer members than a quorum can have.
  ///
  /// - Parameter mayHave: Returns whether a directory may have got an entry after it was read.
  /// - Returns: The entries; nil if a quorum may have all.
  func missingCommit(mayHave: (_ position: Int, _ index: UInt64) -> Bool) -> MissingCommit? {
    let all = voters.map(\.member)
    return [all, all.filter { !$0.isRunning }].compactMap { members in
      members.max { $0.committedIndex < $1.committedIndex }
        .flatMap { missingCommit(of: $0, mayHave) }
    }.first
  }

  private func missingCommit(of newest: ComparedMember, _ mayHave: (Int, UInt64) -> Bool)
    -> MissingCommit?
  {
    let commit = newest.committedIndex
    let holders = voters.filter { $0.end >= commit || mayHave($0.position, commit) }
    guard holders.count + absentCount < roster.quorumCount else { return nil }
    let known =
      voters.filter { !holders.map(\.position).contains($0.position) }.map(\.end).max() ?? 0
    // A membership change among these entries changes the quorum, so nothing is certain.
    guard !hasMembershipChange(newest, from: known + 1) else { return nil }
    return MissingCommit(indexes: known + 1...commit, holders: holders.map(\.position))
  }

  /// Finds the last election, if no candidate can have won it with the votes on the disks.
  ///
  /// - Throws: `FileError` if a WAL can no longer be read.
  func missingVote() throws -> MissingVote? {
    guard let newest = voters.max(by: { $0.member.lastEntry < $1.member.lastEntry }),
      let log = newest.member.log, voters.allSatisfy({ $0.member.log?.isWhole == true })
    else { return nil }
    let term = newest.member.lastEntry.term
    // The log must have the election and the term before it, without a membership change.
    guard let run = log.termRuns.lastIndex(where: { $0.term == term }), run > 0,
      !hasMembershipChange(newest.member, from: log.termRuns[run - 1].firstIndex)
    else { return nil }
    var votes: [UInt64: Int] = [:]
    var suspects: [Int] = []
    var unknownCount = absentCount
    for voter in voters {
      let state = voter.member.log?.hardState ?? HardState()
      // A repair that cannot read the vote records a vote for the member itself; treat it as unknown.
      let isOwn = state.term == term && state.vote == voter.member.identity?.nodeID
      if try state.term > term || isOwn && voter.member.reader.log().repairIndex != nil {
        unknownCount += 1
      } else if state.term == term, state.vote != 0 {
        votes[state.vote, default: 0] += 1
      } else {
        suspects.append(voter.position)
      }
    }
    let voteCount = (votes.values.max() ?? 0) + unknownCount
    guard voteCount < roster.quorumCount else { return nil }
    // A member that never got to that term is the likeliest to have old files.
    let lagging = voters.filter { $0.member.log?.hardState?.term ?? 0 < term }.map(\.position)
    suspects = suspects.filter(lagging.contains) + suspects.filter { !lagging.contains($0) }
    return MissingVote(term: term, voteCount: voteCount, suspects: suspects)
  }

  /// Whether a log has a membership change at or after an index.
  ///
  /// Those that create a cluster have term 1 and do not count.
  private func hasMembershipChange(_ member: ComparedMember, from index: UInt64) -> Bool {
    (member.log?.keptEntries ?? []).contains { entry in
      guard entry.index >= index, entry.term > 1 else { return false }
      switch entry.payload {
      case .confChange, .confChangeV2: return true
      case .empty, .request, .v2: return false
      }
    }
  }
}
