internal import ByteCoding
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire

extension MessageJSON {
  /// Converts a JSON object to an encoded message.
  ///
  /// Unknown fields are ignored.
  ///
  /// - Parameters:
  ///   - bytes: Text of the object; may be anything.
  ///   - type: The message.
  /// - Returns: The encoded message.
  /// - Throws: ``RPCError`` if the text is not such an object.
  func read(_ bytes: [UInt8], as type: any ProtoMessage.Type) throws(RPCError) -> [UInt8] {
    let value: JSONValue
    do throws(JSONError) { value = try JSONValue(parsing: bytes.rawSpan) } catch {
      if case .truncated = error { throw RPCError(.invalidArgument, "unexpected EOF") }
      throw RPCError(.invalidArgument, error.message)
    }
    var writer = ProtoWriter(as: .google)
    try read(value, position(of: type), to: &writer)
    return writer.bytes
  }

  private func read(
    _ value: JSONValue,
    _ message: Int,
    to writer: inout ProtoWriter
  ) throws(RPCError) {
    guard case .object(let members) = value else { throw .mismatch(value, "a message") }
    for member in members where member.value != .null {
      let field = messages[message].first { [$0.name, $0.camelName].contains(member.name) }
      guard let field else { continue }
      if field.isRepeated {
        guard case .array(let values) = member.value else {
          throw .mismatch(member.value, "repeated field \(field.name)")
        }
        for value in values { try read(value, field, to: &writer) }
      } else {
        try read(member.value, field, to: &writer)
      }
    }
  }

  private func read(
    _ value: JSONValue,
    _ field: Field,
    to writer: inout ProtoWriter
  ) throws(RPCError) {
    if case .message(let message) = field.value {
      var nested = ProtoWriter(as: .google)
      try read(value, message, to: &nested)
      writer.tag(field.number, .lengthDelimited)
      return writer.lengthDelimited(nested.bytes)
    }
    if let bytes = Self.bytes(of: value, field.value) {
      writer.tag(field.number, .lengthDelimited)
      writer.lengthDelimited(bytes)
    } else if let varint = Self.varint(of: value, field.value) {
      writer.tag(field.number, .varint)
      writer.varint(varint)
    } else {
      throw .mismatch(value, "field \(field.name)")
    }
  }

  /// The content of a string or bytes field; nil if the value or the field is something else.
  private static func bytes(of value: JSONValue, _ type: Value) -> [UInt8]? {
    guard case .string(let text) = value else { return nil }
    return switch type {
    case .string: Array(text.utf8)
    case .bytes: Base64.decode(text)
    case .bool, .int64, .uint32, .enumeration, .message: nil
    }
  }

  /// The value of a field of another type; nil if it does not fit.
  private static func varint(of value: JSONValue, _ type: Value) -> UInt64? {
    let digits: String? =
      switch value {
      case .number(let text), .string(let text): text
      case .bool, .null, .array, .object: nil
      }
    switch type {
    case .bool: return value.boolValue.map { $0 ? 1 : 0 }
    case .int64(isSigned: true): return digits.flatMap { Int64($0) }.map { UInt64(bitPattern: $0) }
    case .int64(isSigned: false): return digits.flatMap { UInt64($0) }
    case .uint32: return digits.flatMap { UInt32($0) }.map { UInt64($0) }
    case .enumeration(let names):
      if let text = value.stringValue { return names.firstIndex(of: text).map { UInt64($0) } }
      return digits.flatMap { Int32($0) }.map { UInt64(bitPattern: Int64($0)) }
    case .string, .bytes, .message: return nil
    }
  }
}

extension RPCError {
  /// The error for a value of the wrong type.
  fileprivate static func mismatch(_ value: JSONValue, _ place: String) -> RPCError {
    let kind =
      switch value {
      case .null: "null"
      case .bool: "bool"
      case .number: "number"
      case .string: "string"
      case .array: "array"
      case .object: "object"
      }
    return RPCError(.invalidArgument, "json: cannot unmarshal \(kind) into \(place)")
  }
}
