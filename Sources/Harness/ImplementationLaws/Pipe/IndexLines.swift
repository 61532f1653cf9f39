internal import ByteCoding
package import KeyIndexing

/// An index in a program of somebody else.
final class PipedIndex: RevisionIndex {
  private let pipe: ProgramPool.Pipe

  init(_ pipe: ProgramPool.Pipe) {
    self.pipe = pipe
    pipe.tell("new") { _ in }
  }

  func record(_ row: IndexRow) {
    pipe.tell(row.isTombstone ? "tombstone" : "put") { $0.write(row) }
  }

  func restore(_ rows: [IndexRow]) { pipe.tell("restore") { $0.write(rows) } }

  func range(from key: String, to end: String, at main: Int64) throws -> [IndexRow] {
    try pipe.ask("range") { json in
      json.field("key", key)
      json.field("end", end)
      json.field("at", main)
    } reading: {
      try $0.objects("rows").map(IndexRow.init)
    }
  }

  func compact(at main: Int64) throws -> Set<IndexRevision> { try revisions("compact", at: main) }

  func keep(at main: Int64) throws -> Set<IndexRevision> { try revisions("keep", at: main) }

  private func revisions(_ operation: String, at main: Int64) throws -> Set<IndexRevision> {
    try pipe.ask(
      operation,
      { $0.field("at", main) },
      reading: { Set(try $0.objects("rows").map(IndexRevision.init)) }
    )
  }
}

/// The other end of the pipe: our own index, as `assay keyindex tree` runs it.
package struct ReferenceIndexes {
  private let rules: KeyIndexRules
  private var index: ReferenceIndex

  /// Creates a program with an empty index.
  package init(rules: KeyIndexRules) { (self.rules, index) = (rules, ReferenceIndex(rules: rules)) }

  /// Carries out a line, and returns its answer; empty for none.
  package mutating func answer(_ bytes: [UInt8]) throws -> [UInt8] {
    try JSONLine.read(bytes) { line in
      let (operation, main) = (try line.text("op"), Int64(try line.number("at")))
      switch operation {
      case "new": index = ReferenceIndex(rules: rules)
      case "put", "tombstone":
        var row = try IndexRow(line)
        row.version = operation == "put" ? 1 : 0
        try index.record(row)
      case "restore": try index.restore(try line.objects("rows").map(IndexRow.init))
      case "range":
        let rows = index.range(from: try line.text("key"), to: try line.text("end"), at: main)
        return JSONWriter.line { $0.write(rows) }
      case "compact", "keep":
        let kept = operation == "keep" ? index.keep(at: main) : index.compact(at: main)
        return JSONWriter.line { $0.objects("rows", kept.sorted()) { $0.write($1) } }
      default: throw MalformedLine(description: "unknown `op`")
      }
      return []
    }
  }
}

extension JSONWriter {
  fileprivate mutating func write(_ revision: IndexRevision) {
    field("main", revision.main)
    field("sub", revision.sub)
  }

  fileprivate mutating func write(_ row: IndexRow) {
    field("key", row.key)
    write(row.revision)
    field("created", row.created)
    field("version", row.version)
  }

  fileprivate mutating func write(_ rows: [IndexRow]) { objects("rows", rows) { $0.write($1) } }
}

extension IndexRevision {
  fileprivate init(_ line: JSONLine) throws {
    self.init(main: Int64(try line.required("main")), sub: Int64(try line.number("sub")))
  }
}

extension IndexRow {
  fileprivate init(_ line: JSONLine) throws {
    self.init(
      key: try line.text("key"),
      revision: try IndexRevision(line),
      created: Int64(try line.number("created")),
      version: Int64(try line.number("version"))
    )
  }
}
