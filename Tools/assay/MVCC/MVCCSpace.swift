internal import ByteCoding
internal import DataDirReading
internal import SystemIO

extension Command {
  /// `assay space`: shows which keys use the space of a database.
  static let mvccSpace = Command(
    "space",
    "shows which key prefixes use the space of a database",
    discussion: """
      Groups keys by the first components of their path, below --prefix if one is given, and
      counts the bytes of their rows. LIVE counts the newest row of each existing key.
      SUPERSEDED counts the rows that a compaction at the current revision would remove,
      tombstones included. Later writes reuse free pages; only a defragmentation makes the
      file smaller. The last lines estimate what a defragmentation gives back, without and with
      a compaction before it.
      """,
    arguments: [.dataDirectory],
    options: [depth, prefix, separator, top, keys, .writeOut, .redact],
    examples: [
      Example("mvcc space demo.etcd", "which prefixes are the largest"),
      Example("mvcc space demo.etcd --prefix /registry/pods/ --depth 1", "pods by namespace"),
      Example("mvcc space backup.db --keys --top 10", "the ten largest prefixes and keys"),
    ],
    run: space
  )
}

private let depth = Option.number(
  "depth",
  "COUNT",
  "path components per prefix (default: 2, or 1 below --prefix)"
)
private let prefix = Option.text(
  "prefix",
  "KEY",
  "only keys with this prefix; or 0x and hex"
)
private let separator = Option.text("separator", "TEXT", "separator of components (default: /)")
private let top = Option.number("top", "COUNT", "list the COUNT largest (default: 20)")
private let keys = Option.flag("keys", "also list the largest keys")

private func space(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  var grouping = SpaceSurvey.Grouping()
  if let word = arguments.text(prefix) {
    grouping.prefix = BackendRow.bytes(ofArgument: word)
    grouping.depth = 1
  }
  if let word = arguments.text(separator) { grouping.separator = Array(word.utf8) }
  if let number = try arguments.integer(depth) { grouping.depth = number }
  let shown = try arguments.integer(top) ?? 20
  output.freezeIfRunning(arguments.one(.dataDirectory))
  var rows = try openRows(arguments)
  var survey = try SpaceSurvey(
    of: &rows,
    by: grouping,
    keyCountMax: arguments.has(keys) ? shown : 0,
    progress: output.progress
  )
  survey.redact(output.redaction)
  switch arguments.writeOut {
  case .simple, .table:
    for line in survey.file.lines { output.line(line) }
    output.line("")
    show(survey.groups, of: survey.total, "PREFIX", count: shown, output)
    if arguments.has(keys) {
      output.line("")
      show(survey.largestKeys, of: survey.total, "KEY", count: shown, output)
    }
    output.line("")
    for line in survey.file.forecastLines { output.line(line) }
  case .json: output.json { write(survey, revision: rows.currentRevision, count: shown, to: &$0) }
  }
  return output.unreadable(rows)
}

private func show(
  _ shares: [SpaceShare],
  of total: SpaceCount,
  _ heading: String,
  count: Int,
  _ output: Output
) {
  var table = TextTable([
    .right("BYTES"), .right("SHARE"), .right("LIVE"), .right("SUPERSEDED"), .right("ROWS"),
    .right("LIVE KEYS"), .left(heading),
  ])
  for share in shares.prefix(count) { table.append(cells(share.name, share.count, of: total)) }
  let rest = shares.count - count
  table.append(cells(nil, total, of: total))
  table.write(to: output)
  if rest > 0 { output.line("\(grouped(rest)) more; --top \(shares.count) lists all") }
}

private func cells(_ name: [UInt8]?, _ count: SpaceCount, of total: SpaceCount) -> [String] {
  [
    grouped(count.byteCount), percent(count.byteCount, of: total.byteCount),
    grouped(count.liveByteCount), grouped(count.supersededByteCount), grouped(count.rowCount),
    grouped(count.liveKeyCount), name.map { $0.isEmpty ? "\"\"" : printable($0) } ?? "total",
  ]
}

/// Returns a share in percent with one decimal, rounded down.
private func percent(_ part: Int, of whole: Int) -> String {
  guard whole > 0 else { return "0.0%" }
  let (high, low) = part.multipliedFullWidth(by: 1000)
  let tenths = whole.dividingFullWidth((high, low)).quotient
  return "\(tenths / 10).\(tenths % 10)%"
}

private func write(
  _ survey: SpaceSurvey,
  revision: Int64,
  count: Int,
  to writer: inout JSONWriter
) {
  writer.beginObject()
  writer.field("revision", revision)
  writer.key("file")
  writer.beginObject()
  for (name, value) in survey.file.parts { writer.field(name, value) }
  writer.endObject()
  writer.key("total")
  write(survey.total, named: nil, to: &writer)
  for (name, shares) in [("prefixes", survey.groups), ("keys", survey.largestKeys)]
  where name == "prefixes" || !shares.isEmpty {
    writer.key(name)
    writer.beginArray()
    for share in shares.prefix(count) { write(share.count, named: share.name, to: &writer) }
    writer.endArray()
  }
  writer.field("prefixCount", survey.groups.count)
  writer.endObject()
}

private func write(_ count: SpaceCount, named name: [UInt8]?, to writer: inout JSONWriter) {
  writer.beginObject()
  if let name {
    writer.base64("name", name)
    writer.field("text", printable(name, limit: .max))
  }
  writer.field("bytes", count.byteCount)
  writer.field("liveBytes", count.liveByteCount)
  writer.field("supersededBytes", count.supersededByteCount)
  writer.field("rows", count.rowCount)
  writer.field("supersededRows", count.supersededRowCount)
  writer.field("keys", count.keyCount)
  writer.field("liveKeys", count.liveKeyCount)
  writer.endObject()
}

extension FileSpace {
  /// The file size and its parts, by their JSON names.
  fileprivate var parts: [(name: String, byteCount: Int)] {
    [
      ("bytes", byteCount), ("rowBytes", rowByteCount), ("freeBytes", freeByteCount),
      ("untouchedBytes", untouchedByteCount), ("overheadBytes", overheadByteCount),
      ("bytesAfterDefrag", defragmentedByteCount),
      ("bytesAfterCompactAndDefrag", compactedByteCount),
    ]
  }

  /// What the database counts against its quota, and what makes that less.
  fileprivate var forecastLines: [String] {
    func line(_ action: String, _ after: Int) -> String {
      let gain = usedByteCount - after
      guard gain > 0 else { return "\(action) gives nothing back" }
      return
        "\(action) gives back about \(grouped(gain)) bytes (\(percent(gain, of: usedByteCount)))"
        + ", and leaves \(grouped(after))"
    }
    return [
      "\(grouped(usedByteCount)) bytes count against the quota",
      line("defrag", defragmentedByteCount), line("compact, then defrag", compactedByteCount),
    ]
  }

  /// The file size and its parts, one line each.
  fileprivate var lines: [String] {
    let rows = [
      ("file", byteCount), ("rows", rowByteCount), ("free pages", freeByteCount),
      ("never used", untouchedByteCount), ("overhead", overheadByteCount),
    ]
    let width = grouped(byteCount).count
    return rows.map { name, value in
      let label = name + String(repeating: " ", count: 12 - name.count)
      let number = grouped(value)
      let padding = String(repeating: " ", count: width - number.count)
      let share = percent(value, of: byteCount)
      return
        "\(label)\(padding)\(number)  \(String(repeating: " ", count: 6 - share.count))\(share)"
    }
  }
}
