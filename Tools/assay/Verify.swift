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
      Checks the WAL, the snapshots and the database of a member, and whether they agree
      with each other. PATH is only read. Then the entries of the WAL are applied again, in
      memory, and the rows of the database are compared with the result (C2); --no-replay
      skips that. A running member is judged as it was at one moment; its database is copied
      to $TMPDIR or /var/tmp for that, or comes from the server with --endpoints.

      PATH is a data directory or the folder around one, its member, wal or snap directory,
      a single segment, snapshot or database file, or a backup by `etcdctl snapshot save`.
      Findings have a stable id, such as W8, and in JSON a name, such as wal.torn-tail;
      `assay explain` takes either. -v adds the evidence, and lists what is unproven.

      Two or more paths are also compared as members of one cluster: whether they belong
      together, whether their logs and rows are the same, and which one would lose the least.
      Two files of different histories are named, with their first difference. Beside another
      path, a folder of backups stands for all of them.

      The report says what has happened, what a repair loses, and the `assay recover` that
      carries it out; -v has every step. Name the directory of each member, also an empty one.
      With --alone, the members that are not named count as lost for good.

      A path ssh://[USER@]HOST/PATH is verified by assay on that host, and only checksums travel.
      A file of `assay digest` stands for its member; beside that member, it proves the values
      that are older than the WAL.

      The steps stop and start etcd by its supervisor, and have its certificates. Each host is
      searched for that in the usual places of kubeadm and systemd; --deployment names it, and also
      gives PATH and --wal-dir. Without PATH, the member of this host is taken.

      --html also writes the report as one self-contained page, with a map of the database's
      pages, a timeline of the WAL, the space by prefix, and the members side by side.

      With --redact, digests stand in the place of keys, and of all texts that may hold a part
      of a key or value. The same key has the same digest in the reports of all members.

      For a nightly job: -q, -w prometheus with --output, and limits such as --max-age. With
      --newest, --max-age or --max-key-drop, a folder of backups stands for its newest file.

      Exits with 0 if no error was found, 4 if errors were found or a limit is exceeded, 8 if
      PATH cannot be read.
      """,
    arguments: [.verifiedPaths],
    options: [
      .verbose, .reportFormat, .failOn, .listAll, .othersLost, noReplay, html, .redact,
      .logDirectory,
      .deployment, .unit,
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
  result.checkLeaders(LeaderCheck(output: output).lacksLeader)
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
