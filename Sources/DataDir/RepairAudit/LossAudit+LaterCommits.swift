internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories

/// Commits that no WAL has, and that only the snapshot files or the pages of a member show.
extension LossAudit {
  /// Returns what the other members show beyond a result that goes on without them.
  ///
  /// - Parameters:
  ///   - result: A result with a single voter.
  ///   - known: The last entry that the result has, or that is already named as lost.
  /// - Returns: The losses.
  /// - Throws: `FileError` if a source cannot be read.
  func laterCommitsOfOthers(than result: RepairResult, after known: UInt64) throws -> [HashedLoss] {
    let hadOthers = mayDropMembers || own.parts?.needsOthers == true
    return try lineage.relatives.flatMap { relative -> [HashedLoss] in
      let (source, isProven) = (relative.source, relative.use == .everything)
      let mayBeMember =
        hadOthers && source.layout.kind == .dataDir && !relative.kinship.isConflict
        && !relative.isFromBeforeRepair
      guard mayBeMember || isProven && source.isDamaged,
        let found = try LaterCommits(in: source, after: end(of: result, at: result.lastIndex))
      else { return [] }
      if let first = found.rows.first, let last = found.rows.last {
        let pending = result.lastIndex - min(result.lastIndex, result.consistentIndex)
        let reached = min(first.sum.main - 1 - result.revision, Int64(clamping: pending))
        let range = result.revision + reached + 1...last.sum.main
        return [
          isProven
            ? HashedLoss(.lost, .revisions([range], olderKeyCount: 0), keys: found.keys)
            : HashedLoss(.mayBeLost, .rows(of: source.path), keys: found.keys)
        ]
      }
      return mayBeMember && found.index > known
        ? [HashedLoss(.mayBeLost, .entries(known + 1...found.index))] : []
    }
  }

  /// Returns what a member of several shows beyond the WALs of the others, so no leader can send it.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  func laterCommitsOfMember(than result: RepairResult) throws -> [HashedLoss] {
    let peers = others.filter { $0.parts?.wal?.metadata != own.parts?.wal?.metadata }
    let ids = Set(peers.compactMap(\.parts?.wal?.metadata?.nodeID))
    guard own.verdict == .errors, !ids.isEmpty, ids.count + 1 >= newest.voterIDs.count else {
      return []
    }
    let last = others.flatMap {
      [$0.parts?.wal?.lastKnownIndex, $0.parts?.backend?.consistentIndex]
    }
    .compactMap { $0 }.reduce(result.lastIndex, max)
    guard let found = try LaterCommits(in: lineage.own, after: end(of: result, at: last)) else {
      return []
    }
    return [HashedLoss(.lost, .entries(last + 1...found.index), keys: found.keys)]
  }

  private func end(of result: RepairResult, at last: UInt64) throws -> LaterCommits.End {
    try LaterCommits.End(
      revision: result.revision,
      applied: result.consistentIndex,
      last: last,
      in: lineage.logs
    )
  }
}
