package import Environment

/// Owner, group and permissions for the files of a new member, which are private as etcd's are.
package struct Ownership: Sendable {
  /// What a file or a directory gets.
  struct Rights {
    var details: FileDetails
    /// The path whose ACL and other attributes it gets; nil for none.
    var model: String?
  }

  /// Those of directories.
  private(set) var directory: Rights
  /// Those of files.
  private(set) var file: Rights

  /// Takes the owners of an old directory and of a file, or only of the directory.
  ///
  /// - Returns: nil if the file system has no owners.
  package init?(directory: String, file: String? = nil, on fileSystem: any FileSystem)
    throws(FileError)
  {
    guard var outer = try fileSystem.details(directory),
      var inner = try fileSystem.details(file ?? directory)
    else { return nil }
    (outer.permissions, inner.permissions) = (0o700, 0o600)
    (self.directory, self.file) = (Rights(details: outer), Rights(details: inner))
  }

  /// Does the same for files that take the place of a `member`.
  ///
  /// A group or a user of an ACL who could write the old ones keeps that right: etcd may run as such a
  /// user, as with `fsGroup` in Kubernetes.
  init?(replacing member: String, file: String?, on fileSystem: any FileSystem) throws(FileError) {
    try self.init(directory: member, file: file, on: fileSystem)
    func isShared(_ path: String) throws(FileError) -> Bool {
      (try fileSystem.details(path)?.permissions ?? 0) & 0o020 != 0
    }
    directory.model = member
    if try isShared(member) { directory.details.permissions = 0o770 }
    for path in [file, member + "/snap/db"].compactMap({ $0 }) where try fileSystem.exists(path) {
      guard try fileSystem.status(path).kind == .file else { continue }
      self.file.model = path
      if try isShared(path) { self.file.details.permissions = 0o660 }
      break
    }
  }
}
