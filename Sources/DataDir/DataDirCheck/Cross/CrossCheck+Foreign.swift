internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import SchemaFormat
internal import SnapFormat

/// C8: whether the database belongs to the cluster of the log.
///
/// The log names members of its cluster: its owner, those in its snapshots, and those that its
/// entries add. A database with none of them belongs to another cluster.
///
/// > Source: formats.md §4.4, §6.1, §9.6.
extension CrossCheck {
  mutating func checkForeignDatabase(
    _ backend: BackendFacts,
    _ rows: [MemberRecord],
    removed: Set<UInt64>
  ) {
    guard let wal, let owner = wal.metadata?.nodeID, !rows.isEmpty else { return }
    let named = membersNamed(by: wal).union([owner])
    // If the log is truncated, all the members that it names may have left since.
    guard named.isDisjoint(with: rows.map(\.id) + removed) else { return }
    let index = backend.consistentIndex ?? 0
    let isOutside = index > wal.lastValidIndex || index < snap?.loaded?.index ?? 0
    // After a restore by 3.4 the database still has the members of the old cluster.
    guard isOutside || backend.schemaVersion?.minor != 4 else { return }
    let ids = rows.map { hexadecimal($0.id) }.joined(separator: " ")
    add(
      .databaseForeign,
      at: Place(file: backend.file, bucket: "members"),
      observed: "members \(ids)",
      expected: "member \(hexadecimal(owner)), the owner of the WAL, or another member in the WAL",
      severity: isOutside ? .error : .warning
    )
  }

  /// Recognizes the database of a restore under a log that no restore has made.
  ///
  /// Term 1 has only the entries that found a cluster, so no rows exist yet. Only a restore leaves
  /// rows together with a consistent index in that term.
  mutating func checkRestoredDatabase(_ backend: BackendFacts, _ index: UInt64, _ wal: WALReport) {
    let isFounding = wal.term(at: index) == 1 && backend.term ?? 1 == 1
    let isBehind =
      backend.term == 1 && !backend.hasLeftoverTerm
      && index < max(snap?.loaded?.index ?? 0, max(wal.firstIndex ?? 1, 1) - 1)
    guard index > 0, backend.rowCount > 0, wal.isWhole, wal.showsBootstrap, isFounding || isBehind
    else { return }
    add(
      .databaseRestored,
      at: Place(file: backend.file, bucket: EtcdBucket.meta.rawValue, index: index),
      observed: "\(counted(backend.rowCount, "row")) at consistent index \(index) of term 1, "
        + "as a restore leaves them",
      expected: "the database that this WAL has made, or the WAL of the same restore"
    )
  }

  /// Ids of all members in snapshots and entries.
  private func membersNamed(by wal: WALReport) -> Set<UInt64> {
    var ids: Set<UInt64> = []
    if let loaded = snap?.loaded {
      ids.formUnion(loaded.membership?.members.map(\.id) ?? [])
      ids.formUnion(loaded.membership?.removed ?? [])
      ids.formUnion(loaded.confState.map { MembershipIDs($0).all } ?? [])
    }
    for snapshot in wal.snapshots {
      ids.formUnion(snapshot.snapshot.confState.map { MembershipIDs($0).all } ?? [])
    }
    for entry in wal.keptEntries {
      switch entry.payload {
      case .confChange(let change): ids.insert(change.nodeID)
      case .confChangeV2(let change): ids.formUnion(change.changes.map(\.nodeID))
      case .empty, .request, .v2: continue
      }
    }
    return ids
  }
}
