internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Histories

extension LossAudit {
  /// Returns the writes that only a `.broken` file has, unless the member needs no repair.
  ///
  /// No result has that file, so no later check could find them.
  func cutEntries(in result: RepairResult) throws -> [DataLoss] {
    guard result.isAlone, own.verdict == .errors else { return [] }
    let files = try lineage.own.cutEntries().filter { _, cut in
      let last = cut.log.entries.last { cut.indexes.contains($0.index) }
      return try !lineage.logs.contains { other in
        try last?.index == cut.indexes.upperBound
          && other.log().term(at: cut.indexes.upperBound) == last?.term
      }
    }
    guard !files.isEmpty else { return [] }
    let served = SetAsideAudit.liveRows(try result.rows())
    return files.flatMap { path, cut in
      let keys = cut.lastWrites.filter { _, write in
        served[write.content.key]?.content != (write.kind == .deletion ? nil : write.content)
      }.keys
      return [DataLoss(.mayBeLost, .cutEntries(cut.indexes, path: path), keys: keys)]
        + cut.log.buckets(changedBy: cut.indexes.contains).map { DataLoss(.mayBeLost, .bucket($0)) }
    }
  }
}
