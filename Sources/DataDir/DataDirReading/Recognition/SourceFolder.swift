package import Environment

/// A folder that stands for the sources in it: backups, data directories or segments.
package struct SourceFolder {
  /// Paths of the sources, in the order of their names.
  package private(set) var paths: [String] = []
  /// Names of the other files and folders.
  package private(set) var otherNames: [String] = []

  /// Lists a folder; nil if the path is no folder, is a part of a data directory, or has only one
  /// source that `verify` finds by itself.
  ///
  /// - Throws: `FileError` if the folder cannot be listed.
  package init?(_ path: String, on fileSystem: any FileSystem) throws(FileError) {
    guard try fileSystem.exists(path), try fileSystem.status(path).kind == .directory else {
      return nil
    }
    let entries = try fileSystem.list(path)
    guard DataDirLayout.directory(path, entries, on: fileSystem) == nil else { return nil }
    var hasSegment = false
    for entry in entries {
      let inner = WALDirectory.join(path, entry.name)
      let kind = try Self.kind(of: inner, entry.status.kind, on: fileSystem)
      hasSegment = hasSegment || kind == .segment
      if kind == nil || kind == .snapshot {
        otherNames.append(entry.name)
      } else {
        paths.append(inner)
      }
    }
    guard paths.count > 1 || hasSegment else { return nil }
  }

  /// Returns what is at a path; nil if it is nothing of etcd's.
  ///
  /// A packed file may be a backup.
  static func kind(of path: String, _ kind: FileKind, on fileSystem: any FileSystem)
    throws(FileError) -> TargetKind?
  {
    guard kind == .file else {
      let entries = kind == .directory ? try fileSystem.list(path) : []
      return DataDirLayout.isDataDirectory(path, entries, on: fileSystem) ? .dataDir : nil
    }
    do {
      return try LoneFile(path, on: fileSystem).kind(acceptsOtherPrograms: false)
    } catch let error as FileError {
      throw error
    } catch {
      let head = try fileSystem.open(path).bytes(at: 0, byteCount: ActualFormat.headByteCount)
      return ActualFormat(head: head, name: path)?.remedy?.command == nil ? nil : .backup
    }
  }
}
