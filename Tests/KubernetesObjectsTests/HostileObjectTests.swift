import ByteCoding
import KubernetesObjects
import ProtoWire
import TestRunning
import TestSupport
import Testing

@Suite(.deadline)
struct HostileObjectTests {
  private let encoder = ObjectEncoder()

  private func read(_ value: [UInt8]) throws -> JSONValue {
    guard case .object(let object) = try StoredObject(decoding: value.rawSpan) else { return .null }
    return object
  }

  /// Encodes a length-delimited field.
  private func field(_ number: Int32, _ bytes: [UInt8]) -> [UInt8] {
    var writer = ProtoWriter(as: .gogo)
    writer.tag(number, .lengthDelimited)
    writer.lengthDelimited(bytes)
    return writer.bytes
  }

  @Test func `fields that no table has are shown by their numbers`() throws {
    let metadata = field(1, field(1, Array("web".utf8)))
    let object = metadata + field(77, Array("new".utf8)) + [0x9a, 0x06, 1, 0xff] + [0x88, 0x05, 9]
    for (kind, version) in [("ConfigMap", "v1"), ("Gadget", "future.example/v7")] {
      let found = try read(encoder.enveloped(object, apiVersion: version, kind: kind))
      #expect(found["metadata"]?["name"] == .string("web"))
      #expect(found["unknown(77)"] == .string("new"))
      #expect(found["unknown(99)"] == .string("0xff"))
      #expect(found["unknown(81)"] == .number("9"))
    }
  }

  @Test func `the empty clusterName that old API servers store is not shown`() throws {
    let object = field(1, field(1, Array("web".utf8)) + field(15, []))
    let found = try read(encoder.enveloped(object, apiVersion: "v1", kind: "ConfigMap"))
    #expect(found["metadata"]?.objectValue?.map(\.name) == ["name"])
  }

  @Test func `a field with another wire type is shown by its number`() throws {
    let found = try read(encoder.enveloped([0x10, 5], apiVersion: "v1", kind: "ConfigMap"))
    #expect(found["unknown(2)"] == .number("5"))
  }

  @Test func `every cut and every flipped bit gives an object or an error`() throws {
    var random = RandomObject(seed: 1)
    let made = random.make("NetworkPolicy", "networking.k8s.io/v1")
    let object = try #require(made)
    let stored = try encoder.stored(object)
    var errorCount = 0
    func tryReading(_ bytes: [UInt8]) {
      do throws(ObjectError) {
        let found = try StoredObject(decoding: bytes.rawSpan)
        if case .object(let object) = found { _ = YAMLWriter.document(object) }
      } catch {
        errorCount += 1
      }
      _ = StoredObject.creationTimestamp(in: bytes.rawSpan)
    }
    for count in 0..<stored.count { tryReading(Array(stored.prefix(count))) }
    for position in stored.indices {
      var bytes = stored
      bytes[position] ^= 1 << UInt8(position % 8)
      tryReading(bytes)
    }
    #expect(errorCount > stored.count / 2)
  }

  @Test func `deep nesting is an error`() throws {
    var schema: [UInt8] = []
    // A JSONSchemaProps in `not` of another one.
    for _ in 0..<5000 { schema = field(28, schema) }
    let version = field(4, field(1, schema))
    let definition = field(2, field(7, version))
    let value = encoder.enveloped(
      definition,
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition"
    )
    #expect(throws: ObjectError.self) { try read(value) }
  }

  @Test func `few bytes cannot ask for much memory`() throws {
    // Each empty status of a container has a dozen members.
    let statuses = [[UInt8]](repeating: field(8, []), count: 400_000).flatMap { $0 }
    let value = encoder.enveloped(field(3, statuses), apiVersion: "v1", kind: "Pod")
    #expect(throws: ObjectError.tooLarge) { try read(value) }
  }
}
