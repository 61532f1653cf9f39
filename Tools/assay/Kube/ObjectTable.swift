internal import ByteCoding
internal import DataDirReading
internal import DataDirWriting
internal import KubernetesObjects
internal import SchemaFormat

/// Objects by name and age.
struct ObjectTable {
  private struct Row {
    var namespace: String
    var kind: String
    var name: String
    var created: String?
    var age: String
    /// Provider that encrypted the object; nil if it is not encrypted.
    var provider: String?
  }

  private let rows: [Row]
  private let moment: String?
  private let revision: Int64

  /// Reads when the objects were created.
  init(
    _ entries: [ObjectCatalog.Entry],
    of cluster: ClusterObjects,
    _ redaction: Redaction
  ) throws {
    func shown(_ text: String) -> String {
      printable(redaction.value(Array(text.utf8)), limit: .max)
    }
    let age = try ObjectAge(in: cluster.catalog) { cluster.keys.keys[$0].modified.main }
    rows = try entries.map { entry in
      let value = try cluster.catalog.value(of: entry)
      let created = StoredObject.creationTimestamp(in: value.rawSpan)
      let kind = cluster.catalog.kind(of: entry)
      return Row(
        namespace: shown(entry.key.namespace ?? ""),
        // The names of custom resources come from keys, those of other kinds do not.
        kind: kind.isBuiltIn ? kind.fullName : shown(kind.fullName),
        name: shown(entry.key.name),
        created: created,
        age: age.text(since: created),
        provider: StoredObject.provider(of: value.rawSpan)
      )
    }
    moment = age.moment
    revision = cluster.keys.revision
  }

  /// Number of objects, revision and time in one line.
  var summary: String {
    let count = rows.count == 1 ? "1 object" : "\(grouped(rows.count)) objects"
    return "\(count) at revision \(revision)" + (moment.map { ", \($0)" } ?? "")
  }

  /// Writes a table; without a rule, it looks like those of kubectl.
  func write(to output: Output, hasKinds: Bool, hasRule: Bool) {
    var columns: [TextTable.Column] = [.left("NAMESPACE"), .left("NAME"), .left("AGE")]
    if hasKinds { columns.insert(.left("KIND"), at: 1) }
    let isEncrypted = rows.contains { $0.provider != nil }
    if isEncrypted { columns.append(.left("NOTE")) }
    var table = TextTable(columns)
    for row in rows {
      let note = row.provider.map { "encrypted by \($0)" } ?? ""
      table.append(
        [row.namespace] + (hasKinds ? [row.kind] : []) + [row.name, row.age]
          + (isEncrypted ? [note] : [])
      )
    }
    for (position, line) in table.lines.enumerated() where hasRule || position != 1 {
      output.line(line)
    }
  }

  /// Writes one JSON object.
  func writeJSON(to output: Output) {
    output.json { writer in
      writer.beginObject()
      writer.field("revision", revision)
      writer.field("time", moment)
      writer.objects("objects", rows) { writer, row in
        if !row.namespace.isEmpty { writer.field("namespace", row.namespace) }
        writer.field("kind", row.kind)
        writer.field("name", row.name)
        writer.field("created", row.created)
        writer.field("encryptedBy", row.provider)
      }
      writer.endObject()
    }
  }
}
