internal import ByteCoding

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
    var writer = JSONWriter(escaping: .go)
    writer.value(self)
    return writer.bytes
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
