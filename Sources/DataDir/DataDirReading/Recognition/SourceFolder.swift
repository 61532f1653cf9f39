package import Environment

/// A folder that stands for the sources in it: backups, data directories or segments.
///
/// Its subfolders add backups and segments. Data directories in them are left out, because an old
/// copy of a member would count as that member.
package struct SourceFolder {
  /// Maximum depth of the search in subfolders.
  private static let depthMax = 3
  /// Maximum number of directory entries to read in all subfolders together.
  private static let entryCountMax = 4_000

  /// Paths of the sources, in the order of their names.
  package private(set) var paths: [String] = []
  /// Relative paths of the ignored files: hidden folders, partial downloads and non-etcd files.
  package private(set) var otherNames: [String] = []
  /// Relative paths of skipped or unreadable files and folders that may contain etcd data.
  package private(set) var unreadNames: [String] = []
  private let root: String
  private let fileSystem: any FileSystem
  private var (hasSegment, hasDataDirectory, entryCount) = (false, false, 0)
  /// The folders already visited, so that a symlink does not add one twice.
  private var listed: [FileDetails] = []

  /// Lists a folder; nil if the path is no folder, is a part of a data directory, or has only one
  /// source that `verify` finds by itself.
  ///
  /// - Throws: `FileError` if the folder cannot be listed.
  package init?(_ path: String, on fileSystem: any FileSystem) throws(FileError) {
    (root, self.fileSystem) = (path, fileSystem)
    guard try fileSystem.exists(path), try fileSystem.status(path).kind == .directory else {
      return nil
    }
    let entries = try fileSystem.list(path)
    guard DataDirLayout.directory(path, entries, on: fileSystem) == nil else { return nil }
    var folders: [String] = []
    for entry in entries { folders += try add(entry.name, entry.status.kind, isNested: false) }
    if !isList, !hasDataDirectory {
      // If the folder is the mount point of a member's volume, use its only data directory.
      let members = try TargetSearch(path, on: fileSystem).directories
      guard members.count <= 1 else { return nil }
      paths += members
    }
    if !folders.isEmpty, let details = try fileSystem.details(path) { listed = [details] }
    for _ in 0..<Self.depthMax { folders = folders.flatMap { search($0) } }
    unreadNames = (unreadNames + folders).filter { !paths.contains(WALDirectory.join(root, $0)) }
    paths.sort()
    guard isList else { return nil }
  }

  private var isList: Bool { paths.count > 1 || hasSegment }

  /// Adds the sources in a subfolder, and returns the relative paths of its own subfolders.
  private mutating func search(_ name: String) -> [String] {
    do throws(FileError) {
      let path = WALDirectory.join(root, name)
      if let details = try fileSystem.details(path), details.inode != 0 {
        if listed.contains(details) { return [] }
        listed.append(details)
      }
      let entries = try fileSystem.list(path)
      if DataDirLayout.directory(path, entries, on: fileSystem) == nil,
        entryCount + entries.count <= Self.entryCountMax
      {
        entryCount += entries.count
        return entries.flatMap { addNested("\(name)/\($0.name)", $0.status.kind) }
      }
    } catch {
      // An unreadable subfolder must not keep the other sources from being verified.
    }
    unreadNames.append(name)
    return []
  }

  private mutating func addNested(_ name: String, _ kind: FileKind) -> [String] {
    do throws(FileError) {
      return try add(name, kind, isNested: true)
    } catch {
      unreadNames.append(name)
      return []
    }
  }

  /// Adds a file or a data directory; returns the relative path if it is a subfolder to search.
  private mutating func add(_ name: String, _ fileKind: FileKind, isNested: Bool) throws(FileError)
    -> [String]
  {
    let path = WALDirectory.join(root, name)
    let isHidden = name.split(separator: "/").last?.hasPrefix(".") == true
    let kind = try Self.kind(of: path, fileKind, on: fileSystem)
    // A `.part` file is an unfinished download of `etcdctl snapshot save`.
    if kind == nil || kind == .snapshot || isNested && (kind == .dataDir || name.hasSuffix(".part"))
    {
      if fileKind == .directory, !isHidden { return [name] }
      otherNames.append(name)
    } else {
      paths.append(path)
      hasSegment = hasSegment || kind == .segment
      hasDataDirectory = hasDataDirectory || kind == .dataDir
    }
    return []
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
