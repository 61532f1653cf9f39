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
    /// Whether it does not decode, or cannot be decrypted with the keys that were given.
    var isUnreadable: Bool
    /// The cells of ``wideColumns``; they are empty unless they were asked for.
    var details: [String]
  }

  /// What `-o wide` adds, with the template of each column; those without any value are left out.
  private static let wideColumns = [
    ("STATUS", "{.status.phase}"), ("REPLICAS", "{.spec.replicas}"),
    ("TYPE", "{.spec.type}{.type}"),
    ("IP", "{.status.podIP}{.spec.clusterIP}"), ("NODE", "{.spec.nodeName}"),
    ("VOLUME", "{.spec.volumeName}"),
    ("IMAGES", "{.spec.containers[*].image}{.spec.template.spec.containers[*].image}"),
  ].map { (name: $0.0, template: JSONPath($0.1)) }

  private let rows: [Row]
  private let moment: String?
  private let revision: Int64

  /// Reads when the objects were created.
  init(
    _ entries: [ObjectCatalog.Entry],
    of cluster: ClusterObjects,
    _ redaction: Redaction,
    isWide: Bool = false
  ) throws {
    func shown(_ text: String) -> String {
      text.isEmpty ? "" : printable(redaction.value(Array(text.utf8)), limit: .max)
    }
    let age = try ObjectAge(in: cluster.catalog) { cluster.keys.keys[$0].modified.main }
    rows = try entries.map { entry in
      let (key, stored) = (
        cluster.keys.keys[entry.position].bytes, try cluster.catalog.value(of: entry)
      )
      let value = cluster.reader.plain(stored, of: key) ?? stored
      let object = try isWide ? cluster.object(entry) : cluster.listedObject(entry)
      let created = StoredObject.creationTimestamp(in: value.rawSpan)
      let kind = cluster.catalog.kind(of: entry)
      return Row(
        namespace: shown(entry.key.namespace ?? ""),
        // The names of custom resources come from keys, those of other kinds do not.
        kind: kind.isBuiltIn ? kind.fullName : shown(kind.fullName),
        name: shown(entry.key.name),
        created: created,
        age: age.text(since: created),
        provider: StoredObject.provider(of: stored.rawSpan),
        isUnreadable: cluster.reader.hasFailed(key),
        details: Self.wideColumns.map { column in
          shown(object.flatMap { isWide ? column.template?.text(of: $0) : nil } ?? "")
        }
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
    let wide = Self.wideColumns.indices.filter { place in
      rows.contains { !$0.details[place].isEmpty }
    }
    columns += wide.map { .left(Self.wideColumns[$0].name) }
    let hasNotes = rows.contains { $0.provider != nil || $0.isUnreadable }
    if hasNotes { columns.append(.left("NOTE")) }
    var table = TextTable(columns)
    for row in rows {
      let note =
        row.provider.map { "encrypted by \($0)" } ?? (row.isUnreadable ? "does not decode" : "")
      table.append(
        [row.namespace] + (hasKinds ? [row.kind] : []) + [row.name, row.age]
          + wide.map { row.details[$0] } + (hasNotes ? [note] : [])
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
        if row.isUnreadable { writer.field("unreadable", true) }
      }
      writer.endObject()
    }
  }
}
