internal import BoltFormat
internal import ByteCoding
internal import DataDirReading

extension Command {
  /// `assay bolt pages`: lists the pages, one per line.
  static let boltPages = Command(
    "pages",
    "lists pages with their types",
    discussion: """
      Lists used pages with their number of items, free pages, unreached pages (neither used
      nor free), and in one row the unallocated pages past the high-water mark. Overflow
      pages have no row of their own: the OVRFLW column says how many further pages belong
      to a row.
      """,
    arguments: [.dataDirectory],
    options: [type, .meta, .writeOut],
    examples: [
      Example("bolt pages demo.etcd", "every page"),
      Example("bolt pages demo.etcd --type branch", "only the branch pages"),
    ],
    run: { arguments, output in try browsing { try pages(arguments, output) } }
  )
}

private let type = Option.choice(
  "type",
  ["meta", "branch", "leaf", "freelist", "free", "unreached", "unallocated"],
  "show pages of this type only; may be repeated",
  isRepeatable: true
)

private func pages(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let browser = try BoltBrowser(arguments)
  let survey = browser.active == nil ? nil : try browser.survey(progress: output.progress)
  let wanted = arguments.texts(type)
  var table = TextTable([.right("ID"), .left("TYPE"), .right("ITEMS"), .right("OVRFLW")])
  var json = JSONWriter(layout: .compact)
  json.beginObject()
  json.key("pages")
  json.beginArray()
  try browser.forEachPage(in: survey) { row in
    guard wanted.isEmpty || wanted.contains(row.kind.word) else { return true }
    switch arguments.writeOut {
    case .simple: output.line("\(row.id) \(row.kind.word) \(row.itemCount) \(row.overflow)")
    case .table:
      table.append(["\(row.id)", row.kind.word, "\(row.itemCount)", "\(row.overflow)"])
    case .json:
      json.beginObject()
      json.field("id", row.id.rawValue)
      json.field("type", row.kind.word)
      json.field("items", row.itemCount)
      json.field("overflow", row.overflow)
      json.endObject()
    }
    return !output.isClosed
  }
  json.endArray()
  let damage = survey?.damage ?? browser.metaDamage
  json.damage(damage)
  json.endObject()
  switch arguments.writeOut {
  case .simple: break
  case .table: table.write(to: output)
  case .json:
    output.write(json: json.bytes)
    output.line("")
    return damage.isEmpty ? .clean : .errorsFound
  }
  if survey == nil { output.line("no valid meta page: types are those in the page headers") }
  return output.damage(damage, of: survey?.damageCount)
}
