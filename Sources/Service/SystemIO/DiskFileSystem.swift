internal import ByteCoding
internal import CSystemCalls
package import Environment
internal import Glibc

/// The file system of this machine.
///
/// Files are opened for reading without blocking, and without changing their access time if their
/// owner allows that. Only regular files are opened: a FIFO or device in a data directory is
/// rejected first.
package struct DiskFileSystem: WritableFileSystem {
  /// Creates the file system.
  package init() {}

  package func status(_ path: String) throws(FileError) -> FileStatus {
    var buffer = stat()
    _ = try retryingInterrupts { unsafe stat(path.systemPath, &buffer) }.orThrow(path, "stat")
    return FileStatus(buffer)
  }

  package func list(_ path: String) throws(FileError) -> [DirectoryEntry] {
    guard let directory = unsafe opendir(path.systemPath) else {
      throw SystemError(code: errno).fileError(path, "open")
    }
    defer { unsafe closedir(directory) }
    var entries: [DirectoryEntry] = []
    while true {
      errno = 0
      guard let entry = unsafe readdir(directory) else { break }
      let name = unsafe withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
        String(systemBytes: unsafe Array(bytes.prefix { $0 != 0 }))
      }
      if name == "." || name == ".." { continue }
      // The target of a dangling link cannot be read, but the link's name must be listed.
      var buffer = stat()
      let found = unsafe fstatat(dirfd(directory), name.systemPath, &buffer, 0) == 0
      let status = found ? FileStatus(buffer) : FileStatus(kind: .other, byteCount: 0)
      entries.append(DirectoryEntry(name: name, status: status))
    }
    if errno != 0 { throw SystemError(code: errno).fileError(path, "list") }
    return entries.sorted { $0.name.systemBytes.lexicographicallyPrecedes($1.name.systemBytes) }
  }

  package func open(_ path: String) throws(FileError) -> any ReadableFile {
    // Opening a device can already have side effects, so check the kind first.
    try status(path).requireFile(path)
    var opened = Descriptor.open(path, O_RDONLY | withoutAccessTime)
    if opened.failure?.code == EPERM { opened = Descriptor.open(path, O_RDONLY) }
    return try DiskFile(path: path, descriptor: opened.orThrow(path, "open"))
  }

  package func details(_ path: String) throws(FileError) -> FileDetails? {
    var buffer = stat()
    _ = try retryingInterrupts { unsafe stat(path.systemPath, &buffer) }.orThrow(path, "stat")
    var details = FileDetails(buffer)
    details.isMountPoint = unsafe is_mount_point(path.systemPath) != 0
    return details
  }

  package func lockHolders(of path: String) throws(FileError) -> [LockHolder] {
    guard let details = try details(path) else { return [] }
    return ProcessTable.lockHolders(of: details)
  }

  package func otherWriters(of path: String) throws(FileError) -> [LockHolder] {
    try details(path).map(ProcessTable.otherWriters) ?? []
  }

  package func createDirectory(_ path: String) throws(FileError) {
    _ = try retryingInterrupts { unsafe mkdir(path.systemPath, 0o700) }.orThrow(path, "create")
  }

  package func create(_ path: String) throws(FileError) -> any WritableFile {
    let opened = Descriptor.open(path, O_RDWR | O_CREAT | O_EXCL, mode: 0o600)
    return try DiskFile(path: path, descriptor: opened.orThrow(path, "create"))
  }

  package func openForWriting(_ path: String) throws(FileError) -> any WritableFile {
    try status(path).requireFile(path)
    let opened = Descriptor.open(path, O_RDWR)
    return try DiskFile(path: path, descriptor: opened.orThrow(path, "open for writing"))
  }

  package func rename(_ source: String, to target: String) throws(FileError) {
    let outcome = retryingInterrupts { unsafe Glibc.rename(source.systemPath, target.systemPath) }
    guard let error = outcome.failure else { return }
    // These errors are about the target, not the source.
    let isAboutTarget = [EISDIR, ENOTDIR, EEXIST].contains(error.code)
    throw error.fileError(isAboutTarget ? target : source, "rename to \(target)")
  }

  package func exchange(_ first: String, with second: String) throws(FileError) {
    let outcome = retryingInterrupts {
      unsafe renameat2(AT_FDCWD, first.systemPath, AT_FDCWD, second.systemPath, exchangeFlag)
    }
    _ = try outcome.orThrow(first, "exchange with \(second)")
  }

  package func link(_ file: String, as name: String) throws(FileError) {
    _ = try retryingInterrupts { unsafe Glibc.link(file.systemPath, name.systemPath) }.orThrow(
      file,
      "link as \(name)"
    )
  }

  package func createLink(_ path: String, to target: String) throws(FileError) {
    _ = try retryingInterrupts { unsafe symlink(target.systemPath, path.systemPath) }.orThrow(
      path,
      "link to \(target)"
    )
  }

  package func realPath(_ path: String) throws(FileError) -> String {
    guard let real = unsafe realpath(path.systemPath, nil) else {
      throw SystemError(code: errno).fileError(path, "resolve")
    }
    defer { unsafe free(real) }
    let bytes = unsafe UnsafeRawBufferPointer(start: real, count: strlen(real))
    return String(systemBytes: unsafe Array(bytes))
  }

  package func room(at path: String) throws(FileError) -> DiskRoom? {
    var buffer = statvfs()
    _ = try retryingInterrupts { unsafe statvfs(path.systemPath, &buffer) }.orThrow(path, "stat")
    // Some file systems in user space report no size at all.
    guard buffer.f_flag & UInt(ST_RDONLY) == 0, buffer.f_blocks > 0 else { return nil }
    var file = stat()
    _ = try retryingInterrupts { unsafe stat(path.systemPath, &file) }.orThrow(path, "stat")
    return DiskRoom(
      byteCount: Int(clamping: buffer.f_bavail) * Int(clamping: buffer.f_frsize),
      // btrfs reports 0 inodes, because it has no limit.
      inodeCount: buffer.f_files == 0 ? .max : Int(clamping: buffer.f_favail),
      allocatedByteCount: Int(clamping: file.st_blocks) * 512
    )
  }

  package func syncDirectory(_ path: String) throws(FileError) {
    let directory = try Descriptor.open(path, O_RDONLY | O_DIRECTORY).orThrow(path, "open")
    _ = try retryingInterrupts { fsync(directory.number) }.orThrow(path, "sync")
  }

  package func setOwnership(of path: String, to details: FileDetails) throws(FileError) {
    let now = try self.details(path)
    if now?.owner != details.owner || now?.group != details.group {
      _ = try retryingInterrupts { unsafe chown(path.systemPath, details.owner, details.group) }
        .orThrow(path, "change the owner")
    }
    _ = try retryingInterrupts { unsafe chmod(path.systemPath, mode_t(details.permissions)) }
      .orThrow(path, "change the permissions")
  }

  package func remove(_ path: String) throws(FileError) {
    var buffer = stat()
    _ = try retryingInterrupts { unsafe lstat(path.systemPath, &buffer) }.orThrow(path, "remove")
    let isDirectory = buffer.st_mode & S_IFMT == S_IFDIR
    _ = try retryingInterrupts {
      unsafe isDirectory ? rmdir(path.systemPath) : unlink(path.systemPath)
    }
    .orThrow(path, "remove")
  }

  package func lock(_ path: String, _ mode: LockMode) throws(FileError) -> any FileLock {
    try status(path).requireFile(path)
    // Some systems require write access for an exclusive lock.
    let access = mode == .exclusive ? O_RDWR : O_RDONLY
    let descriptor = try Descriptor.open(path, access).orThrow(path, "open for locking")
    return try DiskFileLock(descriptor, path: path, mode)
  }

  package func lockDirectory(_ path: String) throws(FileError) -> any FileLock {
    let descriptor = try Descriptor.open(path, O_RDONLY | O_DIRECTORY).orThrow(path, "open")
    return try DiskFileLock(descriptor, path: path, .exclusive, isDirectory: true)
  }

  package func copyAttributes(of source: String, to target: String) throws(FileError) {
    try ExtendedAttributes(of: source).give(to: target)
  }

  /// `RENAME_EXCHANGE`, which the C headers do not expose by default.
  private var exchangeFlag: UInt32 { 1 << 1 }

  /// `O_NOATIME`, which only Linux has and which the C headers do not expose by default.
  private var withoutAccessTime: Int32 { 0o1_000_000 }
}

extension Result {
  /// The error, if this is one.
  fileprivate var failure: Failure? {
    if case .failure(let error) = self { error } else { nil }
  }
}
