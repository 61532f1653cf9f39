internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Findings
internal import Replay
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay db`: verbs that make a smaller or writable database, for a full disk or quota.
  static let database = Command(
    group: "db",
    "makes room when a disk or quota is full",
    discussion: """
      Each verb writes a new directory, and only reads the old one. To use it, move the old
      directory away and the new one to its place. With --wal-dir, the new directory has the
      WAL in member/wal; move that to the place of the old WAL.

      `defrag` is safe for any member. `compact` and `alarm disarm` need a quorum of the
      cluster. So they accept only the directory of a cluster's single member, or a backup,
      from which all members are then restored.
      """,
    [databaseDefrag, databaseCompact, databaseAlarm]
  )

  /// `assay db defrag`: writes the database without free pages.
  private static let databaseDefrag = Command(
    "defrag",
    "writes the database without its free pages",
    discussion: """
      Like `etcdctl defrag`, but etcd must be stopped. It frees what compactions left; the keys
      stay as they are. PATH is a data directory, a database or a backup.
      """,
    arguments: [.databasePath],
    options: [outputPath, .logDirectory],
    examples: [Example("db defrag demo.etcd --output small.etcd", "a directory with less on disk")]
  ) { arguments, output in
    try maintain(.defragment, arguments, output)
  }

  /// `assay db compact`: deletes old revisions.
  private static let databaseCompact = Command(
    "compact",
    "deletes old revisions, and frees their pages",
    discussion: """
      Like `etcdctl compaction` and `etcdctl defrag` afterwards: keys keep their last value, and
      reads before the revision are refused.
      """,
    arguments: [.databasePath],
    options: [compactRevision, outputPath, .logDirectory],
    examples: [
      Example("db compact demo.etcd --revision 6400 --output small.etcd", "keeps later revisions")
    ]
  ) { arguments, output in
    guard let revision = try arguments.integer(compactRevision).map(Int64.init) else {
      if arguments.has(outputPath) { throw UsageError("--output needs --revision") }
      return try maintain(nil, arguments, output)
    }
    return try maintain(.compact(at: revision), arguments, output)
  }

  /// `assay db alarm`: a group as in `etcdctl alarm`.
  private static let databaseAlarm = Command(
    group: "alarm",
    "turns off alarms, such as NOSPACE",
    discussion: "`assay cluster alarms PATH` lists the active alarms.",
    [databaseDisarm]
  )

  private static let databaseDisarm = Command(
    "disarm",
    "turns off all alarms",
    discussion: """
      Like `etcdctl alarm disarm`. etcd raises NOSPACE again with the next write if the database
      is still larger than its quota: compact it first, or raise --quota-backend-bytes.
      """,
    arguments: [.databasePath],
    options: [outputPath, .logDirectory],
    examples: [Example("db alarm disarm demo.etcd --output new.etcd", "a member that can write")]
  ) { arguments, output in
    try maintain(.disarm, arguments, output)
  }
}

private let compactRevision = Option.number("revision", "N", "the oldest revision to keep")
private let outputPath = Option.text("output", "NEW", "what to write; must not exist")

/// Writes the changed database; without a change or `--output`, only checks the source.
private func maintain(
  _ change: MaintenanceChange?,
  _ arguments: ParsedArguments,
  _ output: Output
) throws -> ExitStatus {
  let disk = userFiles
  do {
    let source = try CheckedDatabase(
      arguments.one(.databasePath),
      walDirectory: arguments.text(.logDirectory),
      on: disk,
      runner: ThreadRunner(),
      progress: output.progress
    )
    defer { source.close() }
    guard let change, let target = arguments.text(outputPath) else {
      output.line("the database is sound, at revision \(source.facts.revision)")
      if source.unappliedEntryCount > 0 {
        output.line("entries of the WAL that it lacks: \(source.unappliedEntryCount)")
      }
      output.line("nothing was written; give \(change == nil ? "--revision and " : "")--output")
      return output.describe(
        source.report.errorCauses,
        in: arguments.one(.databasePath),
        walDirectory: arguments.text(.logDirectory),
        mayHaveOuterLog: !arguments.has(.logDirectory)
      )
    }
    let maintenance = DatabaseMaintenance(
      of: source,
      on: disk,
      runner: ThreadRunner(),
      progress: output.progress
    )
    let summary = try maintenance.write(change, to: target)
    output.line("wrote \(target), synced and verified")
    output.line(
      "the database has \(humanSize(UInt64(summary.byteCount))), before \(humanSize(UInt64(source.byteCount)))"
    )
    output.describe(usersWithoutPassword: summary.usersWithoutPassword)
    for line in source.layout.logAdvice(forCopy: target) { output.line(line) }
    return output.describe(
      summary.keptErrors,
      in: target,
      walDirectory: nil,
      mayHaveOuterLog: !arguments.has(.logDirectory)
    )
  } catch let refusal as DatabaseRefusal {
    return try output.describe(refusal)
  } catch let refusal as MaintenanceRefusal {
    return output.describe(refusal)
  }
}

extension Output {
  /// Prints the remaining errors, such as WAL damage, and returns the exit status.
  fileprivate func describe(
    _ errors: [Problem],
    in path: String,
    walDirectory: String?,
    mayHaveOuterLog: Bool
  ) -> ExitStatus {
    var errors = errors
    if mayHaveOuterLog, errors.contains(.noSegments) {
      line("\(shown(path)) has no WAL; if etcd runs with --wal-dir, give that option to check it")
      errors.removeAll { $0 == .noSegments }
    }
    guard !errors.isEmpty else { return .clean }
    for error in errors { line("\(shown(path)) has an error: \(error.title)") }
    let words = ["assay", "verify", path] + (walDirectory.map { ["--wal-dir", $0] } ?? [])
    line("before you start etcd: \(ShellCommand(words).text)")
    return .errorsFound
  }

  /// Says why a database was not changed, and what to do instead.
  fileprivate func describe(_ refusal: MaintenanceRefusal) -> ExitStatus {
    switch refusal {
    case .severalMembers(let count):
      line(
        "nothing was written: this is one of \(count) members, and a quorum must agree to the change"
      )
      line("if the members can start, do it there: `assay db defrag` makes room for a start, then")
      line("  etcdctl compaction REVISION; etcdctl defrag; etcdctl alarm disarm")
      line("else change a backup, and restore all members from it:")
      line("  assay backup DIR FILE")
      line("  assay db compact FILE --revision N --output SMALL")
      line("  assay restore SMALL --cluster NAME=URL,... --output DIR")
    case .noLog:
      line("nothing was written: the WAL is missing or damaged; `assay verify` says what to do")
      line("if etcd runs with --wal-dir, give that option here, too")
    case .missingWrites(let reason):
      line("nothing was written, because writes may be missing: \(reason)")
      line("`assay verify` says what to do")
    case .futureRevision(let current):
      line("nothing was written: the current revision is \(current)")
    case .alreadyCompacted(let revision):
      line("nothing was written: the database is compacted at revision \(revision) already")
    }
    return .errorsFound
  }
}
