internal import DataDirCheck
internal import DataDirReading
package import DataDirWriting
internal import Environment
internal import Findings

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
  /// - Precondition: The plan is a repair of a data directory.
  @discardableResult
  package func replaceMember(room: Int = .max) throws -> ReplacedMember {
    let (promise, parts) = details
    let exchange = try MemberExchange(
      parts.layout,
      asRead: plan.files,
      keptAs: RepairPlan.keptName,
      lock: .exclusive,
      on: fileSystem
    )
    defer { exchange.unlock() }
    let sharesDatabase = try keptDatabaseByteCount > room / 2
    var shared = sharesDatabase ? SharedFiles.withDatabase : .withoutDatabase
    if plan.hasUnreadableSectors { shared = .none }
    let database = try writeFiles(to: exchange.path, log: exchange.logPath, shared: shared)
    let isOldKept = shared != .withDatabase
    return try exchange.complete(likeFile: plan.anyFile, isOldKept: isOldKept) { path in
      try verify(path, promise, syncing: database)
    }
  }
}
