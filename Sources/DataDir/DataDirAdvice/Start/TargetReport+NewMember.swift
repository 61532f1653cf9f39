package import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

extension TargetReport {
  /// Turns W12 into a notice if this is a new member that was stopped before it got the member list.
  ///
  /// Alone, such a directory looks like a torn first start, which never elects a leader. If another
  /// directory lists it as a member, the leader sends it everything.
  package mutating func acceptAsNewMember(among reports: [TargetReport]) {
    guard waitsForMemberList, let identity = parts?.wal?.metadata else { return }
    let lists = reports.filter { $0.parts?.wal?.metadata?.clusterID == identity.clusterID }
      .compactMap(\.parts?.members)
    guard let list = lists.first(where: { $0.contains { $0.id == identity.nodeID } }) else {
      return
    }
    let voters = list.filter { !$0.isLearner }
    let otherCount = voters.count { $0.id != identity.nodeID }
    guard otherCount > 0 else { return }
    // Its own vote counts if it is a voter.
    let neededCount = voters.count / 2 + 1 - (voters.count - otherCount)
    for place in start.indices where start[place].outcome == .lacks(.voter) {
      start[place].outcome = .servesAll
      start[place].assumptions = [.runningPeers(count: neededCount, of: otherCount)]
    }
    revise { finding in
      guard finding.problem == .noVoter else { return }
      finding.severity = .notice
      finding.consequence = "this new member has no data yet; it gets them from the leader"
    }
  }

  /// Whether the files are as a new member leaves them before it has applied its first entry.
  private var waitsForMemberList: Bool {
    guard let parts, parts.wal?.end == .clean, parts.layout.database != nil else { return false }
    return parts.backend?.isUnused ?? true
      && findings.filter { $0.severity == .error }.map(\.problem) == [.noVoter]
  }
}
