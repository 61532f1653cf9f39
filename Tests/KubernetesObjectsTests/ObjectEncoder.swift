import ByteCoding
import KubernetesObjects
import ProtoWire
import StoreV2
import Testing

/// Makes protobuf messages from JSON, as API servers store them.
///
/// This is the decoder's counterpart: what always exists is written even if it is zero, the rest if
/// it is there.
struct ObjectEncoder {
  let schema = ObjectSchema.builtIn

  /// Returns a value as etcd has it: magic number, envelope, object.
  func stored(_ object: JSONValue) throws -> [UInt8] {
    let apiVersion = try #require(object["apiVersion"]?.stringValue)
    let kind = try #require(object["kind"]?.stringValue)
    let message = try #require(schema.message(of: kind, in: apiVersion))
    return enveloped(try encoded(object, as: message), apiVersion: apiVersion, kind: kind)
  }

  /// Returns an encoded object in its envelope.
  func enveloped(_ object: [UInt8], apiVersion: String, kind: String) -> [UInt8] {
    var type = ProtoWriter(as: .gogo)
    type.field(1, bytes: Array(apiVersion.utf8))
    type.field(2, bytes: Array(kind.utf8))
    var envelope = ProtoWriter(as: .gogo)
    envelope.field(1, bytes: type.bytes)
    envelope.field(2, bytes: object)
    envelope.field(3, bytes: [])
    envelope.field(4, bytes: [])
    return Array("k8s\0".utf8) + envelope.bytes
  }

  private func encoded(_ object: JSONValue, as message: Int) throws -> [UInt8] {
    var writer = ProtoWriter(as: .gogo)
    for field in schema.messages[message].fields {
      let json = field.name.isEmpty ? object : object[field.name] ?? .null
      switch field.form {
      case .value:
        if field.type == .bytes, json == .null { continue }
        // Servers since 1.25 do not have this field.
        if field.name == "clusterName", json == .null { continue }
        // Servers before 1.37 do not have such a field.
        if field.isHiddenIfZero, json == .null, case .message = field.type { continue }
        try write(json, field.type, field.number, to: &writer)
      case .optional:
        if json != .null { try write(json, field.type, field.number, to: &writer) }
      case .list:
        for value in json.arrayValue ?? [] {
          try write(value, field.type, field.number, to: &writer)
        }
      case .map:
        let members = json.objectValue ?? []
        for member in members.ordered(by: { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) })
        {
          var entry = ProtoWriter(as: .gogo)
          entry.field(1, bytes: Array(member.name.utf8))
          try write(member.value, field.type, 2, to: &entry)
          writer.field(field.number, bytes: entry.bytes)
        }
      }
    }
    return writer.bytes
  }

  private func write(
    _ json: JSONValue,
    _ type: ObjectSchema.ValueType,
    _ number: Int32,
    to writer: inout ProtoWriter
  ) throws {
    switch type {
    case .text: writer.field(number, bytes: Array((json.stringValue ?? "").utf8))
    case .bytes: writer.field(number, bytes: try #require(Base64.decode(json.stringValue ?? "")))
    case .integer: writer.field(number, varint: json.int64Value ?? 0)
    case .boolean: writer.field(number, varint: json.boolValue == true ? 1 : 0)
    case .double:
      guard case .number(let text) = json else { return }
      writer.tag(number, .fixed64)
      let bits = try #require(Double(text)).bitPattern
      writer.raw((0..<8).map { UInt8(truncatingIfNeeded: bits >> (8 * $0)) })
    case .message(let message): writer.field(number, bytes: try encoded(json, as: message))
    case .special(let form): writer.field(number, bytes: try encoded(json, as: form))
    }
  }

  private func encoded(_ json: JSONValue, as form: ObjectSchema.SpecialForm) throws -> [UInt8] {
    var writer = ProtoWriter(as: .gogo)
    switch form {
    case .time, .microTime:
      guard let text = json.stringValue else { return [] }
      let time = try #require(V2Time(parsing: text))
      writer.field(1, varint: time.seconds)
      writer.field(2, varint: time.nanoseconds)
    case .quantity: writer.field(1, bytes: Array((json.stringValue ?? "0").utf8))
    case .intOrString:
      writer.field(1, varint: json.stringValue == nil ? 0 : 1)
      writer.field(2, varint: json.int64Value ?? 0)
      writer.field(3, bytes: Array((json.stringValue ?? "").utf8))
    case .rawExtension, .fieldsV1, .json:
      if json == .null { return [] }
      var text = JSONWriter()
      text.value(json)
      writer.field(1, bytes: text.bytes)
    case .strings:
      for value in json.arrayValue ?? [] {
        writer.field(1, bytes: Array((value.stringValue ?? "").utf8))
      }
    case .schemaOrArray, .schemaOrBool, .schemaOrStrings:
      let props = try #require(schema.message(of: "JSONSchemaProps", in: "apiextensions.k8s.io/v1"))
      if form == .schemaOrBool { writer.field(1, varint: json == .bool(false) ? 0 : 1) }
      if json.objectValue != nil {
        writer.field(form == .schemaOrBool ? 2 : 1, bytes: try encoded(json, as: props))
      }
      for value in json.arrayValue ?? [] {
        let text = value.stringValue.map { Array($0.utf8) }
        writer.field(2, bytes: try text ?? encoded(value, as: props))
      }
    }
    return writer.bytes
  }
}

extension ProtoWriter {
  fileprivate mutating func field(_ number: Int32, varint value: Int64) {
    tag(number, .varint)
    varint(UInt64(bitPattern: value))
  }

  fileprivate mutating func field(_ number: Int32, bytes: [UInt8]) {
    tag(number, .lengthDelimited)
    lengthDelimited(bytes)
  }
}
