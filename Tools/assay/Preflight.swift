internal import AssayKit
internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import Findings
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay preflight`: what goes wrong under another release.
  static let preflight = Command(
    "preflight",
    "predicts what goes wrong in an upgrade or downgrade",
    discussion: """
      Says how another release of etcd would start on each data directory, with default flags.
      It looks for v2 requests and v2 content, stale learners and zombie members, cluster and
      storage versions, and requests that an older release cannot read. Each obstacle comes
      with the threads that report it, and with what to do.

      Check every member, because each has its own snapshots and its own database. Stop the
      member first, or use a snapshot of its disk. PATH is only read.

      Exits with 0 if the release starts and serves everything on every PATH, 4 if it does
      not, 8 if a PATH cannot be read. A warning means that it starts, but that something is
      wrong afterwards; --fail-on warning makes that count.
      """,
    arguments: [paths],
    options: [release, .writeOut, .failOn, .logDirectory],
    examples: [
      Example("preflight demo.etcd --to 3.6", "whether the member can be upgraded"),
      Example("preflight demo.etcd --to 3.4.23", "whether it can go back"),
      Example("preflight demo.etcd --to 3.7 -w json", "the obstacles as JSON for scripts"),
    ],
    run: checkRelease
  )
}

private let paths = Argument("PATH", "data directory of a member", count: .oneOrMore)
private let release = Option.text(
  "to",
  "RELEASE",
  "3.4 to 3.7, or one like 3.5.21 (default: the next)"
)

private func checkRelease(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let asked = arguments.text(release).flatMap { TargetRelease($0) }
  if asked == nil, let text = arguments.text(release) {
    throw UsageError("option '--to' takes a release from 3.4 to 3.7, not '\(text)'")
  }
  let log = arguments.text(.logDirectory)
  if let log {
    guard arguments.all(paths).count == 1 else { throw UsageError("--wal-dir takes only one PATH") }
    _ = try userFiles.list(log)
  }
  let verifier = Verifier(frozenFiles, runner: ThreadRunner(), progress: output.progress)
  let reports = try arguments.all(paths).map { path in
    try frozenFiles.reading(path, walDirectory: log, progress: output.progress) {
      var report = try verifier.verify(path, walDirectory: log)
      report.addDataSetAside(on: frozenFiles)
      return report
    }
  }
  guard let target = asked ?? TargetRelease(after: reports) else {
    throw UnreadableInput("\(arguments.one(paths)): the next release is not known; give --to")
  }
  let results = try reports.map { report in
    if let result = Preflight(report, to: target) { return result }
    throw UnreadableInput("\(report.path): not a whole data directory, so no server starts on it")
  }
  switch arguments.writeOut {
  case .simple: showLines(results, target, output)
  case .table: showTable(results, output)
  case .json:
    output.json { writer in
      writer.beginObject()
      writer.field("schema", 1)
      writer.field("to", target.description)
      writer.field("ready", results.allSatisfy(\.isReady))
      writer.objects("targets", results) { writer, result in result.writeFields(to: &writer) }
      writer.endObject()
    }
  }
  let fails = results.flatMap(\.obstacles).contains { $0.severity >= arguments.failOn }
  return fails ? .errorsFound : .clean
}

private func showLines(_ results: [Preflight], _ target: TargetRelease, _ output: Output) {
  for result in results {
    if results.count > 1 { output.line("\(result.path):") }
    for line in result.lines(output.form()) { output.line(line) }
    if results.count > 1 { output.line("") }
  }
  guard results.count > 1 else { return }
  let count = results.count(where: \.isReady)
  output.line("ready for etcd \(target): \(count) of \(results.count) directories")
}

private func showTable(_ results: [Preflight], _ output: Output) {
  var table = TextTable([.left("PATH"), .left("READY"), .left("OBSTACLES")])
  for result in results {
    let ids = result.obstacles.map { "\($0.id) (\($0.severity.rawValue))" }
    table.append([result.path, result.isReady ? "yes" : "no", ids.joined(separator: ", ")])
  }
  table.write(to: output)
}
