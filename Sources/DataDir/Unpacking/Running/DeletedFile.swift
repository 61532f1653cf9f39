internal import DataDirReading
internal import Environment
internal import SystemIO

/// A file that has lost its name, and is read through `/proc/PID/fd` of a process that has it open.
///
/// The process may end at any moment, and the path with it. So the file is opened once. Of a database
/// that a server has locked, one commit is copied.
struct DeletedFile {
  /// What the file holds; it no longer depends on the process.
  let content: any ReadableFile
  /// Whether a server was still using it.
  let isInUse: Bool

  /// Opens a deleted file; nil if the path leads to anything else.
  ///
  /// - Throws: `FileError`, also if there is no room for the copy.
  init?(_ path: String, on disk: DiskFileSystem, progress: any ProgressSink) throws {
    guard
      case .failure(.notFound) = Result(catching: { () throws(FileError) in
        try disk.realPath(path)
      }), case .success(let status) = Result(catching: { try disk.status(path) }),
      status.kind == .file
    else { return nil }
    let file = try disk.open(path)
    isInUse = try DatabaseFile(file, name: path).looksLikeBolt && Self.isLocked(path, on: disk)
    guard isInUse else {
      content = file
      return
    }
    do {
      content = try DatabaseCopier(path, on: disk, progress: progress).copy()
    } catch FileError.notFound {
      // The server has ended, so the file stands still.
      content = file
    }
  }

  /// Tries the lock, because that of a server in another container is not listed.
  private static func isLocked(_ path: String, on disk: DiskFileSystem) -> Bool {
    do {
      try disk.lock(path, .shared).unlock()
      return false
    } catch {
      if case .notFound = error { return false }
      return true
    }
  }
}
