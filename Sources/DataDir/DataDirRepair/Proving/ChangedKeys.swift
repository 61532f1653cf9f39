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
  /// - Throws: `FileError` or `ReplayError`.
  /// - Complexity: O(*n* log *n*) in the rows; memory grows with them
  package func mended() throws -> [[UInt8]] {
    guard case .repair(_, let promise) = plan.verdict, let own = plan.own,
      var last = plan.report.parts?.backend?.revision, !plan.keepsOwnRows
    else { return [] }
    let old = try own.rows()
    let reached = old.rows.lazy.filter(\.isReached)
    // If the last leaf is lost, the database does not show where its rows ended.
    if !reached.isEmpty, !old.shown.contains(where: { $0.upperBound == HashedRows.end }) {
      last = .max
    }
    if let renewed = try renewed() {
      return Self.sorted(renewed.filter { $0.revision <= last }.map(\.key))
    }
    let sound = Dictionary(reached.map { ($0.revision, $0.sum.crc) }) { $1 }
    var keys: Set<[UInt8]> = []
    // Ignore rows of an older database that the member has since overwritten and compacted.
    let compacted = promise.consistentIndex < own.consistentIndex ?? 0 ? own.compactRevision : 0
    try forEachRow { at, view, value in
      let isReplaced =
        at.revision.main <= compacted && sound[at.revision] == nil && old.shown.holds(at.revision)
      // Only the newest row of a key is what clients read.
      if at.isTombstone || isReplaced
        || sound[at.revision] == HashedRow(at, view, in: value).sum.crc
      {
        keys.remove(value.array(view.key))
      } else if at.revision.main <= last {
        keys.insert(value.array(view.key))
      }
    }
    return Self.sorted(keys)
  }

  /// Returns the keys whose newest row the old database lacks, if that is known without reading it.
  private func renewed() throws -> [(key: [UInt8], revision: Int64)]? {
    switch plan.database {
    case .rebuilt(let rebuild): rebuild.renewedKeys
    case .joined(let joined): try joined.renewedKeys()
    case .file, .keys: nil
    }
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
