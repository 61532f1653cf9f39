internal import ByteCoding
internal import Environment
internal import EtcdMessages
internal import ProtoWire
internal import SnapFormat
internal import WALFormat

extension DataDirLayout {
  /// Returns the `.snap.db` file that a server renames to `db` when it starts; nil for none.
  ///
  /// A member that stops while it installs a snapshot from the leader has its data in that file.
  ///
  /// > Source: upstream `server/storage/backend.go`, `RecoverSnapshotBackend`.
  ///
  /// - Complexity: O(1), unless such a file is newer than `db`; then the WAL is read
  func pendingDatabase(on fileSystem: some FileSystem) throws -> Part? {
    guard kind == .dataDir, let snap, let wal, let old = lockedDatabase else { return nil }
    let indexes = try fileSystem.list(snap.path).compactMap { entry -> UInt64? in
      if case .databaseSnapshot(let index) = SnapName(entry.name) { index } else { nil }
    }
    guard let newest = indexes.max() else { return nil }
    var applied: UInt64 = 0
    if try fileSystem.exists(old.path), try fileSystem.status(old.path).byteCount > 0 {
      let browser = try BoltBrowser(file: try fileSystem.open(old.path), path: old.path)
      applied = try RowStream(browser).consistentIndex ?? 0
    }
    guard newest > applied, let index = try Self.committedSnapshot(in: wal.path, on: fileSystem),
      index > applied, indexes.contains(index)
    else { return nil }
    let name = SnapName.databaseSnapshotFile(index: index)
    return Part(path: "\(snap.path)/\(name)", name: "\(snap.name)/\(name)")
  }

  /// Returns the index of the newest snapshot that the last hard state of a WAL has committed.
  private static func committedSnapshot(
    in path: String,
    on fileSystem: some FileSystem
  ) throws(FileError) -> UInt64? {
    var (indexes, commit) = ([UInt64](), UInt64(0))
    let walk = WALWalk(fileSystem, try WALDirectory(fileSystem: fileSystem, path: path))
    _ = try walk.forEach { _, step, window in
      guard case .record(let record) = step, let data = record.data else { return true }
      if record.kind == .snapshot, let snapshot = WALSnapshot(ifValid: window.array(data)) {
        indexes.append(snapshot.index)
      } else if record.kind == .state, let state = HardState(ifValid: window.array(data)) {
        commit = state.commit
      }
      return true
    }
    return indexes.filter { $0 <= commit }.max()
  }
}
