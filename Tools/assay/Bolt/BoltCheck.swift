internal import DataDirCheck
internal import DataDirReading
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay bolt check`: checks the pages of a database.
  static let boltCheck = check(
    "checks every page of a database",
    discussion: """
      Follows all pages from the active meta page on, and checks that each lies within the
      file, is referenced once, has the right type and has its keys in order. Checks the
      freelist, too. This works for any bolt database, not only for etcd's. `assay verify`
      also checks the rows and the rest of a data directory.
      """,
    argument: .databasePath,
    example: Example("bolt check demo.etcd", "the database of a data directory")
  ) { path, progress in
    try DatabaseFile.check(
      path,
      on: frozenFiles,
      runner: ThreadRunner(),
      progress: progress
    )
  }
}
