package import Environment

/// A folder that stands for the sources in it and in its subfolders: backups, members or segments.
package struct SourceFolder {
  /// Number of levels of subfolders that are searched.
  private static let depthMax = 3
  /// Number of names after which no further subfolder is searched.
  private static let entryCountMax = 4_000

  /// Paths of the sources, in the order of their names.
  package private(set) var paths: [String] = []
  /// Relative paths of the other files, and of the folders that were not searched.
  package private(set) var otherNames: [String] = []
  private var hasSegment = false
  private var entryCount = 0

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
    var folders = try add(entries, of: "", in: path, on: fileSystem)
    // The mount point of a member's volume may have many unrelated files.
    if !isList, try TargetSearch(path, on: fileSystem).hasDataDirectory { return nil }
    for _ in 0..<Self.depthMax {
      var deeper: [String] = []
      for name in folders { deeper += try search(name, in: path, on: fileSystem) }
      folders = deeper
    }
    otherNames += folders
    paths.sort()
    guard isList else { return nil }
  }

  private var isList: Bool { paths.count > 1 || hasSegment }

  /// Adds the sources in a subfolder, and returns the relative paths of its own subfolders.
  private mutating func search(_ name: String, in root: String, on fileSystem: any FileSystem)
    throws(FileError) -> [String]
  {
    let path = WALDirectory.join(root, name)
    let entries = try fileSystem.list(path)
    if DataDirLayout.directory(path, entries, on: fileSystem) != nil {
      paths.append(path)
    } else if entryCount + entries.count > Self.entryCountMax {
      otherNames.append(name)
    } else {
      return try add(entries, of: name + "/", in: root, on: fileSystem)
    }
    return []
  }

  /// Adds the entries of one folder, and returns the relative paths of the subfolders to search.
  private mutating func add(
    _ entries: [DirectoryEntry],
    of prefix: String,
    in root: String,
    on fileSystem: any FileSystem
  ) throws(FileError) -> [String] {
    entryCount += entries.count
    var folders: [String] = []
    for entry in entries {
      let name = prefix + entry.name
      let inner = WALDirectory.join(root, name)
      let kind = try Self.kind(of: inner, entry.status.kind, on: fileSystem)
      hasSegment = hasSegment || kind == .segment
      if kind != nil, kind != .snapshot {
        paths.append(inner)
      } else if entry.status.kind == .directory, !entry.name.hasPrefix(".") {
        folders.append(name)
      } else {
        otherNames.append(name)
      }
    }
    return folders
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
