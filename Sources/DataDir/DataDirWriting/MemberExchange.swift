internal import ByteCoding
package import DataDirCheck
package import DataDirReading
package import Environment

/// Puts new files in the place of a stopped member's, and keeps the old ones beside them.
///
/// Only what is inside the data directory changes, so that can be a mount point. A symbolic link
/// stays, and what it leads to stays on its disk. A log under `--wal-dir` is exchanged, too.
///
/// A supervisor may start etcd at any time, also after a crash in the middle. It then finds the old
/// files, the new ones, or a file called `member` on which it does not start. One that has opened the
/// old database and waits for its lock would get it with the new WAL, so the exchange is refused. So
/// is one whose files have changed since they were read.
package struct MemberExchange {
  /// The new `member`; its `snap` and `wal` exist only if they are links.
  package var path: String { staged.path }
  /// The empty directory to which its `wal` links; nil if that is no link.
  package var logPath: String? { linked.first { $0.name == "wal" }?.output.path }

  private let fileSystem: any WritableFileSystem
  private let layout: DataDirLayout
  /// The files on which the new ones are based.
  private let read: DirectoryState
  private let locks: [any FileLock]
  /// Path of `member`, behind any symbolic link.
  private let member: String
  private let staged: StagedOutput
  private let linked: [(name: String, output: StagedOutput)]
  /// The log under `--wal-dir`, behind any symbolic link; nil if it is in `member`.
  private let outerLog: String?
  private let suffix: String

  /// Locks the directory and its database, and prepares the new directories beside the old ones.
  ///
  /// - Parameters:
  ///   - layout: A data directory.
  ///   - read: Its files as they were when the caller read them; nil if it has read none.
  ///   - suffix: What follows the names of the old directories, after a dot.
  ///   - mode: The kind of lock on the database.
  ///   - fileSystem: Where they are.
  /// - Throws: `FileError`, also if a server or another run of this code has a lock.
  package init(
    _ layout: DataDirLayout,
    asRead read: DirectoryState? = nil,
    keptAs suffix: String,
    lock mode: LockMode = .shared,
    on fileSystem: any WritableFileSystem
  ) throws(FileError) {
    guard layout.kind == .dataDir, let snap = layout.snap?.path, let wal = layout.wal?.path else {
      throw .failed(path: layout.path, operation: "replace", reason: "it is no data directory")
    }
    try Self.requireMovable(layout, on: fileSystem)
    (self.fileSystem, self.layout, self.suffix) = (fileSystem, layout, "." + suffix)
    _ = try PendingExchange.finish(in: snap.parentDirectory, on: fileSystem)
    member = try fileSystem.realPath(snap.parentDirectory)
    locks = [
      try PendingExchange.lock(member, on: fileSystem),
      try layout.lockDatabase(mode, on: fileSystem),
    ].compactMap { $0 }
    if let read { self.read = read } else { self.read = try DirectoryState(layout, on: fileSystem) }
    outerLog = wal == layout.defaultLogPath ? nil : try fileSystem.realPath(wal)
    if let outerLog, outerLog.hasPrefix(member + "/"), outerLog != member + "/wal" {
      let reason =
        "it lies inside of `member`, which is replaced as a whole; write a copy elsewhere"
      throw .failed(path: outerLog, operation: "replace", reason: reason)
    }
    staged = try Self.stage(beside: member, on: fileSystem)
    var linked: [(name: String, output: StagedOutput)] = []
    for name in ["snap", "wal"] {
      let own = member + "/" + name
      let path = name == "wal" ? outerLog ?? own : own
      guard try fileSystem.exists(path), case let real = try fileSystem.realPath(path), real != own
      else { continue }
      let output = try Self.stage(beside: real, on: fileSystem)
      try fileSystem.createLink(staged.path + "/" + name, to: output.path)
      linked.append((name, output))
    }
    self.linked = linked
  }

  /// Lets servers and other runs use the directory again.
  package func unlock() { for lock in locks { lock.unlock() } }

  /// Checks the new files, and puts them in place.
  ///
  /// - Parameters:
  ///   - file: An old file whose owner the new ones get; nil for the owner of `member`.
  ///   - isOldKept: Whether the old files stay as they are when a server runs on the new ones.
  ///   - label: What a later run that finishes the exchange is told of the new files.
  ///   - verify: Checks the new `member`; it has its log, or a link to it.
  /// - Returns: Where everything is.
  /// - Throws: What `verify` throws, and `FileError`.
  package func complete(
    likeFile file: String? = nil,
    isOldKept: Bool = true,
    label: String = "",
    verifying verify: (_ path: String) throws -> Void
  ) throws -> ReplacedMember {
    try requireUnchanged()
    let owner = try Ownership(replacing: member, file: file, on: fileSystem)
    var pending = try pending(isOldKept: isOldKept)
    pending.label = label
    try pending.write(into: staged.path, on: fileSystem)
    try staged.complete(like: owner) { path in
      try verify(path)
      for (name, output) in linked {
        try fileSystem.remove(path + "/" + name)
        if pending.linkedPaths.contains(output.target) {
          try fileSystem.createLink(path + "/" + name, to: output.target)
        }
        try fileSystem.syncDirectory(path)
      }
    }
    do {
      for (_, output) in linked { try output.complete(like: owner) { _ in } }
      try requireUnchanged()
    } catch {
      try pending.discard(on: fileSystem)
      throw error
    }
    return try pending.carryOut(on: fileSystem)
  }

  /// Chooses the names for the old directories.
  private func pending(isOldKept: Bool) throws(FileError) -> PendingExchange {
    func part(_ path: String, new: String) throws(FileError) -> PendingExchange.Part {
      PendingExchange.Part(path, new: new, old: try fileSystem.freeName(path + suffix))
    }
    var found = PendingExchange(try part(member, new: staged.target), isOldKept: isOldKept)
    for (name, output) in linked {
      if name == "wal", let outerLog {
        found.log = try part(outerLog, new: output.target)
      } else {
        found.linkedPaths.append(output.target)
      }
    }
    return found
  }

  /// Throws if a server has changed the old files, or is about to use them.
  ///
  /// etcd opens the database, waits for its lock without a limit, and only then opens the WAL.
  ///
  /// > Source: `openBackend` in etcd's `server/etcdserver/backend.go`.
  private func requireUnchanged() throws(FileError) {
    func refusal(_ path: String, _ cause: String) -> FileError {
      let advice = "the member is unchanged. Stop etcd and whatever restarts it, then try again"
      return .failed(path: path, operation: "replace", reason: "\(cause); \(advice)")
    }
    let path = member + "/snap/db"
    if try fileSystem.exists(path), let server = try fileSystem.otherWriters(of: path).first {
      throw refusal(path, "\(server.text) has opened it meanwhile")
    }
    if let name = try DirectoryState(layout, on: fileSystem).changedNames(since: read).first {
      throw refusal(layout.path, "another program has written \(shown(name)) since it was read")
    }
  }

  /// Throws if the files of a member cannot be exchanged, because a part of them is a mount point.
  package static func requireMovable(_ layout: DataDirLayout, on fileSystem: any WritableFileSystem)
    throws(FileError)
  {
    guard let snap = layout.snap?.path else { return }
    for part in [snap.parentDirectory, snap, layout.wal?.path].compactMap({ $0 })
    where try fileSystem.exists(part) {
      try requireNoMountPoint(try fileSystem.realPath(part), on: fileSystem)
    }
  }

  /// Throws if a directory is a mount point, which cannot be renamed.
  package static func requireNoMountPoint(_ path: String, on fileSystem: any FileSystem)
    throws(FileError)
  {
    if try fileSystem.details(path)?.isMountPoint == true { throw mountPoint(path) }
  }

  private static func mountPoint(_ path: String) -> FileError {
    let reason = "it is a mount point, beside which nothing fits; write a copy elsewhere"
    return .failed(path: path, operation: "replace", reason: reason)
  }

  private static func stage(
    beside path: String,
    on fileSystem: any WritableFileSystem
  ) throws(FileError) -> StagedOutput {
    guard try fileSystem.details(path)?.device == fileSystem.details(path.parentDirectory)?.device
    else { throw mountPoint(path) }
    return try StagedOutput(directory: try fileSystem.freeName(path + ".new"), on: fileSystem)
  }

}

extension MemberExchange {
  /// Sets the files of a member aside, and leaves an empty directory in the place of `snap/db`.
  ///
  /// On an empty data directory, etcd with its old flags may found a new cluster. On this one it
  /// does not start: it opens the database before it creates a log.
  ///
  /// - Parameters:
  ///   - layout: A data directory.
  ///   - read: Its files as they were when the caller read them; nil if it has read none.
  ///   - fileSystem: Where they are.
  /// - Returns: Where everything is.
  /// - Throws: `FileError`, also if a server has the database open.
  package static func setAside(
    _ layout: DataDirLayout,
    asRead read: DirectoryState? = nil,
    on fileSystem: any WritableFileSystem
  ) throws -> ReplacedMember {
    let exchange = try MemberExchange(layout, asRead: read, keptAs: "old", on: fileSystem)
    defer { exchange.unlock() }
    for name in ["/snap", "/snap/db"] where try !fileSystem.exists(exchange.path + name) {
      try fileSystem.createDirectory(exchange.path + name)
    }
    return try exchange.complete { _ in }
  }
}

extension DataDirLayout {
  /// Keeps servers from opening the database; nil if there is none.
  ///
  /// - Throws: `FileError`, also if a server has it or the WAL open.
  package func lockDatabase(_ mode: LockMode = .shared, on fileSystem: any WritableFileSystem)
    throws(FileError) -> (any FileLock)?
  {
    var lock: (any FileLock)?
    if let path = lockedDatabase?.path, try fileSystem.exists(path),
      try fileSystem.status(path).kind == .file
    {
      lock = try fileSystem.lock(path, mode)
    }
    if let segment = lockedSegment(on: fileSystem) {
      try fileSystem.lock(segment.path, .shared).unlock()
    }
    return lock
  }
}
