internal import ByteCoding
internal import DataDirCheck
internal import Findings
internal import Histories

extension Comparison {
  /// Finds damaged databases whose pages still have later rows than the newest sound one or backup.
  ///
  /// A member applies only committed entries, and an entry makes at most one revision. So such rows
  /// prove entries, even if the WAL and the consistent index are lost.
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  mutating func findSalvagedIndexes() throws {
    let current = members.indices.filter { !members[$0].isOutdated }
    let sound = current.filter {
      faults[$0] == nil && members[$0].hasSoundDatabase && !members[$0].hasLostDatabase
    }
    let newest = sound.filter(grouping.positions.contains).map { members[$0] }
      .max { $0.appliedIndex < $1.appliedIndex }
    // The index of a backup may be from before a restore, so its revision decides.
    let backups = sound.filter { grouping.standings[$0] == .database }.map { members[$0] }
    let bases = (backups + [newest].compactMap { $0 })
      .ordered { $0.database?.revision ?? 0 > $1.database?.revision ?? 0 }
    guard !grouping.positions.isEmpty else { return }
    for position in current where faults[position] == nil {
      if let index = try hiddenCommit(of: position), index > committedIndex {
        salvagedIndexes[position] = index
      }
    }
    for position in current where !members[position].hasSoundDatabase && faults[position] == nil {
      guard !members[position].hasForeignDatabase else { continue }
      let source = members[position].reader
      let last = try source.lastRowRevision()
      guard last > newest?.database?.revision ?? 1,
        let base = try bases.filter({ $0.database?.revision ?? .max <= last })
          .first(where: { try SourceRelation($0.reader, source).sharesLog })
      else { continue }
      let count = UInt64(last - (base.database?.revision ?? last))
      let (index, isTooLarge) = base.appliedIndex.addingReportingOverflow(count)
      if !isTooLarge { salvagedIndexes[position] = max(index, salvagedIndexes[position] ?? 0) }
    }
  }

  /// Returns a commit index that only counts once the member is repaired; nil if it has none.
  ///
  /// Members that lack this entry must not elect a leader, or the repaired one can never follow it.
  private func hiddenCommit(of position: Int) throws -> UInt64? {
    let (member, logs) = (members[position], grouping.positions.map { members[$0] })
    // A WAL whose head is damaged has no member id.
    if isDirectoryWithoutID(position), member.log != nil,
      try logs.contains(where: { try SourceRelation($0.reader, member.reader).sharesLog })
    {
      return member.committedIndex
    }
    // A free page may be the root of a commit that both the WAL and the tree have lost.
    let free = member.reader.report?.findings.first { $0.problem == .commitBeyondLog }
    // If the last root page is lost, the repair may go back to an earlier one.
    let earlier = member.database?.consistentIndex == nil ? member.reader.consistentIndex : nil
    guard !member.hasForeignDatabase, let root = earlier ?? free?.place.index else { return nil }
    return logs.contains { $0.log?.lastKnownIndex ?? 0 >= root } ? root : nil
  }
}
