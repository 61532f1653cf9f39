internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import SystemIO

extension Command {
  /// `assay mvcc get`: shows keys as of a revision.
  static let mvccGet = Command(
    "get",
    "shows keys and values as of a revision",
    discussion: """
      Shows what the database holds. Log entries that it has not applied yet (those after the
      consistent index) are not included. If there is no such key, nothing is printed, and
      that is no error. For a revision below the last compaction, or above the current one,
      the exit status is 8.

      Of a Kubernetes object, the kind, API version, namespace and name are shown instead of
      the value. --print-value-only writes the bytes of each value and a new line, as etcdctl
      does; --raw writes only the bytes. JSON has etcdctl's fields, and "text" with each key
      in printable form.
      """,
    arguments: [.dataDirectory, .userKey],
    options: [revision, .keyPrefix, limit, keysOnly, valueOnly, raw, hex, .writeOut, .redact],
    examples: [
      Example("mvcc get demo.etcd /registry/pods/last", "the current value of a key"),
      Example(
        "mvcc get demo.etcd --rev 6300 --prefix /registry/pods/ns1 --keys-only",
        "which pods existed at a revision"
      ),
      Example(
        "mvcc get backup.db /registry/configmaps/ns0/obj-0 --raw > value",
        "a value from a backup, byte for byte"
      ),
    ],
    run: get
  )
}

private let revision = Option.number("rev", "REVISION", "revision to read at; 0 for the current")
private let limit = Option.number("limit", "COUNT", "show at most COUNT keys; 0 for all")
private let keysOnly = Option.flag("keys-only", "show only the keys")
private let valueOnly = Option.flag("print-value-only", "write only the values, one per line")
private let raw = Option.flag("raw", "write only the bytes of the values")
private let hex = Option.flag("hex", "show every byte of keys and values as \\xNN")

/// Longest part of a value that is shown, in bytes.
private let shownByteCountMax = 4096

private func get(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let shares = [keysOnly, valueOnly, raw].filter { arguments.has($0) }.map { "--\($0.name)" }
  guard shares.count <= 1 else {
    throw UsageError("\(shares.joined(separator: " and ")) cannot be used together")
  }
  if arguments.has(raw), arguments.has(hex) || arguments.has(.writeOut) {
    throw UsageError("--raw cannot be used with --hex or --write-out")
  }
  var rows = try openRows(arguments)
  guard let asked = Int64(exactly: arguments.number(revision) ?? 0) else {
    throw UsageError("--rev \(arguments.text(revision) ?? "") is too large")
  }
  let query = RangeQuery(
    arguments.keyInterval,
    revision: asked,
    limit: try arguments.integer(limit) ?? 0
  )
  var answer: RangeAnswer
  do {
    answer = try query.answer(from: &rows, progress: output.progress)
  } catch let error as RangeError {
    throw UnreadableInput("\(rows.browser.path): \(error.message)")
  }
  for place in answer.keys.indices {
    answer.keys[place].key = output.redaction.key(answer.keys[place].key)
  }
  switch arguments.writeOut {
  case .simple: try showLines(answer, &rows, arguments, output)
  case .table: try showTable(answer, &rows, arguments, output)
  case .json: try showJSON(answer, &rows, arguments, output)
  }
  return output.unreadable(rows)
}

private func showLines(
  _ answer: RangeAnswer,
  _ rows: inout RowStream,
  _ arguments: ParsedArguments,
  _ output: Output
) throws {
  for found in answer.keys {
    if output.isClosed { return }
    let key = text(found.key, arguments)
    if arguments.has(keysOnly) {
      output.line(key)
      continue
    }
    let value = output.redaction.value(try rows.keyValue(at: found.place)?.value ?? [])
    if arguments.has(raw) {
      output.write(value)
      continue
    }
    if arguments.has(valueOnly) {
      if arguments.has(hex) { output.write(hexText(value)) } else { output.write(value) }
      output.line("")
      continue
    }
    output.line(key)
    output.line("  \(found.detail)")
    if !value.isEmpty {
      output.line(
        "  " + (arguments.has(hex) ? hexText(value) : valueText(value, limit: shownByteCountMax))
      )
    }
  }
  if answer.hasMore {
    output.remark("\(answer.keys.count) of \(answer.count) keys at revision \(answer.revision)")
  }
}

private func showTable(
  _ answer: RangeAnswer,
  _ rows: inout RowStream,
  _ arguments: ParsedArguments,
  _ output: Output
) throws {
  var table = TextTable([
    .left("KEY"), .right("CREATE"), .right("MOD"), .right("VERSION"), .right("LEASE"),
    .right("BYTES"), .left("VALUE"),
  ])
  for found in answer.keys {
    var shown = ""
    if !arguments.has(keysOnly) {
      let value = output.redaction.value(try rows.keyValue(at: found.place)?.value ?? [])
      shown = arguments.has(hex) ? hexText(value) : valueText(value, limit: 64)
    }
    table.append([
      text(found.key, arguments), "\(found.createRevision)", "\(found.modRevision)",
      "\(found.version)", found.leaseText ?? "", "\(found.valueByteCount)", shown,
    ])
  }
  table.write(to: output)
}

private func showJSON(
  _ answer: RangeAnswer,
  _ rows: inout RowStream,
  _ arguments: ParsedArguments,
  _ output: Output
) throws {
  try output.json { writer in
    writer.beginObject()
    writer.key("header")
    writer.beginObject()
    writer.field("revision", answer.current)
    writer.endObject()
    writer.field("readRevision", answer.revision)
    writer.field("compactRevision", rows.compactRevision)
    try writer.objects("kvs", answer.keys) { writer, found in
      writer.base64("key", found.key)
      writer.field("text", printable(found.key, limit: .max))
      writer.field("create_revision", found.createRevision)
      writer.field("mod_revision", found.modRevision)
      writer.field("version", found.version)
      if !arguments.has(keysOnly) {
        let value = output.redaction.value(try rows.keyValue(at: found.place)?.value ?? [])
        writer.base64("value", value)
        writer.kubernetes(value)
      }
      if found.lease != 0 { writer.field("lease", found.lease) }
    }
    writer.field("count", answer.count)
    if answer.hasMore {
      writer.field("more", true)
    }
    writer.endObject()
  }
}

private func text(_ key: [UInt8], _ arguments: ParsedArguments) -> String {
  arguments.has(hex) ? hexText(key) : printable(key, limit: .max)
}

private func hexText(_ bytes: [UInt8]) -> String {
  bytes.map { "\\x" + hexadecimal(UInt64($0), digits: 2) }.joined()
}

extension FoundKey {
  /// The lease as etcdctl writes it; nil for none.
  fileprivate var leaseText: String? {
    lease == 0 ? nil : hexadecimal(UInt64(bitPattern: lease))
  }

  /// Revisions, version, lease and size.
  fileprivate var detail: String {
    var parts = ["create \(createRevision)", "mod \(modRevision)", "version \(version)"]
    if let leaseText { parts.append("lease \(leaseText)") }
    parts.append(valueByteCount == 1 ? "1 byte" : "\(valueByteCount) bytes")
    return parts.joined(separator: ", ")
  }
}
