internal import ByteCoding
internal import ProtoWire

/// The kind, name and namespace of a Kubernetes object, decoded from a value in etcd.
///
/// API servers store most kinds as protobuf after a magic number, and custom resources as JSON.
/// Encrypted objects start with `k8s:enc:`. The layout of a protobuf object:
///
///      0         4
///     ┌─────────┬──────────────────────────────────────────────────────┐
///     │ k8s\0   │ runtime.Unknown { 1: TypeMeta, 2: raw object, … }    │
///     └─────────┴──────────────────────────────────────────────────────┘
///      magic     TypeMeta { 1: apiVersion, 2: kind }
///                raw object { 1: ObjectMeta { 1: name, 3: namespace }, … }
///
/// > Source: Kubernetes' `k8s.io/apimachinery/pkg/runtime/serializer/protobuf/protobuf.go` and
/// > `pkg/runtime/generated.proto`.
package struct KubernetesObject: Equatable, Sendable {
  /// How the object is stored.
  package enum Encoding: Equatable, Sendable {
    /// Protobuf after the magic number.
    case protobuf
    /// JSON, used for custom resources.
    case json
    /// Encrypted by a provider, such as `aescbc` or `kms`; kind and name are unknown.
    case encrypted(provider: String)
  }

  /// How the object is stored.
  package var encoding: Encoding
  /// Group and version, such as `apps/v1`; empty if encrypted.
  package var apiVersion: String
  /// Kind, such as `Deployment`; empty if encrypted.
  package var kind: String
  /// Namespace; nil for cluster-scoped objects.
  package var namespace: String?
  /// Name; nil if the object has no name.
  package var name: String?

  /// Maximum length of a decoded string; Kubernetes allows 253 bytes for a name.
  package static let textByteCountMax = 1024
  /// Maximum length of a value parsed as JSON; etcd's default limit for a request is 1.5 MiB.
  package static let jsonByteCountMax = 8 << 20
  /// The magic number.
  package static let magic: [UInt8] = [0x6b, 0x38, 0x73, 0x00]
  private static let encryptionPrefix = Array("k8s:enc:".utf8)

  /// Creates a description.
  package init(
    encoding: Encoding,
    apiVersion: String = "",
    kind: String = "",
    namespace: String? = nil,
    name: String? = nil
  ) {
    self.encoding = encoding
    self.apiVersion = apiVersion
    self.kind = kind
    self.namespace = namespace
    self.name = name
  }

  /// Decodes the value of a key; nil if the value is not a Kubernetes object.
  ///
  /// - Complexity: O(*n*) for JSON; protobuf needs only constant memory.
  package init?(recognizing value: RawSpan) {
    if value.starts(with: Self.magic) {
      self.init(protobuf: value)
    } else if value.starts(with: Self.encryptionPrefix) {
      self.init(encrypted: value)
    } else if value.byteCount > 0, value.byteCount <= Self.jsonByteCountMax,
      value.byte(at: 0) == UInt8(ascii: "{")
    {
      self.init(json: value)
    } else {
      return nil
    }
  }

  private init?(encrypted value: RawSpan) {
    let start = Self.encryptionPrefix.count
    var end = start
    while end < value.byteCount, value.byte(at: end) != UInt8(ascii: ":") { end += 1 }
    guard end < value.byteCount, let provider = value.text(start..<end) else { return nil }
    self.init(encoding: .encrypted(provider: provider))
  }

  private init?(json value: RawSpan) {
    let json: JSONValue
    do throws(JSONError) {
      json = try JSONValue(parsing: value)
    } catch { return nil }
    guard let apiVersion = json["apiVersion"]?.stringValue,
      let kind = json["kind"]?.stringValue
    else { return nil }
    let metadata = json["metadata"]
    self.init(
      encoding: .json,
      apiVersion: apiVersion,
      kind: kind,
      namespace: metadata?["namespace"]?.stringValue,
      name: metadata?["name"]?.stringValue
    )
  }

  private init?(protobuf value: RawSpan) {
    let unknown = Self.magic.count..<value.byteCount
    guard let typeMeta = value.field(1, of: unknown),
      let kind = value.field(2, of: typeMeta).flatMap({ value.text($0) })
    else { return nil }
    self.init(
      encoding: .protobuf,
      apiVersion: value.field(1, of: typeMeta).flatMap { value.text($0) } ?? "",
      kind: kind
    )
    guard let raw = value.field(2, of: unknown), let metadata = value.field(1, of: raw) else {
      return
    }
    name = value.field(1, of: metadata).flatMap { value.text($0) }
    namespace = value.field(3, of: metadata).flatMap { value.text($0) }
    if namespace?.isEmpty == true { namespace = nil }
  }
}

extension RawSpan {
  fileprivate func starts(with prefix: [UInt8]) -> Bool {
    byteCount >= prefix.count && extracting(0..<prefix.count).isEqual(to: prefix.rawSpan)
  }

  /// Returns bytes as a string; nil if they are too long or not UTF-8.
  fileprivate func text(_ range: Range<Int>) -> String? {
    guard range.count <= KubernetesObject.textByteCountMax else { return nil }
    return String(validating: array(range), as: UTF8.self)
  }
}
