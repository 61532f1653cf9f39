package import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
package import SchemaFormat

extension DirectoryParts {
  /// Returns whether the member served clients before, and was then restarted on an empty directory.
  ///
  /// A member publishes its client URLs through a leader, so it has stored a term above 1 by then.
  /// A new WAL has only the bootstrap entries of term 1, and perhaps votes from elections that gave it
  /// no leader. A healthy member that still waits for a snapshot has a higher term, and no such vote.
  ///
  /// - Parameter records: The member lists of the other directories.
  /// - Returns: Whether the member has lost its files.
  package func wasWiped(accordingTo records: [MemberRecord]) -> Bool {
    guard let wal, let id = wal.metadata?.nodeID, wal.tail == .clean, wal.restorePoint == nil,
      wal.snapshots.allSatisfy({ $0.snapshot.index == 0 }), backend?.rowCount ?? 0 == 0,
      wal.termRuns.allSatisfy({ $0.term <= 1 }),
      wal.hardState?.term ?? 0 <= 1 || wal.hardState?.vote != 0 && !wal.termRuns.isEmpty
    else { return false }
    return records.contains { $0.id == id && !$0.clientURLs.isEmpty }
  }
}

extension TargetReport {
  /// Turns W12 into a warning if this is a new member that was stopped before it got the member list.
  ///
  /// The leader sends it all data. An interrupted bootstrap leaves the same files, but never elects
  /// a leader. A term above 1, or another directory that lists the member, tells the two apart.
  package mutating func acceptAsNewMember(among reports: [TargetReport] = []) {
    guard waitsForMemberList, let parts, let wal = parts.wal, let identity = wal.metadata else {
      return
    }
    let others = reports.compactMap(\.parts).filter {
      $0.wal?.metadata?.clusterID == identity.clusterID && $0.members.count > 1
    }
    // If the member's real directory is given too, this one is just an old copy from its join.
    let isCopy = others.contains { $0.wal?.metadata == identity }
    guard isCopy || !parts.wasWiped(accordingTo: others.flatMap(\.members)) else { return }
    let isListed = others.contains { $0.members.contains { $0.id == identity.nodeID } }
    // A bootstrap writes term 1; a higher term comes from another member.
    // etcd writes the record of a received snapshot before it updates the commit index.
    let isEmpty = wal.lastValidIndex == 0 || wal.firstIndex == nil && wal.hardState?.commit == 0
    guard isListed || wal.hardState?.term ?? 0 > 1 && isEmpty else { return }
    for place in start.indices where start[place].outcome == .lacks(.voter) {
      (start[place].outcome, start[place].assumptions) = (.servesAll, [.runningCluster])
    }
    revise { finding in
      guard finding.problem == .noVoter else { return }
      finding.severity = .warning
      finding.consequence =
        "this new member has no data yet; start it with the others, and the leader sends them"
    }
  }

  /// Turns W1 into an error if a member of the other directories' cluster has lost its files here.
  ///
  /// A start that etcd refuses with "has already been bootstrapped" leaves such a directory.
  package mutating func refuseAsNewMember(among reports: [TargetReport]) {
    // A backup lists the members of an earlier time.
    let all = reports.filter { $0.kind == .dataDir }.compactMap(\.parts)
    let named = Set(all.compactMap(\.wal?.metadata?.nodeID))
    let missing = all.flatMap(\.members).filter { !named.contains($0.id) }
    // A member has no name before its first start.
    guard !missing.isEmpty, missing.allSatisfy({ !$0.name.isEmpty && !$0.clientURLs.isEmpty })
    else { return }
    revise { finding in
      guard finding.problem == .noSegments, finding.severity == .notice else { return }
      finding.severity = .error
      finding.consequence =
        "every member of the cluster has started before, so this one has lost its files; while "
        + "another member runs, etcd exits with \"has already been bootstrapped\""
    }
  }

  /// Whether the files are as a new member leaves them before it has applied its first entry.
  private var waitsForMemberList: Bool {
    guard let parts, parts.wal?.tail == .clean, parts.layout.database != nil else { return false }
    return parts.backend?.isUnused ?? true
      && findings.filter { $0.severity == .error }.map(\.problem) == [.noVoter]
  }
}
