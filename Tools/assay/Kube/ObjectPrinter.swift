internal import ByteCoding
internal import DataDirReading
internal import DataDirWriting
internal import KubernetesObjects
internal import SchemaFormat
internal import SystemIO

extension ClusterObjects {
  /// Reads an object; nil if it cannot be read, which is reported on stderr.
  func object(_ entry: ObjectCatalog.Entry, _ output: Output, isDamaged: inout Bool) throws
    -> JSONValue?
  {
    let key = printable(output.redaction.key(keys.keys[entry.position].bytes), limit: .max)
    let value = try catalog.value(of: entry)
    do throws(ObjectError) {
      switch try StoredObject(decoding: value.rawSpan) {
      case .object(let object): return object
      case .encrypted(let provider): output.remark("\(key): encrypted by \(provider)")
      case .other: output.remark("\(key): not a Kubernetes object")
      }
    } catch {
      output.remark("\(key): \(error.message)")
      isDamaged = true
    }
    return nil
  }
}

/// Prints objects as YAML or JSON.
struct ObjectPrinter {
  /// Whether an object could not be read.
  private(set) var isDamaged = false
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
  mutating func write(_ entries: [ObjectCatalog.Entry], of cluster: ClusterObjects) throws {
    var listed: [ShownObject] = []
    if isList, !isJSON {
      output.write(entries.isEmpty ? "apiVersion: v1\nitems: []\n" : "apiVersion: v1\nitems:\n")
    }
    for entry in entries where !output.isClosed {
      guard let object = try cluster.object(entry, output, isDamaged: &isDamaged) else { continue }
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
      var writer = JSONWriter(layout: .indented)
      writer.value(value.withSortedMembers)
      output.write(json: writer.bytes + [UInt8(ascii: "\n")])
    } else if isList {
      output.write("kind: List\nmetadata:\n  resourceVersion: \"\"\n")
    }
  }
}

/// Writes the objects of a cluster to a folder for `kubectl apply`.
struct AppliedFolder {
  /// Whether an object could not be read.
  private(set) var isDamaged = false
  private let cluster: ClusterObjects
  private let output: Output

  /// Prepares the folder.
  init(_ cluster: ClusterObjects, _ output: Output) {
    self.cluster = cluster
    self.output = output
  }

  /// Writes a file for each object: `NAMESPACE/KIND/NAME.yaml`.
  ///
  /// The files of objects without a namespace are in `_cluster`, which `kubectl` reads before the
  /// namespaces.
  mutating func write(in namespace: String?, to target: String) throws {
    let entries = cluster.catalog.entries().filter { $0.key.isIn(namespace) }
    let names = entries.map { entry in
      let kind = cluster.catalog.kind(of: entry).fullName
      return Array("/\(entry.key.namespace ?? "_cluster")/\(kind)/\(entry.key.name).yaml".utf8)
    }
    var omittedCount = 0
    var writtenCount = 0
    try ExportFolder(on: DiskFileSystem(), progress: output.progress)
      .write(names, to: target) { position in
        let entry = entries[position]
        guard let object = try cluster.object(entry, output, isDamaged: &isDamaged) else {
          return nil
        }
        if AppliedObject.isMadeByCluster(object) {
          omittedCount += 1
          return nil
        }
        writtenCount += 1
        return YAMLWriter.document(AppliedObject(object).json)
      }
    output.line(
      "wrote \(grouped(writtenCount)) objects to \(target); left out \(grouped(omittedCount)) "
        + "that a control plane makes itself"
    )
  }
}
