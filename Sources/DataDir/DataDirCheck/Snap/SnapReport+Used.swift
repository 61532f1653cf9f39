internal import DataDirReading
internal import EtcdMessages
internal import SnapFormat

extension SnapReport {
  /// Upper bound for the entries between two snapshots, with the default `--snapshot-count`.
  package static let usualDistanceBound: UInt64 = 110_000

  /// Index of the newest snapshot that the member has made or installed; 0 for none.
  ///
  /// A snapshot that it has received and not installed still has its `.snap.db` file.
  package var lastUsedIndex: UInt64 {
    candidates.compactMap(\.metadata?.index)
      .filter { $0 < WALReport.indexBound && !hasDatabaseSnapshot(index: $0) }.max()
      ?? digested.lastUsedIndex
  }

  /// Whether a snapshot has a client's key of the v2 API.
  package var hasV2Keys: Bool {
    digested.hasV2Keys || candidates.contains { $0.store?.customLeafCount ?? 0 > 0 }
  }
}

extension DirectoryParts {
  /// The `.snap.db` files that are newer than the database, and that etcd ignores; oldest first.
  ///
  /// A member that is killed between receiving a snapshot and writing its WAL record leaves one.
  package var unusedDatabases: [(path: String, index: UInt64)] {
    guard let folder = layout.snap?.path else { return [] }
    return (snap?.files ?? []).compactMap { file in
      guard case .databaseSnapshot(let index) = file.kind, case let path = "\(folder)/\(file.name)",
        index > backend?.consistentIndex ?? 0, path != layout.database?.path
      else { return nil }
      return (path, index)
    }
  }
}
