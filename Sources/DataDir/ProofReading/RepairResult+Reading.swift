internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
package import Environment
package import Histories
package import RepairProof
internal import SchemaFormat

extension RepairResult {
  /// Takes the rows and the other buckets from a database that was written and verified.
  ///
  /// - Throws: `FileError` if the file cannot be read.
  package mutating func read(
    _ written: SourceReader,
    on files: any FileSystem,
    progress: any ProgressSink
  ) throws {
    compaction = written.compactRevision
    for bucket in EtcdBucket.allCases where bucket != .key {
      buckets[bucket] = try written.pairs(of: bucket).pairs
    }
    guard let parts = written.report?.parts, let part = parts.layout.database else { return }
    // The check may have kept the checksums.
    rows = parts.rowSums
    guard rows.count != parts.backend?.rowCount, try files.exists(part.path) else { return }
    var reader = RowReader(try DatabaseFile(try files.open(part.path), name: part.name))
    rows = try reader.sums(written.runner, progress: progress)
  }
}
