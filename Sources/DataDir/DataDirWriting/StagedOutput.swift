internal import DataDirReading
package import Environment

/// A file or directory that gets its name only when it is written, durable and verified.
///
/// Until then it lies in a folder beside the target, which one run creates and keeps locked:
///
///     TARGET.assay-partial/assay.lock
///     TARGET.assay-partial/output
///
/// The folder goes when the output is complete, or with this object. One that a crash has left is
/// empty or has a free lock, and the next run removes it. Anything else with that name is never touched.
package final class StagedOutput {
  /// Part of the name of a folder with output that is not complete.
  package static let partialSuffix = ".assay-partial"

  /// Where to write, until ``complete(like:verifying:)``.
  package let path: String
  /// The name of the complete output.
  package let target: String
  private let fileSystem: any WritableFileSystem
  /// The lock in the folder; nil once that is emptied.
  private var lock: (any FileLock)?

  /// Prepares a file; the caller creates it at ``path``.
  ///
  /// - Parameters:
  ///   - target: Path of the complete file; nothing may exist there.
  ///   - fileSystem: Where it is written.
  ///   - sources: Directories that are read; the target must not lie inside of one.
  /// - Throws: `FileError` if the target exists or cannot be created.
  package init(
    file target: String,
    on fileSystem: any WritableFileSystem,
    outside sources: [String] = []
  ) throws(FileError) {
    let target = target.trimmingSlashes
    if try fileSystem.exists(target) { throw .alreadyExists(path: target) }
    try fileSystem.require(target, outside: sources)
    let folder: String
    (folder, lock) = try Self.claimFolder(for: target, on: fileSystem)
    (self.target, self.fileSystem, path) = (target, fileSystem, folder + "/output")
  }

  /// Creates an empty directory at ``path``; the parameters are those for a file.
  package convenience init(
    directory target: String,
    on fileSystem: any WritableFileSystem,
    outside sources: [String] = []
  ) throws(FileError) {
    try self.init(file: target, on: fileSystem, outside: sources)
    try fileSystem.createDirectory(path)
  }

  deinit { removeFolder() }

  /// Removes the folder; if that fails, the next run does it.
  private func removeFolder() {
    let folder = path.parentDirectory
    _ = Result { () throws(FileError) in
      // On NFS and FUSE, a deleted file keeps a hidden name in its folder until it is closed.
      try Self.empty(folder, closing: lock.take(), on: fileSystem)
      try fileSystem.remove(folder)
    }
  }

  /// Makes all names durable, checks the output, and gives it its name.
  ///
  /// - Parameters:
  ///   - model: Where owner, group and permissions of the output come from; nil leaves
  ///     them as they are.
  ///   - verify: Checks the output at the given path, and throws if it is not as it should be.
  /// - Returns: Whether owner and group are those of the model; only root can give files away.
  /// - Throws: What `verify` throws, and `FileError` if something cannot be written.
  /// - Precondition: The contents of all files are durable when `verify` returns.
  @discardableResult
  package func complete(
    like model: Ownership? = nil,
    verifying verify: (_ path: String) throws -> Void
  ) throws -> Bool {
    let isDirectory = try fileSystem.status(path).kind == .directory
    let isGiven =
      try isDirectory ? prepare(like: model) : model.map { try give(path, to: $0.file) } ?? true
    try verify(path)
    // A rename replaces what another run has written meanwhile; a link does not.
    if try isDirectory || !link() {
      if try fileSystem.exists(target) { throw FileError.alreadyExists(path: target) }
      try fileSystem.rename(path, to: target)
    }
    try fileSystem.syncDirectory(target.parentDirectory)
    removeFolder()
    return isGiven
  }

  /// Deletes a complete output, which loses its name in one step; does nothing if there is none.
  static func withdraw(_ target: String, on fileSystem: any WritableFileSystem) throws(FileError) {
    let (folder, lock) = try claimFolder(for: target, on: fileSystem)
    if try fileSystem.exists(target) { try fileSystem.rename(target, to: folder + "/output") }
    try fileSystem.syncDirectory(target.parentDirectory)
    try empty(folder, closing: consume lock, on: fileSystem)
    try fileSystem.remove(folder)
  }

  /// Gives a file its name as a second one; returns false if the file system cannot.
  private func link() throws(FileError) -> Bool {
    do {
      try fileSystem.link(path, as: target)
      return true
    } catch {
      if try fileSystem.exists(target) { throw .alreadyExists(path: target) }
      return false
    }
  }

  private static func claimFolder(
    for target: String,
    on fileSystem: any WritableFileSystem
  ) throws(FileError) -> (String, any FileLock) {
    for number in 1..<100 {
      let folder = target + partialSuffix + (number == 1 ? "" : "-\(number)")
      do throws(FileError) {
        if try fileSystem.exists(folder + "/assay.lock") {
          try empty(folder, closing: try fileSystem.lock(folder + "/assay.lock"), on: fileSystem)
        }
        if try fileSystem.exists(folder), try fileSystem.list(folder).isEmpty {
          try fileSystem.remove(folder)
        }

      } catch {
        // Another run has it, or it is not ours.
        continue
      }
      do throws(FileError) {
        try fileSystem.createDirectory(folder)
      } catch {
        guard case .alreadyExists = error else { throw error }
        continue
      }
      _ = try fileSystem.create(folder + "/assay.lock")
      return (folder, try fileSystem.lock(folder + "/assay.lock"))
    }
    throw .alreadyExists(path: target + partialSuffix)
  }

  /// Removes all in a folder, the file of its lock last; does nothing without that lock.
  private static func empty(
    _ folder: String,
    closing lock: consuming (any FileLock)?,
    on fileSystem: any WritableFileSystem
  ) throws(FileError) {
    guard let lock else { return }
    defer { lock.unlock() }
    for name in try fileSystem.list(folder).map(\.name) where name != "assay.lock" {
      try fileSystem.removeTree(folder + "/" + name)
    }
    try fileSystem.remove(folder + "/assay.lock")
  }

  /// Sets owners, and makes all names durable; returns whether the owners are those of the model.
  private func prepare(like model: Ownership?) throws(FileError) -> Bool {
    let tree = try FileCopy(fileSystem).tree(path)
    var isGiven = true
    if let model {
      for file in tree.files {
        isGiven = try give(path + "/" + file, to: model.file) && isGiven
      }
      for directory in tree.directories.reversed() {
        isGiven = try give(path + "/" + directory, to: model.directory) && isGiven
      }
      isGiven = try give(path, to: model.directory) && isGiven
    }
    for directory in tree.directories.reversed() {
      try fileSystem.syncDirectory(path + "/" + directory)
    }
    try fileSystem.syncDirectory(path)
    return isGiven
  }

  /// Returns whether the path now belongs to the owner; its permissions are set in any case.
  private func give(_ path: String, to rights: Ownership.Rights) throws(FileError) -> Bool {
    let details = rights.details
    // The permissions come last: they limit what an ACL grants.
    if let model = rights.model { try fileSystem.copyAttributes(of: model, to: path) }
    do {
      try fileSystem.setOwnership(of: path, to: details)
      return true
    } catch {
      guard case .notPermitted = error, var own = try fileSystem.details(path) else { throw error }
      own.permissions = details.permissions
      try fileSystem.setOwnership(of: path, to: own)
      return false
    }
  }
}
