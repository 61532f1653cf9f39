internal import ByteCoding
internal import DataDirCheck
internal import Histories

extension Comparison {
  /// Finds damaged databases whose pages still have later rows than the newest sound one or backup.
  ///
  /// A member applies only committed entries, and an entry makes at most one revision. So such rows
  /// prove entries, even if the WAL and the consistent index are lost.
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  mutating func findSalvagedIndexes() throws {
    // Skip members that are read from a digest file: it has no pages to salvage, and may be stale.
    let current = members.indices.filter {
      members[$0].witnesses.report?.origin?.isConnected != false
    }
    let sound = current.filter {
      faults[$0] == nil && members[$0].hasSoundDatabase && !members[$0].hasLostDatabase
    }
    let newest = sound.filter(grouping.places.contains).map { members[$0] }
      .max { $0.appliedIndex < $1.appliedIndex }
    // The index of a backup may be from before a restore, so its revision decides.
    let backups = sound.filter { grouping.standings[$0] == .database }.map { members[$0] }
    let bases = (backups + [newest].compactMap { $0 })
      .ordered { $0.database?.revision ?? 0 > $1.database?.revision ?? 0 }
    guard !grouping.places.isEmpty else { return }
    for place in current where !members[place].hasSoundDatabase && faults[place] == nil {
      guard !members[place].hasForeignDatabase else { continue }
      let source = members[place].witnesses
      let last = try source.lastRowRevision()
      guard last > newest?.database?.revision ?? 1,
        let base = try bases.filter({ $0.database?.revision ?? .max <= last })
          .first(where: { try Lineage($0.witnesses, [source]).relatives[0].use == .everything })
      else { continue }
      let count = UInt64(last - (base.database?.revision ?? last))
      let (index, isTooLarge) = base.appliedIndex.addingReportingOverflow(count)
      if !isTooLarge { salvagedIndexes[place] = index }
    }
  }
}
