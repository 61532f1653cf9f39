internal import ByteCoding
internal import DataDirReading
internal import DataDirWriting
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

  /// Bytes of the values that are decoded together.
  private static let batchByteCount = 8 << 20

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
    var (rows, rest) = ([Row](), entries[...])
    while !rest.isEmpty {
      var (batch, byteCount) = ([(key: [UInt8], plain: [UInt8]?, row: Row)](), 0)
      while byteCount < Self.batchByteCount, let entry = rest.popFirst() {
        let key = cluster.keys.keys[entry.position].bytes
        let (stored, kind) = (try cluster.catalog.value(of: entry), cluster.catalog.kind(of: entry))
        let plain = cluster.reader.plain(stored, of: key)
        let value = plain ?? stored
        let created = StoredObject.creationTimestamp(in: value.rawSpan)
        let row = Row(
          namespace: Self.shown(entry.key.namespace ?? "", redaction),
          // The names of custom resources come from keys, those of other kinds do not.
          kind: kind.isBuiltIn ? kind.fullName : Self.shown(kind.fullName, redaction),
          name: Self.shown(entry.key.name, redaction),
          created: created,
          age: age.text(since: created),
          provider: StoredObject.provider(of: stored.rawSpan)
        )
        // A list has the name of an object even if no key to decrypt it is at hand.
        let isWanted = isWide || StoredObject.provider(of: value.rawSpan) == nil
        batch.append((key, isWanted ? plain : nil, row))
        byteCount += value.count + 256
      }
      let decoded = Self.decode(batch.map(\.plain), isWide: isWide, redaction)
      for (var item, (details, fault)) in zip(batch, decoded) {
        if let fault { cluster.reader.fail(item.key, fault) }
        (item.row.details, item.row.isUnreadable) = (details, cluster.reader.hasFailed(item.key))
        rows.append(item.row)
      }
    }
    self.rows = rows
    moment = age.moment
    revision = cluster.keys.revision
  }

  private static func shown(_ text: String, _ redaction: Redaction) -> String {
    text.isEmpty ? "" : printable(redaction.value(Array(text.utf8)), limit: .max)
  }

  /// Decodes values on all cores; returns the wide cells of each, and what is wrong with it.
  private static func decode(_ values: [[UInt8]?], isWide: Bool, _ redaction: Redaction) -> [(
    details: [String], fault: String?
  )] {
    var all: [(details: [String], fault: String?)] = []
    ThreadRunner().inOrder((values.count + 63) / 64) { piece in
      values[(64 * piece)...].prefix(64).map { value -> (details: [String], fault: String?) in
        let (object, fault) = value.map(ObjectReader.decoded) ?? (nil, nil)
        let details = wideColumns.prefix(isWide ? .max : 0).map { column in
          shown(object.flatMap { column.template?.text(of: $0) } ?? "", redaction)
        }
        return (details, fault)
      }
    } consume: {
      all += $0
      return true
    }
    return all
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
