internal import Environment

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

    init(_ part: PendingExchange.Part, on fileSystem: any FileSystem) throws(FileError) {
      (path, oldPath) = (part.path, part.old)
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
  package var isOldKept: Bool
  /// What the run that wrote the new files calls them; may be empty.
  package var label: String
}
