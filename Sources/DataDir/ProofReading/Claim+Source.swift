internal import DataDirCheck
package import Findings
package import Histories
package import RepairProof
internal import SchemaFormat

extension Claim {
  /// Begins with the tree of a source; the base stays empty if nothing of that can be read.
  ///
  /// - Parameters:
  ///   - source: The source.
  ///   - facts: What was read of it.
  ///   - findings: What the WAL of another source shows to be wrong in its database.
  package mutating func begin(
    with source: SourceReader,
    _ facts: SourceFacts,
    findings: [Finding] = []
  ) {
    guard var database = facts.database else { return }
    for finding in findings {
      database.note(finding)
      if finding.problem == .passwordEmpty { database.damagedBuckets.insert(.authUsers) }
      if finding.place.bucket == EtcdBucket.key.rawValue {
        database.contradiction = finding.problem
      }
    }
    var facts = facts
    facts.database = database
    base = .database(facts)
    (start.index, start.revision) = (database.index ?? 0, database.revision)
    (start.compaction, start.buckets) = (database.compaction.scheduled, database.buckets)
    start.rows = source.isDamaged ? database.rows.keeping(\.isReached) : database.rows
    start.reader = { body in
      try source.forEachRow { row, _, value in if row.isReached { body(row.sum.at, value) } }
    }
  }

  /// Says that the database of the result is the first state.
  package mutating func takeStartAsResult() {
    (result.rows, result.buckets) = (start.rows.map(\.sum), start.buckets)
    result.compaction = start.compaction
  }
}
