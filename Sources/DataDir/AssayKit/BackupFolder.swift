internal import DataDirReading
internal import Environment
internal import Unpacking

/// The backups in a folder and in its dated subfolders, in the order in which they were written.
///
/// A job that fails can leave an empty file or an error message, under any name. That must not pass
/// unnoticed, so a file counts as the newest backup unless it is shown to be something else. Files are
/// unpacked only as far back as backups are asked for.
struct BackupFolder {
  private struct Entry {
    var path: String
    var details: FileDetails?

    var modified: Int64 { details?.modified ?? 0 }
    var folder: String { String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]) }
  }

  /// Number of levels of subfolders that are searched, as in `2026/01/02`.
  private static let depthMax = 3

  /// The folder, as it was named.
  let path: String
  /// Path of the newest backup, which may be empty or broken.
  private(set) var newest = ""
  /// The files before it, the newest first.
  private var files: [Entry] = []
  private var subfolders: [Entry] = []
  private let assay: Assay

  /// Lists a folder.
  ///
  /// - Throws: `FileError`, also if the folder or its newest subfolder has no backup.
  init(_ path: String, _ assay: Assay) throws(FileError) {
    (self.path, self.assay) = (path, assay)
    try list(path, depth: 0)
    files.sort { ($0.modified, $0.path) > ($1.modified, $1.path) }
    let position = try placeOfNewest()
    let found = files[position]
    try requireNoEmptySubfolder(after: found)
    newest = found.path
    // A link such as `latest.db` is no further backup.
    files = files[(position + 1)...].filter {
      $0.details?.inode ?? 0 == 0 || $0.details != found.details
    }
  }

  /// The paths of the backups before the newest one, the latest first.
  var earlier: some Sequence<String> { files.lazy.map(\.path).filter(isBackup) }

  private func isBackup(_ path: String) -> Bool {
    BackupName(path).isOfBackup || FileContent(of: path, assay) == .data
  }

  private mutating func list(_ folder: String, depth: Int) throws(FileError) {
    for entry in try assay.fileSystem.list(folder) where !entry.name.hasPrefix(".") {
      let inner = folder + (folder.hasSuffix("/") ? "" : "/") + entry.name
      if entry.status.kind == .file, !BackupName(inner).isUnfinished {
        files.append(Entry(path: inner, details: try assay.fileSystem.details(inner)))
      }
      let isDated = entry.name.count(where: \.isNumber) >= (depth == 0 ? 4 : 1)
      guard entry.status.kind == .directory, isDated, depth < Self.depthMax else { continue }
      subfolders.append(Entry(path: inner, details: try assay.fileSystem.details(inner)))
      try list(inner, depth: depth + 1)
    }
  }

  /// Returns the index of the newest backup, or of a newer file that a failed backup job left.
  private func placeOfNewest() throws(FileError) -> Int {
    let known = files.firstIndex { isBackup($0.path) }
    let model = known.map { files[$0] }
    let failed = files[..<(known ?? files.endIndex)].firstIndex { file in
      if let model {
        if BackupName.pattern(of: file.path) == BackupName.pattern(of: model.path) { return true }
        // Other programs keep their files around dated subfolders, as in `/var/backups`.
        guard BackupName.pattern(of: file.folder) == BackupName.pattern(of: model.folder) else {
          return false
        }
      }
      return !BackupName(file.path).isOfNote && FileContent(of: file.path, assay) == .rubble
    }
    guard let position = failed ?? known else {
      throw .failed(path: path, operation: "read", reason: "no backup in this folder")
    }
    return position
  }

  /// Throws if a later run of the same job has made its subfolder, and written no backup into it.
  private func requireNoEmptySubfolder(after newest: Entry) throws(FileError) {
    for folder in subfolders
    where BackupName.pattern(of: folder.path) == BackupName.pattern(of: newest.folder) {
      // To delete old backups changes the time of their folders, but not the names.
      guard folder.path > newest.folder, folder.modified > newest.modified,
        try !assay.fileSystem.list(folder.path).contains(where: { BackupName($0.name).isUnfinished }
        ),
        !files.contains(where: { $0.folder == folder.path && isBackup($0.path) })
      else { continue }
      throw .failed(path: folder.path, operation: "read", reason: "no backup in the newest folder")
    }
  }
}
