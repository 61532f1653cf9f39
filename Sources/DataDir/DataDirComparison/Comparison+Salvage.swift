internal import DataDirCheck
internal import Histories

extension Comparison {
  /// Finds damaged databases whose pages still have later rows than the newest sound one.
  ///
  /// A member applies only committed entries, and an entry makes at most one revision. So such rows
  /// prove entries, even if the WAL and the consistent index are lost.
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  mutating func findSalvagedIndexes() throws {
    // A digest has no damaged pages, and may be older than its member.
    let local = members.indices.filter { members[$0].witnesses.report?.origin == nil }
    let sound = local.filter {
      grouping.places.contains($0) && faults[$0] == nil && members[$0].hasSoundDatabase
    }
    guard let newest = sound.map({ members[$0] }).max(by: { $0.appliedIndex < $1.appliedIndex }),
      let revision = newest.database?.revision
    else { return }
    for place in local where !members[place].hasSoundDatabase && faults[place] == nil {
      let source = members[place].witnesses
      guard case let last = try source.lastRowRevision(), last > revision,
        try Lineage(newest.witnesses, [source]).relatives[0].use == .everything
      else { continue }
      let (index, isTooLarge) = newest.appliedIndex.addingReportingOverflow(UInt64(last - revision))
      if !isTooLarge { salvagedIndexes[place] = index }
    }
  }
}
