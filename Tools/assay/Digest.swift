internal import AssayKit
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Histories
internal import SystemIO

extension Command {
  /// `assay digest`: writes the checksums of all rows, for a later `verify`.
  static let digest = Command(
    "digest",
    "writes checksums that let verify find a changed value",
    discussion: """
      etcd has no checksums for values, so verify proves them only as far back as the WAL
      reaches. A digest closes that gap: `assay verify PATH FILE` reports each value that has
      changed since, and a member whose files have gone back in time. `assay repair` takes it too.

      PATH is verified first, and FILE is written only if there is no error. The member may run.
      If FILE is an earlier digest, PATH is compared with it before it is replaced, so one
      command each night does both. FILE `-` is standard output.

      A digest has 20 bytes for each version of a key, and no key or value.

      Exits with 0 if FILE was written, 4 if errors were found, and 8 if PATH cannot be read or
      the earlier digest is of another history.
      """,
    arguments: [.dataDirectory, digestFile],
    options: [.logDirectory],
    examples: [Example("digest demo.etcd demo.digest", "the checksums of a member")],
    run: writeDigest
  )
}

private let digestFile = Argument("FILE", "the digest to write or to replace")

private func writeDigest(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let (path, file) = (arguments.one(.dataDirectory), arguments.one(digestFile))
  let (assay, log) = (Assay(userFiles, progress: output.progress), arguments.text(.logDirectory))
  let result: Verification
  if file == "-" {
    if StandardStream.output.isTerminal { throw UsageError("a digest is no text; name a FILE") }
    let digest: Digest?
    (result, digest) = try assay.digest(of: path, after: [], log)
    if let digest { output.write(digest.encoded) }
  } else {
    try Command.digest.keepOutsideSources([file], arguments)
    result = try assay.writeDigest(of: path, to: file, walDirectory: log)
  }
  let tell: (String) -> Void = file == "-" ? output.remark : { output.line($0) }
  guard result.isSound, let report = result.reports.first else {
    if result.worstSeverity == .error { result.lines(output.form(isBrief: true)).forEach(tell) }
    for failure in result.failures { output.remark("assay digest: \(failure)") }
    output.remark("assay digest: nothing was written")
    return result.failures.isEmpty ? .errorsFound : .unreadable
  }
  guard file != "-" else { return .clean }
  for use in report.digests { output.line(use.text) }
  output.line("wrote \(shown(file)) at revision \(report.facts.revision ?? 1)")
  return .clean
}
