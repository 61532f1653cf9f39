package import Environment

/// The backups in a folder, in the order in which they were written.
package struct BackupFolder {
  /// Paths of the backups, the newest first.
  package let paths: [String]

  /// Lists a folder.
  ///
  /// A job that fails can leave an empty file, or an error message, under the name of a backup. Such
  /// a file must not pass unnoticed, so a file counts by its content, or by the end of its name.
  /// Hidden files, and those that `etcdctl` or `assay` is still writing, do not count.
  ///
  /// - Throws: `FileError`, also if the folder has no backup.
  package init(_ path: String, on fileSystem: any FileSystem) throws(FileError) {
    func ending(_ name: String) -> Substring {
      name.drop { $0 != "." }.split(separator: ".").last ?? ""
    }
    let entries = try fileSystem.list(path).filter { entry in
      entry.status.kind == .file && !entry.name.hasPrefix(".")
        && !["part", "tmp"].contains(ending(entry.name))
    }
    var (known, endings) = (Set<String>(), Set<Substring>(["db", "snap", "gz", "tgz", "zip"]))
    for entry in entries {
      let kind = try SourceFolder.kind(ofFile: WALDirectory.join(path, entry.name), on: fileSystem)
      guard kind == .backup || kind == .database else { continue }
      known.insert(entry.name)
      endings.insert(ending(entry.name))
    }
    var found: [(modified: Int64, path: String)] = []
    for entry in entries where known.contains(entry.name) || endings.contains(ending(entry.name)) {
      let inner = WALDirectory.join(path, entry.name)
      found.append((try fileSystem.details(inner)?.modified ?? 0, inner))
    }
    guard !found.isEmpty else {
      throw .failed(path: path, operation: "read", reason: "no backup in this folder")
    }
    // A link such as `latest.db` is no further backup.
    var last: FileDetails?
    var paths: [String] = []
    for (_, inner) in found.sorted(by: >) {
      let details = try fileSystem.details(inner)
      if let details, details.inode != 0, last == details { continue }
      last = details
      paths.append(inner)
    }
    self.paths = paths
  }
}
