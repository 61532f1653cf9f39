internal import ByteCoding
internal import DataDirReading
internal import DataDirWriting
internal import EtcdMessages
internal import KubernetesObjects
internal import SchemaFormat
internal import SystemIO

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
    var isUnreadable = false
    /// The cells of ``wideColumns``; none unless they were asked for.
    var details: [String] = []
  }

  /// What the table shows of a value.
  private struct Content: Sendable {
    var created: String?
    var provider: String?
    var details: [String] = []
    /// The error from decrypting or decoding; nil on success.
    var fault: String?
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
    let age = try ObjectAge(in: cluster.catalog) { cluster.keys.keys[$0].modified.main }
    var rows: [Row] = []
    let keys = entries.map { cluster.keys.keys[$0.position] }
    try cluster.keys.convertPairs(of: keys, on: ThreadRunner()) {
      [decrypter = cluster.reader.keys] pair in
      Self.content(of: pair, decrypter, isWide: isWide, redaction)
    } consume: { content in
      let (entry, key) = (entries[rows.count], keys[rows.count].bytes)
      let kind = cluster.catalog.kind(of: entry)
      if let fault = content.fault { cluster.reader.fail(key, fault) }
      rows.append(
        Row(
          namespace: Self.shown(entry.key.namespace ?? "", redaction),
          // The names of custom resources come from keys, those of other kinds do not.
          kind: kind.isBuiltIn ? kind.fullName : Self.shown(kind.fullName, redaction),
          name: Self.shown(entry.key.name, redaction),
          created: content.created,
          age: age.text(since: content.created),
          provider: content.provider,
          isUnreadable: cluster.reader.hasFailed(key),
          details: content.details
        )
      )
    }
    self.rows = rows
    moment = age.moment
    revision = cluster.keys.revision
  }

  private static func shown(_ text: String, _ redaction: Redaction) -> String {
    text.isEmpty ? "" : printable(redaction.value(Array(text.utf8)), limit: .max)
  }

  /// Decrypts and decodes a value; runs on any thread.
  private static func content(
    of pair: KeyValue,
    _ keys: EncryptionKeys?,
    isWide: Bool,
    _ redaction: Redaction
  ) -> Content {
    var content = Content(provider: StoredObject.provider(of: pair.value.rawSpan))
    var (plain, object) = (pair.value, JSONValue?.none)
    do throws(EncryptionError) {
      plain = try keys?.decrypt(pair.value, of: pair.key) ?? pair.value
      // A plain list needs only the name, so an encrypted value is not an error there.
      if isWide || StoredObject.provider(of: plain.rawSpan) == nil {
        (object, content.fault) = ObjectReader.decoded(plain)
      }
    } catch {
      content.fault = error.message
    }
    content.created = StoredObject.creationTimestamp(in: plain.rawSpan)
    content.details = wideColumns.prefix(isWide ? .max : 0).map { column in
      shown(object.flatMap { column.template?.text(of: $0) } ?? "", redaction)
    }
    return content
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
      rows.contains { place < $0.details.count && !$0.details[place].isEmpty }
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
