internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProtoWire
internal import RepairProof
internal import Replay
internal import SchemaFormat

/// Finds keys of a planned database that a report shows, and on which no decision rests.
package struct ChangedKeys {
  private let plan: RepairPlan

  /// Prepares to read the database of a plan.
  package init(_ plan: RepairPlan) { self.plan = plan }

  /// Returns the keys of the result that a lost revision may have changed or deleted, in order.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  package func stale() throws -> [[UInt8]] {
    guard case .repair = plan.verdict, let proof = plan.proof, let lookup = plan.lookup else {
      return []
    }
    var last: Int64 = 0
    for case .revisions(let ranges) in proof.objections(to: .base).map(\.subject) {
      last = max(last, ranges.last?.upperBound ?? 0)
    }
    guard last > 0 else { return [] }
    let older = proof.servedRows().prefix { $0.sum.main <= last }
    return Self.sorted(try lookup.keys(Set(older.map(\.content.key))).values)
  }

  /// Returns the keys that the old database has lost or has wrong, and the result has, in order.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  /// - Complexity: O(*n* log *n*) in the rows
  package func mended() throws -> [[UInt8]] {
    guard case .repair(_, let promise) = plan.verdict, let lookup = plan.lookup,
      let proof = plan.proof, var last = plan.report.parts?.backend?.revision, !plan.keepsOwnRows
    else { return [] }
    let (own, old) = (lookup.own, try lookup.own.rows())
    // If the last leaf is lost, the database does not show where its rows ended.
    if old.rows.contains(where: \.isReached), old.shown.last?.upperBound != HashedRows.end {
      last = .max
    }
    // Ignore rows of an older database that the member has since overwritten and compacted.
    let compacted = promise.consistentIndex < own.consistentIndex ?? 0 ? own.compactRevision : 0
    let mended = proof.servedRows(upTo: last).lazy.filter { row in
      let stored = old.rows[old.rows.partitioningIndex { $0.revision >= row.revision }...]
        .prefix { $0.revision == row.revision }
      guard stored.contains(where: \.isReached) else {
        return row.sum.main > compacted || !old.shown.holds(row.revision)
      }
      return !stored.contains { $0.isReached && $0.sum.isEqual(to: row.sum) }
    }
    return Self.sorted(try lookup.keys(Set(mended.map(\.content.key))).values)
  }

  private static func sorted(_ keys: some Sequence<[UInt8]>) -> [[UInt8]] {
    keys.sorted { $0.lexicographicallyPrecedes($1) }
  }
}
