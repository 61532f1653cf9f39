internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import SchemaFormat

/// A member that has forgotten committed entries can help to elect a leader that overwrites them.
extension LossAudit {
  /// The highest commit index of another member that has no quorum without this one; 0 for none.
  package var commitWithoutQuorum: UInt64 {
    // Running members are read at different times.
    guard let wal = own.parts?.wal,
      !others.contains(where: \.isRunning)
    else { return 0 }
    let commits = others.flatMap { peer -> [UInt64] in
      let voters = peer.voterIDs
      // A member whose WAL looks whole may only lag; it needs the entries only if they are at hand.
      guard let log = peer.parts?.wal,
        own.mayHaveLostEntries || !peer.mayHaveLostEntries && voters == own.voterIDs
      else { return [] }
      return peer.marks(isAlone: false).filter { commit in
        let holders = voters.filter { id in
          let copies = directories(of: id)
          // A member whose directory is not named may have every entry.
          return id != wal.metadata?.nodeID
            && (copies.isEmpty
              || copies.contains { $0.hasEntry(commit, term: log.term(at: commit)) })
        }
        return holders.count <= voters.count / 2
      }
    }
    return commits.max() ?? 0
  }

  /// Whether each quorum with this member has another member whose WAL is among the sources.
  ///
  /// For a single-member result, only undamaged WALs that end at the same index count.
  func isEveryQuorumNamed(for result: RepairResult) -> Bool {
    let voters = newest.voterIDs
    let count = voters.count { id in
      id != own.parts?.wal?.metadata?.nodeID
        && directories(of: id).contains { other in
          !result.isAlone
            || own.parts?.wal?.metadata != nil && !other.mayHaveLostEntries
              && other.parts?.wal?.lastValidIndex == result.lastIndex
        }
    }
    return count > 0 && count >= voters.count - voters.count / 2
  }

  /// What a member that goes on alone may lack: the others can have been a quorum without it.
  var writesOfOthers: [HashedLoss] {
    // A commit needs a quorum. If the named WALs show none, some of them are old copies.
    let voters = newest.voterIDs
    let holders = voters.filter { id in
      let copies = ([own] + others).filter { $0.parts?.wal?.metadata?.nodeID == id }
      return copies.isEmpty
        || copies.contains { $0.mayLackEnd || $0.parts?.wal?.isWhole != true || !isLagging($0) }
    }
    return writesOfOthers(trustingLagging: holders.count > voters.count / 2)
  }

  /// The paths of the lagging members, if only their WALs show that the others had no later writes.
  ///
  /// No file tells such a directory from an old copy of it.
  package var laggingWitnessPaths: [String] {
    guard writesOfOthers.isEmpty, !writesOfOthers(trustingLagging: false).isEmpty else { return [] }
    return others.filter { $0.kind == .dataDir && isLagging($0) }.map(\.path)
  }

  /// Whether a member's last entry is below the commit index of the member with the longest WAL.
  private func isLagging(_ report: TargetReport) -> Bool {
    report.parts?.wal?.lastValidIndex ?? 0 < newest.parts?.wal?.hardState?.commit ?? 0
  }

  private func writesOfOthers(trustingLagging: Bool) -> [HashedLoss] {
    guard own.kind == .dataDir, let parts = own.parts else { return [] }
    let logs = ([own] + others.filter { trustingLagging || !isLagging($0) })
      .filter { !$0.mayLackEnd }.compactMap(\.parts?.wal).filter(\.isWhole)
    let isOwner =
      own.voterIDs.count == 1 && parts.removedOwner == nil && parts.owner?.isLearner != true
    // The members may have changed after the end of this one's WAL.
    let hasChanged = newest.voterIDs != own.voterIDs
    for report in (hasChanged ? [newest] : []) + (isOwner ? [] : [own]) {
      let voters = (report.parts?.members ?? []).filter { !$0.isLearner }
      let unseen = voters.filter { voter in !logs.contains { $0.metadata?.nodeID == voter.id } }
      guard unseen.count > voters.count / 2 else { continue }
      let rest = unseen.filter { $0.id != parts.wal?.metadata?.nodeID }
      return [HashedLoss(.mayBeLost, .writesOfOthers(rest.map(\.shownName)))]
    }
    return []
  }

  /// Returns the last writes of an earlier state, if no file shows that a quorum has stored them.
  ///
  /// They are kept, because a member learns of a commit later than the client does.
  func uncommittedWrites(in result: RepairResult) throws -> [HashedLoss] {
    guard case .earlier(let revision, let index) = result.claim, own.parts?.needsOthers == true
    else { return [] }
    let commit = try lineage.logs.map { source in
      max(try source.log().committed.last ?? 0, source.consistentIndex ?? 0)
    }
    .reduce(0, max)
    let (voters, all) = (newest.voterIDs, [own] + others)
    let keys = try lineage.logs.flatMap { source in
      let log = try source.log()
      return try log.writes.filter { write in
        guard write.index > commit, write.index <= index ?? .max else { return false }
        let holders = all.filter { $0.hasEntry(write.index, term: log.term(at: write.index)) }
        return try Set(holders.map(\.parts?.wal?.metadata?.nodeID)).count <= voters.count / 2
          && (index != nil
            || lineage.history().moment(afterEntry: write.index).revisions.lowerBound <= revision)
      }.map(\.content.key)
    }
    return keys.isEmpty ? [] : [HashedLoss(.doubtful, .keptRows(.uncommitted), keys: Set(keys))]
  }

  /// The directory whose WAL goes furthest; the member's own among equal ones.
  var newest: TargetReport {
    others.reduce(own) {
      $0.parts?.wal?.lastValidIndex ?? 0 < $1.parts?.wal?.lastValidIndex ?? 0 ? $1 : $0
    }
  }

  private func directories(of member: UInt64) -> [TargetReport] {
    others.filter { $0.parts?.wal?.metadata?.nodeID == member }
  }
}

extension TargetReport {
  /// Whether the WAL is damaged, torn, or ends before an entry that another file shows.
  package var mayHaveLostEntries: Bool {
    guard let wal = parts?.wal, wal.isWhole, wal.end == .clean else { return true }
    return marks(isAlone: false).contains { $0 > wal.lastValidIndex }
  }

  var voterIDs: [UInt64] { (parts?.members ?? []).filter { !$0.isLearner }.map(\.id) }

  /// Whether the WAL has an entry, or a snapshot after it; a nil term matches any.
  fileprivate func hasEntry(_ index: UInt64, term: UInt64?) -> Bool {
    guard let wal = parts?.wal, wal.lastValidIndex >= index else { return false }
    return term == nil || wal.term(at: index) ?? term == term
  }
}
