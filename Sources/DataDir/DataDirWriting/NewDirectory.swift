package import Environment

/// A directory that gets its name only when everything in it is written, durable and verified.
///
/// Until then it has the name of the target with ``partialSuffix``. After a crash or an error only
/// that directory may be left; later runs do not touch it.
package struct NewDirectory: Sendable {
  /// Suffix of a directory that is not complete.
  package static let partialSuffix = ".assay-partial"

  /// Where to write, until ``complete(like:verifying:)``.
  package let path: String
  /// The name of the complete directory.
  package let target: String
  private let fileSystem: any WritableFileSystem

  /// Creates the directory, which is empty.
  ///
  /// - Parameters:
  ///   - target: Path of the complete directory; nothing may exist there.
  ///   - fileSystem: Where it is written.
  ///   - sources: Directories that are read; the target must not lie inside of one.
  /// - Throws: `FileError` if the target exists or cannot be created.
  package init(
    _ target: String,
    on fileSystem: any WritableFileSystem,
    outside sources: [String] = []
  ) throws(FileError) {
    let target = target.trimmingSlashes
    for source in sources where (target + "/").hasPrefix(source.trimmingSlashes + "/") {
      let reason = "lies inside \(source), which is only read"
      throw .failed(path: target, operation: "create", reason: reason)
    }
    for path in [target, target + Self.partialSuffix] where try fileSystem.exists(path) {
      throw .alreadyExists(path: path)
    }
    self.target = target
    path = target + Self.partialSuffix
    self.fileSystem = fileSystem
    try fileSystem.createDirectory(path)
  }

  /// Makes all names in the directory durable, checks it, and gives it its name.
  ///
  /// - Parameters:
  ///   - model: Where owner, group and permissions come from: those of its directory for
  ///     directories, those of a file in it for files. Nil leaves them as they are.
  ///   - verify: Checks the directory at the given path, and throws if it is not as it should be.
  /// - Returns: Whether owner and group are those of the model; only root can give files away.
  /// - Throws: What `verify` throws, and `FileError` if something cannot be written.
  @discardableResult
  package func complete(
    like model: Ownership? = nil,
    verifying verify: (_ path: String) throws -> Void
  ) throws -> Bool {
    let isGiven = try prepare(like: model)
    try verify(path)
    try fileSystem.rename(path, to: target)
    try fileSystem.syncDirectory(target.parentDirectory)
    return isGiven
  }

  /// Makes all names in the directory durable, checks it, and puts it in the place of another one.
  ///
  /// Both are exchanged atomically, so there is a whole directory at every moment.
  ///
  /// - Parameters:
  ///   - old: The directory to replace, beside this one.
  ///   - name: Path that the old directory gets; nothing may exist there.
  ///   - model: Where owner, group and permissions come from.
  ///   - verify: Checks the directory at the given path, and throws if it is not as it should be.
  /// - Throws: What `verify` throws, and `FileError` if something cannot be written.
  package func replace(
    _ old: String,
    keptAs name: String,
    like model: Ownership?,
    verifying verify: (_ path: String) throws -> Void
  ) throws {
    try prepare(like: model)
    try verify(path)
    try fileSystem.exchange(path, with: old)
    try fileSystem.syncDirectory(old.parentDirectory)
    try fileSystem.rename(path, to: name)
    try fileSystem.syncDirectory(old.parentDirectory)
  }

  /// Removes the incomplete directory and its contents.
  ///
  /// - Throws: `FileError` if something cannot be removed.
  package func discard() throws(FileError) {
    let tree = try FileCopy(fileSystem).tree(path)
    for name in tree.files + tree.directories.reversed() {
      try fileSystem.remove(path + "/" + name)
    }
    try fileSystem.remove(path)
  }

  /// Sets owners, and makes all names durable; returns whether the owners are those of the model.
  @discardableResult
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
}
