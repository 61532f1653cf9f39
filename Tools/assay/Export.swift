internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import EtcdMessages
internal import Histories
internal import Replay
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay export`: takes the keys out of a data directory or backup.
  static let export = Command(
    "export",
    "takes keys and values out of a data directory or backup",
    discussion: """
      Needs no running etcd. A damaged database is read as far as possible; stderr lists the
      rows that are lost. Keys of the v2 API are left out; stderr says how many.

      Without a choice of time, the export has the last state of the member: that of the
      database with all later entries of the WAL. With --revision, --index or --before-delete,
      it has an earlier one. What was compacted since comes from the WAL, as far as that
      reaches back. If its beginning is purged, give an older backup with --source.

      --as json      a line of JSON for each key, with etcdctl's fields; on stdout by default
      --as files     a file for each value, in folders; unusual bytes of a name become %XX
      --as etcdctl   a shell script that puts the keys into a running cluster, over newer values
      --as db        a backup for `assay restore` or `etcdutl snapshot restore`

      With --redact, digests stand in the place of all keys and values, and users and roles are
      left out. So `--as db --redact` makes a file for a bug report. The same key or value has
      the same digest in all members; whoever guesses one can confirm it by its digest.
      """,
    arguments: [.dataDirectory],
    options: [prefix] + Option.moments + [.source, form, outputPath, .redact, .logDirectory],
    examples: [
      Example("export demo.etcd --prefix /registry/pods/ns1/", "the last state as JSON"),
      Example("export demo.etcd --revision 6410 --as db --output old.db", "an earlier state"),
      Example("export backup.db --as files --output keys", "a folder that grep can search"),
      Example("export backup.db --as db --redact --output shared.db", "a file for a bug report"),
    ],
    run: exportKeys
  )
}

private let prefix = Option.text("prefix", "KEY", "only keys with this prefix; or 0x and hex")
private let form = Option.choice(
  "as",
  ["json", "files", "etcdctl", "db"],
  "what to write (default: json)"
)
private let outputPath = Option.text("output", "NEW", "file or folder to write; must not exist")

private func exportKeys(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let moment = try arguments.moment()
  let kind = arguments.text(form) ?? "json"
  let target = arguments.text(outputPath)
  if target == nil, kind == "files" || kind == "db" {
    throw UsageError("--as \(kind) needs --output")
  }
  let history = try arguments.history(of: arguments.one(.dataDirectory), output)
  let interval: KeyInterval =
    arguments.bytes(of: prefix).map { $0.isEmpty ? .all : .prefix($0) } ?? .all
  var query = ExportQuery(history, interval, at: moment)
  query.needsAllBuckets = kind == "db"
  let keys = try query.run()
  output.describeDoubts(of: keys, by: output.remark)
  describeV2Keys(of: history, output)
  try write(arguments.has(.redact) ? keys.redacted : keys, as: kind, to: target, output)
  if kind == "etcdctl", moment != .end {
    let now = try ExportQuery(history, interval, at: .end).run()
    let rewritten = Undeletion(from: keys, to: now).rewritten
    for key in rewritten {
      output.remark("the script overwrites the newer value of \(output.name(of: key))")
    }
    if !rewritten.isEmpty {
      output.remark("`assay undelete` writes a script that keeps newer values")
    }
  }
  return keys.damage.isEmpty ? .clean : .errorsFound
}

/// Says that the keys of the v2 API are left out, if any file of the member shows a client of it.
private func describeV2Keys(of history: ClusterHistory, _ output: Output) {
  let parts = history.sources[0].report?.parts
  guard parts?.snap?.hasV2Keys == true || parts?.wal?.clientV2Requests.isEmpty == false else {
    return
  }
  do {
    guard let keys = try v2Keys(in: history.layouts[0], output) else { return }
    output.remark("an export leaves out \(keys); keep the directory if you need them")
  } catch {
    output.remark(
      "an export leaves out any keys of the v2 API; they cannot be counted: \(message(of: error))"
    )
  }
}

private func write(
  _ keys: ExportedKeys,
  as kind: String,
  to target: String?,
  _ output: Output
) throws {
  let disk = userFiles
  let count = keys.keys.count
  switch (kind, target) {
  case ("files", let target?):
    try ExportFolder(on: disk, progress: output.progress).write(keys, to: target)
  case ("db", let target?):
    try ExportedDatabase(on: disk, runner: ThreadRunner(), progress: output.progress)
      .write(keys, to: target)
  case (_, let target?):
    var file = try TextFile(target, on: disk)
    try writeText(keys, as: kind) { try file.append($0) }
    try file.finish()
  case (_, nil):
    try writeText(keys, as: kind) { text in output.write(text) }
    return
  }
  output.line(
    "wrote \(grouped(count)) key\(count == 1 ? "" : "s") as of revision \(keys.revision) to \(target ?? "")"
  )
}

private func writeText(
  _ keys: ExportedKeys,
  as kind: String,
  _ write: ([UInt8]) throws -> Void
) throws {
  guard kind == "etcdctl" else {
    return try keys.convertPairs(of: keys.keys, on: ThreadRunner(), line, consume: write)
  }
  var commands = PutCommands()
  try write(commands.head)
  for key in keys.keys { try write(commands.append(try keys.pair(of: key))) }
  try write(commands.finish())
}

/// Returns a pair as a line of JSON, with the fields of etcdctl.
private func line(_ pair: KeyValue) -> [UInt8] {
  var writer = JSONWriter()
  writer.beginObject()
  writer.base64("key", pair.key)
  writer.field("text", printable(pair.key, limit: .max))
  writer.field("create_revision", pair.createRevision)
  writer.field("mod_revision", pair.modRevision)
  writer.field("version", pair.version)
  writer.base64("value", pair.value)
  if pair.lease != 0 { writer.field("lease", pair.lease) }
  writer.endObject()
  return writer.bytes + [UInt8(ascii: "\n")]
}
