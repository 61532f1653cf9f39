internal import ByteCoding
internal import DataDirReading
internal import DataDirWriting
internal import KubernetesObjects
internal import SchemaFormat

/// Prints objects as YAML or JSON.
struct ObjectPrinter {
  /// The template of `-o jsonpath`, which takes the place of JSON.
  var template: JSONPath?
  private let output: Output
  private let isJSON: Bool
  private let isList: Bool
  private let hasManagedFields: Bool

  /// Prepares to print one object, or a list.
  init(_ output: Output, isJSON: Bool, isList: Bool, hasManagedFields: Bool) {
    self.output = output
    self.isJSON = isJSON
    self.isList = isList
    self.hasManagedFields = hasManagedFields
  }

  /// Prints objects; of a YAML list, only one object is in memory at a time.
  func write(_ entries: [ObjectCatalog.Entry], of cluster: ClusterObjects) throws {
    var listed: [ShownObject] = []
    if isList, !isJSON {
      output.write(entries.isEmpty ? "apiVersion: v1\nitems: []\n" : "apiVersion: v1\nitems:\n")
    }
    for entry in entries where !output.isClosed {
      guard let object = try cluster.object(entry) else { continue }
      var shown = ShownObject(
        object,
        modRevision: cluster.keys.keys[entry.position].modified.main,
        hasManagedFields: hasManagedFields
      )
      shown.json = output.redaction.object(shown.json)
      if isJSON {
        listed.append(shown)
      } else {
        output.write(YAMLWriter.document(isList ? .array([shown.json]) : shown.json))
      }
    }
    if isJSON {
      guard let value = isList ? ShownObject.list(listed) : listed.first?.json else { return }
      if let template { return output.write(template.text(of: value)) }
      var writer = JSONWriter(layout: .indented)
      writer.value(value.withSortedMembers)
      output.write(json: writer.bytes + [UInt8(ascii: "\n")])
    } else if isList {
      output.write("kind: List\nmetadata:\n  resourceVersion: \"\"\n")
    }
  }
}
