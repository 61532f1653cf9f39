package import ByteCoding
package import ProtoWire

/// Why a stored object cannot be read.
package enum ObjectError: Error, Equatable, Sendable {
  /// The protobuf message is damaged.
  case invalidProtobuf(ProtoError)
  /// The JSON document is damaged.
  case invalidJSON(JSONError)
  /// The CBOR item is damaged.
  case invalidCBOR(at: Int, expected: String)
  /// A field has another wire type than Kubernetes defines; an API server refuses the object.
  case wrongWireType(field: String)
  /// The JSON form would have more values than ``ObjectDecoder/valueCountMax``.
  case tooLarge

  /// The reason in one line of text.
  package var message: String {
    switch self {
    case .invalidProtobuf(let error): "\(error)"
    case .invalidJSON(let error): error.message
    case .invalidCBOR(let at, let expected): "cbor at byte \(at): expected \(expected)"
    case .wrongWireType(let field): "the field \(field) has a wrong wire type"
    case .tooLarge: "the object has more than \(ObjectDecoder.valueCountMax) values"
    }
  }
}

/// Converts protobuf messages of Kubernetes to JSON values, as an API server does.
///
/// The server decodes a message into a Go struct and encodes that as JSON. So the result also has
/// members that are not stored: values that always exist, such as `status: {}`.
///
/// A field that the table does not have, or that has another type, becomes a member named
/// `unknown(N)`, so that nothing is lost silently.
package struct ObjectDecoder {
  /// Maximum number of values in an object.
  ///
  /// No object that etcd accepts by default, with up to 1.5 MiB, has as many.
  package static let valueCountMax = 2_000_000

  let schema = ObjectSchema.builtIn
  private var valueCount = 0

  /// The first fault for which an API server refuses an object that can still be shown.
  private(set) var fault: ObjectError?

  /// Creates a decoder.
  package init() {}

  /// The values of one field.
  private struct Slot {
    var value: JSONValue?
    var list: [JSONValue] = []
    var members: [JSONMember] = []
  }

  /// Reads a message.
  ///
  /// - Parameters:
  ///   - message: The message's position in the schema.
  ///   - reader: Stands at the message's first field.
  ///   - bytes: The bytes of the whole value.
  /// - Returns: The members of the JSON object, by ascending field number.
  /// - Throws: ``ObjectError``.
  /// - Complexity: O(*n*); the recursion is at most `ProtoReader.depthLimit` deep
  mutating func members(
    of message: ObjectSchema.MessageIndex,
    _ reader: inout ProtoReader,
    _ bytes: RawSpan
  ) throws(ObjectError) -> [JSONMember] {
    let fields = schema.messages[message].fields
    var slots = Array(repeating: Slot(), count: fields.count)
    var unknown: [JSONMember] = []
    while !reader.isAtEnd {
      let tag = try reader.nextTag(bytes)
      if let position = schema.messages[message].position(of: tag.number) {
        if try read(fields[position], tag, &reader, bytes, into: &slots[position]) { continue }
        fault = fault ?? .wrongWireType(field: fields[position].name)
      }
      try count()
      unknown.append(
        JSONMember(name: "unknown(\(tag.number))", value: try reader.unknownValue(tag, bytes))
      )
    }
    var members: [JSONMember] = []
    for (field, slot) in zip(fields, slots) { try append(field, slot, to: &members) }
    return members + unknown
  }

  /// Counts one more value of the object.
  ///
  /// - Throws: ``ObjectError/tooLarge`` above the limit.
  mutating func count() throws(ObjectError) {
    valueCount += 1
    if valueCount > Self.valueCountMax { throw .tooLarge }
  }

  /// Reads one occurrence of a field; returns false if its wire type is not that of the field.
  private mutating func read(
    _ field: ObjectSchema.Field,
    _ tag: ProtoTag,
    _ reader: inout ProtoReader,
    _ bytes: RawSpan,
    into slot: inout Slot
  ) throws(ObjectError) -> Bool {
    if field.form == .map {
      guard tag.wireType == .lengthDelimited else { return false }
      var entry = try reader.nextMessage(bytes)
      slot.members.append(try mapEntry(field.type, &entry, bytes))
      return true
    }
    if field.form == .list, field.type == .integer, tag.wireType == .lengthDelimited {
      var packed = try reader.nextMessage(bytes)
      while !packed.isAtEnd { slot.list.append(try value(.integer, &packed, bytes)) }
      return true
    }
    guard tag.wireType == field.type.wireType else { return false }
    let value = try value(field.type, &reader, bytes)
    if field.form == .list { slot.list.append(value) } else { slot.value = value }
    return true
  }

  private mutating func mapEntry(
    _ type: ObjectSchema.ValueType,
    _ entry: inout ProtoReader,
    _ bytes: RawSpan
  ) throws(ObjectError) -> JSONMember {
    var member = JSONMember(name: "", value: .null)
    var isComplete = false
    while !entry.isAtEnd {
      let tag = try entry.nextTag(bytes)
      switch (tag.number, tag.wireType) {
      case (1, .lengthDelimited): member.name = try entry.nextText(bytes)
      case (2, type.wireType):
        member.value = try value(type, &entry, bytes)
        isComplete = true
      default: try entry.skipValue(tag, bytes)
      }
    }
    if !isComplete { member.value = try zero(type) }
    return member
  }

  /// Reads a value without its tag.
  private mutating func value(
    _ type: ObjectSchema.ValueType,
    _ reader: inout ProtoReader,
    _ bytes: RawSpan
  ) throws(ObjectError) -> JSONValue {
    try count()
    switch type {
    case .text: return .string(try reader.nextText(bytes))
    case .integer: return .number(String(Int64(bitPattern: try reader.nextVarint(bytes))))
    case .boolean: return .bool(try reader.nextVarint(bytes) != 0)
    case .double: return .double(Double(bitPattern: try reader.nextFixed64(bytes)))
    case .bytes: return .string(Base64.encode(bytes.array(try reader.nextRange(bytes))))
    case .message(let message):
      var nested = try reader.nextMessage(bytes)
      return .object(try members(of: message, &nested, bytes))
    case .special(let form):
      var nested = try reader.nextMessage(bytes)
      return try special(form, &nested, bytes)
    }
  }

  /// Returns the value of a field that is not stored but always exists.
  private mutating func zero(_ type: ObjectSchema.ValueType) throws(ObjectError) -> JSONValue {
    try count()
    let nothing: [UInt8] = []
    var reader = ProtoReader(nothing.rawSpan)
    switch type {
    case .text: return .string("")
    case .bytes: return .null
    case .integer, .double: return .number("0")
    case .boolean: return .bool(false)
    case .message(let message):
      return .object(try members(of: message, &reader, nothing.rawSpan))
    case .special(let form): return try special(form, &reader, nothing.rawSpan)
    }
  }

  /// Adds the JSON member of a field, if it has one.
  private mutating func append(
    _ field: ObjectSchema.Field,
    _ slot: Slot,
    to members: inout [JSONMember]
  ) throws(ObjectError) {
    let value: JSONValue
    switch field.form {
    case .optional:
      guard slot.value != nil || field.isAlwaysShown else { return }
      value = slot.value ?? .null
    case .list:
      guard !slot.list.isEmpty || field.isAlwaysShown else { return }
      value = slot.list.isEmpty ? .null : .array(slot.list)
    case .map:
      guard !slot.members.isEmpty || field.isAlwaysShown else { return }
      value = slot.members.isEmpty ? .null : .object(slot.members.lastOfEachName())
    case .value:
      let found = if let stored = slot.value { stored } else { try zero(field.type) }
      if !field.isAlwaysShown {
        guard !found.isZeroScalar || field.type.isMessage else { return }
        if field.isHiddenIfZero, found == .null || found == .object([]) { return }
      }
      value = found
    }
    if field.name.isEmpty, case .object(let inline) = value {
      members += inline
    } else {
      members.append(JSONMember(name: field.name, value: value))
    }
  }
}

extension ObjectSchema.ValueType {
  /// Wire type of a value.
  var wireType: WireType {
    switch self {
    case .integer, .boolean: .varint
    case .double: .fixed64
    case .text, .bytes, .message, .special: .lengthDelimited
    }
  }

  /// Whether a value is a message, which JSON has even if it is empty.
  var isMessage: Bool {
    switch self {
    case .message, .special: true
    case .text, .integer, .boolean, .double, .bytes: false
    }
  }
}

extension JSONValue {
  /// Whether Go leaves the value out when a field is marked `omitempty`.
  fileprivate var isZeroScalar: Bool {
    switch self {
    case .null, .bool(false), .number("0"), .string(""): true
    case .bool, .number, .string, .array, .object: false
    }
  }
}

extension [JSONMember] {
  /// Returns the last member of each name; a Go map keeps no other.
  fileprivate func lastOfEachName() -> [JSONMember] {
    var positions: [String: Int] = [:]
    for (position, member) in enumerated() { positions[member.name] = position }
    if positions.count == count { return self }
    return enumerated().filter { positions[$1.name] == $0 }.map(\.element)
  }
}

extension JSONValue {
  /// The name of the first field of a decoded object that the tables lack; nil if there is none.
  package var firstUnknownField: String? {
    switch self {
    case .array(let items): items.reduce(nil) { $0 ?? $1.firstUnknownField }
    case .object(let members):
      members.first { $0.name.hasPrefix("unknown(") }?.name
        ?? JSONValue.array(members.map(\.value)).firstUnknownField
    case .null, .bool, .number, .string: nil
    }
  }
}
