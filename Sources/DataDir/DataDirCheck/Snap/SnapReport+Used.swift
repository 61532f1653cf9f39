internal import DataDirReading
internal import EtcdMessages

extension SnapReport {
  /// Index of the newest snapshot that the member has made or installed; 0 for none.
  ///
  /// A snapshot that it has received and not installed still has its `.snap.db` file.
  package var lastUsedIndex: UInt64 {
    candidates.compactMap(\.metadata?.index)
      .filter { $0 < WALReport.indexBound && !hasDatabaseSnapshot(index: $0) }.max() ?? 0
  }
}
