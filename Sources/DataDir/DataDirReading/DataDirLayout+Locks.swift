package import Environment

extension DataDirLayout {
  /// Returns the last segment of the WAL, which a running server keeps locked; nil if none is found.
  ///
  /// That lock shows a server whose database was deleted, replaced, or closed for a defragmentation.
  package func lockedSegment(on fileSystem: any FileSystem) -> Part? {
    guard let wal else { return nil }
    guard kind != .segment else { return wal }
    do throws(FileError) {
      let last = try WALDirectory(fileSystem: fileSystem, path: wal.path).segments.last
      return last.map {
        Part(path: $0.path, name: (wal.name.isEmpty ? "" : wal.name + "/") + $0.fileName)
      }
    } catch {
      // The check of the WAL reports why it cannot be listed.
      return nil
    }
  }
}
