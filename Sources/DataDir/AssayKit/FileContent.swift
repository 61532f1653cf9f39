internal import DataDirReading
internal import Environment
internal import Histories
internal import Unpacking

/// What a file in a folder of backups holds, after it is unpacked.
enum FileContent {
  /// A database, or an archive that may have one.
  case data
  /// Nothing, an error message, a broken archive or unknown bytes, as a failed job leaves them.
  case rubble
  /// Something sound that is no backup: a digest, a WAL segment, a text, or an archive of manifests.
  case other

  /// Greatest depth of folders in an archive that is searched.
  private static let depthMax = 16

  /// Unpacks a file, and looks at it.
  init(of path: String, _ assay: Assay) {
    assay.unpack([path])
    do { self = try Self.read(path, on: assay.fileSystem) } catch { self = .rubble }
  }

  private static func read(_ path: String, on files: any FileSystem) throws(FileError) -> Self {
    guard try files.status(path).kind == .file else {
      if try files.list(path).isEmpty { return .rubble }
      return try mayHaveData(path, depth: 0, on: files) ? .data : .other
    }
    if let kind = try SourceFolder.kind(ofFile: path, on: files) {
      return kind == .backup || kind == .database ? .data : .other
    }
    if try Digest(at: path, on: files) != nil { return .other }
    let head = try files.open(path).bytes(at: 0, byteCount: ActualFormat.headByteCount)
    let isText = head.contains { $0 > 0x20 } && head.allSatisfy { $0 >= 0x20 || 9...13 ~= $0 }
    let text = String(decoding: head, as: UTF8.self).lowercased()
    return isText && !text.contains("error") && !text.contains("snapshot") ? .other : .rubble
  }

  /// Whether a folder of an archive has a file of etcd, also a broken one, or cannot be searched.
  private static func mayHaveData(_ folder: String, depth: Int, on files: any FileSystem)
    throws(FileError) -> Bool
  {
    guard depth < depthMax else { return true }
    for entry in try files.list(folder) {
      let path = folder + "/" + entry.name
      switch entry.status.kind {
      case .directory:
        if entry.name == "member" { return true }
        if try mayHaveData(path, depth: depth + 1, on: files) { return true }
      case .file:
        if BackupName(path).isOfBackup { return true }
        if try SourceFolder.kind(ofFile: path, on: files) != nil { return true }
      case .other: continue
      }
    }
    return false
  }
}

extension Assay {
  /// Whether a path is a sound archive with nothing of etcd, such as the manifests of OpenShift.
  func isForeignArchive(_ path: String) -> Bool {
    unpack([path])
    guard fileSystem.isUnpacked(path), !BackupName(path).isOfBackup,
      case .success(let status) = Result(catching: { try fileSystem.status(path) })
    else { return false }
    return status.kind == .directory && FileContent(of: path, self) == .other
  }
}
