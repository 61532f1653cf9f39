internal import ByteCoding
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

extension MVCCCheck {
  /// M10: the rows of the log's last puts are in the database.
  ///
  /// A put that nothing can have refused made a row, and each later entry raised the revision by at
  /// most one. So the distance from this row to the last revision is at most the number of later
  /// entries. This fails if the last rows were lost, or if the consistent index is lower or higher
  /// than the last applied entry.
  ///
  /// A member that lagged behind may have received a snapshot. Its log then has older entries, but not
  /// those that led to the snapshot, so nothing can be said about the older ones.
  ///
  /// > Source: problems.md M10; etcd#17780, etcd#14370, etcd#13766.
  mutating func checkLastWrites() {
    guard let wal, wal.isWhole, !wal.hasOverwrites, backend.isWhole, rows.isBoundaryKnown,
      let last = rows.lastRevision?.main, let oldest = rows.recent.oldest,
      let firstIndex = wal.firstIndex, let lastIndex = wal.lastIndex,
      let index = backend.consistentIndex, lastIndex >= index
    else { return }
    var missing: [(put: RecentPut, lowest: Int64)] = []
    for put in wal.recentPuts where put.index >= firstIndex && isCertain(put, wal) {
      let lowest = last - Int64(clamping: wal.mutationCount - put.mutationCount)
      guard lowest > rows.boundary, lowest > oldest else { continue }
      let key = put.key.rawSpan.tableHash
      if !rows.recent.holdsPut(of: key, valueByteCount: put.valueByteCount, from: lowest) {
        missing.append((put, lowest))
      }
    }
    guard let first = missing.last else { return }
    let others = missing.count > 1 ? " and \(missing.count - 1) more" : ""
    result.findings.append(
      Finding(
        .lastWritesMissing,
        at: Place(
          file: backend.file,
          bucket: EtcdBucket.key.rawValue,
          index: first.put.index,
          key: .text(first.put.key, limit: 120)
        ),
        observed: "no row with a value of \(first.put.valueByteCount) bytes for this put\(others)",
        expected: "one from revision \(first.lowest) to \(last)"
      )
    )
  }

  /// Whether nothing can have refused a put: no alarm and no missing permission, and no recent auth
  /// change that made its token stale.
  private func isCertain(_ put: RecentPut, _ wal: WALReport) -> Bool {
    let isRoot = put.user == Array(AuthKey.rootName.utf8)
    guard isRoot || (put.user.isEmpty && !mayAuthenticate(wal)) else { return false }
    if let first = wal.firstIndex, first > 1 || wal.isRestored {
      // An entry that was purged, or came before the backup, may have raised an alarm or changed
      // permissions, so that the put failed.
      let mayHaveAlarm =
        !backend.pairs(.alarm).isEmpty || wal.keptEntries.contains { $0.alarmChange != nil }
      let mayBeStale = isRoot && first > 1 && put.index - first < Self.flightEntryCountMax
      if mayHaveAlarm || mayBeStale { return false }
    }
    return !wal.keptEntries.contains { entry in
      guard entry.index <= put.index else { return false }
      switch entry.payload.kind {
      case .alarm: return entry.alarmChange != nil
      case .authEnable, .authDisable, .authUserAdd, .authUserDelete, .authUserChangePassword,
        .authUserGrantRole, .authUserRevokeRole, .authRoleAdd, .authRoleDelete,
        .authRoleGrantPermission, .authRoleRevokePermission:
        return put.index - entry.index < Self.flightEntryCountMax
      case _: return false
      }
    }
  }

  /// Highest number of entries between the proposal of a request and its application.
  private static var flightEntryCountMax: UInt64 { 5_000 }

  /// Whether auth may have been on at any time, by the database and the log.
  private func mayAuthenticate(_ wal: WALReport) -> Bool {
    backend.auth(.authEnabled)?.value.first == 1
      || (wal.firstIndex != 1 || wal.isRestored) && !backend.pairs(.authUsers).isEmpty
      || wal.keptEntries.contains { $0.payload.kind == .authEnable }
  }
}
