internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories

extension LossAudit {
  /// Returns the committed writes that only `.broken` files have, unless the member stays as it is.
  ///
  /// No result has such a file, so no later check could find them.
  func cutEntries(in result: RepairResult) throws -> [DataLoss] {
    guard result.isAlone, own.verdict == .errors || mayDropMembers, let wal = newest.parts?.wal
    else { return [] }
    // The other members are given up together with their files.
    let members = lineage.relatives.map(\.source).filter {
      mayDropMembers && $0.report?.parts?.wal?.metadata?.clusterID == wal.metadata?.clusterID
    }
    let cuts = try ([lineage.own] + members).flatMap { try $0.cutEntries(beside: wal) }
    guard !cuts.isEmpty else { return [] }
    let served = try result.rows().live
    return try cuts.flatMap { cut in
      let keys = cut.keys(lackedBy: served, after: try lineage.own.log())
      return [DataLoss(.mayBeLost, .cutEntries(cut.indexes, path: cut.path), keys: keys)]
        + cut.log.buckets(changedBy: cut.indexes.contains).map { DataLoss(.mayBeLost, .bucket($0)) }
    }
  }
}
