internal import ByteCoding
internal import DataDirComparison

/// Chooses the members that start first, so that the longest WAL becomes that of the leader.
///
/// Members without the last entries can elect one of themselves, which then drops these entries.
/// Raft allows that, since no quorum has them. But disks that lose writes leave the same files after
/// a client got its answer. In a bare quorum every vote counts, and nobody votes for a shorter WAL.
struct StartOrder {
  /// A bare quorum with the longest WALs; empty if any order keeps all entries.
  private(set) var first: [Seat] = []
  /// Those of them that have the last entry.
  private(set) var newest: [Seat] = []

  /// Orders the members that are to serve.
  init(of seats: [Seat], in survey: ClusterSurvey) {
    guard let comparison = survey.comparison, survey.unnamed.isEmpty,
      !seats.contains(where: \.isRunning)
    else { return }
    let voters = seats.filter(\.isVoter).compactMap { seat in
      survey.position(of: seat).map { position in
        (seat: seat, position: position, last: comparison.members[position].source?.keptIndex ?? 0)
      }
    }.ordered { $0.last > $1.last }
    let quorum = voters.prefix(survey.voters.count / 2 + 1)
    let behindCount = voters.count { $0.last < voters[0].last }
    guard behindCount >= quorum.count,
      comparison.electorate.canServe(among: quorum.map(\.position))
    else { return }
    first = quorum.map(\.seat)
    newest = quorum.filter { $0.last == voters[0].last }.map(\.seat)
  }
}
