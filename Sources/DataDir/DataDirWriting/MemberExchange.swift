internal import ByteCoding
package import DataDirReading
package import Environment

/// What an exchange of a member's files has left.
package struct ReplacedMember: Equatable, Sendable {
  /// A directory that was exchanged.
  package struct Part: Equatable, Sendable {
    /// Its path, behind any symbolic link.
    package var path: String
    /// Where the old one is.
    package var oldPath: String
    /// An unused path to which the undo command moves the new directory.
    package var undonePath: String

    fileprivate init(_ path: String, keptWith suffix: String, on fileSystem: any FileSystem)
      throws(FileError)
    {
      (self.path, oldPath) = (path, try fileSystem.freeName(path + suffix))
      undonePath = try fileSystem.freeName(path + ".undone")
    }
  }

  /// The directory `member`.
  package var member: Part
  /// The log, if the server runs with `--wal-dir`.
  package var log: Part?
  /// New directories to which `wal` or `snap` now link, beside those that they linked to.
  package var linkedPaths: [String]
  /// Whether the old files stay as they are when a server runs on the new ones.
  package var isOldKept = true
}

/// Puts new files in the place of a stopped member's, and keeps the old ones beside them.
///
/// Only what is inside the data directory changes, so that can be a mount point. A symbolic link
/// stays, and what it leads to stays on its disk. A log under `--wal-dir` is exchanged, too.
///
/// A supervisor may start etcd at any time, also after a crash in the middle. It then finds the old
/// files, the new ones, or a file called `member` on which it does not start. One that has opened the
/// old database and waits for its lock would get it with the new WAL, so the exchange is refused.
package struct MemberExchange {
  /// Path of `member`, behind any symbolic link.
  package let member: String
  /// The new `member`; its `snap` and `wal` exist only if they are links.
  package var path: String { staged.path }
  /// The empty directory to which its `wal` links; nil if that is no link.
  package var logPath: String? { linked.first { $0.name == "wal" }?.output.path }

  private let fileSystem: any WritableFileSystem
  private let staged: StagedOutput
  private let linked: [(name: String, output: StagedOutput)]
  /// The log under `--wal-dir`, behind any symbolic link; nil if it is in `member`.
  private let outerLog: String?
  private let suffix: String

  /// Prepares the new directories beside the old ones.
  ///
  /// - Parameters:
  ///   - layout: A data directory.
  ///   - suffix: What follows the names of the old directories, after a dot.
  ///   - fileSystem: Where they are.
  /// - Throws: `FileError`.
  package init(
    _ layout: DataDirLayout,
    keptAs suffix: String,
    on fileSystem: any WritableFileSystem
  ) throws(FileError) {
    guard layout.kind == .dataDir, let snap = layout.snap?.path, let wal = layout.wal?.path else {
      throw .failed(path: layout.path, operation: "replace", reason: "it is no data directory")
    }
    try Self.requireMovable(layout, on: fileSystem)
    (self.fileSystem, self.suffix) = (fileSystem, "." + suffix)
    member = try fileSystem.realPath(snap.parentDirectory)
    outerLog = wal == layout.defaultLogPath ? nil : try fileSystem.realPath(wal)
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

  /// Checks the new files, and puts them in place.
  ///
  /// - Parameters:
  ///   - owner: Whom they belong to.
  ///   - verify: Checks the new `member`; it has its log, or a link to it.
  /// - Returns: Where everything is.
  /// - Throws: What `verify` throws, and `FileError`.
  package func complete(
    like owner: Ownership?,
    verifying verify: (_ path: String) throws -> Void
  ) throws -> ReplacedMember {
    try staged.complete(like: owner) { path in
      try verify(path)
      try requireNoWaitingServer()
      for (name, output) in linked {
        try output.complete(like: owner) { _ in }
        try fileSystem.remove(path + "/" + name)
        if name != "wal" || outerLog == nil {
          try fileSystem.createLink(path + "/" + name, to: output.target)
        }
        try fileSystem.syncDirectory(path)
      }
    }
    var result = ReplacedMember(
      member: try .init(member, keptWith: suffix, on: fileSystem),
      linkedPaths: linked.filter { $0.name != "wal" || outerLog == nil }.map(\.output.target)
    )
    try requireNoWaitingServer(leaving: [staged.target] + linked.map(\.output.target))
    guard let outerLog, let newLog = linked.first(where: { $0.name == "wal" })?.output.target else {
      try exchange(member, for: staged.target, keptAs: result.member.oldPath)
      return result
    }
    let log = try ReplacedMember.Part(outerLog, keptWith: suffix, on: fileSystem)
    let stop = try fileSystem.freeName(member + ".stop")
    try fileSystem.createFile(stop, Array(stopText(log, newLog: newLog).utf8))
    try exchange(member, for: stop, keptAs: result.member.oldPath)
    // An atomic exchange would give the old WAL the name of the new one for a moment.
    try fileSystem.rename(outerLog, to: log.oldPath)
    try fileSystem.rename(newLog, to: outerLog)
    try fileSystem.syncDirectory(outerLog.parentDirectory)
    try exchange(member, for: staged.target, keptAs: stop)
    try fileSystem.remove(stop)
    result.log = log
    return result
  }

  /// etcd opens the database, waits for its lock without a limit, and only then opens the WAL.
  ///
  /// > Source: `openBackend` in etcd's `server/etcdserver/backend.go`.
  private func requireNoWaitingServer(leaving unused: [String] = []) throws(FileError) {
    let path = member + "/snap/db"
    guard try fileSystem.exists(path), let server = try fileSystem.otherWriters(of: path).first
    else { return }
    let reason =
      "\(server.text) has opened it meanwhile; the member is unchanged. Stop etcd and whatever "
      + "restarts it, then try again"
      + (unused.isEmpty ? "" : "; you can delete \(listed(unused.map(shown)))")
    throw .failed(path: path, operation: "replace", reason: reason)
  }

  private func stopText(_ log: ReplacedMember.Part, newLog: String) -> String {
    func text(_ words: String...) -> String { ShellCommand(words).text }
    return """
      # assay was interrupted while it exchanged `member` and the WAL. This file keeps etcd from
      # starting on a mix of both. To finish, stop whatever starts etcd, and run this file with sh.
      set -e
      if \(text("test", "-e", newLog)); then
        \(text("test", "!", "-e", log.path)) || \(text("mv", "-T", log.path, log.oldPath))
        \(text("mv", "-T", newLog, log.path))
      fi
      \(text("rm", member)) && \(text("mv", "-T", staged.target, member))

      """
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

  /// Puts something in the place of a directory, atomically if the file system can.
  ///
  /// If it cannot, a crash between two renames leaves both under their other names.
  private func exchange(_ path: String, for new: String, keptAs old: String) throws(FileError) {
    let folder = path.parentDirectory
    do {
      try fileSystem.exchange(new, with: path)
    } catch {
      try fileSystem.rename(path, to: old)
      try fileSystem.rename(new, to: path)
      return try fileSystem.syncDirectory(folder)
    }
    try fileSystem.syncDirectory(folder)
    try fileSystem.rename(new, to: old)
    try fileSystem.syncDirectory(folder)
  }
}

extension MemberExchange {
  /// Sets the files of a member aside, and leaves an empty directory in the place of `snap/db`.
  ///
  /// On an empty data directory, etcd with its old flags may found a new cluster. On this one it
  /// does not start: it opens the database before it creates a log.
  ///
  /// - Returns: Where everything is.
  /// - Throws: `FileError`, also if a server has the database open.
  package static func setAside(
    _ layout: DataDirLayout,
    on fileSystem: any WritableFileSystem
  ) throws -> ReplacedMember {
    let lock = try layout.lockDatabase(on: fileSystem)
    defer { lock?.unlock() }
    let exchange = try MemberExchange(layout, keptAs: "old", on: fileSystem)
    for name in ["/snap", "/snap/db"] where try !fileSystem.exists(exchange.path + name) {
      try fileSystem.createDirectory(exchange.path + name)
    }
    return try exchange.complete(like: try exchange.ownership()) { _ in }
  }

  /// The owner of the old `member`, with etcd's permissions.
  func ownership() throws(FileError) -> Ownership? { try Ownership(inside: member, on: fileSystem) }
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
