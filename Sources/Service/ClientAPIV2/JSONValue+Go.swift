internal import ByteCoding
internal import SchemaFormat

// JSON as Go's `encoding/json` reads and writes it.
extension JSONValue {
  /// A field has another type than the expected one.
  struct WrongType: Error {}

  /// An object with the fields that are not nil.
  static func fields(_ fields: KeyValuePairs<String, JSONValue?>) -> Self {
    .object(fields.compactMap { name, value in value.map { JSONMember(name: name, value: $0) } })
  }

  /// An array of strings, or `null`.
  static func list(_ texts: [String]?) -> Self { texts.map { .array($0.map(string)) } ?? .null }

  /// The text of a value that this module has built, and whose depth is therefore small.
  var goEncoded: [UInt8] {
    let comma = ",".utf8
    switch self {
    case .null: return Array("null".utf8)
    case .bool(let value): return Array("\(value)".utf8)
    case .number(let digits): return Array(digits.utf8)
    case .string(let value):
      var text = GoJSONText()
      text.string(value)
      return text.bytes
    case .array(let values):
      return Array("[".utf8) + values.map(\.goEncoded).joined(separator: comma) + "]".utf8
    case .object(let members):
      let pairs = members.map { Self.string($0.name).goEncoded + ":".utf8 + $0.value.goEncoded }
      return Array("{".utf8) + pairs.joined(separator: comma) + "}".utf8
    }
  }

  /// Returns a field, whose name may be in any case; `null` if it is missing.
  func field(_ name: String) throws(WrongType) -> Self {
    if self == .null { return .null }
    guard let objectValue else { throw WrongType() }
    return objectValue.last { $0.name.lowercased() == name.lowercased() }?.value ?? .null
  }

  /// Returns the string; empty for `null`.
  func text() throws(WrongType) -> String {
    if self == .null { return "" }
    guard let stringValue else { throw WrongType() }
    return stringValue
  }

  /// Returns the strings of an array; nil for `null`.
  func texts() throws(WrongType) -> [String]? {
    if self == .null { return nil }
    guard let arrayValue else { throw WrongType() }
    return try arrayValue.map { value throws(WrongType) in try value.text() }
  }
}
