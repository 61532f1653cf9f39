internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import EtcdMessages
internal import SchemaFormat

extension Command {
  /// `assay diff`: lists the keys that differ between two databases or revisions.
  static let diff = Command(
    "diff",
    "lists the keys that differ between databases or revisions",
    discussion: """
      Compares the keys of two databases, or of one database at two revisions. With one PATH,
      give --rev once to compare that revision with the current one, or twice to compare two
      revisions. With two paths, a single --rev applies to both; of two, the first applies to
      the first path and the second to the second.

      + marks a key that only the second side has, - a key that only the first side has, and ~
      a key whose value, lease or revision differs. Log entries that a database has not
      applied yet are not compared. For Kubernetes objects, `assay kube diff` shows the YAML.

      Exits with 0 if no key differs, 4 if keys differ, 8 if one side cannot be read.
      """,
    arguments: [.sides],
    options: [.comparedRevision, prefix, keysOnly, .writeOut, .redact],
    examples: [
      Example("diff backup.db demo.etcd", "what changed since the backup"),
      Example("diff demo.etcd --rev 6405 --rev 6410", "what changed between two revisions"),
      Example(
        "diff demo.etcd --rev 6300 --prefix /registry/pods/ns1/ --keys-only",
        "which pods of a namespace changed since a revision"
      ),
    ],
    run: compareKeys
  )
}

extension Argument {
  /// The one or two paths of a comparison.
  static let sides = Argument("PATH", "data directory, database or backup", count: .oneOrMore)
}

extension Option {
  /// `--rev`, the revision of one side of a comparison.
  static let comparedRevision = Option.number(
    "rev",
    "REVISION",
    "revision to compare; may be given twice",
    isRepeatable: true
  )
}

private let prefix = Option.text(
  "prefix",
  "KEY",
  "only keys with this prefix; or 0x and hex"
)
private let keysOnly = Option.flag("keys-only", "list only the keys, not what changed")

/// One side of a comparison.
private struct Side {
  var path: String
  var revision: Int64
  var rows: RowStream
}

private func compareKeys(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let sides = try arguments.comparedSides().map { path, revision in
    output.freezeIfRunning(path)
    return Side(path: path, revision: revision, rows: try openRows(of: path))
  }
  var (first, second) = (sides[0], sides[1])
  let word = arguments.text(prefix) ?? ""
  let bytes = BackendRow.bytes(ofArgument: word)
  let comparison = KeyComparison(
    bytes.isEmpty ? .all : .prefix(bytes),
    firstRevision: first.revision,
    secondRevision: second.revision
  )
  var differences: [KeyDifference]
  do {
    differences = try comparison.run(&first.rows, &second.rows, progress: output.progress)
  } catch let error as SideError {
    let side = error.isFirst ? first : second
    throw UnreadableInput("\(side.rows.browser.path): \(error.reason.message)")
  }
  for place in differences.indices {
    differences[place].key = output.redaction.key(differences[place].key)
  }
  if first.revision == 0 { first.revision = first.rows.currentRevision }
  if second.revision == 0 { second.revision = second.rows.currentRevision }
  switch arguments.writeOut {
  case .simple: try showLines(differences, &first, &second, arguments.has(keysOnly), output)
  case .table: try showTable(differences, &first, &second, arguments.has(keysOnly), output)
  case .json: try showJSON(differences, &first, &second, arguments.has(keysOnly), output)
  }
  let statuses = [output.unreadable(first.rows), output.unreadable(second.rows)]
  return differences.isEmpty && statuses == [.clean, .clean] ? .clean : .errorsFound
}

extension ParsedArguments {
  /// Returns path and revision of both sides of a comparison; revision 0 is the last one.
  func comparedSides() throws -> [(path: String, revision: Int64)] {
    let paths = all(.sides)
    let revisions = try texts(.comparedRevision).map { text in
      guard let number = UInt64(commandLine: text).flatMap(Int64.init(exactly:)) else {
        throw UsageError("--rev \(text) is too large")
      }
      return number
    }
    guard paths.count <= 2 else { throw UsageError("extra argument '\(paths[2])'") }
    guard revisions.count <= 2 else { throw UsageError("--rev may be given only twice") }
    guard paths.count == 2 || !revisions.isEmpty else {
      // An error of the path is reported rather than the missing argument.
      _ = try openRows(of: paths[0])
      throw UsageError("a second PATH or --rev is missing")
    }
    let first = revisions.first ?? 0
    let second = revisions.count == 2 ? revisions[1] : paths.count == 2 ? first : 0
    return [(paths[0], first), (paths[paths.count - 1], second)]
  }
}

// MARK: Lines

private func showLines(
  _ differences: [KeyDifference],
  _ first: inout Side,
  _ second: inout Side,
  _ isKeysOnly: Bool,
  _ output: Output
) throws {
  for difference in differences {
    if output.isClosed { return }
    let head = "\(difference.change.mark) \(printable(difference.key, limit: .max))"
    guard !isKeysOnly else {
      output.line(head)
      continue
    }
    let pair = try KeyPair(difference, &first.rows, &second.rows)
    output.line("\(head)  \(pair.detail)")
    for line in pair.redacted(output.redaction).valueLines { output.line("    \(line)") }
  }
  output.line(summary(differences, first, second))
}

/// Returns a line such as `3 keys differ between revision 90 and 120: 1 added, 2 changed`.
private func summary(_ differences: [KeyDifference], _ first: Side, _ second: Side) -> String {
  let isOnePath = first.path == second.path
  let sides =
    isOnePath
    ? "revision \(first.revision) and \(second.revision)"
    : "\(first.path) at revision \(first.revision) and \(second.path) at \(second.revision)"
  guard !differences.isEmpty else { return "no key differs between \(sides)" }
  let counts = [KeyDifference.Change.added, .removed, .changed].compactMap { change in
    let count = differences.count { $0.change == change }
    return count == 0 ? nil : "\(count) \(change.rawValue)"
  }
  let keys = differences.count == 1 ? "1 key differs" : "\(differences.count) keys differ"
  return "\(keys) between \(sides): \(counts.joined(separator: ", "))"
}

// MARK: Table

private func showTable(
  _ differences: [KeyDifference],
  _ first: inout Side,
  _ second: inout Side,
  _ isKeysOnly: Bool,
  _ output: Output
) throws {
  guard !isKeysOnly else {
    var table = TextTable([.left("CHANGE"), .left("KEY")])
    for difference in differences {
      table.append([difference.change.rawValue, printable(difference.key, limit: .max)])
    }
    return table.write(to: output)
  }
  var table = TextTable([
    .left("CHANGE"), .left("KEY"), .right("MOD"), .right("VERSION"), .right("LEASE"),
    .right("BYTES"), .left("VALUE"),
  ])
  for difference in differences {
    let pair = try KeyPair(difference, &first.rows, &second.rows)
    table.append([
      difference.change.rawValue, printable(difference.key, limit: .max),
      pair.transition { "\($0.modRevision)" }, pair.transition { "\($0.version)" },
      pair.transition { $0.lease == 0 ? "" : leaseText($0.lease) },
      pair.transition { "\($0.value.count)" },
      shortValueText(output.redaction.value((pair.after ?? pair.before)?.value ?? []), limit: 32),
    ])
  }
  table.write(to: output)
}

// MARK: JSON

/// Writes the object in pieces, because the values of all differences may not fit in memory.
private func showJSON(
  _ differences: [KeyDifference],
  _ first: inout Side,
  _ second: inout Side,
  _ isKeysOnly: Bool,
  _ output: Output
) throws {
  output.write("{\"from\":")
  write(first, output)
  output.write(",\"to\":")
  write(second, output)
  output.write(",\"differences\":[")
  for (place, difference) in differences.enumerated() {
    if output.isClosed { return }
    var writer = JSONWriter()
    writer.beginObject()
    writer.field("change", difference.change.rawValue)
    writer.base64("key", difference.key)
    writer.field("text", printable(difference.key, limit: .max))
    if !isKeysOnly {
      let pair = try KeyPair(difference, &first.rows, &second.rows).redacted(output.redaction)
      writer.keyValue("before", pair.before)
      writer.keyValue("after", pair.after)
    }
    writer.endObject()
    if place > 0 { output.write(",") }
    output.write(json: writer.bytes)
  }
  output.line("]}")
}

private func write(_ side: Side, _ output: Output) {
  var writer = JSONWriter()
  writer.beginObject()
  writer.field("path", side.path)
  writer.field("revision", side.revision)
  writer.endObject()
  output.write(json: writer.bytes)
}

extension JSONWriter {
  /// Writes a key's state on one side, or nothing if the key does not exist there.
  fileprivate mutating func keyValue(_ name: String, _ value: KeyValue?) {
    guard let value else { return }
    key(name)
    beginObject()
    field("create_revision", value.createRevision)
    field("mod_revision", value.modRevision)
    field("version", value.version)
    base64("value", value.value)
    kubernetes(value.value)
    if value.lease != 0 { field("lease", value.lease) }
    endObject()
  }
}

// MARK: One key

private func leaseText(_ lease: Int64) -> String { hexadecimal(UInt64(bitPattern: lease)) }

extension KeyDifference.Change {
  /// The mark before the key.
  fileprivate var mark: String {
    switch self {
    case .added: "+"
    case .removed: "-"
    case .changed: "~"
    }
  }
}

/// A key's state on both sides; nil where it does not exist.
private struct KeyPair {
  var before: KeyValue?
  var after: KeyValue?

  init(
    _ difference: KeyDifference,
    _ first: inout RowStream,
    _ second: inout RowStream
  ) throws {
    if let place = difference.before { before = try first.keyValue(at: place) }
    if let place = difference.after { after = try second.keyValue(at: place) }
  }

  /// Returns the pair with redacted values.
  func redacted(_ redaction: Redaction) -> KeyPair {
    var copy = self
    copy.before = before.map(redaction.pair)
    copy.after = after.map(redaction.pair)
    return copy
  }

  /// Returns a property of both sides, such as `90 → 120`, or one value if both are equal.
  func transition(_ text: (KeyValue) -> String) -> String {
    guard let before else { return after.map(text) ?? "" }
    guard let after else { return text(before) }
    let texts = (text(before), text(after))
    if texts.0 == texts.1 { return texts.0 }
    return "\(texts.0.isEmpty ? "none" : texts.0) → \(texts.1.isEmpty ? "none" : texts.1)"
  }

  /// Revisions, version, lease and size.
  var detail: String {
    var parts = ["mod \(transition { "\($0.modRevision)" })"]
    if before?.createRevision != after?.createRevision {
      parts.append("create \(transition { "\($0.createRevision)" })")
    }
    parts.append("version \(transition { "\($0.version)" })")
    let lease = transition { $0.lease == 0 ? "" : leaseText($0.lease) }
    if !lease.isEmpty { parts.append("lease \(lease)") }
    let size = transition { "\($0.value.count)" }
    parts.append(size == "1" ? "1 byte" : "\(size) bytes")
    return parts.joined(separator: ", ")
  }

  /// The value; if both sides have one, both values from shortly before their first difference.
  var valueLines: [String] {
    guard let before, let after else {
      let value = (before ?? after)?.value ?? []
      return value.isEmpty ? [] : [valueText(value, limit: shownByteCountMax)]
    }
    guard before.value != after.value else { return [] }
    var lines: [String] = []
    if let object = KubernetesObject(recognizing: after.value.rawSpan) {
      guard object.encoding == .json else {
        return [objectText(object) + "; see `assay kube diff`"]
      }
      lines.append(objectText(object))
    }
    let excerpt = ValueExcerpt(before.value, after.value)
    return lines + ["before \(excerpt.before)", "after  \(excerpt.after)"]
  }
}

/// Longest part of a value that is shown, in bytes.
private let shownByteCountMax = 64
