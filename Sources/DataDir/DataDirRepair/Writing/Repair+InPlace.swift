internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment

/// What a repair in place has left.
package struct ReplacedMember: Equatable, Sendable {
  /// Path of the repaired `member`, behind any symbolic link.
  package var path: String
  /// Path of the old one.
  package var oldPath: String
  /// Whether the old one stays as it is when a server runs on the new one.
  package var isOldKept: Bool
  /// New directories to which `wal` or `snap` now link, beside those that they linked to.
  package var linkedPaths: [String]
}

extension Repair {
  /// Repairs the directory itself.
  ///
  /// The new `member` is written beside the old one, and the two are exchanged. The old directory
  /// stays as `member.before-repair`. Files that neither the repair nor a server changes are not
  /// copied: both directories then have the same file. So is the database if the repair does not
  /// change it and there is no room for a copy. What a symbolic link leads to stays on its disk.
  ///
  /// - Parameter room: Number of bytes that are free on the disk.
  /// - Returns: Where everything is.
  /// - Throws: `FileError`, ``RepairError``, or the error of what is written anew.
  /// - Precondition: The plan is a repair, and the log is in the data directory.
  @discardableResult
  package func replaceMember(room: Int = .max) throws -> ReplacedMember {
    let (promise, parts) = details
    guard let snap = parts.layout.snap?.path else { preconditionFailure("no data directory") }
    let member = try fileSystem.realPath(snap.parentDirectory)
    let old = member + ".before-repair"
    guard try !fileSystem.exists(old) else { throw RepairError.earlierRepair(path: old) }
    let lock = try lockDatabase(.exclusive)
    defer { lock?.unlock() }
    let staged = try StagedOutput(directory: try freeName(member + ".repaired"), on: fileSystem)
    let linked = try ["snap", "wal"].compactMap { try stageLinked($0, of: member, in: staged) }
    let sharesDatabase = try keptDatabaseByteCount > room / 2
    var shared = sharesDatabase ? SharedFiles.withDatabase : .withoutDatabase
    if plan.hasUnreadableSectors { shared = .none }
    let log = linked.first { $0.name == "wal" }?.output.path
    let database = try writeFiles(to: staged.path, log: log, shared: shared)
    let owner = try ownership(parts, member)
    try staged.complete(like: owner) { path in
      try verify(path, promise, syncing: database)
      for (name, output) in linked {
        try output.complete(like: owner) { _ in }
        try fileSystem.remove(path + "/" + name)
        try fileSystem.createLink(path + "/" + name, to: output.target)
        try fileSystem.syncDirectory(path)
      }
    }
    try exchange(member, for: staged.target, keptAs: old)
    return ReplacedMember(
      path: member,
      oldPath: old,
      isOldKept: shared != .withDatabase,
      linkedPaths: linked.map(\.output.target)
    )
  }

  /// Prepares a directory beside the one that a part of `member` links to; nil if it is no link.
  private func stageLinked(
    _ name: String,
    of member: String,
    in staged: StagedOutput
  ) throws(FileError) -> (name: String, output: StagedOutput)? {
    let link = member + "/" + name
    guard try fileSystem.exists(link), case let real = try fileSystem.realPath(link), real != link
    else { return nil }
    let parent = try fileSystem.details(real.parentDirectory)
    guard try fileSystem.details(real)?.device == parent?.device else {
      let reason = "it links to the mount point \(real), beside which nothing fits; use --output"
      throw .failed(path: link, operation: "replace", reason: reason)
    }
    let output = try StagedOutput(directory: try freeName(real + ".repaired"), on: fileSystem)
    try fileSystem.createLink(staged.path + "/" + name, to: output.path)
    return (name, output)
  }

  private func freeName(_ path: String) throws(FileError) -> String {
    var name = path
    for number in 2..<1000 where try fileSystem.exists(name) { name = "\(path)-\(number)" }
    return name
  }

  /// Puts a directory in the place of another, atomically if the file system can.
  ///
  /// If it cannot, a crash between two renames leaves no `member`, and both under their other names.
  private func exchange(_ member: String, for new: String, keptAs old: String) throws(FileError) {
    do {
      try fileSystem.exchange(new, with: member)
    } catch {
      try fileSystem.rename(member, to: old)
      try fileSystem.rename(new, to: member)
      return try fileSystem.syncDirectory(member.parentDirectory)
    }
    try fileSystem.syncDirectory(member.parentDirectory)
    try fileSystem.rename(new, to: old)
    try fileSystem.syncDirectory(member.parentDirectory)
  }
}
