internal import AssayKit
internal import DataDirReading
internal import Environment
internal import Replay
internal import SchemaFormat
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay replay`: applies the log in memory and compares the result with the database.
  static let replay = Command(
    "replay",
    "applies the WAL again and compares the result with the database",
    discussion: """
      Applies the entries of the WAL to an empty state machine in memory, and compares the
      rows with those of the database at the last entry that the database has applied. Then
      applies the rest of the WAL, up to its end or to damage that ends it. The revision, the
      compact revision and the hash are those after the last entry. PATH is only read.

      A row is proven if the WAL produces it byte for byte. The rules are those of the etcd
      release that wrote the database: 3.4, 3.5, or 3.6 and later.

      Most logs begin later than their database, because etcd deletes segments that a
      snapshot covers. The WAL of a restored member begins later, too. Then what came before
      the WAL is missing, and each row of bucket key is compared with the WAL's entries:

        proven      an entry writes the same key, value and lease
        different   its entry must be in the WAL, but no entry writes what the row holds
        unproven    any other row; most of these are older than the WAL

      Other buckets are not compared in that case. Entries that the database has not applied
      yet are applied to its rows in memory. Unproven rows are no error.

      With -w json, `proven` and `unproven` count rows of bucket key, and `different` counts
      rows of all buckets.

      Exits with 0 if no row differs, 4 if a row differs or the WAL is damaged before its end,
      8 if PATH has no WAL, or no database from which a later WAL can continue.
      """,
    arguments: [.dataDirectory],
    options: [.writeOut, .logDirectory, .redact],
    examples: [
      Example("replay demo.etcd", "whether the database matches its WAL"),
      Example("replay -w json demo.etcd", "the same, as JSON for scripts"),
    ],
    run: replayLog
  )
}

private func replayLog(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let path = arguments.one(.dataDirectory)
  var report = try Replayer(userFiles, runner: ThreadRunner(), progress: output.progress)
    .replay(path, walDirectory: arguments.text(.logDirectory))
  report.differences = report.differences.map(output.redaction.difference)
  switch arguments.writeOut {
  case .json: output.json { report.write(to: &$0) }
  case .simple: for line in report.lines(paint: output.paint) { output.line(line) }
  case .table: showTable(report, output)
  }
  return report.isClean ? .clean : .errorsFound
}

private func showTable(_ report: ReplayReport, _ output: Output) {
  var table = TextTable([
    .left("BUCKET"), .right("PROVEN"), .right("UNPROVEN"), .right("DIFFERENT"),
  ])
  func append(_ name: String, _ counts: RowCounts) {
    table.append([name, "\(counts.proven)", "\(counts.unproven)", "\(counts.different)"])
  }
  append("key", report.rows)
  for proof in report.buckets { append(proof.bucket.rawValue, proof.counts) }
  table.write(to: output)
  let end = "index \(report.lastIndex), term \(report.term)"
  let state = "revision \(report.revision), compact revision \(report.compactRevision)"
  output.line("\(end), \(state), hash \(report.hashKV)")
  for fault in report.faults { output.line("error  \(fault)") }
  for difference in report.differences { output.line("differs  \(difference.place)") }
}
