import ByteCoding
import DataDirReading
import Environment
import EtcdMessages
import Foundation
import KubernetesObjects
import SchemaFormat
import SystemIO
import TestRunning
import TestSupport
import Testing

/// A cluster of Kubernetes 1.34.3, and what its `kubectl` printed before it was stopped.
private struct StoppedCluster {
  let catalog: ObjectCatalog
  let pairs: [KeyValue]
  /// The objects that `kubectl get KIND -A -o yaml` printed, by kind.
  let printed: [(kind: String, text: String)]

  init() throws {
    let path = Repository.path("Fixtures/kubernetes/cluster.db")
    var rows = try RowStream(BoltBrowser(opening: path, in: DiskFileSystem()))
    var places: [[UInt8]: RowPlace] = [:]
    try rows.forEach(in: .all, upTo: nil, progress: SilentProgress()) { row, value in
      places[value.array(row.view.key)] = row.at.isTombstone ? nil : row.place
    }
    let pairs = try places.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map {
      try #require(try rows.keyValue(at: $0.value))
    }
    catalog = ObjectCatalog(pairs.map(\.key)) { pairs[$0].value }
    self.pairs = pairs
    let file = Repository.path("Fixtures/kubernetes/kubectl.txt")
    let text = try String(contentsOfFile: file, encoding: .utf8)
    printed = text.components(separatedBy: "$ kubectl get ").dropFirst().map { part in
      let end = part.firstIndex(of: "\n") ?? part.endIndex
      return (String(part.prefix { $0 != " " }), String(part[end...].dropFirst()))
    }
  }

  func object(_ entry: ObjectCatalog.Entry) throws -> JSONValue? {
    let value = try catalog.value(of: entry)
    guard case .object(let object) = try StoredObject(decoding: value.rawSpan) else { return nil }
    return object
  }
}

@Suite(.deadline)
struct KubectlTests {
  private let cluster: StoppedCluster

  init() throws { cluster = try StoppedCluster() }

  @Test func `lists are what kubectl printed`() throws {
    #expect(cluster.printed.count >= 45)
    for (kind, text) in cluster.printed {
      let entries = try cluster.catalog.entries(selectedBy: kind, in: nil)
      let shown = try entries.compactMap { entry in
        try cluster.object(entry).map {
          ShownObject($0, modRevision: cluster.pairs[entry.position].modRevision)
        }
      }
      // Secrets that are encrypted at rest are missing.
      if kind == "secrets" {
        #expect(entries.count == shown.count + 1)
        continue
      }
      // kubectl does not quote this text, and then cannot read it back.
      let found = String(decoding: YAMLWriter.document(ShownObject.list(shown)), as: UTF8.self)
        .replacingOccurrences(of: "\"<<\"", with: "<<")
      let changes = found.split(separator: "\n").difference(from: text.split(separator: "\n"))
      #expect(changes.isEmpty, "\(kind): \(changes)")
    }
  }

  @Test func `the filter of a selection passes all its objects, and not all others`() throws {
    #expect(cluster.printed.count { SelectionFilter($0.0) != nil } > 10)
    for (kind, _) in cluster.printed {
      guard let filter = SelectionFilter(kind) else { continue }
      let keys = cluster.pairs.map { Array("/other".utf8) + $0.key }.filter {
        filter.passes($0.rawSpan)
      }
      let found = try ObjectCatalog(keys) { _ in [] }.entries(selectedBy: kind, in: nil)
      #expect(try found.map(\.key) == cluster.catalog.entries(selectedBy: kind, in: nil).map(\.key))
      #expect(keys.count < cluster.pairs.count)
    }
  }

  @Test func `the protobuf made from the JSON form of each object is the stored one`() throws {
    var kinds: Set<String> = []
    for entry in cluster.catalog.entries() {
      let value = try cluster.catalog.value(of: entry)
      guard value.starts(with: Array("k8s\0".utf8)), let object = try cluster.object(entry) else {
        continue
      }
      // Its empty caBundle is stored, but JSON leaves it out.
      if entry.key.path == "validatingwebhookconfigurations" { continue }
      kinds.insert(object["kind"]?.stringValue ?? "")
      #expect(try ObjectEncoder().stored(object) == value, "\(entry.key)")
    }
    #expect(kinds.count >= 45)
  }
}
