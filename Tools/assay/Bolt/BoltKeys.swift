internal import BoltFormat
internal import ByteCoding
internal import DataDirReading

extension Command {
  /// `assay bolt keys`: lists the keys of a bucket.
  static let boltKeys = Command(
    "keys",
    "lists the keys of a bucket",
    discussion: """
      Shows keys in readable form: revisions in bucket key, lease ids in bucket lease, text
      in other buckets. -w table adds the size and a summary of each value. To list members,
      alarms, leases, users or roles, use `assay cluster`.
      """,
    arguments: [.dataDirectory, .bucket],
    options: [prefix, limit, hex, .meta, .writeOut, .redact],
    examples: [
      Example("bolt keys demo.etcd members", "ids of the members"),
      Example("bolt keys demo.etcd key --limit 10 -w table", "the ten oldest rows"),
    ],
    run: { arguments, output in try browsing { try keys(arguments, output) } }
  )
}

private let prefix = Option.text("prefix", "KEY", "only keys with this prefix; or 0x and hex")
private let limit = Option.number("limit", "COUNT", "stop after COUNT keys")
private let hex = Option.flag("hex", "show keys as hexadecimal bytes")

/// Shows items while they are read, so that memory does not grow with the bucket.
private struct KeyLister {
  let output: Output
  let arguments: ParsedArguments
  let bucket: String
  let prefix: [UInt8]
  let limit: Int
  var table = TextTable([.left("KEY"), .right("VALUE BYTES"), .left("WHAT")])
  var json = JSONWriter(layout: .compact)
  var damage: [BoltDamage] = []
  var count = 0

  /// Handles an event of the walk; returns false to stop it.
  mutating func take(_ event: BoltEvent) -> Bool {
    switch event {
    case .page: return true
    case .damage(let met):
      damage.append(met)
      return damage.count < BoltSurvey.damageMax
    case .item(let page, _, let element):
      let key = page.bytes.rawSpan.extracting(element.key)
      guard key.byteCount >= prefix.count,
        key.extracting(0..<prefix.count).isEqual(to: prefix.rawSpan), count < limit
      else { return false }
      count += 1
      show(key, page.bytes.rawSpan.extracting(element.value), isBucket: element.isBucket)
      return !output.isClosed
    }
  }

  private mutating func show(_ key: RawSpan, _ value: RawSpan, isBucket: Bool) {
    var text = BackendRow.keyText(key, bucket: bucket, redaction: output.redaction)
    if arguments.has(hex) { text = key.array().map { hexadecimal(UInt64($0), digits: 2) }.joined() }
    switch arguments.writeOut {
    case .simple: output.line(isBucket ? text + "/" : text)
    case .table:
      let isRow = bucket == "key" && BackendRow.isRevisionKey(key)
      let what =
        isBucket
        ? "bucket"
        : isRow
          ? BackendRow.rowSummary(value, redaction: output.redaction)
          : BackendRow(key: key, value: value, bucket: bucket, redaction: output.redaction).oneLine
      table.append([text, "\(value.byteCount)", what])
    case .json:
      json.beginObject()
      json.field("key", text)
      json.field("valueByteCount", value.byteCount)
      json.field("isBucket", isBucket)
      json.endObject()
    }
  }
}

private func keys(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  if arguments.has(hex), arguments.has(.redact) {
    throw UsageError("--hex and --redact cannot be used together")
  }
  let browser = try BoltBrowser(arguments)
  var damage: [BoltDamage] = []
  let bucket = try browser.findBucket(bucketPath(arguments.one(.bucket)), damage: &damage)
  let word = arguments.text(prefix) ?? ""
  var lister = KeyLister(
    output: output,
    arguments: arguments,
    bucket: bucket.pathText,
    prefix: BackendRow.bytes(ofArgument: word),
    limit: try arguments.integer(limit) ?? .max
  )
  lister.damage = damage
  lister.json.beginObject()
  lister.json.key("keys")
  lister.json.beginArray()
  if let tree = bucket.tree {
    var seen = browser.freshPageSet()
    try browser.walk(tree, from: lister.prefix, bucket: bucket.pathText, seen: &seen) { event in
      lister.take(event)
    }
  }
  lister.json.endArray()
  switch arguments.writeOut {
  case .simple: break
  case .table: lister.table.write(to: output)
  case .json:
    lister.json.damage(lister.damage)
    lister.json.endObject()
    output.write(json: lister.json.bytes)
    output.line("")
    return lister.damage.isEmpty ? .clean : .errorsFound
  }
  return output.damage(lister.damage)
}
