package import ByteCoding
internal import ProtoWire
internal import SchemaFormat

/// A value that an API server has stored in etcd.
package enum StoredObject: Equatable, Sendable {
  /// An object, as JSON.
  case object(JSONValue)
  /// Encrypted at rest by a provider, such as `aescbc` or `kms`.
  case encrypted(provider: String)
  /// Something else, such as the allocated IP addresses and ports.
  case other

  /// Reads a value.
  ///
  /// - Parameter value: The bytes of the value.
  /// - Throws: ``ObjectError`` if the value begins like an object, but is damaged.
  /// - Complexity: O(*n*)
  package init(decoding value: RawSpan) throws(ObjectError) {
    var fault: ObjectError?
    try self.init(decoding: value, fault: &fault)
  }

  /// Does the same, and notes why an API server refuses an object that can still be shown.
  package init(decoding value: RawSpan, fault: inout ObjectError?) throws(ObjectError) {
    let identity = KubernetesObject(recognizing: value)
    if case .encrypted(let provider) = identity?.encoding {
      self = .encrypted(provider: provider)
    } else if value.isKubernetesProtobuf {
      self = .object(try Self.protobuf(value, &fault))
    } else if value.byteCount > 0, value.byte(at: 0) == UInt8(ascii: "{") {
      do throws(JSONError) {
        self = .object(try JSONValue(parsing: value))
      } catch {
        throw .invalidJSON(error)
      }
    } else if value.array(0..<min(3, value.byteCount)) == CBORDecoder.magic {
      self = .object(try CBORDecoder.object(value.array()))
    } else {
      self = .other
    }
  }

  /// Returns the object in a value; nil if it is damaged, encrypted or something else.
  static func json(in value: [UInt8]) -> JSONValue? {
    do throws(ObjectError) {
      guard case .object(let object) = try StoredObject(decoding: value.rawSpan) else { return nil }
      return object
    } catch {
      return nil
    }
  }

  /// Reads the envelope and the object in it.
  ///
  /// > Source: kubernetes/apimachinery, `pkg/runtime/generated.proto`, `Unknown`.
  private static func protobuf(_ value: RawSpan, _ fault: inout ObjectError?) throws(ObjectError)
    -> JSONValue
  {
    var reader = ProtoReader(range: KubernetesObject.magic.count..<value.byteCount, depth: 0)
    var (apiVersion, kind) = ("", "")
    var object: ProtoReader?
    while !reader.isAtEnd {
      let tag = try reader.nextTag(value)
      guard (1...2).contains(tag.number), tag.wireType == .lengthDelimited else {
        try reader.skipValue(tag, value)
        continue
      }
      var part = try reader.nextMessage(value)
      if tag.number == 2 {
        object = part
        continue
      }
      while !part.isAtEnd {
        let tag = try part.nextTag(value)
        switch (tag.number, tag.wireType) {
        case (1, .lengthDelimited): apiVersion = try part.nextText(value)
        case (2, .lengthDelimited): kind = try part.nextText(value)
        default: try part.skipValue(tag, value)
        }
      }
    }
    var members = [
      JSONMember(name: "apiVersion", value: .string(apiVersion)),
      JSONMember(name: "kind", value: .string(kind)),
    ]
    if var object {
      var decoder = ObjectDecoder()
      let schema = decoder.schema
      let message = schema.message(of: kind, in: apiVersion) ?? schema.anyObject
      members += try decoder.members(of: message, &object, value)
      fault = decoder.fault
    }
    return .object(members)
  }
}

extension RawSpan {
  /// Whether the value begins like a protobuf object.
  var isKubernetesProtobuf: Bool {
    let magic = KubernetesObject.magic
    return byteCount >= magic.count && extracting(0..<magic.count).isEqual(to: magic.rawSpan)
  }
}
