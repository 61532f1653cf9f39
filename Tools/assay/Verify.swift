internal import AssayKit
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import ReportDrawing
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay verify`: checks a data directory completely.
  static let verify = Command(
    "verify",
    "checks everything a data directory holds",
    discussion: """
      Checks that the WAL, the snapshots and the database are intact and agree. It only reads.
      The report says what has happened, what a repair loses, and the `assay recover` that
      carries it out.

      PATH is a data directory, a part of one, a backup, a folder of backups, a file of `assay
      digest`, or ssh://[USER@]HOST/PATH. Without PATH, the member of this host is taken. Name
      the directory of each member, also an empty one: they are compared as one cluster. The
      database of a running member is copied to $TMPDIR or /var/tmp.

      Exits with 4 if it finds an error or a limit is exceeded, and with 8 if PATH cannot be read.
      """,
    arguments: [.verifiedPaths],
    options: [
      .verbose, .othersLost, .logDirectory, .deployment, .unit, .reportFormat, html, .redact,
      .failOn, .listAll, noReplay,
    ]
      + Option.hosts + Option.nightly,
    examples: [
      Example("verify demo.etcd", "whether the member has errors"),
      Example("verify -v demo.etcd", "the same with all details"),
      Example("verify -w json backup.db", "a check of a backup, as JSON for scripts"),
      Example("verify --fail-on warning demo.etcd", "exits with 4 on warnings, too"),
      Example("verify demo.etcd backup.db", "checks both, and compares them"),
      Example("verify demo.etcd --html report.html", "the report with figures, for a browser"),
      Example("verify -q --fail-on-alarm --max-quota-use 80 demo.etcd", "silent if all is well"),
    ],
    run: verifyPaths
  )
}

extension Option {
  /// `--alone` of the verbs that plan a recovery.
  static let othersLost = flag("alone", "the members that are not named are lost for good")
}

extension Argument {
  /// Paths to verify.
  static let verifiedPaths = Argument(
    "PATH",
    "data directory, part of one, database or backup",
    count: .any
  )
}

private let html = Option.text("html", "FILE", "also write a page for a browser; must not exist")

private let noReplay = Option.flag(
  "no-replay",
  "do not compare the rows with the WAL"
)

private func verifyPaths(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let nightly = try NightlyRun(arguments, output)
  var options = VerifyOptions()
  options.walDirectory = arguments.text(.logDirectory)
  (options.deployment, options.unit) = (arguments.text(.deployment), arguments.text(.unit))
  (options.replays, options.redacts) = (!arguments.has(noReplay), output.redaction == .on)
  options.areOthersLost = arguments.has(.othersLost)
  var result = try nightly.verify(
    arguments.all(.verifiedPaths),
    options,
    page: arguments.text(html)
  )
  result.checkLeaders(LeaderCheck(output: output).hasLeader)
  for remark in (arguments.has(.quiet) ? [] : result.notes) + result.remarks {
    output.remark("assay verify: \(remark)")
  }
  // Paths that could be read are reported even if others could not.
  let status = try nightly.show(result)
  if !result.reports.isEmpty, let path = arguments.text(html) {
    var page = ReportPage(
      result.reports,
      comparison: result.comparison,
      plan: result.plan,
      histories: result.histories,
      failures: result.failures,
      headline: result.headline
    )
    let time = ServerLog.time().prefix(16).replacing("T", with: " ")
    page.occasion = "on \(shown(ThisProcess.hostName)), \(time) UTC, by assay \(Version.current)"
    try write(page, to: path, output)
  }
  for failure in result.failures { output.remark("assay verify: \(failure)") }
  return status
}

private func write(_ page: ReportPage, to path: String, _ output: Output) throws {
  let bytes = try page.bytes(
    reading: frozenFiles,
    redaction: output.redaction,
    progress: output.progress
  )
  var file = try TextFile(path, on: userFiles)
  try file.append(bytes)
  try file.finish()
  output.remark("wrote \(path)")
}
