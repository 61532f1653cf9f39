internal import ByteCoding

/// Read and write access to files; code that only checks data uses `FileSystem` instead.
package protocol WritableFileSystem: FileSystem {
  /// Creates a directory with mode 0700; its parent must exist.
  func createDirectory(_ path: String) throws(FileError)
  /// Creates a file with mode 0600; throws if the path exists.
  func create(_ path: String) throws(FileError) -> any WritableFile
  /// Opens an existing file for writing and keeps its content.
  func openForWriting(_ path: String) throws(FileError) -> any WritableFile
  /// Renames a file or directory; replaces a file that exists at the target.
  func rename(_ source: String, to target: String) throws(FileError)
  /// Exchanges two files or directories atomically: a crash leaves either both or neither moved.
  ///
  /// - Throws: ``FileError``, also if the file system cannot do this.
  func exchange(_ first: String, with second: String) throws(FileError)
  /// Gives a file a second name, under which it is the same file.
  ///
  /// - Throws: ``FileError``, also if the file system cannot do this.
  func link(_ file: String, as name: String) throws(FileError)
  /// Creates a symbolic link.
  ///
  /// - Throws: ``FileError``, also if the file system has none.
  func createLink(_ path: String, to target: String) throws(FileError)

  /// Makes a directory's entries durable.
  func syncDirectory(_ path: String) throws(FileError)
  /// Gives a file or directory an owner, a group and permissions.
  ///
  /// Does nothing if the file system has none.
  ///
  /// - Throws: ``FileError/notPermitted(path:)`` if only another user may do that.
  func setOwnership(of path: String, to details: FileDetails) throws(FileError)
  /// Gives a file the extended attributes of another, such as its ACL and its label of SELinux.
  ///
  /// Does nothing if the file system has none.
  func copyAttributes(of source: String, to target: String) throws(FileError)
  /// Removes a file or an empty directory.
  func remove(_ path: String) throws(FileError)
  /// Takes a lock on a file; does not wait if another process holds a conflicting lock.
  ///
  /// - Returns: The lock, which is held until it is unlocked or its last reference is gone.
  /// - Throws: ``FileError/locked(path:)`` if there is a conflicting lock.
  func lock(_ path: String, _ mode: LockMode) throws(FileError) -> any FileLock
  /// Takes an exclusive lock on a directory, in the same way.
  ///
  /// - Throws: ``FileError/locked(path:)`` if another process has it.
  func lockDirectory(_ path: String) throws(FileError) -> any FileLock
  /// Returns the other processes that have a file open for writing.
  ///
  /// Processes that the caller has no permission to inspect are left out.
  func otherWriters(of path: String) throws(FileError) -> [LockHolder]
}

extension WritableFileSystem {
  package func otherWriters(of path: String) throws(FileError) -> [LockHolder] { [] }

  package func setOwnership(of path: String, to details: FileDetails) throws(FileError) {}

  package func copyAttributes(of source: String, to target: String) throws(FileError) {}

  package func lockDirectory(_ path: String) throws(FileError) -> any FileLock {
    throw .failed(path: path, operation: "lock", reason: "not supported")
  }

  package func exchange(_ first: String, with second: String) throws(FileError) {
    throw .failed(path: first, operation: "exchange", reason: "not supported")
  }

  package func createLink(_ path: String, to target: String) throws(FileError) {
    throw .failed(path: path, operation: "link", reason: "not supported")
  }

  package func link(_ file: String, as name: String) throws(FileError) {
    throw .failed(path: file, operation: "link", reason: "not supported")
  }
}

/// A file open for writing.
package protocol WritableFile: Sendable {
  /// Writes bytes at an offset and extends the file if needed.
  func write(_ bytes: [UInt8], at offset: Int) throws(FileError)
  /// Writes the bytes of a span at an offset and extends the file if needed.
  func write(_ bytes: RawSpan, at offset: Int) throws(FileError)
  /// Truncates or extends the file to a size; new bytes are zero.
  func truncate(to byteCount: Int) throws(FileError)
  /// Extends the file to a size with zeros, and reserves the space on the disk.
  ///
  /// Later writes up to this size do not fail because the disk is full.
  ///
  /// - Precondition: `byteCount` is not less than the size of the file.
  func allocate(byteCount: Int) throws(FileError)
  /// Starts to write new content to the disk and does not wait for it, so that a later sync is
  /// short.
  ///
  /// Nothing is durable before that sync, which also reports errors.
  func startWriteback()
  /// Makes the file's content and size durable, like `fsync`.
  func sync() throws(FileError)
  /// Makes the file's content durable, and its size only if needed to read it, like `fdatasync`.
  func syncData() throws(FileError)
}

extension WritableFile {
  package func write(_ bytes: RawSpan, at offset: Int) throws(FileError) {
    try write(bytes.array(), at: offset)
  }

  package func allocate(byteCount: Int) throws(FileError) { try truncate(to: byteCount) }

  package func startWriteback() {}

  package func syncData() throws(FileError) { try sync() }
}

extension WritableFileSystem {
  /// Creates a file with the given bytes and syncs it.
  ///
  /// The file's name is durable only after the directory is synced too.
  package func createFile(_ path: String, _ bytes: [UInt8]) throws(FileError) {
    let file = try create(path)
    try file.write(bytes, at: 0)
    try file.sync()
  }

  /// Takes an exclusive lock on a file.
  package func lock(_ path: String) throws(FileError) -> any FileLock {
    try lock(path, .exclusive)
  }
}
