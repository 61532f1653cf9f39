/// An error of a file system call, with its path.
package enum FileError: Error, Equatable, Sendable {
  /// Nothing exists at the path.
  case notFound(path: String)
  /// Permission was denied.
  case notPermitted(path: String)
  /// The path is a directory where a file is needed, or the reverse.
  case wrongKind(path: String, wanted: FileKind)
  /// Something already exists at the path.
  case alreadyExists(path: String)
  /// Another process holds a conflicting lock on the file.
  case locked(path: String)
  /// The connection to a host has ended, or the caller has canceled; the file may be sound.
  case interrupted(path: String, reason: String)
  /// Any other error; `reason` is the text of the operating system or of the caller.
  case failed(path: String, operation: String, reason: String)

  /// One-line error message that starts with the path.
  package var message: String {
    switch self {
    case .notFound(let path): "\(path): no such file or directory"
    case .notPermitted(let path): "\(path): permission denied"
    case .wrongKind(let path, .directory): "\(path): not a directory"
    case .wrongKind(let path, .file): "\(path): is a directory"
    case .wrongKind(let path, .other): "\(path): not a regular file"
    case .alreadyExists(let path): "\(path): already exists"
    case .locked(let path): "\(path): locked by another process"
    case .interrupted(let path, let reason): "\(path): \(reason)"
    case .failed(let path, let operation, let reason): "\(path): \(operation): \(reason)"
    }
  }
}

/// The type of a directory entry.
package enum FileKind: Equatable, Sendable {
  /// A regular file.
  case file
  /// A directory.
  case directory
  /// A socket, a device or any other type; etcd stores no data in these.
  case other
}

/// Type and size of a file or directory.
package struct FileStatus: Equatable, Sendable {
  /// Type of the file; symbolic links are followed.
  package var kind: FileKind
  /// Size in bytes; zero for directories.
  package var byteCount: Int

  /// Creates a status.
  package init(kind: FileKind, byteCount: Int) {
    self.kind = kind
    self.byteCount = byteCount
  }
}

/// Owner, permissions, identity and modification time of a file.
package struct FileDetails: Equatable, Sendable {
  /// User ID of the owner.
  package var owner: UInt32
  /// Group ID.
  package var group: UInt32
  /// The nine permission bits: read, write and execute for owner, group and others.
  package var permissions: UInt16
  /// ID of the device that stores the file.
  package var device: UInt64
  /// Inode number of the file on its device.
  package var inode: UInt64
  /// Time of the last change of the file's content, in nanoseconds since 1970.
  package var modified: Int64
  /// Whether it is known to be a mount point; a bind mount has the device of its parent.
  package var isMountPoint = false

  /// Creates details.
  package init(
    owner: UInt32,
    group: UInt32,
    permissions: UInt16,
    device: UInt64 = 0,
    inode: UInt64 = 0,
    modified: Int64 = 0
  ) {
    self.owner = owner
    self.group = group
    self.permissions = permissions
    self.device = device
    self.inode = inode
    self.modified = modified
  }
}

/// An entry of a directory.
package struct DirectoryEntry: Equatable, Sendable {
  /// Last path component.
  package var name: String
  /// Type and size of the file.
  package var status: FileStatus

  /// Creates an entry.
  package init(name: String, status: FileStatus) {
    self.name = name
    self.status = status
  }
}

/// Read-only access to files, on disk or in memory.
///
/// For writing, see ``WritableFileSystem``.
package protocol FileSystem: Sendable {
  /// Returns type and size of the file at a path; symbolic links are followed.
  func status(_ path: String) throws(FileError) -> FileStatus
  /// Lists a directory, sorted by the bytes of the names, without `.` and `..`.
  func list(_ path: String) throws(FileError) -> [DirectoryEntry]
  /// Opens a regular file for reading only.
  func open(_ path: String) throws(FileError) -> any ReadableFile
  /// Returns owner, permissions and identity of a path; nil if the file system has none.
  ///
  /// Symbolic links are followed.
  func details(_ path: String) throws(FileError) -> FileDetails?
  /// Returns the path of an existing file without `.`, `..` and symbolic links.
  func realPath(_ path: String) throws(FileError) -> String
  /// Returns the processes that hold a lock on a file, without taking a lock.
  func lockHolders(of path: String) throws(FileError) -> [LockHolder]
  /// Returns the free space on the disk of a path; nil if it is unknown, or the disk is read-only.
  func room(at path: String) throws(FileError) -> DiskRoom?
}

/// The free space on the disk of a path, and the space that the path already uses.
package struct DiskRoom: Equatable, Sendable {
  /// Number of bytes that can still be written.
  package var byteCount: Int
  /// Number of free inodes; `Int.max` if the file system has no limit.
  package var inodeCount: Int
  /// Number of bytes allocated to the path; less than its size for a sparse file.
  package var allocatedByteCount: Int

  /// Creates the value.
  package init(byteCount: Int, inodeCount: Int, allocatedByteCount: Int) {
    self.byteCount = byteCount
    self.inodeCount = inodeCount
    self.allocatedByteCount = allocatedByteCount
  }
}

extension FileSystem {
  package func details(_ path: String) throws(FileError) -> FileDetails? { nil }

  package func realPath(_ path: String) throws(FileError) -> String { path }

  package func lockHolders(of path: String) throws(FileError) -> [LockHolder] { [] }

  package func room(at path: String) throws(FileError) -> DiskRoom? { nil }
}

/// A file open for reading; several threads can read at the same time.
package protocol ReadableFile: Sendable {
  /// Size in bytes when the file was opened.
  var byteCount: Int { get }
  /// Reads bytes of the file into a buffer.
  ///
  /// - Parameters:
  ///   - offset: Byte offset in the file.
  ///   - buffer: Receives the bytes; its size does not change.
  ///   - start: Index in the buffer for the first byte.
  ///   - byteCount: Number of bytes to read; `start + byteCount` is at most the size of the buffer.
  /// - Returns: Number of bytes read; less than `byteCount` only at the end of the file.
  /// - Throws: ``FileError`` if the operating system reports an error, for example a bad sector.
  func read(
    at offset: Int,
    into buffer: inout [UInt8],
    from start: Int,
    byteCount: Int
  ) throws(FileError) -> Int
  /// Finds the next range of a sparse file that is not a hole.
  ///
  /// - Parameter offset: Byte offset to start at; not past the end of the file.
  /// - Returns: The first range with data at or after `offset`; nil if only a hole follows.
  /// - Throws: ``FileError`` if the operating system reports an error.
  func nextData(from offset: Int) throws(FileError) -> Range<Int>?
  /// Maps the file into memory, read-only; later writes to the file are visible in the mapping.
  ///
  /// - Parameter byteCount: Length of the mapping in bytes; may be more than the size of the file.
  /// - Returns: The mapping; nil if this file system has no mappings, so callers must use
  ///   ``read(at:into:from:byteCount:)``.
  /// - Throws: ``FileError`` if the operating system reports an error.
  func map(byteCount: Int) throws(FileError) -> (any FileMapping)?
  /// Lets the kernel copy a range to the same place in another file, or share its blocks.
  ///
  /// - Returns: Whether all of it was copied. If not, the caller reads and writes it, and so meets
  ///   any error itself.
  func copy(_ range: Range<Int>, to target: any WritableFile) -> Bool
}

extension ReadableFile {
  package func nextData(from offset: Int) throws(FileError) -> Range<Int>? {
    offset < byteCount ? offset..<byteCount : nil
  }

  package func map(byteCount: Int) throws(FileError) -> (any FileMapping)? { nil }

  package func copy(_ range: Range<Int>, to target: any WritableFile) -> Bool { false }

  /// Reads a range of bytes, up to the end of the file.
  ///
  /// - Parameters:
  ///   - offset: Byte offset of the first byte.
  ///   - wanted: Number of bytes to read; no more memory is allocated than the file has bytes.
  /// - Returns: The bytes; fewer than `wanted` only at the end of the file.
  /// - Throws: ``FileError`` if the operating system reports an error.
  package func bytes(at offset: Int, byteCount wanted: Int) throws(FileError) -> [UInt8] {
    var buffer: [UInt8] = []
    try extend(&buffer, from: offset, to: wanted)
    return buffer
  }

  /// Reads the bytes that follow some that were read, up to the end of the file.
  ///
  /// - Parameters:
  ///   - buffer: The bytes that were read.
  ///   - offset: Byte offset of the first of them.
  ///   - wanted: Number of bytes that the buffer is to have at least.
  /// - Throws: ``FileError`` if the operating system reports an error.
  package func extend(_ buffer: inout [UInt8], from offset: Int, to wanted: Int) throws(FileError) {
    guard offset >= 0, offset < byteCount, case let known = buffer.count,
      case let total = min(wanted, byteCount - offset), total > known
    else { return }
    var whole = [UInt8](repeating: 0, count: total)
    whole.replaceSubrange(0..<known, with: buffer)
    let found = try read(at: offset + known, into: &whole, from: known, byteCount: total - known)
    whole.removeLast(total - known - found)
    buffer = whole
  }
}

/// Common operations that take several calls of the protocol.
extension FileSystem {
  /// Reads a whole file.
  ///
  /// - Parameters:
  ///   - path: Path of the file.
  ///   - byteCountMax: Maximum size of the file; checked before memory is allocated.
  /// - Returns: The file's bytes; fewer than its size if another process truncated it meanwhile.
  /// - Throws: ``FileError/failed(path:operation:reason:)`` if the file is larger than the maximum,
  ///   and any other ``FileError`` if it cannot be read.
  package func contents(
    of path: String,
    byteCountMax: Int
  ) throws(FileError) -> [UInt8] {
    let file = try open(path)
    guard file.byteCount <= byteCountMax else {
      let reason = "\(file.byteCount) bytes are more than the limit of \(byteCountMax)"
      throw .failed(path: path, operation: "read", reason: reason)
    }
    return try file.bytes(at: 0, byteCount: file.byteCount)
  }

  /// Whether anything exists at a path.
  package func exists(_ path: String) throws(FileError) -> Bool {
    do {
      _ = try status(path)
      return true
    } catch {
      if case .notFound = error { return false }
      throw error
    }
  }
}

/// A file mapped into memory.
///
/// Later writes to the file are visible in the mapping. Memory past the end of the file must not be
/// read. The address stays valid while the mapping exists, even if the file is renamed or removed.
package protocol FileMapping: AnyObject, Sendable {
  /// Address of the file's first byte.
  var address: UInt { get }
  /// Length of the mapping in bytes; may be more than the size of the file.
  var byteCount: Int { get }
}
