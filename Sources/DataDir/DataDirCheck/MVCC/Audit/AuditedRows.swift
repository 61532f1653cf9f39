internal import ByteCoding
package import Findings
package import SchemaFormat

/// What remains of a ``RowAudit`` after the last row.
///
/// It has no table of the keys, so the replay of the log can use that memory.
package struct AuditedRows: Sendable {
  /// See ``RowAudit/boundary``.
  package let boundary: Int64
  /// Whether the compaction marks could be read, or are known never to have been written.
  package let isBoundaryKnown: Bool
  /// The findings about the rows.
  package let findings: [Finding]
  /// Number of rows.
  package let rowCount: Int
  /// Revision of the last row; nil without rows.
  package let lastRevision: Revision?
  /// The revision with which etcd starts.
  package let revision: Int64
  /// The revisions above `boundary` that have rows.
  package let runs: RevisionRuns
  /// The newest rows.
  package let recent: RecentRows
  /// HashKV at that revision: `old` for etcd up to 3.4.33 and 3.5.15, `new` for later releases.
  package let hashKV: (old: UInt32, new: UInt32)
  /// Number of keys that clients see.
  let keyCount: Int
  /// Number of keys whose last row is a put; it includes the empty key of `--bump-revision`.
  let putKeyCount: Int
  /// The revision of that key, and the lowest later one at which a key has its last row.
  let bump: (revision: Int64, next: Int64)?
  /// Whether a Kubernetes API server has compacted it.
  let hasCompactRevKey: Bool
  /// The leases that existing keys name, in lease order.
  let leaseReferences: [LeaseReference]

  /// - Complexity: O(*n*) in the keys and in the compacted rows
  init(_ audit: consuming RowAudit) {
    audit.finish()
    let table = audit.table
    (boundary, isBoundaryKnown) = (audit.boundary, audit.isBoundaryKnown)
    (findings, rowCount) = (audit.collector.findings, audit.rowCount)
    (lastRevision, runs, recent) = (audit.lastRevision, audit.runs, audit.recent)
    revision = max(lastRevision?.main ?? 0, isBoundaryKnown ? boundary : 0, 1)
    hashKV = audit.hash.values(states: table.states, revision: revision)
    let empty = table.state(of: [])
    putKeyCount = table.states.count { !$0.isDeleted }
    keyCount = putKeyCount - (empty.map { !$0.isDeleted && $0.version == 0 } == true ? 1 : 0)
    bump = empty.map { empty in
      (empty.main, table.states.lazy.map(\.main).filter { $0 > empty.main }.min() ?? .max)
    }
    hasCompactRevKey = table.state(of: Array("compact_rev_key".utf8)) != nil
    leaseReferences = Self.leaseReferences(in: table)
  }

  private static func leaseReferences(in table: KeyTable) -> [LeaseReference] {
    var places: [Int64: Int] = [:]
    var found: [LeaseReference] = []
    for (number, state) in table.states.enumerated() where !state.isDeleted && state.lease != 0 {
      if let place = places[state.lease] {
        found[place].keyCount += 1
        continue
      }
      places[state.lease] = found.count
      found.append(
        LeaseReference(
          lease: state.lease,
          keyCount: 1,
          exampleKey: table.key(number),
          exampleRevision: state.revision
        )
      )
    }
    return found.ordered { $0.lease < $1.lease }
  }
}
