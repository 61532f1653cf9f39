internal import DataDirCheck
internal import DataDirReading
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay wal check`: checks a log.
  static let walCheck = check(
    "checks every record of a WAL",
    discussion: """
      Checks the names of the segments, and the checksums, terms, indexes, overwritten
      entries, hard states, payloads and padding in them. Distinguishes a torn tail, which
      etcd repairs by itself, from corruption, which it does not repair.
      """,
    argument: .walPath,
    example: Example("wal check demo.etcd", "whether the WAL has errors")
  ) { path, progress in
    let disk = frozenFiles
    let path = try DataDirLayout.located(path, on: disk)
    return try WALCheck.run(path, on: disk, runner: ThreadRunner(), progress: progress)
  }
}

extension Argument {
  /// A log: its directory, one of its segments, or the directory it belongs to.
  static let walPath = Argument(
    "PATH",
    "data directory, member directory, wal directory or one segment"
  )
}
