package import ByteCoding
internal import DataDirReading
package import Environment
package import RemoteFiles
internal import Synchronization
internal import SystemIO

/// The files of this machine, where a stored backup appears as what it holds.
///
/// After ``unpack(_:progress:)``, the path of `backup.db.gz` is the backup, and that of
/// `member.tar.gz` is a folder with `member` in it. These are read-only, and so is a path on
/// another host, which unpacks its files itself.
package final class UnpackingFileSystem: Sendable {
  /// What appears at a path, or why nothing does.
  private struct Mount {
    var path: [UInt8]
    var tree: Result<ArchiveTree, FileError>
    /// What makes plain files of it; nil for a pipe.
    var command: ShellCommand?
  }

  private let disk = DiskFileSystem()
  private let mounts = Mutex<[Mount]>([])

  /// The files on other hosts.
  package let remote: RemoteFileSystem
  /// Whether reads are to fail from now on; nil if they never are.
  package let isCanceled: (@Sendable () -> Bool)?

  /// Creates the file system, with nothing unpacked.
  ///
  /// - Parameters:
  ///   - version: The version that `assay` must have on other hosts.
  ///   - isCanceled: Is asked before each read.
  package init(version: String, isCanceled: (@Sendable () -> Bool)? = nil) {
    (remote, self.isCanceled) = (RemoteFileSystem(version: version), isCanceled)
  }

  /// Unpacks a file, reads a pipe to its end, or holds a deleted file; other paths stay as they are.
  ///
  /// A path may lead into an archive, as `backups.tar/1.db` does. If unpacking fails, every later
  /// use of the path throws the reason.
  ///
  /// - Returns: A remark for the user, if other programs cannot take the file as it is.
  package func unpack(_ path: String, progress: any ProgressSink) -> String? {
    guard RemotePath(path) == nil else { return nil }
    let outer = archive(around: path).flatMap { unpack($0, progress: progress) }
    return holdIfDeleted(path, progress: progress) ?? unpackFile(path, progress: progress) ?? outer
  }

  /// Keeps a deleted file at its path in `/proc`; returns a remark if the path is such a file.
  private func holdIfDeleted(_ path: String, progress: any ProgressSink) -> String? {
    guard !isUnpacked(path), !SequentialInput.isPipe(path) else { return nil }
    var remark = "\(path): this file is deleted, and is gone when its process ends"
    let tree: Result<ArchiveTree, FileError>
    do {
      guard let file = try DeletedFile(path, on: disk, progress: progress) else { return nil }
      tree = .success(ArchiveTree(.init(.file, file.content)))
      if file.isInUse { remark += "; read as of its last commit, without the later writes of etcd" }
    } catch {
      tree = .failure(
        error as? FileError ?? .failed(path: path, operation: "copy", reason: "\(error)")
      )
    }
    mounts.withLock { $0.append(Mount(path: path.systemBytes, tree: tree, command: nil)) }
    return remark
  }

  /// Returns the beginning of a path that is a file; nil if there is none.
  private func archive(around path: String) -> String? {
    path.indices.dropFirst().filter { path[$0] == "/" }.map { String(path[..<$0]) }.last { outer in
      guard case .success(let found) = Result(catching: { try status(outer) }) else { return false }
      return found.kind == .file
    }
  }

  private func unpackFile(_ path: String, progress: any ProgressSink) -> String? {
    guard mount(of: path)?.rest.isEmpty != true else { return nil }
    var unpacker = Unpacker(progress: progress) { () throws(FileError) in try AnonymousFile() }
    let isPipe = SequentialInput.isPipe(path)
    let tree: Result<ArchiveTree, FileError>
    do throws(UnpackError) {
      guard let file = try isPipe ? stored(path, unpacker) : regularFile(path) else { return nil }
      tree = .success(try unpacker.unpack(file))
    } catch {
      // The verb reports what it cannot read of a plain file.
      if case .file = error, !isPipe, unpacker.layers.isEmpty { return nil }
      tree = .failure(failure(error, of: path, unpacker.layers))
    }
    let layers = unpacker.layers
    if case .success = tree, !isPipe, layers.isEmpty { return nil }
    let command = command(for: path, layers)
    mounts.withLock { $0.append(Mount(path: path.systemBytes, tree: tree, command: command)) }
    guard case .success = tree, !layers.isEmpty else { return nil }
    return "\(path): read as \(Self.name(of: layers)); etcd and its tools need the plain files"
      + (command.map { ": " + $0.text } ?? "")
  }

  private func failure(_ error: UnpackError, of path: String, _ layers: [Unpacker.Layer])
    -> FileError
  {
    if case .file(let error) = error { return error }
    var advice = "unpack what can be unpacked"
    if case .tooLarge = error { advice = "if you trust it and have the room, unpack it" }
    let way = command(for: path, layers).map { "; \(advice): \($0.text)" } ?? ""
    return .failed(path: path, operation: Self.name(of: layers), reason: error.message + way)
  }

  /// Whether a path is, or lies in, what ``unpack(_:progress:)`` has read.
  package func isUnpacked(_ path: String) -> Bool { mount(of: path) != nil }

  /// Returns the command that makes plain files of what a path is, or lies in; nil if there is none.
  package func unpackingCommand(for path: String) -> ShellCommand? {
    guard let rest = mount(of: path)?.rest else { return nil }
    let outer = path.systemBytes.dropLast(rest.count)
    return mounts.withLock { $0.last { outer.starts(with: $0.path) }?.command }
  }

  private func stored(_ path: String, _ unpacker: Unpacker) throws(UnpackError) -> any ReadableFile
  {
    let input = try UnpackError.wrapping { () throws(FileError) in try SequentialInput(path) }
    guard !input.isTerminal else {
      throw .file(.failed(path: path, operation: "read", reason: "standard input is a terminal"))
    }
    let file = try unpacker.store(input.next)
    guard file.byteCount > 0 else {
      let reason = "the pipe is empty; the program that writes to it may have failed"
      throw .file(.failed(path: path, operation: "read", reason: reason))
    }
    return file
  }

  private func regularFile(_ path: String) throws(UnpackError) -> (any ReadableFile)? {
    try UnpackError.wrapping { () throws(FileError) in
      try status(path).kind == .file ? try open(path) : nil
    }
  }

  private static func name(of layers: [Unpacker.Layer]) -> String {
    let names = layers.reversed().map { layer in
      switch layer {
      case .compressed(let compression): "\(compression) data"
      case .tar: "a tar archive"
      case .zip: "a zip archive"
      case .cutZip: "a zip archive without its directory"
      case .text: "a backup with text around it, proven by its SHA-256"
      }
    }
    return names.isEmpty ? "read" : names.joined(separator: " in ")
  }

  /// Returns the command that removes the outermost form; nil if there is none.
  private func command(for path: String, _ layers: [Unpacker.Layer]) -> ShellCommand? {
    guard !SequentialInput.isPipe(path) else { return nil }
    // Other programs cannot reach a file in an archive.
    guard !isUnpacked(path) else { return unpackingCommand(for: path) }
    let remedy: ActualFormat.Remedy
    switch layers.first {
    // `unzip` reads no archive without its directory.
    case nil, .cutZip: return nil
    case .compressed(let compression):
      remedy = layers.dropFirst().first == .tar ? .untar : .decompress(with: compression.rawValue)
    case .tar: remedy = .untar
    case .zip: remedy = .unzip
    case .text(let range): remedy = .cut(range)
    }
    do throws(FileError) {
      return try remedy.command(for: path, on: disk)
    } catch {
      // No free name can be found in a folder that cannot be read.
      return nil
    }
  }

  private func mount(of path: String) -> (tree: Result<ArchiveTree, FileError>, rest: [UInt8])? {
    mounts.withLock { mounts in
      guard !mounts.isEmpty else { return nil }
      let bytes = path.systemBytes
      let mount = mounts.last { (bytes + [0x2F]).starts(with: $0.path + [0x2F]) }
      return mount.map { ($0.tree, Array(bytes.dropFirst($0.path.count))) }
    }
  }

  /// Returns what is unpacked at a path; nil if the path is one of the disk.
  private func entry(_ path: String) throws(FileError) -> (ArchiveTree.Entry, in: ArchiveTree)? {
    guard let mount = mount(of: path) else { return nil }
    let tree = try mount.tree.get()
    guard let entry = tree[mount.rest] else { throw .notFound(path: path) }
    return (entry, tree)
  }

  /// Returns the files of the host of a path.
  private func host(of path: String) -> any FileSystem { RemotePath(path) == nil ? disk : remote }

  /// Returns the disk, unless one of the paths is unpacked or on another host.
  private func writable(_ paths: String...) throws(FileError) -> DiskFileSystem {
    for path in paths where isUnpacked(path) {
      let reason = "an archive or a pipe is only read; write to another path with --output"
      throw .failed(path: path, operation: "write", reason: reason)
    }
    for path in paths where RemotePath(path) != nil {
      throw .failed(path: path, operation: "write", reason: "another host is only read")
    }
    return disk
  }
}

extension UnpackingFileSystem: WritableFileSystem {
  package func status(_ path: String) throws(FileError) -> FileStatus {
    guard let (entry, _) = try entry(path) else { return try host(of: path).status(path) }
    return entry.status
  }

  package func list(_ path: String) throws(FileError) -> [DirectoryEntry] {
    guard let (entry, tree) = try entry(path) else { return try host(of: path).list(path) }
    guard entry.kind == .directory else { throw .wrongKind(path: path, wanted: .directory) }
    return tree.list(entry)
  }

  package func open(_ path: String) throws(FileError) -> any ReadableFile {
    let file = try plainFile(path)
    return isCanceled.map { CancelableFile(base: file, path: path, isCanceled: $0) } ?? file
  }

  private func plainFile(_ path: String) throws(FileError) -> any ReadableFile {
    guard let (entry, _) = try entry(path) else { return try host(of: path).open(path) }
    guard let file = entry.file else {
      throw .wrongKind(path: path, wanted: entry.kind == .directory ? .file : .other)
    }
    return file
  }

  package func details(_ path: String) throws(FileError) -> FileDetails? {
    guard let (entry, _) = try entry(path) else { return try host(of: path).details(path) }
    return entry.details
  }

  package func lockHolders(of path: String) throws(FileError) -> [LockHolder] {
    isUnpacked(path) ? [] : try host(of: path).lockHolders(of: path)
  }

  package func room(at path: String) throws(FileError) -> DiskRoom? {
    isUnpacked(path) ? nil : try host(of: path).room(at: path)
  }

  package func realPath(_ path: String) throws(FileError) -> String {
    isUnpacked(path) || RemotePath(path) != nil ? path : try disk.realPath(path)
  }

  package func createLink(_ path: String, to target: String) throws(FileError) {
    try writable(path).createLink(path, to: target)
  }

  package func lock(_ path: String, _ mode: LockMode) throws(FileError) -> any FileLock {
    guard RemotePath(path) == nil else {
      // The other host shows a running member as it was at one moment.
      return NeedlessLock()
    }
    return try entry(path) == nil ? try disk.lock(path, mode) : NeedlessLock()
  }

  package func lockDirectory(_ path: String) throws(FileError) -> any FileLock {
    try writable(path).lockDirectory(path)
  }

  package func copyAttributes(of source: String, to target: String) throws(FileError) {
    try writable(source, target).copyAttributes(of: source, to: target)
  }

  package func otherWriters(of path: String) throws(FileError) -> [LockHolder] {
    try writable(path).otherWriters(of: path)
  }

  package func createDirectory(_ path: String) throws(FileError) {
    try writable(path).createDirectory(path)
  }

  package func create(_ path: String) throws(FileError) -> any WritableFile {
    try writable(path).create(path)
  }

  package func openForWriting(_ path: String) throws(FileError) -> any WritableFile {
    try writable(path).openForWriting(path)
  }

  package func rename(_ source: String, to target: String) throws(FileError) {
    try writable(source, target).rename(source, to: target)
  }

  package func exchange(_ first: String, with second: String) throws(FileError) {
    try writable(first, second).exchange(first, with: second)
  }

  package func link(_ file: String, as name: String) throws(FileError) {
    try writable(file, name).link(file, as: name)
  }

  package func syncDirectory(_ path: String) throws(FileError) {
    try writable(path).syncDirectory(path)
  }

  package func setOwnership(of path: String, to details: FileDetails) throws(FileError) {
    try writable(path).setOwnership(of: path, to: details)
  }

  package func remove(_ path: String) throws(FileError) { try writable(path).remove(path) }
}

/// The lock on a file that no other process can change.
private final class NeedlessLock: FileLock {
  func unlock() {}
}
