internal import Environment

/// A breadth-first search of a folder that does not descend into data directories.
struct FolderWalk {
  /// A file or a data directory that was found.
  struct Entry {
    /// Its path, relative to the folder.
    let name: String
    /// Number of subfolders above it.
    let depth: Int
    /// Its kind and size.
    let status: FileStatus
  }

  /// Why a subfolder was not searched.
  enum Obstacle {
    case hidden, tooDeep, tooLarge
    /// The `member` in a backup of kubespray.
    case copyForV2
    case unreadable(FileError)
  }

  /// Number of levels of subfolders that are searched.
  static let depthMax = 3
  /// Maximum number of names in all subfolders together.
  static let entryCountMax = 4_000

  /// The files and data directories, those of the upper levels first.
  private(set) var entries: [Entry] = []
  /// The subfolders that were not searched, by their relative paths.
  private(set) var skipped: [(name: String, obstacle: Obstacle)] = []
  private let root: String
  private let fileSystem: any FileSystem
  private var entryCount = 0
  /// The folders that were listed, by their inodes, so that a symlink does not add one twice.
  private var listed: [UInt64: [FileDetails]] = [:]

  /// Walks a folder.
  ///
  /// - Throws: `FileError` if the folder itself cannot be listed.
  init(_ root: String, entersHidden: Bool, on fileSystem: any FileSystem) throws(FileError) {
    (self.root, self.fileSystem) = (root, fileSystem)
    var level = children(try fileSystem.list(root), of: root, named: "", depth: 0)
    _ = try markAsListed(root)
    while !level.isEmpty {
      level = level.flatMap { entry in
        guard entry.status.kind == .directory else {
          entries.append(entry)
          return [Entry]()
        }
        do throws(FileError) {
          return try enter(entry, entersHidden: entersHidden)
        } catch {
          skipped.append((entry.name, .unreadable(error)))
          return []
        }
      }
    }
  }

  /// Marks a folder as visited; returns false if it was already visited, such as through a symlink.
  private mutating func markAsListed(_ path: String) throws(FileError) -> Bool {
    guard let details = try fileSystem.details(path), details.inode != 0 else { return true }
    guard listed[details.inode]?.contains(details) != true else { return false }
    listed[details.inode, default: []].append(details)
    return true
  }

  /// Returns the entries of a subfolder; empty for a data directory or a skipped folder.
  private mutating func enter(_ folder: Entry, entersHidden: Bool) throws(FileError) -> [Entry] {
    func skip(_ obstacle: Obstacle) -> [Entry] {
      skipped.append((folder.name, obstacle))
      return []
    }
    if folder.isHidden, !entersHidden { return skip(.hidden) }
    let path = WALDirectory.join(root, folder.name)
    guard try markAsListed(path) else { return [] }
    let content = try fileSystem.list(path)
    if DataDirLayout.isDataDirectory(path, content, on: fileSystem) {
      entries.append(folder)
      return []
    }
    guard folder.depth < Self.depthMax || content.isEmpty else { return skip(.tooDeep) }
    guard entryCount + content.count <= Self.entryCountMax else { return skip(.tooLarge) }
    entryCount += content.count
    return children(content, of: path, named: folder.name + "/", depth: folder.depth + 1)
  }

  /// Returns the entries of a folder that are searched.
  private mutating func children(
    _ content: [DirectoryEntry],
    of path: String,
    named prefix: String,
    depth: Int
  ) -> [Entry] {
    var content = content
    if BackupName.isOfKubespray(path, content), content.contains(where: { $0.name == "member" }) {
      content.removeAll { $0.name == "member" }
      skipped.append((prefix + "member", .copyForV2))
    }
    return content.map { Entry(name: prefix + $0.name, depth: depth, status: $0.status) }
  }
}

extension FolderWalk.Entry {
  fileprivate var isHidden: Bool { name.split(separator: "/").last?.hasPrefix(".") == true }
}
