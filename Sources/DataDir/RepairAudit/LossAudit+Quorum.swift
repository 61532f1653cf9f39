internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// A member that has forgotten committed entries can help to elect a leader that overwrites them.
extension LossAudit {
  /// The highest commit index of another member that has no quorum without this one; 0 for none.
  package var commitWithoutQuorum: UInt64 {
    // Running members are read at different times.
    guard let wal = own.parts?.wal,
      !others.contains(where: { $0.findings.contains { $0.problem == .inUse } })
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
    let newest = ([own] + others).max {
      $0.parts?.wal?.lastValidIndex ?? 0 < $1.parts?.wal?.lastValidIndex ?? 0
    }
    let voters = newest?.voterIDs ?? []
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

  fileprivate var voterIDs: [UInt64] { (parts?.members ?? []).filter { !$0.isLearner }.map(\.id) }

  /// Whether the WAL has an entry, or a snapshot after it; a nil term matches any.
  fileprivate func hasEntry(_ index: UInt64, term: UInt64?) -> Bool {
    guard let wal = parts?.wal, wal.lastValidIndex >= index else { return false }
    return term == nil || wal.term(at: index) ?? term == term
  }
}
