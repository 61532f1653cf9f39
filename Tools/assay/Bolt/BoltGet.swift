internal import BoltFormat
internal import ByteCoding
internal import DataDirReading

extension Command {
  /// `assay bolt get`: shows one value, decoded.
  static let boltGet = Command(
    "get",
    "shows the value of a key",
    discussion: """
      Decodes the value: a row with its key and revisions, a lease, a member, a user without
      the password hash, a revision or a number. KEY is text, or 0x and hex digits. In bucket
      key it can be a revision such as 5.0, in bucket lease a lease id. --raw writes the
      bytes of the value as they are, with any password hash in them.
      """,
    arguments: [.dataDirectory, .bucket, key],
    options: [raw, .meta, .writeOut, .redact],
    examples: [
      Example("bolt get demo.etcd meta consistent_index", "index of the last applied log entry"),
      Example("bolt get demo.etcd cluster clusterVersion --raw", "the version as it is stored"),
    ],
    run: { arguments, output in try browsing { try get(arguments, output) } }
  )
}

private let key = Argument("KEY", "key as text, as 0x and hex, or as a revision M.S")
private let raw = Option.flag("raw", "write only the bytes of the value")

private func get(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let browser = try BoltBrowser(arguments)
  var damage: [BoltDamage] = []
  let bucket = try browser.findBucket(bucketPath(arguments.one(.bucket)), damage: &damage)
  let name = bucket.pathText
  for candidate in BackendRow.keys(arguments.one(key), bucket: name) {
    guard let found = try browser.findItem(candidate, in: bucket, damage: &damage) else {
      continue
    }
    let value = found.page.bytes.rawSpan.extracting(found.element.value)
    if arguments.has(raw) {
      output.write(output.redaction.value(value.array()))
      for met in damage { output.remark(met.line) }
      return damage.isEmpty ? .clean : .errorsFound
    }
    let keySpan = found.page.bytes.rawSpan.extracting(found.element.key)
    let row = BackendRow(key: keySpan, value: value, bucket: name, redaction: output.redaction)
    show(row, on: found.page.id, damage, arguments.writeOut, output)
    if arguments.writeOut != .json { _ = output.damage(damage) }
    return damage.isEmpty && row.failure == nil ? .clean : .errorsFound
  }
  guard damage.isEmpty else {
    _ = output.damage(damage)
    output.remark("no key \(arguments.one(key)) in the readable part of bucket \(name)")
    return .errorsFound
  }
  throw BoltBrowserError.noSuchKey(arguments.one(key), bucket: name)
}

private func show(
  _ row: BackendRow,
  on page: PageID,
  _ damage: [BoltDamage],
  _ writeOut: OutputFormat,
  _ output: Output
) {
  switch writeOut {
  case .simple, .table:
    for line in row.lines { output.line(line) }
    if let failure = row.failure {
      output.line(output.painted("damaged: page \(page): value: \(failure)", .red))
    }
  case .json:
    output.document { json in
      json.beginObject()
      json.field("key", row.keyText)
      json.field("page", page.rawValue)
      json.key("value")
      json.value(.object(row.fields))
      if let failure = row.failure { json.field("failure", failure) }
      json.damage(damage)
      json.endObject()
    }
  }
}
