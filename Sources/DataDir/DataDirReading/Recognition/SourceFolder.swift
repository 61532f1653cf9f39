internal import ByteCoding
package import Environment

/// A folder that stands for the sources in it: backups, data directories or segments.
///
/// Its subfolders add backups and segments. Of a data directory in a subfolder only the database is
/// used, because an old copy of a member would otherwise count as that member.
package struct SourceFolder {
  /// Paths of the sources, in the order of their names.
  package private(set) var paths: [String] = []
  /// Relative paths of the ignored files, such as hidden folders and partial downloads.
  package private(set) var otherNames: [String] = []
  /// Relative paths of the data directories of which only the database is used.
  package private(set) var copyNames: [String] = []
  /// Maps database path to data directory, for each of ``copyNames`` that has a WAL.
  package private(set) var copies: [String: String] = [:]
  /// Why files or folders that may have etcd's data are not used, a line for each.
  package private(set) var failures: [String] = []
  private let root: String
  private let fileSystem: any WritableFileSystem
  private var named: [String]
  private var hasSegment = false
  /// The data directory, if the folder is one member's volume; skipped subfolders then get a remark.
  package private(set) var member: String?
  private var isVolume: Bool { member != nil }

  /// Lists a folder; nil if the path is no folder, is a part of a data directory, or has no source
  /// but one data directory, which `verify` finds by itself.
  ///
  /// - Parameters:
  ///   - path: The folder.
  ///   - named: The other paths of the command; a data directory among them is not added again.
  ///   - fileSystem: Resolves symbolic links; it is only read.
  /// - Throws: `FileError` if the folder cannot be listed, or has too many names.
  package init?(_ path: String, beside named: [String], on fileSystem: any WritableFileSystem)
    throws(FileError)
  {
    (root, self.named, self.fileSystem) = (path, named, fileSystem)
    guard try fileSystem.exists(path), try fileSystem.status(path).kind == .directory,
      DataDirLayout.directory(path, try fileSystem.list(path), on: fileSystem) == nil
    else { return nil }
    let walk = try FolderWalk(path, entersHidden: false, on: fileSystem)
    let top = walk.entries.filter { $0.depth == 0 }
    guard top.count <= FolderWalk.entryCountMax else { throw Self.tooLarge(path) }
    for entry in top { add(entry) }
    var members = top.filter { $0.status.kind == .directory }.map {
      WALDirectory.join(path, $0.name)
    }
    if paths.count <= 1, !hasSegment, members.isEmpty {
      // If the folder is the mount point of a member's volume, use its only data directory.
      members = try TargetSearch(path, on: fileSystem).directories
      guard members.count <= 1 else { return nil }
      paths += members
    }
    (member, self.named) = (members.count == 1 ? members[0] : nil, named + members)
    for entry in walk.entries where entry.depth > 0 { add(entry) }
    if paths.isEmpty || isVolume && paths == members { return nil }
    for (name, obstacle) in walk.skipped where !isNamed(name) {
      try add(name, skippedFor: obstacle)
    }
    paths.sort()
  }

  /// Records an entry as a source, as ignored, or as a failure if it cannot be read.
  private mutating func add(_ entry: FolderWalk.Entry) {
    let path = WALDirectory.join(root, entry.name)
    do throws(FileError) {
      guard entry.status.kind != .directory else {
        if entry.depth == 0 { paths.append(path) } else { try addCopy(entry.name) }
        return
      }
      let kind = entry.status.kind == .file ? try Self.kind(ofFile: path, on: fileSystem) : nil
      // A `.part` file is an unfinished download of `etcdctl snapshot save`.
      if kind == nil || kind == .snapshot || entry.depth > 0 && entry.name.hasSuffix(".part") {
        otherNames.append(entry.name)
      } else {
        paths.append(path)
        hasSegment = hasSegment || kind == .segment
      }
    } catch {
      failures.append(error.message)
    }
  }

  /// Whether the other paths on the command line cover all of a subfolder.
  private func isNamed(_ name: String) -> Bool {
    // A path that cannot be read gets its own error.
    func real(_ path: String) -> String? {
      do throws(FileError) { return try fileSystem.realPath(path) + "/" } catch { return nil }
    }
    let folder = WALDirectory.join(root, name)
    guard let path = real(folder), let top = real(root) else { return false }
    let others = named.compactMap(real)
    if others.contains(where: { path.hasPrefix($0) && !top.hasPrefix($0) }) { return true }
    guard others.contains(where: { $0.hasPrefix(path) }),
      case .success(let content) = Result(catching: { try fileSystem.list(folder) })
    else { return false }
    // A part of a data directory, such as its `member`, stands for all of it.
    return DataDirLayout.isDataDirectory(folder, content, on: fileSystem)
      || content.allSatisfy { entry in
        real("\(folder)/\(entry.name)") == path + entry.name + "/"
          && isNamed("\(name)/\(entry.name)")
      }
  }

  /// Adds the database of a data directory in a subfolder, unless the directory is named itself.
  private mutating func addCopy(_ name: String) throws(FileError) {
    guard !isNamed(name) else { return }
    guard !isVolume else { return otherNames.append(name) }
    let path = WALDirectory.join(root, name)
    let layout = DataDirLayout.directory(path, try fileSystem.list(path), on: fileSystem)
    guard let database = layout?.database?.path, try fileSystem.exists(database) else {
      return failures.append(
        "\(shown(path)): a data directory without a database; name it to use it"
      )
    }
    paths.append(database)
    copyNames.append(name)
    if layout?.wal != nil { copies[database] = path }
  }

  /// Records a subfolder that was not searched.
  private mutating func add(_ name: String, skippedFor obstacle: FolderWalk.Obstacle)
    throws(FileError)
  {
    let start = "\(shown(WALDirectory.join(root, name))): not searched, because"
    guard !isVolume else { return otherNames.append(name) }
    switch obstacle {
    case .hidden, .copyForV2: otherNames.append(name)
    // Only root can read this folder, and every ext4 volume has one.
    case .unreadable where name.split(separator: "/").last == "lost+found": otherNames.append(name)
    case .unreadable(let error): failures.append(error.message)
    case .tooDeep:
      failures.append("\(start) it is more than \(FolderWalk.depthMax) levels deep; name it, too")
    case .tooLarge: throw Self.tooLarge(WALDirectory.join(root, name))
    }
  }

  private static func tooLarge(_ path: String) -> FileError {
    let reason = "the limit is \(grouped(FolderWalk.entryCountMax)) names; name smaller folders"
    return .failed(path: path, operation: "not searched", reason: reason)
  }

  /// Returns what a file is; nil if it is nothing of etcd's.
  ///
  /// A packed file may be a backup.
  package static func kind(ofFile path: String, on fileSystem: any FileSystem) throws(FileError)
    -> TargetKind?
  {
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
