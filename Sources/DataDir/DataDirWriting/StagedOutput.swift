package import Environment

/// A file or directory that gets its name only when it is written, durable and verified.
///
/// Until then it lies in a folder beside the target, which one run creates and keeps locked:
///
///     TARGET.assay-partial/assay.lock
///     TARGET.assay-partial/output
///
/// The folder goes when this object does, also after an error. One that a crash has left is known by
/// its free lock, and the next run removes it. Anything else with that name is never touched.
package final class StagedOutput: Sendable {
  /// Part of the name of a folder with output that is not complete.
  package static let partialSuffix = ".assay-partial"

  /// Where to write, until ``complete(like:verifying:)``.
  package let path: String
  /// The name of the complete output.
  package let target: String
  private let fileSystem: any WritableFileSystem
  private let lock: any FileLock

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

  deinit {
    // If this fails, the next run removes the folder.
    _ = Result { () throws(FileError) in try Self.removeFolder(path.parentDirectory, on: fileSystem)
    }
    lock.unlock()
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
    return isGiven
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
          let lock = try fileSystem.lock(folder + "/assay.lock")
          defer { lock.unlock() }
          try removeFolder(folder, on: fileSystem)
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

  /// Removes the output, then the lock, then the folder; it follows no symbolic link.
  private static func removeFolder(_ folder: String, on fileSystem: any WritableFileSystem)
    throws(FileError)
  {
    func remove(_ path: String, depth: Int) throws(FileError) {
      do throws(FileError) {
        try fileSystem.remove(path)
      } catch {
        if case .notFound = error { return }
        guard depth > 0 else { throw error }
        for entry in try fileSystem.list(path) {
          try remove(path + "/" + entry.name, depth: depth - 1)
        }
        try fileSystem.remove(path)
      }
    }
    try remove(folder + "/output", depth: 4096)
    try remove(folder + "/assay.lock", depth: 0)
    try remove(folder, depth: 0)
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
  private func give(_ path: String, to details: FileDetails) throws(FileError) -> Bool {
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

/// Owner, group and permissions of a data directory and of the files in it.
package struct Ownership: Sendable {
  /// Those of directories.
  package var directory: FileDetails
  /// Those of files.
  package var file: FileDetails

  /// Reads them from a directory and one of its files; nil if the file system has none.
  package init?(
    directory: String,
    file: String,
    on fileSystem: any FileSystem
  ) throws(FileError) {
    guard let directory = try fileSystem.details(directory),
      let file = try fileSystem.details(file)
    else { return nil }
    self.directory = directory
    self.file = file
  }

  /// Takes the owner of a directory, with the permissions that etcd gives; nil if there is none.
  init?(inside path: String, on fileSystem: any FileSystem) throws(FileError) {
    try self.init(directory: path, file: path, on: fileSystem)
    (directory.permissions, file.permissions) = (0o700, 0o600)
  }
}
