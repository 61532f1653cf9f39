internal import DataDirAdvice
internal import DataDirCheck
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay snap check`: checks snapshots or a backup.
  static let snapCheck = check(
    "checks snapshots, a snap directory or a backup",
    discussion: """
      Of a backup it checks the sha256 trailer, the pages and the rows; of a .snap file the
      checksum, the metadata and the v2 store; of a data directory or snap directory every
      file, and what the WAL and the database say about them.
      """,
    argument: path,
    example: Example("snap check backup.db", "whether a backup can be restored")
  ) { path, progress in
    try SnapCheck(frozenFiles, runner: ThreadRunner(), progress: progress).check(path)
  }
}

private let path = Argument("PATH", "a .snap file, a backup, or a directory")
