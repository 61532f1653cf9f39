internal import DataDirCheck
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay mvcc check`: checks the rows of a database.
  static let mvccCheck = check(
    "checks the rows of a database",
    discussion: """
      Decodes every row of bucket "key" and checks that revisions have no gaps, that the
      versions of a key follow each other, that the rows are there which a compaction keeps,
      and that the key index can be rebuilt. Damaged pages are reported, too, because the rows
      on them are lost.
      """,
    argument: .databasePath,
    example: Example("mvcc check demo.etcd", "the rows of a data directory")
  ) { path, progress in
    try RowCheck.run(path, on: frozenFiles, runner: ThreadRunner(), progress: progress)
  }
}
