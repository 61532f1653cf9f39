internal import ByteCoding
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

extension MVCCCheck {
  /// M7: whether a restore has moved the scheduled mark below the finished one.
  ///
  /// `--bump-revision` counts from the last row, writes a row without a key, and schedules a
  /// compaction there. If a compaction had removed the last rows (etcd#17780), its finished mark
  /// may still be higher. A server then goes on from that mark, so no row lies between the two.
  ///
  /// > Source: upstream `etcdutl/snapshot/v3_snapshot.go`, `modifyLatestRevision`.
  func isBumped(to scheduled: Int64, below finished: Int64) -> Bool {
    guard finished > scheduled, let bump = rows.bump else { return false }
    return bump.revision == scheduled && bump.next > finished
  }

  /// M7: whether the higher of two compaction marks is damaged.
  ///
  /// A compaction can remove the last row, if that is a tombstone (etcd#17780). But it has then been
  /// scheduled by a recent entry or before a backup, and has removed all replaced rows.
  func isBeyondRows(finished: Int64, scheduled: Int64) -> Bool {
    guard backend.isWhole, scheduled > 0, finished != scheduled,
      max(finished, scheduled) > rows.lastRevision?.main ?? 1
    else { return false }
    if finished > scheduled { return true }
    guard let wal, wal.isWhole, let index = backend.consistentIndex,
      wal.firstIndex ?? .max <= index, index <= wal.lastValidIndex
    else { return false }
    let isAsked = wal.compactions.contains { $0.revision == scheduled }
    let mayBeOfBackup = index == wal.restorePoint && rows.rowCount <= rows.putKeyCount + 1
    return !isAsked && !mayBeOfBackup
  }

  /// M10: the database has reached the revisions at which Kubernetes compacts.
  ///
  /// An API server compacts at a revision that some member has answered. A member that has missed a
  /// write fails the transactions that compare later revisions, so it falls ever further behind,
  /// although its files fit each other. Anybody may ask for any revision, so this is no proof; one
  /// such request may be a typing error, or come from before a restore.
  ///
  /// > Source: Kubernetes, `apiserver/pkg/storage/etcd3/compact.go`.
  mutating func checkCompactions() {
    guard let wal, let applied = backend.consistentIndex, backend.isWhole, rows.hasCompactRevKey
    else { return }
    let last = Array(wal.compactions.filter { $0.index <= applied }.suffix(2))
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

extension WALReport {
  /// Whether the last entry that switches auth asks to turn it on; nil if there is no such entry.
  package var lastAuthSwitch: Bool? {
    keptEntries.last { [.authEnable, .authDisable].contains($0.payload.kind) }
      .map { $0.payload.kind == .authEnable }
  }

  /// The compactions in the log.
  package var compactions: [(index: UInt64, revision: Int64)] {
    keptEntries.compactMap { entry in
      guard case .request(let request) = entry.payload,
        case .compaction(let compaction) = request.request
      else { return nil }
      return (entry.index, compaction.revision)
    }
  }
}
