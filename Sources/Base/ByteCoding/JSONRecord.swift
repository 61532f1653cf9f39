/// A value that JSON can hold.
package protocol JSONField {
  /// The value as JSON.
  var json: JSONValue { get }

  /// Reads the value; nil if the JSON is of another form.
  init?(json: JSONValue)
}

/// A value that is a JSON object, and names its fields once for writing and for reading.
package protocol JSONRecord: JSONField {
  /// The value whose fields are replaced by those that are read.
  static var blank: Self { get }

  /// Hands each field to a reader or writer.
  mutating func visit(_ fields: inout JSONFields)
}

/// Reads or writes the fields of a record; those that are unknown or absent are left alone.
package struct JSONFields {
  /// Whether the record gets its fields from JSON.
  package let isReading: Bool
  fileprivate var members: [JSONMember] = []
  fileprivate var isValid = true

  /// Reads or writes a field.
  package mutating func callAsFunction<Value: JSONField>(_ name: String, _ value: inout Value) {
    guard isReading else {
      let json = value.json
      if json != .null { members.append(JSONMember(name: name, value: json)) }
      return
    }
    guard let json = members.last(where: { $0.name == name })?.value else { return }
    if let found = Value(json: json) { value = found } else { isValid = false }
  }

  /// Writes a value that is derived from the record; when reading, returns the one that was written.
  package mutating func derived<Value: JSONField>(_ name: String, _ value: Value?) -> Value? {
    var value = isReading ? nil : value
    self(name, &value)
    return isReading ? value : nil
  }

  /// Reads or writes bytes, in Base64.
  package mutating func callAsFunction(_ name: String, _ bytes: inout [UInt8]) {
    bytes = derived(name, JSONBytes(bytes))?.bytes ?? bytes
  }

  /// Reads or writes an absolute path, which may have any bytes but zero.
  package mutating func callAsFunction(path name: String, _ path: inout String) {
    var bytes = path.systemBytes
    self(name, &bytes)
    require(bytes.first == UInt8(ascii: "/") && !bytes.contains(0))
    path = String(systemBytes: bytes)
  }

  /// Refuses a record that was read unless a condition holds.
  package mutating func require(_ condition: Bool) { isValid = isValid && condition }
}

extension JSONRecord {
  package var json: JSONValue {
    var (copy, fields) = (self, JSONFields(isReading: false))
    copy.visit(&fields)
    return .object(fields.members)
  }

  package init?(json: JSONValue) {
    guard let members = json.objectValue else { return nil }
    var fields = JSONFields(isReading: true, members: members)
    self = .blank
    visit(&fields)
    guard fields.isValid else { return nil }
  }
}

extension JSONField where Self: FixedWidthInteger {
  package var json: JSONValue { .number(String(self)) }

  package init?(json: JSONValue) {
    guard case .number(let text) = json else { return nil }
    self.init(text)
  }
}

extension JSONField where Self: RawRepresentable<String> {
  package var json: JSONValue { .string(rawValue) }

  package init?(json: JSONValue) { self.init(rawValue: json.stringValue ?? "") }
}

/// An `Int` is a number of things or bytes, and sums of them must not overflow.
extension Int: JSONField {
  package init?(json: JSONValue) {
    guard let value = json.uint64Value, value < 1 << 48 else { return nil }
    self.init(value)
  }
}

extension Int64: JSONField {}
extension UInt32: JSONField {}
extension UInt64: JSONField {}

extension Bool: JSONField {
  package var json: JSONValue { .bool(self) }

  package init?(json: JSONValue) {
    guard let value = json.boolValue else { return nil }
    self = value
  }
}

/// A text from JSON cannot control a terminal, or begin a line that looks like a command.
extension String: JSONField {
  package var json: JSONValue { .string(self) }

  package init?(json: JSONValue) {
    guard let text = json.stringValue else { return nil }
    self = harmlessLine(text)
  }
}

extension Optional: JSONField where Wrapped: JSONField {
  package var json: JSONValue { self?.json ?? .null }

  package init?(json: JSONValue) {
    guard let value = Wrapped(json: json) else { return nil }
    self = .some(value)
  }
}

extension Array: JSONField where Element: JSONField {
  package var json: JSONValue { .array(map(\.json)) }

  package init?(json: JSONValue) {
    guard let values = json.arrayValue else { return nil }
    self = values.compactMap(Element.init(json:))
    guard count == values.count else { return nil }
  }
}

/// Any bytes, in Base64.
package struct JSONBytes: JSONField {
  /// The bytes.
  package let bytes: [UInt8]

  /// Wraps bytes.
  package init(_ bytes: [UInt8]) { self.bytes = bytes }

  package var json: JSONValue { .string(Base64.encode(bytes)) }

  package init?(json: JSONValue) {
    guard let bytes = json.stringValue.flatMap(Base64.decode) else { return nil }
    self.bytes = bytes
  }
}
