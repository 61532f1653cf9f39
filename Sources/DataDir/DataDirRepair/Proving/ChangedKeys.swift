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
  /// - Throws: `FileError` or `ReplayError`.
  package func stale() throws -> [[UInt8]] {
    guard case .repair = plan.verdict, let count = plan.losses.map(\.olderKeyCount).max(), count > 0
    else { return [] }
    var written: [[UInt8]: Revision] = [:]
    try forEachRow { at, view, value in
      written[value.array(view.key)] = at.isTombstone ? nil : at.revision
    }
    written[[]] = nil
    return Self.sorted(written.sorted { $0.value < $1.value }.prefix(count).map(\.key))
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

  private func forEachRow(_ body: (RevisionKey, KeyValueView, RawSpan) -> Void) throws {
    func take(_ at: RevisionKey, _ value: RawSpan) {
      body(at, KeyValueView(ifValid: value) ?? KeyValueView(), value)
    }
    switch plan.database {
    case .rebuilt(let rebuild): try rebuild.forEachRow(take)
    case .joined(let joined): try joined.start().reader(take)
    case .keys(let state):
      let keys = try state.read()
      for key in keys.keys.sorted(by: { $0.modified < $1.modified }) {
        let value = try keys.pair(of: key).encoded(as: .gogo)
        take(RevisionKey(revision: key.modified), value.rawSpan)
      }
    case .file:
      let view = ChangedView(base: plan.reader, changes: plan.changes)
      guard let path = plan.report.parts?.layout.database?.path, try view.exists(path) else {
        return
      }
      try SourceReader(try DataDirLayout(path, on: view), on: view, progress: SilentProgress())
        .forEachRow { row, view, value in body(row.sum.at, view, value) }
    }
  }

  private static func sorted(_ keys: some Sequence<[UInt8]>) -> [[UInt8]] {
    keys.sorted { $0.lexicographicallyPrecedes($1) }
  }
}
