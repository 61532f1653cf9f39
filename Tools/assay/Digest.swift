internal import AssayKit
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import SystemIO

extension Command {
  /// `assay digest`: writes the checksums of all rows, for a later `verify`.
  static let digest = Command(
    "digest",
    "writes a small file that proves values, and stands for a member",
    discussion: """
      etcd has no checksums for values, so verify proves them only as far back as the WAL
      reaches. A digest closes that gap: `assay verify PATH FILE` reports each value that has
      changed since, and a member whose files have gone back in time. `assay repair` takes it too.

      PATH is verified first, and FILE is written only if there is no error. The member may run.
      If FILE is an earlier digest, PATH is compared with it before it is replaced, so one
      command each night does both. FILE `-` is standard output.

      It also has what verify found. So `assay verify m1.digest m2.digest m3.digest` compares
      members on hosts that ssh cannot reach. --with-errors writes that of a damaged member.

      A digest has at most 24 bytes for each version of a key, plus 1 MB, and no key or value.

      Exits with 0 if FILE was written, 4 if errors were found, and 8 if PATH cannot be read or
      the earlier digest is of another history.
      """,
    arguments: [.dataDirectory, digestFile],
    options: [.logDirectory, withErrors],
    examples: [Example("digest demo.etcd demo.digest", "the checksums of a member")],
    run: writeDigest
  )
}

private let digestFile = Argument("FILE", "the digest to write or to replace")
private let withErrors = Option.flag("with-errors", "write a new FILE even if errors are found")

private func writeDigest(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let (path, file) = (arguments.one(.dataDirectory), arguments.one(digestFile))
  let (assay, log) = (Assay(userFiles, progress: output.progress), arguments.text(.logDirectory))
  let result: Verification
  let despiteErrors = arguments.has(withErrors)
  if file == "-" {
    if StandardStream.output.isTerminal { throw UsageError("a digest is no text; name a FILE") }
    let digest: [UInt8]?
    (result, digest) = try assay.digest(of: path, walDirectory: log, despiteErrors: despiteErrors)
    if let digest { output.write(digest) }
  } else {
    try Command.digest.keepOutsideSources([file], arguments)
    result = try assay.writeDigest(
      of: path,
      to: file,
      walDirectory: log,
      despiteErrors: despiteErrors
    )
  }
  let tell: (String) -> Void = file == "-" ? output.remark : { output.line($0) }
  if result.worstSeverity == .error { result.briefLines(output.form()).forEach(tell) }
  for failure in result.failures { output.remark("assay digest: \(failure)") }
  guard result.failures.isEmpty, result.isSound || despiteErrors, let report = result.reports.first
  else {
    let way =
      result.failures.isEmpty ? "; to compare this member with others, add --with-errors" : ""
    output.remark("assay digest: nothing was written" + way)
    return result.failures.isEmpty ? .errorsFound : .unreadable
  }
  if file != "-" {
    for use in report.digests { output.line(use.text) }
    output.line("wrote \(shown(file)) at revision \(report.facts.revision ?? 1)")
  }
  return result.isSound ? .clean : .errorsFound
}
