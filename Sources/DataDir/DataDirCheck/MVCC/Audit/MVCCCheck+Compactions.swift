internal import ByteCoding
internal import EtcdMessages
internal import Findings

extension MVCCCheck {
  /// M10: the database has reached the revisions at which Kubernetes compacts.
  ///
  /// An API server compacts at a revision that some member has answered. A member that has missed a
  /// write fails the transactions that compare later revisions, so it falls ever further behind,
  /// although its files fit each other. Anybody may ask for any revision, so this is no proof; one
  /// such request may be a typing error, or come from before a restore.
  ///
  /// > Source: Kubernetes, `apiserver/pkg/storage/etcd3/compact.go`.
  mutating func checkCompactions() {
    let key = Array("compact_rev_key".utf8)
    guard let wal, let applied = backend.consistentIndex, backend.isWhole,
      rows.table.number(of: key.rawSpan, hash: key.rawSpan.tableHash) != nil
    else { return }
    let last = Array(
      wal.keptEntries.compactMap { entry -> (index: UInt64, revision: Int64)? in
        guard entry.index <= applied, case .request(let request) = entry.payload,
          case .compaction(let compaction) = request.request
        else { return nil }
        return (entry.index, compaction.revision)
      }.suffix(2)
    )
    guard last.count == 2, last[0].revision > backend.revision, last[1].revision > last[0].revision
    else { return }
    result.findings.append(
      Finding(
        .revisionBelowCompactions,
        at: Place(file: backend.file, index: last[1].index),
        observed: "revision \(backend.revision)",
        expected: "at least \(last[1].revision), at which this entry compacts"
      )
    )
  }
}
