internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay mvcc hash`: computes the HashKV of a database.
  static let mvccHash = Command(
    "hash",
    "computes HashKV at a revision",
    discussion: """
      Prints hash, hash revision and compact revision, as `etcdutl hashkv` does. Healthy
      members of a cluster have the same hash if both revisions are the same. To compare
      members, run this on each of them with the same --rev, the lowest of their current
      revisions. If their compact revisions differ, also set --compact-rev to the highest.

      Exits with 4, and prints no hash, if damage makes rows unreadable: a hash of the other
      rows would prove nothing. Exits with 8 for a revision that the database does not have.
      """,
    arguments: [.databasePath],
    options: [revision, compactRevision, .writeOut, .redact],
    examples: [
      Example("mvcc hash demo.etcd", "what `etcdctl endpoint hashkv` would answer"),
      Example("mvcc hash demo.etcd --rev 6400", "to compare with a member that is behind"),
    ],
    run: hash
  )
}

private let revision = Option.number("rev", "REVISION", "revision to hash at; 0 for the current")

private let compactRevision = Option.number(
  "compact-rev",
  "REVISION",
  "hash as if compacted at REVISION, if that is later"
)

private func hash(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let path = arguments.one(.databasePath)
  let query: HashQuery
  do {
    query = try HashQuery(
      path,
      at: arguments.number(revision).map { Int64(clamping: $0) },
      compactedAt: arguments.number(compactRevision).map { Int64(clamping: $0) },
      on: userFiles,
      runner: ThreadRunner(),
      progress: output.progress
    )
  } catch let refusal as HashQuery.Refusal {
    throw UnreadableInput("\(path): \(refusal.message)")
  }
  guard let hash = query.hash else {
    for finding in query.report.findings where finding.severity == .error {
      for line in output.redaction.finding(finding).lines(ReportForm()) {
        output.remark(line)
      }
    }
    return .errorsFound
  }
  let compacted = query.compactRevision ?? -1
  switch arguments.writeOut {
  case .json:
    output.json { writer in
      writer.beginObject()
      writer.field("hash", hash)
      writer.field("hashRevision", query.revision)
      writer.field("compactRevision", compacted)
      writer.endObject()
    }
  case .table:
    var table = TextTable([.right("HASH"), .right("HASH REVISION"), .right("COMPACT REVISION")])
    table.append(["\(hash)", "\(query.revision)", "\(compacted)"])
    table.write(to: output)
  case .simple:
    output.line("\(hash), \(query.revision), \(compacted)")
  }
  return .clean
}
